/** Tracks the network faults that users inject into a local cluster, and derives each process's share of them. */

import type { ControlAction } from '../../wire/messages.js';
import type { DisturbanceMessage } from './child-process.js';
import type { SupervisedProcess } from './supervised-process.js';

const ACTIONS = ['gossip-off', 'gossip-on', 'cut-off', 'connect', 'connect-stale'] as const;
type Action = (typeof ACTIONS)[number];

export const isDisturbance = (action: ControlAction): action is Action =>
  ACTIONS.some((each) => each === action);

/** The faults that a user has injected: replicas without gossip, and partitions. They survive restarts. */
export class Disturbances {
  readonly #silent = new Set<string>();
  readonly #cutOff = new Set<string>();
  /** Replicas that have returned from a cut, and are to get records only by fetching them. No replica gossips meanwhile. */
  readonly #stale = new Set<string>();
  readonly #delayMs: number;
  readonly #roundTripMs: number;

  constructor(delayMs: number, roundTripMs: number) {
    this.#roundTripMs = roundTripMs;
    this.#delayMs = delayMs;
  }

  get silent(): readonly string[] {
    return [...this.#silent];
  }

  get cutOff(): readonly string[] {
    return [...this.#cutOff];
  }

  clear(): void {
    this.#silent.clear();
    this.#cutOff.clear();
    this.#stale.clear();
  }

  change(name: string, action: Action): void {
    if (action === 'gossip-off') this.#silent.add(name);
    else if (action === 'gossip-on') this.#silent.delete(name);
    else if (action === 'cut-off') this.#cutOff.add(name);
    else this.#cutOff.delete(name);
    if (action === 'connect-stale') this.#stale.add(name);
    else if (action === 'connect') this.resumeGossip(name);
  }

  resumeGossip(staleName: string): void {
    this.#stale.delete(staleName);
  }

  /** Returns the faults that apply to one of the processes. */
  of(
    { name, zone }: SupervisedProcess,
    processes: readonly SupervisedProcess[],
  ): DisturbanceMessage {
    const isReachable = (other: SupervisedProcess): boolean =>
      this.#cutOff.has(name)
        ? this.#cutOff.has(other.name) && other.zone === zone
        : !this.#cutOff.has(other.name);
    const distant = processes.filter((other) => other.zone !== zone);
    const isPaused = this.#stale.size > 0;
    return {
      kind: 'disturbance',
      gossip: this.#silent.has(name) || isPaused ? 'off' : 'on',
      ...(isPaused && { dropsHeld: true }),
      delayMs: this.#delayMs,
      distancesMs: Object.fromEntries(
        distant.map(({ address }) => [address, this.#roundTripMs / 2]),
      ),
      cutOff: processes.filter((other) => !isReachable(other)).map(({ address }) => address),
    };
  }
}
