/**
 * Groups log lines into items, and summarizes each item in one line. An item holds all lines of one update,
 * query or fetch, of one change in the cluster, or a run of routine messages.
 */

import { compareNames } from '../../../base/ids.js';
import { describeEvent, shortId } from '../../../platform/observe/text.js';
import type { TraceEvent } from '../../../wire/messages.js';
import type { LogLine, LogState } from '../state.js';
import { ClusterNews, isClusterNews } from './cluster-news.js';
import { movesValue } from './steps.js';

/** Lines of one change in the cluster are at most this far apart. The shorter gap holds after another item. */
const CHANGE_GAP_MS = 5000;
const INTERRUPTED_GAP_MS = 1000;

export interface LogItem {
  readonly kind: 'update' | 'query' | 'fetch' | 'cluster' | 'lost' | 'routine' | 'line';
  /** The number of the item's first line, counted from the start of the client. */
  readonly first: number;
  /** At least one. */
  readonly lines: readonly LogLine[];
  /** The summary of a `cluster` item, which depends on the earlier items. */
  readonly news?: string;
}

interface Draft extends LogItem {
  first: number;
  readonly lines: LogLine[];
  /** The time of the latest line that is not routine. */
  lastMs: number;
}

interface TimedLine {
  readonly line: LogLine;
  readonly number: number;
  readonly atMs: number;
}

/** Sorts lines by time, because distant processes report late. A notice stays behind the lines that it followed. */
function byTime({ lines, forgotten }: LogState): TimedLine[] {
  let latestMs = 0;
  return lines
    .map((line, index) => {
      latestMs = Math.max(latestMs, line.event?.at ?? 0);
      return { line, number: forgotten + index, atMs: line.event?.at ?? latestMs };
    })
    .sort((one, other) => one.atMs - other.atMs);
}

const cachedItems = new WeakMap<readonly LogLine[], readonly LogItem[]>();

/** One item for each line. */
export const everyLine = (log: LogState): LogItem[] =>
  byTime(log).map(({ line, number }) => ({ kind: 'line', first: number, lines: [line] }));

/** Groups the lines, oldest first. The result is cached between frames. */
export function foldedLines(log: LogState): readonly LogItem[] {
  const kept = cachedItems.get(log.lines);
  if (kept !== undefined) return kept;
  const cluster = new ClusterNews();
  const items = fold(log).map((item): LogItem => {
    if (item.kind !== 'cluster') return item;
    const news = cluster.summarize(item.lines.flatMap(({ event }) => event ?? []));
    return news === null ? { ...item, kind: 'routine' } : { ...item, news };
  });
  cachedItems.set(log.lines, items);
  return items;
}

function fold(log: LogState): LogItem[] {
  const owners = ownersIn(log.lines);
  const drafts: Draft[] = [];
  const latest = new Map<string, Draft>();
  const ongoing = (key: string, atMs: number): Draft | undefined => {
    const draft = latest.get(key);
    const gapMs = draft === drafts.at(-1) ? CHANGE_GAP_MS : INTERRUPTED_GAP_MS;
    return draft !== undefined && atMs - draft.lastMs <= gapMs ? draft : undefined;
  };
  const draftFor = (kind: LogItem['kind'], key: string, atMs: number): Draft | undefined => {
    if (kind === 'line') return undefined;
    if (kind === 'cluster' || kind === 'lost') return ongoing(key, atMs);
    if (kind !== 'routine') return latest.get(key);
    const last = drafts.at(-1);
    return ongoing('cluster ', atMs) ?? (last?.kind === 'routine' ? last : undefined);
  };
  for (const { line, number, atMs } of byTime(log)) {
    const [kind, id] = line.event === null ? (['line', ''] as const) : keyOf(line.event, owners);
    if (line.isExpected === true && kind !== 'update') continue;
    const key = `${kind} ${id}`;
    const draft = draftFor(kind, key, atMs) ?? { kind, first: number, lines: [], lastMs: atMs };
    draft.first = Math.min(draft.first, number);
    if (draft.kind === kind) draft.lastMs = atMs;
    if (draft.lines.push(line) > 1) continue;
    drafts.push(draft);
    latest.set(key, draft);
  }
  return drafts;
}

/** Returns the line whose time and host an item shows. For a request, that is the front end's line. */
export const headOf = ({ lines }: LogItem): LogLine | undefined =>
  lines.find(
    ({ event }) => event?.to !== undefined && /^(?:update|query|check) /.test(event.event),
  ) ?? lines[0];

/** Returns the kind and id of the item that an event belongs to. */
function keyOf(
  event: TraceEvent,
  owners: ReadonlyMap<string, string>,
): readonly [LogItem['kind'], string] {
  const { event: what, id = '', detail = '' } = event;
  const subject = what.split(' ', 1)[0] ?? '';
  if (isClusterNews(event)) return ['cluster', ''];
  if (what === 'disconnected' && event.to !== undefined) return ['lost', event.to];
  if (subject === 'fetch') {
    const query = owners.get(`fetch ${id}`);
    return query === undefined
      ? ['fetch', id]
      : keyOf({ ...event, event: 'query', id: query }, owners);
  }
  if (subject === 'query' || subject === 'check') {
    const update = owners.get(`check ${id}`);
    return update === undefined ? ['query', id] : ['update', update];
  }
  if (id.includes(':') && subject !== 'gossip') return ['update', id];
  const [, entry, committed] = ENTRY.exec(detail) ?? [];
  const thing = subject === 'gossip' ? lastRecordOf(event) : `entry ${entry ?? committed}`;
  const update = owners.get(`gossip ${id} ${event.host}`) ?? owners.get(thing);
  if (update !== undefined) return ['update', update];
  return [isRoutine(event) ? 'routine' : 'line', ''];
}

/** Returns the sender's newest own record in the timestamp of a gossip event. */
function lastRecordOf({ id = '', after = {} }: TraceEvent): string {
  const origin = id.slice(0, id.lastIndexOf(':'));
  return `${origin}:${after[origin]}`;
}

/** Matches the last forced-log position that a line mentions. */
const ENTRY = /\bentr(?:y|ies \d+ to) (\d+)|^nothing new, (\d+) committed/;

/** Matches the routine messages of gossip, ordering and membership. */
const ROUTINE =
  /^(?:gossip|prepare|committed|connected|follows|promises|may vote|reports|took (?:the|a) log|is claimed|ordered)/;

export const isRoutine = (event: TraceEvent): boolean =>
  ROUTINE.test(event.event) && !isClusterNews(event);

/** Maps records, gossip messages, forced-log entries and preceding checks to the id of their update, and fetches to their query. */
function ownersIn(lines: readonly LogLine[]): Map<string, string> {
  const owners = new Map<string, string>();
  /** The latest event of each host. */
  const last = new Map<string, TraceEvent>();
  /** The query that waits at each host. */
  const waiting = new Map<string, string>();
  for (const { event } of lines) {
    if (event === null) continue;
    const { event: what, host, id = '', before = {}, after = {}, detail = '' } = event;
    const query = waiting.get(host);
    if (what === 'query waits') waiting.set(host, id);
    else if (movesValue(event) || (what.startsWith('query ') && id === query)) waiting.delete(host);
    else if (what === 'fetch sent' && query !== undefined) owners.set(`fetch ${id}`, query);
    if (what.startsWith('accepted ')) {
      for (const [origin, count] of Object.entries(after)) {
        if (count !== before[origin]) owners.set(`${origin}:${count}`, id);
      }
    } else if (what === 'gossip sent') {
      const update = owners.get(lastRecordOf(event));
      if (update !== undefined) owners.set(`gossip ${id} ${event.to}`, update);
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

export function summaryOf({ kind, lines, news = '' }: LogItem): string {
  const events = lines.flatMap(({ event }) => event ?? []);
  switch (kind) {
    case 'update':
      return updateSummary(events);
    case 'query':
      return querySummary(events.filter(({ event }) => !event.startsWith('fetch ')));
    case 'fetch':
      return fetchSummary(events);
    case 'cluster':
      return news;
    case 'lost':
      return `${events[0]?.to} disconnected from ${hostsOf(events, /^disconnected$/)
        .sort(compareNames)
        .join(' ')}`;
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
  const request = `${subject} ${operationOf(events)}`.trimEnd();
  return `${request}${answer}${waited}${endOf(events)}`;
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
