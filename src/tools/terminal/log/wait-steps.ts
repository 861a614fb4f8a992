/** Describes a query at a stale replica in plain words: its wait, its fetch and its answer. */

import type { TraceEvent } from '../../../wire/messages.js';
import { shortTimestamp } from '../results-pane.js';
import type { ReplicaStep } from './steps.js';

/** Returns no steps unless a replica has fetched records for the query. `events` are sorted by time. */
export function waitSteps(events: readonly TraceEvent[]): ReplicaStep[] {
  const host = events.find(({ event }) => event === 'fetch sent')?.host;
  if (host === undefined) return [];
  const own = events.filter((event) => event.host === host);
  const waits = own.find(({ event }) => event === 'query waits');
  const fetches = own.filter(({ event }) => event === 'fetch sent');
  const answer = own.find(({ event, after }) => event.startsWith('query ') && after !== undefined);
  const step = (event: TraceEvent | undefined, messages: string): ReplicaStep[] =>
    event === undefined ? [] : [{ host, atMs: event.at, messages, timestamp: '' }];
  const missing = waits?.detail?.replace(/^needs /, '');
  // A fetch that has moved to another peer appears once.
  const peers = new Map(
    fetches.map(({ detail = '', to }) => [detail.replace(/^asks for /, ''), to]),
  );
  const fetched = [...peers].map(([records, peer]) => `${records} from ${peer}`);
  return [
    ...step(waits, `waits: it lacks ${missing}, which the client has seen`),
    ...step(fetches[0], `fetches ${fetched.join(', and ')}`),
    ...step(answer, `is current at ${describeCover(answer)}, and answers`),
  ];
}

/** Two replicas accept each update, and either record is enough for the query. */
function describeCover({ before = {}, after = {} }: Partial<TraceEvent> = {}): string {
  const replaced = Object.entries(before).filter(([origin, count]) => count > (after[origin] ?? 0));
  const note =
    replaced.length === 0 ? '' : ` (a copy of ${shortTimestamp(Object.fromEntries(replaced))})`;
  return shortTimestamp(after) + note;
}
