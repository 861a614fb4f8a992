/** Selects the events to show: by kind, process, update and time, and without duplicates. */

import type { TraceEvent } from '../../wire/messages.js';
import { formatJson } from './json.js';
import { RECENT_EVENTS } from './trace.js';

export const EVENT_KINDS = [
  'update',
  'query',
  'gossip',
  'fetch',
  'order',
  'members',
  'process',
] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

export interface EventFilter {
  /** Process names. An empty list selects all processes. */
  readonly hosts: readonly string[];
  readonly kinds: readonly EventKind[];
  /** The id of one update or message, in full or as the text format abbreviates it. */
  readonly id: string | null;
  /** The earliest time, in ms since 1970, by the clock of the process that logged the event. */
  readonly sinceMs: number | null;
}

export function isChosen(event: TraceEvent, { hosts, kinds, id, sinceMs }: EventFilter): boolean {
  return (
    (hosts.length === 0 || hosts.includes(event.host)) &&
    (kinds.length === 0 || kinds.includes(kindOf(event))) &&
    (id === null || (event.id !== undefined && isCalled(event.id, id))) &&
    (sinceMs === null || event.at >= sinceMs)
  );
}

/** Whether `text` names the update id `SESSION:N`. The session may be abbreviated. */
export function isCalled(id: string, text: string): boolean {
  const colon = text.lastIndexOf(':');
  if (colon < 0) return id === text.replace(/^#/, '');
  return id.startsWith(text.slice(0, colon)) && id.endsWith(text.slice(colon));
}

const KINDS: Readonly<Record<string, EventKind>> = {
  update: 'update',
  accepted: 'update',
  executed: 'update',
  merged: 'update',
  resubmitted: 'update',
  ordered: 'update',
  forwarded: 'update',
  answered: 'update',
  query: 'query',
  check: 'query',
  gossip: 'gossip',
  fetch: 'fetch',
  members: 'members',
  epoch: 'members',
  reports: 'members',
  started: 'process',
  connected: 'process',
  disconnected: 'process',
};

/** Events missing from `KINDS` concern the forced log or elections. */
export const kindOf = ({ event }: TraceEvent): EventKind =>
  KINDS[event.split(' ')[0] ?? ''] ?? 'order';

/** More events than a process ever replays. */
const REMEMBERED = 2 * RECENT_EVENTS;

export class Unrepeated {
  /** The most recent lines of each host, oldest first. */
  readonly #linesByHost = new Map<string, Set<string>>();

  /** False if an identical event came earlier. A process replays its recent events whenever a subscriber connects. */
  isNew(event: TraceEvent): boolean {
    const lines = this.#linesByHost.get(event.host) ?? new Set();
    this.#linesByHost.set(event.host, lines);
    const line = formatJson(event);
    if (lines.has(line)) return false;
    lines.add(line);
    const [oldest] = lines;
    if (lines.size > REMEMBERED && oldest !== undefined) lines.delete(oldest);
    return true;
  }
}
