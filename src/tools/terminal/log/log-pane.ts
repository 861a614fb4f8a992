/** Draws the event log with the launcher's notices, and the details of the selected item. */

import { describeEvent, formatText, headWidth } from '../../../platform/observe/text.js';
import { wayLines, Ways } from '../../../platform/observe/ways.js';
import type { TraceEvent } from '../../../wire/messages.js';
import { dropCells, type Line, pad, plainText, type Role, span, wrap } from '../line.js';
import type { LogLine, LogState, Size, State } from '../state.js';
import { headOf, type LogItem, summaryOf } from './items.js';
import { logViewOf } from './view.js';

/** The line of an event, coloured by what happened. */
export function logLineOf(event: TraceEvent): LogLine {
  return { text: formatText(event), role: roleOf(event.event), event };
}

/** Creates a log line for a message of the launcher or this client. */
export const noticeLine = (text: string): LogLine => ({ text, role: 'warning', event: null });

/** Draws the visible items. */
export function logLines(state: State, { columns, rows }: Size): Line[] {
  const { items, start, end, chosen } = logViewOf(state, rows);
  return items.slice(start, end).map((item, index) => {
    const isChosen = state.focus === 'log' && start + index === chosen;
    const line = itemLine(item, state.log);
    return isChosen
      ? [span(pad(`▸${plainText(line)}`, columns), 'selected')]
      : [span(' '), ...line];
  });
}

/** Draws one item. Time and host do not scroll sideways. */
function itemLine(item: LogItem, { isFolded, shift }: LogState): Line {
  const first = headOf(item);
  if (first === undefined) return [];
  const { text, event, role } = first;
  const head = event === null ? 0 : headWidth(event);
  const said = isFolded && event !== null ? summaryOf(item) : text.slice(head);
  const colour = item.kind === 'line' ? role : COLOURS[item.kind];
  return [span(text.slice(0, head), colour), ...dropCells([span(said, colour)], shift)];
}

const COLOURS: Readonly<Record<Exclude<LogItem['kind'], 'line'>, Role>> = {
  update: 'update',
  query: 'query',
  fetch: 'warning',
  cluster: 'plain',
  lost: 'bad',
  routine: 'plain',
};

/** Returns the hints below the items. They stay until more than the cluster's start has happened. */
export function logHints(items: readonly LogItem[]): string[] {
  if (items.some(({ kind }) => kind !== 'cluster' && kind !== 'routine')) return [];
  return [
    'Send an update and watch it spread.',
    'Each update gets one line: the replicas that accepted and executed it, and its latency.',
  ];
}

function roleOf(event: string): Role {
  if (/failed$|^disconnected/.test(event)) return 'bad';
  if (/^fetch|waits$|asks again$/.test(event)) return 'warning';
  if (/^(?:update|accepted|executed|merged)/.test(event)) return 'update';
  return /^(?:query|check)/.test(event) ? 'query' : 'plain';
}

export function detailLines(state: State, width: number): Line[] {
  const { items, chosen } = logViewOf(state);
  const item = items[chosen];
  if (item === undefined) return [];
  return textsOf(item, state.log.lines).flatMap((text) => wrap(text, width));
}

function textsOf({ kind, lines }: LogItem, all: readonly LogLine[]): readonly string[] {
  const events = lines
    .flatMap(({ event }) => event ?? [])
    .toSorted((one, other) => one.at - other.at);
  const ways = waysOf(all);
  const [way] = events.flatMap(({ id = '' }) => ways.get(id) ?? []);
  const texts = events.length === 0 ? lines.map(({ text }) => text) : events.map(eventText);
  if (way === undefined) return texts;
  const past = [...ways.pastOf(way.id)].flatMap((id) => ways.get(id) ?? []);
  return kind === 'line' ? [...texts, '', ...wayLines(way, past, [])] : wayLines(way, past, events);
}

const eventText = (event: TraceEvent): string =>
  formatText(event).slice(0, headWidth(event)) + describeEvent(event);

const cachedWays = new WeakMap<readonly LogLine[], Ways>();

/** Traces each update through the lines. The result is cached between frames. */
function waysOf(lines: readonly LogLine[]): Ways {
  const kept = cachedWays.get(lines);
  if (kept !== undefined) return kept;
  const ways = new Ways();
  for (const { event } of lines) if (event !== null) ways.add(event);
  cachedWays.set(lines, ways);
  return ways;
}
