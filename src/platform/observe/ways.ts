/**
 * Reconstructs each update's way through the cluster from the events of all processes. Update B depends on update
 * A if B's `prev` covers a record of A (rule A4), or if that record's origin had left the timestamps before B began
 * (rule D9). Updates without a dependency either way are concurrent.
 */

import type { TraceEvent } from '../../wire/messages.js';
import { describeEvent, type PlainTimestamp, shortId } from './text.js';

/** Updates whose way is kept; the oldest are forgotten first. */
const WAYS_MAX = 5000;

export interface Step {
  readonly host: string;
  readonly atMs: number;
}

export interface Way {
  readonly id: string;
  /** A serial number, which gives consecutive updates different colours. */
  readonly number: number;
  readonly operation: string;
  /** Time of the update's first known event. */
  beganMs: number;
  /** The front ends that sent the update. */
  readonly sent: Step[];
  /** Replicas that accepted or ordered the update. */
  readonly taken: Step[];
  readonly executed: Step[];
  /** When the client was answered; null = not yet, or it is not known. */
  doneMs: number | null;
  /** Its records, as entries of timestamps. */
  readonly records: Map<string, number>;
  /** Every dependency timestamp reported for the update. */
  readonly pasts: PlainTimestamp[];
}

/** Whether a front end sends an update to replicas. */
export const isSentUpdate = ({ event, to }: TraceEvent): boolean =>
  event.startsWith('update ') && to !== undefined;

/** Returns the operation of the update that an event names, or null. */
export function operationOf(event: TraceEvent): string | null {
  const [, operation = null] =
    /^(?:update|accepted|ordered|executed) (\S+)/.exec(event.event) ?? [];
  // A replica logs `update waits` without the operation.
  const isWaiting = event.event === 'update waits' && !isSentUpdate(event);
  return event.id?.includes(':') === true && !isWaiting ? operation : null;
}

export class Ways {
  readonly #ways = new Map<string, Way>();
  /** When each origin left the timestamps, oldest first. */
  readonly #droppedAtMs = new Map<string, number>();
  #known = 0;

  get size(): number {
    return this.#ways.size;
  }

  /** Returns all ways, oldest first. */
  all(): IterableIterator<Way> {
    return this.#ways.values();
  }

  get(id: string): Way | null {
    return this.#ways.get(id) ?? null;
  }

  /** Each process's events must arrive in order. Events of different processes may come in any order. */
  add(logged: TraceEvent): void {
    const { event, id = '', host, at: atMs, before = {}, after = {} } = logged;
    const operation = operationOf(logged);
    if (event === 'members changed') this.#noteDrops(logged);
    if (operation === null) return;
    const [subject = '', , outcome] = event.split(' ');
    const way = this.#of(id, operation, atMs);
    way.beganMs = Math.min(way.beganMs, atMs);
    if (isSentUpdate(logged)) {
      note(way.sent, { host, atMs });
    } else if (subject === 'update' && outcome === 'done') {
      way.doneMs ??= atMs;
      way.pasts.push(before);
    } else if (subject === 'accepted' || subject === 'ordered') {
      note(way.taken, { host, atMs });
      if (subject === 'accepted') way.pasts.push(before);
    } else if (subject === 'executed') {
      note(way.executed, { host, atMs });
    }
    // A killed replica takes its events with it. The front end's reply then still names a record.
    const isReply = outcome === 'done' && way.records.size === 0;
    if (subject === 'accepted' || subject === 'executed' || isReply) {
      const own = movedEntry(before, after);
      if (own !== null) way.records.set(...own);
    }
  }

  /** Returns the ids of the update's known dependencies. */
  pastOf(id: string): ReadonlySet<string> {
    const way = this.#ways.get(id);
    if (way === undefined) return new Set();
    const others = [...this.#ways.values()].filter((other) => other !== way);
    const isDropped = (origin: string): boolean =>
      (this.#droppedAtMs.get(origin) ?? Infinity) <= way.beganMs;
    const implied = new Set(others.filter(({ records }) => [...records.keys()].some(isDropped)));
    const past = merged([way, ...implied].flatMap(({ pasts }) => pasts));
    const found = others.filter((other) => implied.has(other) || covers(past, other.records));
    return new Set(found.map((other) => other.id));
  }

  /** Each replica reports a drop, and repeats that report after a restart. */
  #noteDrops({ at: atMs, detail = '' }: TraceEvent): void {
    const [, origins] = /^timestamps lose (.+)/.exec(detail) ?? [];
    for (const origin of origins?.split(' ') ?? [])
      this.#droppedAtMs.set(origin, Math.min(atMs, this.#droppedAtMs.get(origin) ?? atMs));
    for (const oldest of this.#droppedAtMs.keys()) {
      if (this.#droppedAtMs.size <= WAYS_MAX) return;
      this.#droppedAtMs.delete(oldest);
    }
  }

  #of(id: string, operation: string, beganMs: number): Way {
    const known = this.#ways.get(id);
    if (known !== undefined) return known;
    const way: Way = {
      ...{ id, number: this.#known++, operation, beganMs, doneMs: null },
      ...{ sent: [], taken: [], executed: [], records: new Map(), pasts: [] },
    };
    this.#ways.set(id, way);
    if (this.#ways.size > WAYS_MAX) {
      const [oldest = id] = this.#ways.keys();
      this.#ways.delete(oldest);
    }
    return way;
  }
}

/** Ignores a step that a replica repeats after a restart. */
function note(steps: Step[], step: Step): void {
  if (!steps.some(({ host }) => host === step.host)) steps.push(step);
}

/** Returns the one entry that advanced, or null if none or several did. */
function movedEntry(before: PlainTimestamp, after: PlainTimestamp): [string, number] | null {
  const moved = Object.entries(after).filter(([origin, count]) => count > (before[origin] ?? 0));
  return moved.length === 1 ? (moved[0] ?? null) : null;
}

type Counts = ReadonlyMap<string, number>;

function merged(timestamps: readonly PlainTimestamp[]): Counts {
  const counts = new Map<string, number>();
  for (const [origin, count] of timestamps.flatMap((each) => Object.entries(each)))
    counts.set(origin, Math.max(count, counts.get(origin) ?? 0));
  return counts;
}

const covers = (past: Counts, records: Counts): boolean =>
  [...records].some(([origin, seq]) => (past.get(origin) ?? 0) >= seq);

/** Dependencies listed by name. The rest are only counted. */
const PAST_SHOWN = 5;

/** Formats a Way for the terminal. `past` holds the update's dependencies, and `events` its own events in order. */
export function wayLines(
  way: Way,
  past: readonly Way[],
  events: readonly TraceEvent[],
): readonly string[] {
  const after = (atMs: number): string => `+${Math.max(0, Math.round(atMs - way.beganMs))} ms`;
  const steps = (all: readonly Step[]): string =>
    all.map(({ host, atMs }) => `${host} ${after(atMs)}`).join(', ');
  const known = past.slice(-PAST_SHOWN).map(({ id, operation }) => `${operation} ${shortId(id)}`);
  const more = past.length > known.length ? `${past.length} updates, the last ones ` : '';
  return [
    `${way.operation} ${way.id}`,
    `done         ${way.doneMs === null ? 'no answer is known yet' : after(way.doneMs)}`,
    `accepted by  ${steps(way.taken)}`,
    `executed at  ${steps(way.executed)}`,
    `depends on   ${past.length === 0 ? 'no other recent update' : more + known.join(', ')}`,
    '',
    ...events.map(
      (event) => `${after(event.at).padStart(9)}  ${event.host}  ${describeEvent(event)}`,
    ),
  ];
}
