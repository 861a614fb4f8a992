/**
 * Lays out events as a space-time diagram: one lane for each process, time to the right, messages as arrows.
 * Time is not to scale: pauses shrink and bursts stretch. Each process's events keep their order, and no arrow
 * points backwards. Events from distant processes arrive late, so the diagram lays out its end again.
 */

import { inCausalOrder, type Messages, messagesOf } from '../../platform/observe/causal-order.js';
import type { TraceEvent } from '../../wire/messages.js';

/** The diagram keeps this many of the newest events, about 10 MB. */
export const DOTS_MAX = 20_000;

/** The minimum distances between events and along an arrow. All lengths are in pixels at zoom 1. */
const DOT_GAP = 9;
const ARROW_GAP = 22;
/** The width of a millisecond, and the maximum width of a pause. */
const MS_WIDTH = 1;
const PAUSE_WIDTH = 80;
/** Longer pauses get a label. */
const PAUSE_LABEL_MS = 1000;
/** The distance by which a burst may run ahead of the clock. */
const AHEAD_MAX = 240;
/** A late event may be the cause of events that seem this much older, because clocks differ. */
const CLOCK_SKEW_MS = 500;

export type ArrowKind = 'request' | 'answer' | 'gossip' | 'fetch' | 'order';

export interface Dot {
  readonly event: TraceEvent;
  /** Changes if an earlier event arrives late. */
  x: number;
}

export interface Arrow {
  readonly kind: ArrowKind;
  readonly from: Dot;
  readonly to: Dot;
}

/** Omitted time, which the diagram labels. */
export interface Pause {
  /** The first dot after the pause. */
  readonly next: Dot;
  readonly x: number;
  readonly ms: number;
}

/** The latest time in the diagram, and its position. */
interface Clock {
  readonly atMs: number;
  readonly x: number;
}

/** A dot with all that is needed to take it back. */
interface PlacedDot extends Dot {
  clock: Clock;
  /** The messages that this dot was the first to send. */
  sends: readonly string[];
}

export class Diagram {
  /** Processes in the order of their lanes: zone by zone, front ends before replicas. */
  lanes: readonly string[] = [];
  arrows: Arrow[] = [];
  pauses: Pause[] = [];
  /** Counts all events, including dropped ones. Views redraw when it changes. */
  total = 0;
  #dots: PlacedDot[] = [];
  readonly #zones = new Map<string, string>();
  readonly #frontends = new Set<string>();
  readonly #dotsOf = new Map<string, Dot[]>();
  readonly #senders = new Map<string, Dot>();
  /** The clock of the latest dropped event. */
  #forgotten: Clock | null = null;
  readonly #messagesOf: (event: TraceEvent, host: string) => Messages;

  /** `pair` names the messages that an event sends and receives. A name begins with its kind, as in `ARROW_KINDS`. */
  constructor(pair = messagesOf) {
    this.#messagesOf = pair;
  }

  get dots(): readonly Dot[] {
    return this.#dots;
  }

  get width(): number {
    return Math.max(0, ...[...this.#dotsOf.values()].map((dots) => dots.at(-1)?.x ?? 0));
  }

  /** Gives each process a lane, even before its first event. */
  know(frontends: readonly string[], replicas: readonly string[]): void {
    for (const name of frontends) this.#frontends.add(name);
    this.#arrange([...new Set([...this.lanes, ...frontends, ...replicas])]);
  }

  /** The last known zone of a host, or an empty text. */
  zoneOf(host: string): string {
    return this.#zones.get(host) ?? '';
  }

  setZone(host: string, zone: string): void {
    this.#zones.set(host, zone);
    this.#arrange(this.lanes);
  }

  #arrange(hosts: readonly string[]): void {
    const rank = (host: string): number => (this.#frontends.has(host) ? 0 : 1);
    this.lanes = hosts.toSorted(
      (one, other) =>
        byName(this.zoneOf(one), this.zoneOf(other)) ||
        rank(one) - rank(other) ||
        byName(one, other),
    );
  }

  /** Adds a batch of events. Events of different processes may come in any order, also in different batches. */
  add(events: readonly TraceEvent[]): void {
    const earliestMs = events.reduce((least, { at }) => Math.min(least, at), Infinity);
    // Dots keep their identity, because the user may have selected one.
    const dots = new Map(this.#takeBack(earliestMs - CLOCK_SKEW_MS).map((dot) => [dot.event, dot]));
    const all = [...dots.keys(), ...events].sort((one, other) => one.at - other.at);
    for (const { event } of inCausalOrder(all)) {
      this.#place(dots.get(event) ?? { event, x: 0, clock: { atMs: 0, x: 0 }, sends: [] });
    }
    this.total += events.length;
    if (this.#dots.length > DOTS_MAX * 1.25) this.#forget();
  }

  /** Removes the lanes of these hosts, with their events. */
  remove(hosts: readonly string[]): void {
    const isRemoved = ({ event }: Dot): boolean => hosts.includes(event.host);
    const dropped = this.#dots.filter(isRemoved);
    this.#dots = this.#dots.filter((dot) => !isRemoved(dot));
    this.#drop(dropped);
    this.lanes = this.lanes.filter((host) => !hosts.includes(host));
  }

  /** Removes the dots since a time, and returns them in their order. */
  #takeBack(sinceMs: number): PlacedDot[] {
    const kept = this.#dots.findLastIndex(({ clock }) => clock.atMs < sinceMs) + 1;
    const dots = this.#dots.splice(kept);
    for (const dot of dots.toReversed()) {
      this.#dotsOf.get(dot.event.host)?.pop();
      for (const key of dot.sends) this.#senders.delete(key);
      while (this.arrows.at(-1)?.to === dot) this.arrows.pop();
      if (this.pauses.at(-1)?.next === dot) this.pauses.pop();
    }
    return dots;
  }

  #place(dot: PlacedDot): void {
    const { event } = dot;
    const { host } = event;
    if (!this.lanes.includes(host)) this.#arrange([...this.lanes, host]);
    const lane = this.#dotsOf.get(host) ?? [];
    this.#dotsOf.set(host, lane);
    const { sends, receives } = this.#messagesOf(event, host);
    const causes = [
      ...receives.flatMap((key) => {
        const from = this.#senders.get(key);
        return from === undefined ? [] : [{ kind: kindOf(key), from }];
      }),
      ...this.#orderCausesOf(event).map((from) => ({ kind: 'order', from }) as const),
    ];
    dot.clock = this.#clockAt(dot);
    dot.x = Math.max(
      dot.clock.x,
      (lane.at(-1)?.x ?? 0) + DOT_GAP,
      ...causes.map(({ from }) => from.x + ARROW_GAP),
    );
    dot.sends = sends.filter((key) => !this.#senders.has(key));
    this.#dots.push(dot);
    lane.push(dot);
    for (const { kind, from } of causes) this.arrows.push({ kind, from, to: dot });
    for (const key of dot.sends) this.#senders.set(key, dot);
  }

  /** Converts the next dot's time to a position that is never far behind the existing dots. */
  #clockAt(next: Dot): Clock {
    const { at: atMs } = next.event;
    const clock = this.#dots.at(-1)?.clock ?? this.#forgotten;
    if (clock === null) return { atMs, x: 0 };
    const passedMs = Math.max(0, atMs - clock.atMs);
    const isPause = passedMs >= PAUSE_LABEL_MS;
    const x = Math.max(
      clock.x + Math.min(passedMs * MS_WIDTH, PAUSE_WIDTH),
      // No dot from before a pause may stand to the right of the pause.
      isPause ? this.width + PAUSE_WIDTH : this.width - AHEAD_MAX,
    );
    if (isPause) this.pauses.push({ next, x: x - PAUSE_WIDTH / 2, ms: passedMs });
    return { atMs: Math.max(atMs, clock.atMs), x };
  }

  /** Pairs a forced-log reply with the latest request, and a commit with the replies. These messages have no id. */
  #orderCausesOf({ event, host, to = '' }: TraceEvent): Dot[] {
    const isToHost = (dot: Dot, what: string): boolean =>
      dot.event.event === what && dot.event.to === host;
    if (event === 'prepare answered') {
      const request = this.#dotsOf.get(to)?.findLast((dot) => isToHost(dot, 'prepare sent'));
      return request === undefined ? [] : [request];
    }
    if (event !== 'committed') return [];
    const previous = this.#dots.findLastIndex(
      (dot) => dot.event.event === 'committed' && dot.event.host === host,
    );
    return this.#dots.slice(previous + 1).filter((dot) => isToHost(dot, 'prepare answered'));
  }

  /** Drops the oldest events with their arrows and pauses. */
  #forget(): void {
    const dropped = this.#dots.splice(0, this.#dots.length - DOTS_MAX);
    this.#forgotten = dropped.at(-1)?.clock ?? null;
    this.#drop(dropped);
  }

  #drop(dropped: readonly PlacedDot[]): void {
    const gone = new Set<Dot>(dropped);
    const isKept = (dot: Dot): boolean => !gone.has(dot);
    this.arrows = this.arrows.filter(({ from, to }) => isKept(from) && isKept(to));
    this.pauses = this.pauses.filter(({ next }) => isKept(next));
    for (const [host, dots] of this.#dotsOf) this.#dotsOf.set(host, dots.filter(isKept));
    for (const { sends } of dropped) for (const key of sends) this.#senders.delete(key);
  }
}

const ARROW_KINDS: Readonly<Record<string, ArrowKind>> = {
  update: 'request',
  query: 'request',
  acknowledged: 'answer',
  answer: 'answer',
  gossip: 'gossip',
  fetch: 'fetch',
  fetched: 'fetch',
  order: 'order',
};

const kindOf = (key: string): ArrowKind => ARROW_KINDS[key.split(' ')[0] ?? ''] ?? 'request';

const byName = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true });
