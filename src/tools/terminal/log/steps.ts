/** Describes what one update did at each replica: the messages that arrived, and how the value timestamp moved. */

import { describeEvent } from '../../../platform/observe/text.js';
import type { TraceEvent } from '../../../wire/messages.js';

export interface ReplicaStep {
  readonly host: string;
  /** When the replica first had the update. */
  readonly atMs: number;
  /** `update ← fe-1, gossip ← rm-2` */
  readonly messages: string;
  /** `rm-1:1→2 rm-2:1→2`, or empty until the replica has executed the update. */
  readonly timestamp: string;
}

/** Returns one step for each replica, in the order in which the update arrived. `events` are sorted by time. */
export function replicaSteps(events: readonly TraceEvent[]): ReplicaStep[] {
  const byHost = new Map<string, TraceEvent[]>();
  for (const event of events) {
    if (arrivalOf(event) === null && !movesValue(event)) continue;
    byHost.set(event.host, [...(byHost.get(event.host) ?? []), event]);
  }
  return [...byHost].map(([host, own]) => ({
    host,
    atMs: own[0]?.at ?? 0,
    messages: describeArrivals(own),
    timestamp: describeMove(own.filter(movesValue)),
  }));
}

/** Finds the fetches among all events that have brought a record of the update to a replica. */
export function fetchesOf(update: readonly TraceEvent[], all: readonly TraceEvent[]): TraceEvent[] {
  const records = update
    .filter(({ event }) => event.startsWith('accepted '))
    .flatMap(({ before = {}, after = {} }) =>
      Object.entries(after).filter(([origin, count]) => count !== before[origin]),
    );
  return all.filter(
    ({ event, before = {}, after = {} }) =>
      event === 'fetch received' &&
      records.some(([origin, seq]) => (before[origin] ?? 0) < seq && seq <= (after[origin] ?? 0)),
  );
}

/** Returns the kind and the sender of the message that an event reports, or null. */
function arrivalOf({
  event,
  from = '',
  to = '',
  detail = '',
}: TraceEvent): readonly [string, string] | null {
  if (/^(?:accepted|ordered) /.test(event)) return ['update', from];
  if (event === 'fetch received') return ['fetch', from];
  if (event === 'gossip received') return detail.endsWith(' 0 stored') ? null : ['gossip', from];
  // A backup logs only its answer to the primary.
  return event === 'prepare answered' ? ['order', to] : null;
}

export const movesValue = ({ event }: TraceEvent): boolean => /^(?:executed|merged) /.test(event);

function describeArrivals(events: readonly TraceEvent[]): string {
  const senders = new Map<string, Set<string>>();
  for (const [kind, sender] of events.map(arrivalOf).filter((arrival) => arrival !== null)) {
    senders.set(kind, (senders.get(kind) ?? new Set()).add(sender));
  }
  const parts = [...senders].map(([kind, names]) => `${kind} ← ${[...names].join(' ')}`);
  // The update came in the gossip of a later update.
  return parts.length === 0 ? 'executed' : parts.join(', ');
}

function describeMove(events: readonly TraceEvent[]): string {
  const [first] = events;
  const { after } = events.at(-1) ?? {};
  if (first?.before === undefined || after === undefined) return '';
  return describeEvent({ at: first.at, host: first.host, event: '', before: first.before, after });
}
