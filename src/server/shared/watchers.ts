/**
 * The gossip log of a process, and the connections over which others watch it. A watcher gets the recent lines,
 * then new ones: a bounded number each tenth of a second. More than that waits, up to a bound; lines above the
 * bound are left out, counted, and the count is told. A watcher that switches off and on again gets the recent
 * lines once a tenth of a second at most: a few bytes must not ask for megabytes.
 */

import { Newest, RecentEvents, toTraceEvent } from '../../observe/trace.js';
import type { EventSink } from '../../ports/event-sink.js';
import type { Scheduler, TimerHandle } from '../../ports/scheduler.js';
import type { LinkId } from '../../runtime/links.js';
import type { Events, Trace, TraceEvent } from '../../wire/messages.js';

const PERIOD_MS = 100;
const LINES_A_PERIOD = 200;
/** The recent lines of several replicas come at once to the front end that passes them on: about 3 MB. */
const LINES_WAITING = 5000;
/** A line may carry two long timestamps: so many fit into a message. */
const LINES_A_MESSAGE = 10;

export interface WatchersInit {
  readonly host: string;
  readonly sink: Pick<EventSink, 'trace'>;
  readonly scheduler: Scheduler;
  readonly send: (link: LinkId, message: Events) => void;
}

export class Watchers {
  readonly #init: WatchersInit;
  readonly #links = new Set<LinkId>();
  /** Watchers that got the recent lines in this period. */
  readonly #greeted = new Set<LinkId>();
  readonly #recent: RecentEvents;
  /** What other processes told lately: they tell it again only when nobody has watched for a while. */
  #passed = new Newest<TraceEvent>(LINES_WAITING);
  #pending: TraceEvent[] = [];
  #leftOut = 0;
  #timer: TimerHandle | null = null;

  constructor(init: WatchersInit) {
    this.#init = init;
    this.#recent = new RecentEvents(init.host);
  }

  get size(): number {
    return this.#links.size;
  }

  /** Writes what happens here now to the gossip log, and passes it on where somebody watches. */
  note(trace: Trace): void {
    const atMs = this.#init.scheduler.wallMs();
    this.#init.sink.trace(trace, atMs);
    this.#recent.add(trace, atMs);
    if (this.#links.size > 0) this.#tell(toTraceEvent(trace, this.#init.host, atMs));
  }

  /** Passes a line of another process on, also to those who come as long as somebody watches. */
  pass(event: TraceEvent): void {
    if (this.#links.size > 0) this.#passed.add(event);
    this.#tell(event);
  }

  start(link: LinkId): void {
    if (this.#links.has(link)) return;
    if (!this.#greeted.has(link)) this.#greet(link);
    this.#links.add(link);
  }

  stop(link: LinkId): void {
    this.#links.delete(link);
    if (this.#links.size === 0) this.#passed = new Newest(LINES_WAITING);
  }

  close(): void {
    this.#timer?.cancel();
    this.#links.clear();
  }

  #tell(event: TraceEvent): void {
    if (this.#pending.length >= LINES_WAITING) this.#leftOut++;
    else this.#pending.push(event);
    this.#sendLater();
  }

  #greet(link: LinkId): void {
    const events = [...this.#recent.list(), ...this.#passed.list()];
    // Present watchers get what is under way now, so that nobody gets it twice.
    this.#sendPending(LINES_WAITING);
    this.#greeted.add(link);
    this.#sendLater();
    for (let at = 0; at < events.length; at += LINES_A_MESSAGE) {
      this.#init.send(link, { kind: 'events', events: events.slice(at, at + LINES_A_MESSAGE) });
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
      for (const link of this.#links) this.#init.send(link, { kind: 'events', events: some });
    }
  }
}
