/**
 * Streams events to subscribers. A subscriber gets the recent lines, then new lines at a bounded rate. If the backlog
 * is full, lines are dropped and their count is sent. The recent lines go out at most once in each period, so that a
 * few bytes cannot request megabytes.
 */

import { RECENT_EVENTS } from '../../platform/observe/trace.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { Events, TraceEvent } from '../../wire/messages.js';

const PERIOD_MS = 100;
const LINES_A_PERIOD = 200;
/** The size of a full backlog, about 3 MB. */
const LINES_WAITING = 5000;
/** A line may carry two long timestamps, so few lines fit into a message. */
const LINES_A_MESSAGE = 10;

export interface EventStreamInit {
  readonly host: string;
  readonly scheduler: Scheduler;
  readonly links: { send(link: LinkId, message: Events): void };
}

export class EventStream {
  readonly #init: EventStreamInit;
  readonly #recent: () => readonly TraceEvent[];
  readonly #links = new Set<LinkId>();
  /** Subscribers that got the recent lines in this period. */
  readonly #greeted = new Set<LinkId>();
  #pending: TraceEvent[] = [];
  /** The number of pending lines of each host. */
  readonly #pendingOf = new Map<string, number>();
  #leftOut = 0;
  #timer: TimerHandle | null = null;

  constructor(init: EventStreamInit, recent: () => readonly TraceEvent[]) {
    this.#init = init;
    this.#recent = recent;
  }

  /** The number of subscribers. */
  get size(): number {
    return this.#links.size;
  }

  subscribe(link: LinkId): void {
    if (this.#links.has(link)) return;
    if (!this.#greeted.has(link)) this.#greet(link);
    this.#links.add(link);
  }

  unsubscribe(link: LinkId): void {
    this.#links.delete(link);
  }

  /** Queues a line. Even a full backlog has room for each host's recent lines, because those all arrive at once. */
  add(event: TraceEvent): void {
    if (this.#links.size === 0) return;
    const own = this.#pendingOf.get(event.host) ?? 0;
    if (this.#pending.length >= LINES_WAITING && own >= RECENT_EVENTS) this.#leftOut++;
    else {
      this.#pending.push(event);
      this.#pendingOf.set(event.host, own + 1);
    }
    this.#sendLater();
  }

  /** Sends lines at once. Their sender has already bounded the rate. */
  forward(events: readonly TraceEvent[]): void {
    this.#send(this.#links, events);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#links.clear();
  }

  #greet(link: LinkId): void {
    // Send the backlog first, or the new subscriber would get those lines twice.
    this.#sendPending(this.#pending.length);
    this.#greeted.add(link);
    this.#sendLater();
    this.#send([link], this.#recent());
  }

  #sendLater(): void {
    this.#timer ??= this.#init.scheduler.after(PERIOD_MS, () => {
      this.#timer = null;
      this.#greeted.clear();
      this.#sendPending(LINES_A_PERIOD);
      if (this.#pending.length > 0) this.#sendLater();
    });
  }

  #sendPending(most: number): void {
    const events = this.#pending.splice(0, most);
    for (const { host } of events) this.#pendingOf.set(host, (this.#pendingOf.get(host) ?? 1) - 1);
    if (this.#pending.length === 0) this.#pendingOf.clear();
    if (this.#leftOut > 0 && this.#pending.length === 0) {
      const { host, scheduler } = this.#init;
      events.push({ at: scheduler.wallMs(), host, event: `${this.#leftOut} more lines left out` });
      this.#leftOut = 0;
    }
    this.#send(this.#links, events);
  }

  #send(links: Iterable<LinkId>, events: readonly TraceEvent[]): void {
    for (let at = 0; at < events.length; at += LINES_A_MESSAGE) {
      const some = events.slice(at, at + LINES_A_MESSAGE);
      for (const link of links) this.#init.links.send(link, { kind: 'events', events: some });
    }
  }
}
