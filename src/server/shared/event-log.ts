/** Writes a process's event log, and streams it to subscribers. */

import { RECENT_EVENTS, RecentEvents, toTraceEvent } from '../../platform/observe/trace.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { MessageOf, Trace, TraceEvent } from '../../wire/messages.js';
import { EventStream, type EventStreamInit } from './event-stream.js';

/** The most lines of other processes that a new subscriber gets, about 10 MB. The processes get equal shares. */
const PASSED_LINES = 16_000;

export interface EventLogInit extends EventStreamInit {
  readonly sink: Pick<EventSink, 'trace'>;
}

export class EventLog {
  readonly kinds = ['watch'] as const;
  readonly #init: EventLogInit;
  readonly #recent: RecentEvents;
  /** Recent lines of other processes, by host. They resend those only after a time without subscribers. */
  readonly #passed = new Map<string, TraceEvent[]>();
  readonly #watchers: EventStream;
  /** Replicas that relay a front end's events. They get no passed lines, which would circle. */
  readonly #relays: EventStream;

  constructor(init: EventLogInit) {
    this.#init = init;
    this.#recent = new RecentEvents(init.host);
    this.#watchers = new EventStream(init, () => [
      ...this.#recent.list(),
      ...[...this.#passed.values()].flatMap((lines) => lines.slice(-this.#share)),
    ]);
    this.#relays = new EventStream(init, () => this.#recent.list());
  }

  /** The number of subscribers, without relays. */
  get size(): number {
    return this.#watchers.size;
  }

  /** Logs an event of this process. */
  note(trace: Trace): void {
    const atMs = this.#init.scheduler.wallMs();
    this.#init.sink.trace(trace, atMs);
    this.#recent.add(trace, atMs);
    if (this.#watchers.size + this.#relays.size === 0) return;
    const event = toTraceEvent(trace, this.#init.host, atMs);
    this.#watchers.add(event);
    this.#relays.add(event);
  }

  /** Forwards a line of another process, and keeps it for later subscribers. */
  pass(event: TraceEvent): void {
    if (this.#watchers.size === 0) return;
    const lines = this.#passed.get(event.host) ?? [];
    this.#passed.set(event.host, lines);
    if (lines.push(event) > this.#share) lines.shift();
    this.#watchers.add(event);
  }

  onMessage(link: LinkId, { on }: MessageOf<'watch'>): void {
    if (on) this.#watchers.subscribe(link);
    else this.onLinkDown(link);
  }

  /** Handles a `watch` that a replica sends on behalf of another front end. */
  onRelay(link: LinkId, { on }: MessageOf<'watch'>): void {
    if (on) this.#relays.subscribe(link);
    else this.#relays.unsubscribe(link);
  }

  onLinkDown(link: LinkId): void {
    this.#relays.unsubscribe(link);
    this.#watchers.unsubscribe(link);
    if (this.#watchers.size === 0) this.#passed.clear();
  }

  stop(): void {
    this.#watchers.stop();
    this.#relays.stop();
  }

  /** The number of passed lines that are kept for each host. */
  get #share(): number {
    return Math.min(RECENT_EVENTS, Math.ceil(PASSED_LINES / this.#passed.size));
  }
}
