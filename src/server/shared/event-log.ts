/**
 * Writes the event log and streams it to subscribers. A subscriber gets the recent lines, then new lines at a bounded
 * rate. If the backlog is full, lines are dropped and their count is sent. The recent lines go out at most once in
 * each period, so that a few bytes cannot request megabytes.
 */

import { Newest, RecentEvents, toTraceEvent } from '../../observe/trace.js';
import type { EventSink } from '../../ports/event-sink.js';
import type { Scheduler, TimerHandle } from '../../ports/scheduler.js';
import type { LinkId } from '../../runtime/links.js';
import type { Events, Message, Trace, TraceEvent } from '../../wire/messages.js';

const PERIOD_MS = 100;
const LINES_A_PERIOD = 200;
/** The recent lines of several replicas come at once to the front end that passes them on: about 3 MB. */
const LINES_WAITING = 5000;
/** A line may carry two long timestamps, so few lines fit into a message. */
const LINES_A_MESSAGE = 10;

export interface EventLogInit {
  readonly host: string;
  readonly sink: Pick<EventSink, 'trace'>;
  readonly scheduler: Scheduler;
  readonly links: { send(link: LinkId, message: Events): void };
}

export class EventLog {
  readonly kinds = ['watch'] as const;
  readonly #init: EventLogInit;
  readonly #links = new Set<LinkId>();
  /** Subscribers that got the recent lines in this period. */
  readonly #greeted = new Set<LinkId>();
  readonly #recent: RecentEvents;
  /** Recent lines of other processes. They resend those only after a time without subscribers. */
  #passed = new Newest<TraceEvent>(LINES_WAITING);
  #pending: TraceEvent[] = [];
  #leftOut = 0;
  #timer: TimerHandle | null = null;

  constructor(init: EventLogInit) {
    this.#init = init;
    this.#recent = new RecentEvents(init.host);
  }

  get size(): number {
    return this.#links.size;
  }

  /** Logs an event of this process. */
  note(trace: Trace): void {
    const atMs = this.#init.scheduler.wallMs();
    this.#init.sink.trace(trace, atMs);
    this.#recent.add(trace, atMs);
    if (this.#links.size > 0) this.#enqueue(toTraceEvent(trace, this.#init.host, atMs));
  }

  /** Forwards a line of another process, and keeps it for later subscribers. */
  pass(event: TraceEvent): void {
    if (this.#links.size > 0) this.#passed.add(event);
    this.#enqueue(event);
  }

  onMessage(link: LinkId, { on }: Extract<Message, { kind: 'watch' }>): void {
    if (!on) return this.onLinkDown(link);
    if (this.#links.has(link)) return;
    if (!this.#greeted.has(link)) this.#greet(link);
    this.#links.add(link);
  }

  onLinkDown(link: LinkId): void {
    this.#links.delete(link);
    if (this.#links.size === 0) this.#passed = new Newest(LINES_WAITING);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#links.clear();
  }

  #enqueue(event: TraceEvent): void {
    if (this.#pending.length >= LINES_WAITING) this.#leftOut++;
    else this.#pending.push(event);
    this.#sendLater();
  }

  #greet(link: LinkId): void {
    const events = [...this.#recent.list(), ...this.#passed.list()];
    // Send the backlog first, or the new subscriber would get those lines twice.
    this.#sendPending(LINES_WAITING);
    this.#greeted.add(link);
    this.#sendLater();
    for (let at = 0; at < events.length; at += LINES_A_MESSAGE) {
      this.#init.links.send(link, {
        kind: 'events',
        events: events.slice(at, at + LINES_A_MESSAGE),
      });
    }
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
    if (this.#leftOut > 0 && this.#pending.length === 0) {
      const { host, scheduler } = this.#init;
      events.push({ at: scheduler.wallMs(), host, event: `${this.#leftOut} more lines left out` });
      this.#leftOut = 0;
    }
    for (let at = 0; at < events.length; at += LINES_A_MESSAGE) {
      const some = events.slice(at, at + LINES_A_MESSAGE);
      for (const link of this.#links) this.#init.links.send(link, { kind: 'events', events: some });
    }
  }
}
