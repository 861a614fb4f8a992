/**
 * Formats events for ShiViz (Beschastnikh et al., *Debugging Distributed Systems*, CACM 59(8), 2016;
 * https://bestchai.bitbucket.io/shiviz). ShiViz needs vector clocks that count events, while our timestamps count
 * updates. The clocks are derived from each process's event order and from the messages between processes.
 *
 * For any input, the output follows the rules of ShiViz:
 * - A process's own entry starts at 1 and rises by exactly 1 with each event.
 * - An entry refers only to events earlier in the log.
 * - A restarted process gets a new name: `rm-1`, then `rm-1~2`.
 */

import type { TraceEvent } from '../wire/messages.js';
import { describeEvent } from './text.js';
import { Newest, STARTED } from './trace.js';

/** ShiViz' own default: the event on one line, then its process and its clock. */
const EXPRESSION = String.raw`(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`;

/** More than a browser draws; about 10 MB of memory. */
const EVENTS_MAX = 20_000;

/** An event on its way into the log. */
interface Step {
  readonly event: TraceEvent;
  /** The host, with the number of its start. */
  readonly process: string;
  /** Events of other processes that it comes after. */
  readonly causes: Step[];
  /** Null until it has its place in the log. */
  clock: Clock | null;
}

/** How many events of each process an event comes after; its own is the last of its process. */
type Clock = ReadonlyMap<string, number>;

/** Collects events from many processes, and prints the newest 20,000. */
export class ShivizLog {
  readonly #events = new Newest<TraceEvent>(EVENTS_MAX);

  /** Events of one process must come in the order in which they happened there. */
  add(event: TraceEvent): void {
    this.#events.add(event);
  }

  /** The whole log, ready for upload, without the end of its last line. */
  print(): string {
    const entries = inCausalOrder(stepsByHost(this.#events.list())).map(
      (step) => `${labelOf(step.event)}\n${step.process} ${clockText(step)}`,
    );
    return [EXPRESSION, '', ...entries].join('\n');
  }
}

/** The steps of each host, in order, each with its causes at other hosts. */
function stepsByHost(events: readonly TraceEvent[]): Step[][] {
  const lanes = new Map<string, Step[]>();
  const starts = new Map<string, number>();
  const senders = new Map<string, Step>();
  const receivers: { readonly step: Step; readonly keys: readonly string[] }[] = [];
  for (const event of events) {
    const host = hostText(event.host);
    const lane = lanes.get(host) ?? [];
    lanes.set(host, lane);
    const start = (starts.get(host) ?? 1) + (event.event === STARTED && lane.length > 0 ? 1 : 0);
    starts.set(host, start);
    const process = start === 1 ? host : `${host}~${start}`;
    const step: Step = { event, process, causes: [], clock: null };
    lane.push(step);
    const { sends, receives } = messagesOf(event, host);
    // Any copy of a resent message may have arrived. Only the first send certainly precedes the receipt.
    for (const key of sends) if (!senders.has(key)) senders.set(key, step);
    if (receives.length > 0) receivers.push({ step, keys: receives });
  }
  for (const { step, keys } of receivers) {
    for (const key of keys) {
      const cause = senders.get(key);
      if (cause !== undefined) step.causes.push(cause);
    }
  }
  return [...lanes.values()];
}

/**
 * Merges the lanes, causes first and otherwise by time. Time alone fails because clocks differ. If a reused id
 * creates a cycle, the earliest event loses its cause, so the log omits an arrow but stays valid.
 */
function inCausalOrder(lanes: readonly (readonly Step[])[]): Step[] {
  const ordered: Step[] = [];
  const clocks = new Map<string, Clock>();
  // The next step of a lane is its last item: taking it away is cheap there.
  const left = lanes.map((lane) => lane.toReversed());
  for (;;) {
    const heads = left.flatMap((lane) => lane.at(-1) ?? []);
    if (heads.length === 0) return ordered;
    const ready = heads.filter((step) => step.causes.every((cause) => cause.clock !== null));
    const next = (ready.length > 0 ? ready : heads).reduce(earlier);
    left.find((lane) => lane.at(-1) === next)?.pop();
    next.clock = tick(next, clocks.get(next.process) ?? new Map());
    clocks.set(next.process, next.clock);
    ordered.push(next);
  }
}

const earlier = (a: Step, b: Step): Step => (b.event.at < a.event.at ? b : a);

/** Increments the process's clock and merges in the clocks of the step's causes. */
function tick(step: Step, before: Clock): Clock {
  const own = (before.get(step.process) ?? 0) + 1;
  // The own entry comes first, where a reader looks for it.
  const clock = new Map([[step.process, own], ...before, [step.process, own]]);
  for (const cause of step.causes) {
    for (const [process, count] of cause.clock ?? []) {
      clock.set(process, Math.max(clock.get(process) ?? 0, count));
    }
  }
  return clock;
}

/** Replaces the characters that ShiViz does not accept in a host name. */
const hostText = (host: string): string => host.replace(/[^A-Za-z0-9.-]/g, '-') || '-';

/** One line without braces, so that it cannot be taken for a line of process and clock. */
const labelOf = (event: TraceEvent): string =>
  describeEvent(event).replaceAll('{', '(').replaceAll('}', ')');

const clockText = (step: Step): string => JSON.stringify(Object.fromEntries(step.clock ?? []));

// Sender and receiver derive the same key from a message's id, and ShiViz draws an arrow between their events. An
// id must never be reused, even after a restart, or the arrow would end at the wrong event.

export interface Messages {
  readonly sends: readonly string[];
  readonly receives: readonly string[];
}

/**
 * The messages that `event` of `host` sends and receives:
 *
 * | sent by | received by | id |
 * | --- | --- | --- |
 * | `gossip sent` | `gossip received` | number of the message |
 * | `fetch sent` | `fetch answered` | number of the fetch |
 * | `fetch answered` | `fetch received` | number of the fetch |
 * | `update X` to replicas | `accepted X`, `update waits` | update id |
 * | `executed X` (it is acknowledged then) | `update X done` from replicas | update id |
 * | `query X`, `check X` to replicas | `query X`, `check X`, `query waits` | request number |
 * | `query X`, `check X` from a front end | `query X done`, `check X done` from a replica | same |
 */
export function messagesOf(event: TraceEvent, host: string): Messages {
  const { id } = event;
  if (id === undefined) return NONE;
  const from = event.from?.split(' ') ?? [];
  const to = event.to?.split(' ') ?? [];
  const words = event.event.split(' ');
  const subject = words[0] ?? '';
  const isDone = words.at(-1) === 'done';

  const sends: string[] = [];
  const receives: string[] = [];
  const send = (kind: string, receivers: readonly string[]): void => {
    for (const receiver of receivers) sends.push(keyOf(kind, host, receiver, id));
  };
  const receive = (kind: string, senders: readonly string[]): void => {
    for (const sender of senders) receives.push(keyOf(kind, sender, host, id));
  };

  switch (subject) {
    case 'gossip':
      send('gossip', to);
      receive('gossip', from);
      break;
    case 'fetch':
      if (words[1] === 'answered') {
        receive('fetch', to);
        send('fetched', to);
      } else {
        send('fetch', to);
        receive('fetched', from);
      }
      break;
    case 'update':
    case 'accepted':
      if (isDone)
        for (const replica of from) receives.push(keyOf('acknowledged', replica, ANY, id));
      else {
        send('update', to);
        receive('update', from);
      }
      break;
    case 'executed':
      sends.push(keyOf('acknowledged', host, ANY, id));
      break;
    case 'query':
    case 'check':
      if (isDone) receive('answer', from);
      else {
        send('query', to);
        receive('query', from);
        if (words[1] !== 'waits') send('answer', from);
      }
      break;
    default:
      break;
  }
  return { sends, receives };
}

const NONE: Messages = { sends: [], receives: [] };

/** Matches any front end, since a retry may be acknowledged to a different front end. */
const ANY = '*';

const keyOf = (kind: string, from: string, to: string, id: string): string =>
  `${kind} ${from} ${to} ${id}`;
