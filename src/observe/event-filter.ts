/** Chooses events of the gossip log: by what they are about, by process, by update, by time. */

import type { TraceEvent } from '../wire/messages.js';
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
  /** Of these processes only; none: of all. */
  readonly hosts: readonly string[];
  readonly kinds: readonly EventKind[];
  /** Of one update or message: its id in full, or as the text form shows it. */
  readonly id: string | null;
  /** No older ones, ms since 1970; by the clock of the process that noted it. */
  readonly sinceMs: number | null;
}

export const ALL_EVENTS: EventFilter = { hosts: [], kinds: [], id: null, sinceMs: null };

export function isChosen(event: TraceEvent, { hosts, kinds, id, sinceMs }: EventFilter): boolean {
  return (
    (hosts.length === 0 || hosts.includes(event.host)) &&
    (kinds.length === 0 || kinds.includes(kindOf(event))) &&
    (id === null || (event.id !== undefined && isCalled(event.id, id))) &&
    (sinceMs === null || event.at >= sinceMs)
  );
}

/** Whether an update's id, `SESSION:N`, is meant by a text that may have the beginning of its session only. */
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

/** Events that are not named above are about the forced log and who leads it. */
export const kindOf = ({ event }: TraceEvent): EventKind =>
  KINDS[event.split(' ')[0] ?? ''] ?? 'order';

/**
 * Leaves out what was told before. A process tells its recent events whenever somebody begins to watch it,
 * and so does one whose connection was lost for a while, or that is watched through another front end now.
 */

/** More than a process tells again: what it tells is cut off at the older end. */
const REMEMBERED = 2 * RECENT_EVENTS;

export class Unrepeated {
  /** Of each host its newest lines, the oldest first. */
  readonly #linesByHost = new Map<string, Set<string>>();

  /** False for an event of which an equal one came before: of one host, at one time, with all its details. */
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
