/**
 * Converts the cores' traces to events, and keeps the most recent ones. A process logs tens of thousands of traces
 * a second and is rarely read, so traces are converted only on request.
 */

import { assert } from '../../base/assert.js';
import type { Trace, TraceEvent } from '../../wire/messages.js';

/** The first event of a process: ShiViz draws what follows as a process of its own. */
export const STARTED = 'started';

/** The only event that a client gets if it is no administrator. */
export const LOG_REFUSED = 'the log needs a token with the role admin';

/** Events kept for new subscribers: a few screens, about 1 MB. */
export const RECENT_EVENTS = 1000;

/** The event of a trace that `host` noted at `atMs`, milliseconds since 1970 by its wall clock. */
export function toTraceEvent(trace: Trace, host: string, atMs: number): TraceEvent {
  const { before, after, ...fields } = trace;
  return {
    at: atMs,
    host,
    ...fields,
    ...(before === undefined ? {} : { before: before.toJSON() }),
    ...(after === undefined ? {} : { after: after.toJSON() }),
  };
}

/** A process's most recent events, which `hearsay log` prints before the live ones. */
export class RecentEvents {
  readonly #host: string;
  readonly #newest: Newest<{ readonly trace: Trace; readonly atMs: number }>;

  constructor(host: string, capacity: number = RECENT_EVENTS) {
    this.#host = host;
    this.#newest = new Newest(capacity);
  }

  add(trace: Trace, atMs: number): void {
    this.#newest.add({ trace, atMs });
  }

  /** Oldest first. */
  list(): TraceEvent[] {
    return this.#newest.list().map(({ trace, atMs }) => toTraceEvent(trace, this.#host, atMs));
  }
}

/** A ring buffer that keeps the newest `capacity` items. */
export class Newest<Item> {
  readonly #capacity: number;
  readonly #items: Item[] = [];
  /** Where the next item goes; once the ring is full, that is where the oldest one is. */
  #next = 0;

  constructor(capacity: number) {
    assert(Number.isSafeInteger(capacity) && capacity > 0, `a ring of ${capacity} items`);
    this.#capacity = capacity;
  }

  add(item: Item): void {
    this.#items[this.#next] = item;
    this.#next = (this.#next + 1) % this.#capacity;
  }

  /** All items held, oldest first. */
  list(): Item[] {
    return [...this.#items.slice(this.#next), ...this.#items.slice(0, this.#next)];
  }
}
