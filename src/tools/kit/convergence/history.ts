/**
 * Generates random histories of updates, and the orders in which a replica may execute them. As in a real cluster,
 * an update's stamp is later than those of its dependencies. Clocks differ and stall, so concurrent stamps often
 * tie. Forced updates keep their creation order, whatever their stamps.
 */

import type { Claims } from '../../../base/claims.js';
import type { SessionId } from '../../../base/ids.js';
import type { Random } from '../../../base/random.js';
import type { Arguments, Ordering } from '../../../engine/contract/contract.js';
import { timeOfStamp } from '../../../engine/environment/index.js';
import { type Stamp, stampText } from '../../../timestamp/stamp.js';
import type { Promises } from './promises.js';
import type { Variation } from './variation.js';

export interface HistoryUpdate {
  readonly operation: string;
  readonly ordering: Ordering;
  /** As the service's `parse` gave them. */
  readonly args: Arguments;
  /** The arguments in the update's body, which each replica parses. @default `args` are applied without a `check` */
  readonly sent?: Arguments | undefined;
  readonly user: string;
  /** For the check only. @default none */
  readonly claims?: Claims;
  readonly id: string;
  readonly stamp: string;
  /**
   * `Date` shows the stamp's time plus this. Random histories begin in 1970, so that a seed repeats their stamps, but
   * schemas compare their arguments with the present. @default 0
   */
  readonly clockAheadMs?: number;
  /** Indexes of the update's transitive dependencies. A forced update also depends on all earlier forced updates. */
  readonly after: ReadonlySet<number>;
}

export type MadeUpdate = Omit<HistoryUpdate, 'id' | 'stamp' | 'after'>;

/** Updates by number, in the order in which they were made. */
export type History = readonly HistoryUpdate[];

/** Indexes into a History, with every update after its dependencies. */
export type Order = readonly number[];

/** Two orders of the same updates, perhaps not of all in the history. */
export interface OrderPair {
  readonly history: History;
  readonly first: Order;
  readonly second: Order;
  /** The second order deletes tombstones as early as possible. @default false */
  readonly forgets?: boolean;
  /** The second order repeats the first under these variations. @default none */
  readonly variations?: readonly Variation[];
  /** The second order tests these promises. @default the workload's */
  readonly promises?: Promises;
}

const SESSIONS = 4;

/** A set of updates with all their dependencies, and their greatest stamp. */
interface Seen {
  readonly updates: Set<number>;
  physicalMs: number;
  logical: number;
}

/** Models a session together with its replica. Its next update depends on all that it has seen. */
interface Session extends Seen {
  readonly name: string;
  clockMs: number;
  made: number;
}

/** A history of `length` updates. `make` gets the updates so far, and those that its session has seen. All others follow the `first` few. */
export function randomHistory(
  random: Random,
  length: number,
  make: (history: History, seen: ReadonlySet<number>) => MadeUpdate,
  textOf = readableStamp,
  first = 0,
): History {
  const sessions = Array.from({ length: SESSIONS }, (_, number) => newSession(random, number));
  /** The forced updates so far. Seeing one implies seeing all earlier ones. */
  const sequence: Seen = { updates: new Set(), physicalMs: 0, logical: 0 };
  const history: HistoryUpdate[] = [];
  while (history.length < length) {
    const session = random.pick(sessions);
    // One step in three is gossip. Without it, all sessions would be concurrent.
    if (random.chance(1, 3)) {
      showAll(session, random.pick(sessions));
      continue;
    }
    session.made += 1;
    const update = make(history, session.updates);
    advanceStamp(random, session);
    const stamp = textOf(session, session.name);
    // The stamp was given before the update found its place in the sequence.
    if (update.ordering === 'forced') showAll(session, sequence);
    const after = new Set(session.updates);
    session.updates.add(history.length);
    if (update.ordering === 'forced') showAll(sequence, session);
    history.push({ ...update, id: `${session.name}:${session.made}`, stamp, after });
    if (history.length <= first) for (const other of sessions) showAll(other, session);
  }
  return history;
}

/** A random order that respects what depends on what. */
export function randomOrder(random: Random, history: History): Order {
  const order: number[] = [];
  const done = new Set<number>();
  const waiting = new Set(history.keys());
  while (waiting.size > 0) {
    const ready = [...waiting].filter((number) => isReady(history, number, done));
    const next = random.pick(ready);
    waiting.delete(next);
    done.add(next);
    order.push(next);
  }
  return order;
}

function isReady(history: History, number: number, done: ReadonlySet<number>): boolean {
  for (const earlier of history[number]?.after ?? []) if (!done.has(earlier)) return false;
  return true;
}

function newSession(random: Random, number: number): Session {
  return {
    name: `session-${number}`,
    updates: new Set(),
    // Clocks apart by less than they advance in a history: stamps tie, and each session leads at times.
    clockMs: random.below(3),
    physicalMs: 0,
    logical: 0,
    made: 0,
  };
}

function showAll(to: Seen, from: Seen): void {
  for (const number of from.updates) to.updates.add(number);
  if (from.physicalMs < to.physicalMs) return;
  if (from.physicalMs > to.physicalMs || from.logical > to.logical) to.logical = from.logical;
  to.physicalMs = from.physicalMs;
}

function advanceStamp(random: Random, session: Session): void {
  session.clockMs += random.below(2);
  if (session.clockMs > session.physicalMs) {
    session.physicalMs = session.clockMs;
    session.logical = 0;
  } else {
    session.logical += 1;
  }
}

/** Text whose order is that of the physical part, the logical part, then the session. */
function readableStamp({ physicalMs, logical }: Stamp, session: string): string {
  const digits = (part: number): string => String(part).padStart(6, '0');
  return `${digits(physicalMs)}-${digits(logical)}-${session}`;
}

/** A replica derives this text for recorded writes, so all stamps of their history must have its form. */
export const clusterStamp = (stamp: Stamp, session: string): string =>
  stampText(stamp, session as SessionId, '');

/** Reverses `clusterStamp`. */
export const partsOfStamp = (text: string): { stamp: Stamp; session: SessionId } => ({
  stamp: { physicalMs: timeOfStamp(text), logical: Number.parseInt(text.slice(9, 16), 36) },
  session: text.slice(16) as SessionId,
});
