/**
 * The clients of a run. Each takes one step of a workload after the other until the run is over. One
 * that vanishes leaves its requests unanswered, and another session takes its place.
 */

import { HearsayError } from '../../../src/base/errors.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Random } from '../../../src/base/random.js';
import type { ClientOptions } from '../../../src/client/api.js';
import type { ClientHost } from '../hosts/client-host.js';
import type { Movable } from '../scene.js';
import type { HistoryRecorder } from '../checks/recorder.js';
import type { Player, Step } from '../workloads/workload.js';
import type { World } from '../world.js';

export interface PlayerInit {
  readonly world: World;
  readonly recorder: HistoryRecorder;
  readonly random: Random;
  readonly number: number;
  readonly steps: readonly Step[];
  readonly timeoutMs: number;
  /** Puts something between each client and the network. */
  readonly wrap?: Parameters<World['newClient']>[3];
  readonly thinkMs: () => number;
  readonly paddingMax: number;
  readonly user: string;
  /** Most of its updates ask for two copies: others may be taken back. */
  readonly isCareful: boolean;
  /** Its sessions ask for the first copy only, for two zones, or for neither. */
  readonly choosesCopies: boolean;
  readonly isOver: () => boolean;
}

/** Before one step in so many a client changes to another front end, faults or not. */
const MOVES_ONE_IN = 8;

const FROZEN_POLL_MS = 20;

const COPY_CHOICES: readonly ClientOptions[] = [{}, { copies: 1 }, { minZones: 2 }];

export class SimulatedPlayer implements Movable {
  readonly #init: PlayerInit;
  #host: ClientHost;
  #lives = 0;
  #values = 0;
  #die: () => void = () => {};

  constructor(init: PlayerInit) {
    this.#init = init;
    this.#host = this.#newHost();
  }

  /** Plays until the run is over. Rejects when something went wrong that must not. */
  async play(): Promise<void> {
    const { world, random, steps, thinkMs, isOver } = this.#init;
    while (!isOver()) {
      const death = new Promise<void>((resolve) => {
        this.#die = resolve;
      });
      const player = this.#asPlayer();
      await Promise.race([this.#host.client.ready().catch(ignoreHearsayError), death]);
      while (!isOver() && this.#host.isUp) {
        await world.pause(random.below(thinkMs()));
        while (this.#host.isFrozen) await world.pause(FROZEN_POLL_MS);
        if (random.chance(1, MOVES_ONE_IN)) this.#host.breakConnection();
        await Promise.race([random.pick(steps)(player), death]);
      }
      if (!this.#host.isUp) this.#host = this.#newHost();
    }
  }

  /** Ends the session and begins a new one, which has seen nothing. */
  beginAnew(): void {
    this.#host.vanish();
    this.#host = this.#newHost();
  }

  /** Takes a step, apart from playing; as whoever uses the library, once it is connected. */
  async takeStep(step: Step, timeoutMs: number): Promise<void> {
    await this.#host.client.ready();
    await step({ ...this.#asPlayer(), timeoutMs });
  }

  get host(): ClientHost {
    return this.#host;
  }

  vanish(): void {
    this.#host.vanish();
    this.#die();
  }

  #newHost(): ClientHost {
    this.#lives++;
    const { world, random, user, choosesCopies } = this.#init;
    const choice = choosesCopies ? random.pick(COPY_CHOICES) : {};
    const host = world.newClient([], { user, ...choice }, this.#label(), this.#init.wrap);
    host.stepClock(drawClockErrorMs(random));
    return host;
  }

  #asPlayer(): Player {
    const { recorder, random, number, timeoutMs, isCareful, paddingMax } = this.#init;
    const host = this.#host;
    return {
      ...{ number, random, timeoutMs, isCareful, paddingMax },
      caller: recorder.recording(host.client, this.#label(), () => host.frozenMs),
      breakConnection: () => this.#host.breakConnection(),
      newValue: () => `${number}-${++this.#values}`,
    };
  }

  /** `c3`, and `c3-2` after it vanished for the first time. */
  #label(): string {
    return `c${this.#init.number}${this.#lives === 1 ? '' : `-${this.#lives}`}`;
  }
}

/** Clients' clocks are as people leave them: behind by anything, or ahead by what is accepted. */
export function drawClockErrorMs(random: Random): number {
  const [least, most] = random.pick(CLOCK_ERRORS_MS);
  return least + random.below(most - least + 1);
}

const DAY_MS = 86_400_000;
const CLOCK_ERRORS_MS = [
  [0, 0],
  [-50, 50],
  [-5000, 0],
  [-40 * DAY_MS, 0],
  [0, LIMITS.stampAheadMs],
] as const;

/** That nobody answers in time is for the requests to find out. */
function ignoreHearsayError(error: unknown): void {
  if (!(error instanceof HearsayError)) throw error;
}
