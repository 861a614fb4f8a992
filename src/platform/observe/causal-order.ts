/** Pairs the events that send and receive a message, and sorts events so that causes come first. */

import type { TraceEvent } from '../../wire/messages.js';

/** An event with the events of other processes that it comes after. */
export interface Caused {
  readonly event: TraceEvent;
  readonly causes: readonly Caused[];
}

/**
 * Merges the events of all hosts, causes first and otherwise by time. Time alone fails because clocks differ. If a
 * reused id creates a cycle, the earliest event precedes its cause. Each host's events keep their order.
 */
export function inCausalOrder(
  events: readonly TraceEvent[],
  hostOf: (event: TraceEvent) => string = ({ host }) => host,
): Caused[] {
  const ordered = new Set<Caused>();
  // The next step of a lane is its last item: taking it away is cheap there.
  const left = lanesOf(events, hostOf).map((lane) => lane.toReversed());
  for (;;) {
    const heads = left.flatMap((lane) => lane.at(-1) ?? []);
    if (heads.length === 0) return [...ordered];
    const ready = heads.filter(({ causes }) => causes.every((cause) => ordered.has(cause)));
    const next = (ready.length > 0 ? ready : heads).reduce(earlier);
    left.find((lane) => lane.at(-1) === next)?.pop();
    ordered.add(next);
  }
}

const earlier = (a: Caused, b: Caused): Caused => (b.event.at < a.event.at ? b : a);

/** Returns the events of each host, in order, each with its causes. */
function lanesOf(events: readonly TraceEvent[], hostOf: (event: TraceEvent) => string): Caused[][] {
  const lanes = new Map<string, Caused[]>();
  const senders = new Map<string, Caused>();
  const receivers: { readonly causes: Caused[]; readonly keys: readonly string[] }[] = [];
  for (const event of events) {
    const host = hostOf(event);
    const lane = lanes.get(host) ?? [];
    lanes.set(host, lane);
    const causes: Caused[] = [];
    const step: Caused = { event, causes };
    lane.push(step);
    const { sends, receives } = messagesOf(event, host);
    // Any copy of a resent message may have arrived. Only the first send certainly precedes the receipt.
    for (const key of sends) if (!senders.has(key)) senders.set(key, step);
    if (receives.length > 0) receivers.push({ causes, keys: receives });
  }
  for (const { causes, keys } of receivers) {
    causes.push(...keys.flatMap((key) => senders.get(key) ?? []));
  }
  return [...lanes.values()];
}

// Sender and receiver derive the same key from a message's id, and diagrams draw an arrow between their events. An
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
 * | `update X`, `forwarded X` to replicas | `accepted X`, `ordered X`, `forwarded X`, `update waits` | update id |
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
    case 'forwarded':
    case 'ordered':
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
