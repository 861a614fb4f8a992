/** What whoever started a process does to it while it runs, so that people can see what comes of it. */

import type { Inspection } from '../../base/inspection.js';
import type { ControlAction, TraceEvent } from '../../wire/messages.js';

export interface Disturbance {
  /** `off`: a replica sends no gossip, and the others fetch what they need. */
  readonly gossip: 'on' | 'off';
  /** `HOST:PORT` of processes that nothing reaches from here, and from which nothing comes. */
  readonly cutOff: readonly string[];
  /** A cut that ends with this change loses the messages that it has held back. */
  readonly dropsHeld?: boolean;
  /** Messages to other parts, and theirs to this one, take so much longer, ms. */
  readonly delayMs: number;
  /** The further delay to and from processes in other regions, by `HOST:PORT`. */
  readonly distancesMs?: Readonly<Record<string, number>>;
}

/** Calls the listener with each new disturbance, and soon with the present one where there is one. */
export type FollowDisturbance = (listener: (disturbance: Disturbance) => void) => void;

/** Asks the launcher to inject or undo a fault. Resolves with the faults that are in effect. */
export type ControlProcess = (name: string, action: ControlAction) => Promise<unknown>;

/** Looks inside a replica through the launcher, which no cut hinders. Resolves with null unless the launcher runs it. */
export type InspectProcess = (name: string) => Promise<Inspection | null>;

/** Carries the events of branches through the launcher to the other front ends. A branch's own link carries none. */
export interface BranchEventChannel {
  send(event: TraceEvent): void;
  follow(listener: (event: TraceEvent) => void): void;
}
