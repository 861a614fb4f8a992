/** Chooses the faults of a run and their times. Every kind strikes once before the choice is free. */

import type { Fault, Scene } from './scene.js';

export interface FaultPlan<Target extends Scene> {
  readonly faults: readonly Fault<Target>[];
  readonly faultsAtOnce: number;
  /** The longest pause before a fault. */
  readonly calmMs: number;
}

const POLL_MS = 50;

export class Nemesis<Target extends Scene> {
  /** Successful strikes by the name of the fault. A kind that has not struck is absent. */
  readonly strikes = new Map<string, number>();
  readonly #scene: Target;
  readonly #plan: FaultPlan<Target>;
  #running = 0;
  /** A fault with `isAlone` runs, or waits for the running faults to end. */
  #isReserved = false;

  constructor(scene: Target, plan: FaultPlan<Target>) {
    this.#scene = scene;
    this.#plan = plan;
  }

  /** The kinds that have not struck yet. */
  get missing(): readonly Fault<Target>[] {
    return this.#plan.faults.filter(({ name }) => !this.strikes.has(name));
  }

  /** Resolves once `isOver` holds and the last fault has ended. */
  async strikeUntil(isOver: () => boolean): Promise<void> {
    const { faults, faultsAtOnce } = this.#plan;
    const loop = async (): Promise<void> => {
      while (!isOver()) {
        const { missing } = this;
        await this.strikeOneOf(missing.length > 0 ? missing : faults);
      }
    };
    await Promise.all(Array.from({ length: faultsAtOnce }, loop));
  }

  async strikeOneOf(faults: readonly Fault<Target>[]): Promise<void> {
    const scene = this.#scene;
    await scene.pause(1 + scene.random.below(this.#plan.calmMs));
    if (faults.length === 0 || !(await scene.prepare())) return;
    const fault = scene.random.pick(faults);
    if (!(await this.#strikeInTurn(fault))) return;
    this.strikes.set(fault.name, (this.strikes.get(fault.name) ?? 0) + 1);
  }

  async #strikeInTurn(fault: Fault<Target>): Promise<boolean> {
    if (this.#isReserved) return false;
    if (fault.isAlone === true) {
      this.#isReserved = true;
      while (this.#running > 0) await this.#scene.pause(POLL_MS);
    }
    this.#running++;
    try {
      return await fault.strike(this.#scene);
    } finally {
      this.#running--;
      if (fault.isAlone === true) this.#isReserved = false;
    }
  }
}
