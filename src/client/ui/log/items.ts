/**
 * Groups log lines into items, and summarizes each item in one line. An item holds all lines of one update,
 * query or fetch, or a run of routine messages.
 */

import { describeEvent, shortId } from '../../../observe/text.js';
import type { TraceEvent } from '../../../wire/messages.js';
import type { LogLine, LogState } from '../state.js';

export interface LogItem {
  readonly kind: 'update' | 'query' | 'fetch' | 'routine' | 'line';
  /** The number of the item's first line, counted from the start of the client. */
  readonly first: number;
  /** At least one. */
  readonly lines: readonly LogLine[];
}

interface Draft extends LogItem {
  readonly lines: LogLine[];
}

const cachedItems = new WeakMap<readonly LogLine[], readonly LogItem[]>();

/** One item for each line. */
export const everyLine = ({ lines, forgotten }: LogState): LogItem[] =>
  lines.map((line, index) => ({ kind: 'line', first: forgotten + index, lines: [line] }));

/** Groups the lines, oldest first. The result is cached between frames. */
export function foldedLines({ lines, forgotten }: LogState): readonly LogItem[] {
  const kept = cachedItems.get(lines);
  if (kept !== undefined) return kept;
  const items = fold(lines, forgotten);
  cachedItems.set(lines, items);
  return items;
}

function fold(lines: readonly LogLine[], forgotten: number): LogItem[] {
  const owners = ownersIn(lines);
  const drafts = new Map<string, Draft>();
  let routine: Draft | null = null;
  for (const [index, line] of lines.entries()) {
    const first = forgotten + index;
    const [kind, id] = line.event === null ? (['line', ''] as const) : keyOf(line.event, owners);
    const isAlone = kind === 'line' || kind === 'routine';
    const key = `${kind} ${isAlone ? first : id}`;
    const draft: Draft = (kind === 'routine' ? routine : drafts.get(key)) ?? {
      ...{ kind, first, lines: [] },
    };
    draft.lines.push(line);
    if (draft.lines.length > 1) continue;
    drafts.set(key, draft);
    routine = kind === 'routine' ? draft : null;
  }
  return [...drafts.values()];
}

/** Returns the kind and id of the item that an event belongs to. */
function keyOf(
  event: TraceEvent,
  owners: ReadonlyMap<string, string>,
): readonly [LogItem['kind'], string] {
  const { event: what, id = '', after = {}, detail = '' } = event;
  const subject = what.split(' ', 1)[0] ?? '';
  if (subject === 'fetch') return ['fetch', id];
  if (subject === 'query' || subject === 'check') {
    const update = owners.get(`check ${id}`);
    return update === undefined ? ['query', id] : ['update', update];
  }
  if (id.includes(':') && subject !== 'gossip') return ['update', id];
  const origin = id.slice(0, id.lastIndexOf(':'));
  const [, entry, committed] = ENTRY.exec(detail) ?? [];
  const thing = subject === 'gossip' ? `${origin}:${after[origin]}` : `entry ${entry ?? committed}`;
  const update = owners.get(thing);
  if (update !== undefined) return ['update', update];
  return [subject === 'gossip' || ROUTINE.test(what) ? 'routine' : 'line', ''];
}

/** Matches the last forced-log position that a line mentions. */
const ENTRY = /\bentr(?:y|ies \d+ to) (\d+)|^nothing new, (\d+) committed/;

/** Matches the routine messages of ordering and membership. */
const ROUTINE =
  /^(?:prepare|committed|connected|follows|promises|asks for votes|may vote|reports|took the log|is claimed|members changed|ordered)/;

/** Maps records, forced-log entries and preceding checks to the id of their update. */
function ownersIn(lines: readonly LogLine[]): Map<string, string> {
  const owners = new Map<string, string>();
  /** The latest event of each host. */
  const last = new Map<string, TraceEvent>();
  for (const { event } of lines) {
    if (event === null) continue;
    const { event: what, host, id = '', before = {}, after = {}, detail = '' } = event;
    if (what.startsWith('accepted ')) {
      for (const [origin, count] of Object.entries(after)) {
        if (count !== before[origin]) owners.set(`${origin}:${count}`, id);
      }
    } else if (what.startsWith('ordered ') && id !== '') {
      owners.set(`entry ${ENTRY.exec(detail)?.[1]}`, id);
    } else if (/^update \S+$/.test(what)) {
      const earlier = last.get(host);
      if (earlier !== undefined && /^check \S+ done$/.test(earlier.event)) {
        owners.set(`check ${earlier.id}`, id);
      }
    }
    last.set(host, event);
  }
  return owners;
}

type Events = readonly TraceEvent[];

export function summaryOf({ kind, lines }: LogItem): string {
  const events = lines.flatMap(({ event }) => event ?? []);
  switch (kind) {
    case 'update':
      return updateSummary(events);
    case 'query':
      return querySummary(events);
    case 'fetch':
      return fetchSummary(events);
    case 'routine': {
      const names = [...new Set(events.map(({ event }) => event))];
      const count = lines.length === 1 ? '' : `, ${lines.length} lines`;
      return `routine${count}: ${names.join(', ')}`;
    }
    case 'line':
      return events.map(describeEvent).join('');
  }
}

/** `rate V1StGX:7 → rm-4 rm-2, then rm-3 rm-1; done in 21 ms` */
function updateSummary(events: Events): string {
  const own = events.filter(({ event }) => !event.startsWith('check '));
  const taken = hostsOf(own, /^(?:accepted|ordered) /);
  const executed = hostsOf(own, /^executed /).filter((host) => !taken.includes(host));
  const id = own.find((event) => event.id?.includes(':') === true && isOfUpdate(event))?.id ?? '';
  return [
    `${operationOf(own)} ${shortId(id)}`,
    taken.length === 0 ? '' : ` → ${taken.join(' ')}`,
    executed.length === 0 ? '' : `, then ${executed.join(' ')}`,
    endOf(own),
  ].join('');
}

const isOfUpdate = ({ event }: TraceEvent): boolean => !event.startsWith('gossip ');

/** `query average ← rm-2 (fresh) in 3 ms` */
function querySummary(events: Events): string {
  const [first] = events;
  const done = events.find(({ event }) => event.endsWith(' done'));
  const answer = done === undefined ? '' : ` ← ${done.from} (${done.detail})`;
  const waits = events.find(({ event }) => event.endsWith(' waits'));
  const waited = waits === undefined ? '' : `; ${waits.host} ${waits.detail} first`;
  const subject = first?.event.split(' ', 1)[0] ?? '';
  return `${subject} ${operationOf(events)}${answer}${waited}${endOf(events)}`;
}

/** `fetch → rm-1 asks for rm-2:3..5; got 3 records` */
function fetchSummary(events: Events): string {
  const sent = events.find(({ event }) => event === 'fetch sent');
  const received = events.find(({ event }) => event === 'fetch received');
  const asked = sent === undefined ? '' : ` → ${sent.to} ${sent.detail}`;
  return `fetch${asked}${received === undefined ? '' : `; got ${received.detail}`}`;
}

/** Words that can follow `update`, `query` or `check` and do not name an operation. */
const NO_OPERATION = ['waits', 'failed', 'refused', 'asks'];

function operationOf(events: Events): string {
  const names = events.map(({ event }) => event.split(' ')[1] ?? '');
  return names.find((name) => !NO_OPERATION.includes(name)) ?? '';
}

const hostsOf = (events: Events, kind: RegExp): string[] => [
  ...new Set(events.filter(({ event }) => kind.test(event)).map(({ host }) => host)),
];

/** Describes a request's duration at the front end, or its failure. Empty while the request runs. */
function endOf(events: Events): string {
  const end = events.find(({ event }) => / (?:done|failed|refused)$/.test(event));
  if (end === undefined) return '';
  if (!end.event.endsWith(' done')) return `; ${end.detail}`;
  const begin = events.find(({ host }) => host === end.host);
  return `; done in ${Math.max(0, Math.round(end.at - (begin?.at ?? end.at)))} ms`;
}
