/** Hashes the state at one position, slice by slice (rule A17): the live state in a lull, or a copy at a cut. */

import { digestOf } from '../../../base/digest.js';
import { isReservedOrigin } from '../../../base/ids.js';
import { keyOf } from '../../../log/record.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { pack } from '../../../wire/msgpack.js';
import type { ServiceState } from './service-state.js';
import type { Execution, StateCopy } from '../../../engine/state-copy.js';

/** How long a member may take to answer: this time, and more for the copy of a large state. */
const PATIENCE_MS = 5000;
const BYTES_A_MS = 100_000;

export interface ReadingContext {
  readonly state: ReplicaState;
  readonly service: Pick<
    ServiceState,
    'hash' | 'hashRestarts' | 'readForHash' | 'settle' | 'copy' | 'usedBytes'
  >;
  /** Identifies what a hash is computed from. Hashes of different definitions are never compared. */
  readonly definition: string;
}

export interface Hashed {
  readonly position: string;
  /** Null if `visibleState` fails at this position. */
  readonly hash: string | null;
}

export interface Reading {
  /** The hash reflects all that this replica had executed by this time. */
  readonly beganMs: number;
  read(isTimeUp: () => boolean, nowMs: number): Hashed | 'unfinished' | 'lost';
  close(): void;
}

/** All that determines the state, apart from valueTS. */
function basisParts({ state, definition }: ReadingContext): unknown[] {
  const { generation, dropped } = state.membership;
  // valueTS omits dropped origins (D9). All replicas drop them in one order, so their number identifies them.
  return [definition, generation, dropped.size];
}

/** Timestamps name the same updates, and the same state, only under equal bases. */
export const basisOf = (context: ReadingContext): string => digestOf(pack(basisParts(context)));

/** A digest of all that determines the state: replicas at equal positions must have equal hashes. */
export function positionOf(context: ReadingContext, at = context.state.value.value()): string {
  const counts = [...at].sort(([one], [other]) => (one < other ? -1 : 1));
  return digestOf(pack([...basisParts(context), counts]));
}

/** Brings the database up to valueTS, and returns whether it holds exactly those updates. */
export const settle = ({ service, state }: ReadingContext): boolean =>
  service.settle() && state.forced.executing === 0;

/** How long one member may take to offer a copy. */
export const patienceMs = ({ service }: ReadingContext): number =>
  PATIENCE_MS + Math.ceil(service.usedBytes / BYTES_A_MS);

/** Needs no copy, but any update ends it. */
export class LiveReading implements Reading {
  readonly beganMs: number;
  readonly #context: ReadingContext;
  readonly #position: string;
  readonly #restarts: number;

  constructor(context: ReadingContext, nowMs: number) {
    this.beganMs = nowMs;
    this.#context = context;
    this.#position = positionOf(context);
    this.#restarts = context.service.hashRestarts;
  }

  read(isTimeUp: () => boolean): Hashed | 'unfinished' | 'lost' {
    const { service } = this.#context;
    const position = this.#position;
    if (!settle(this.#context) || positionOf(this.#context) !== position) return 'lost';
    if (service.hashRestarts !== this.#restarts) return 'lost';
    return service.readForHash(isTimeUp) ? { position, hash: service.hash } : 'unfinished';
  }

  close(): void {}
}

/** Copies the state, waits for a cut, and executes on the copy what the cut has in addition. */
export class CutReading implements Reading {
  readonly beganMs: number;
  readonly basis: string;
  /** The valueTS of the copy as it was taken. */
  readonly from: VectorTimestamp;
  readonly #context: ReadingContext;
  readonly #copy: StateCopy;
  /** Where the updates that the copy lacks begin in the two logs. */
  readonly #firstRecord: number;
  readonly #firstEntry: number;
  /** A copy that has not reached its cut by this time is dropped. */
  readonly #deadlineMs: number;
  #cut: VectorTimestamp | null = null;
  /** The position of the cut, once the replica has passed it. */
  #position: string | null = null;

  /** Call `settle` first. Throws CopyFailure. */
  constructor(context: ReadingContext, nowMs: number) {
    const { state, service } = context;
    this.beganMs = nowMs;
    this.basis = basisOf(context);
    this.from = state.value.value();
    this.#context = context;
    this.#firstRecord = state.log.firstUncovered(this.from);
    this.#firstEntry = state.forced.executed + 1;
    this.#deadlineMs = nowMs + patienceMs(context) * (state.peers.size + 1);
    this.#copy = service.copy();
  }

  get awaitsCut(): boolean {
    return this.#cut === null;
  }

  /** Accepts the first cut that the copy can reach. */
  onCut(basis: string, cut: VectorTimestamp): void {
    if (basis === this.basis && this.from.leq(cut)) this.#cut ??= cut;
  }

  /** Throws CopyFailure. */
  read(isTimeUp: () => boolean, nowMs: number): Hashed | 'unfinished' | 'lost' {
    const context = this.#context;
    const isSettled = this.#position === null && settle(context);
    if (this.#copy.isLost) return 'lost';
    if (this.#position === null) {
      if (!this.#isTraceable() || nowMs > this.#deadlineMs) return 'lost';
      const cut = this.#cut;
      if (!isSettled || cut === null || !cut.leq(context.state.value)) return 'unfinished';
      this.#copy.select(this.#cutTest(cut));
      this.#position = positionOf(context, cut);
    }
    const hash = this.#copy.readForHash(isTimeUp);
    return hash === null ? 'unfinished' : { position: this.#position, hash };
  }

  close(): void {
    this.#copy.close();
  }

  /** Whether the logs still show which later updates are in a cut. So they also bound the copy's list of those. */
  #isTraceable(): boolean {
    const { log, forced } = this.#context.state;
    if (log.base > this.#firstRecord || forced.log.base >= this.#firstEntry) return false;
    return basisOf(this.#context) === this.basis;
  }

  /** An update is in a cut if any of its records is, even if the replica executed it at another record (A4). */
  #cutTest(cut: VectorTimestamp): (execution: Execution) => boolean {
    const { log, forced } = this.#context.state;
    const orders = [...cut].filter(([origin]) => isReservedOrigin(origin));
    const lastEntry = Math.max(0, ...orders.map(([, count]) => count));
    const ordered = new Set<string>();
    for (let seq = this.#firstEntry; seq <= lastEntry; seq++) {
      const entry = forced.log.at(seq);
      if (entry?.kind === 'update') ordered.add(keyOf(entry.body));
    }
    const isCovered = (position: number): boolean => {
      const { origin, seq } = log.at(position);
      return seq <= cut.get(origin);
    };
    return ({ body, isForced }) =>
      isForced
        ? ordered.has(keyOf(body))
        : log.holding(body).some(({ positions }) => positions.some(isCovered));
  }
}
