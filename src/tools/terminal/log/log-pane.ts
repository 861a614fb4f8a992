/** Draws the event log with the launcher's notices, and the details of the selected item. */

import {
  describeEvent,
  eventForScreen,
  formatText,
  headWidth,
} from '../../../platform/observe/text.js';
import { wayLines, Ways } from '../../../platform/observe/ways.js';
import type { TraceEvent } from '../../../wire/messages.js';
import { dropCells, type Line, pad, plainText, type Role, span, wrap } from '../line.js';
import type { LogLine, LogState, Size, State } from '../state.js';
import { headOf, type LogItem, summaryOf } from './items.js';
import { fetchesOf, type ReplicaStep, replicaSteps } from './steps.js';
import { logViewOf } from './view.js';
import { waitSteps } from './wait-steps.js';

/** The line of an event, coloured by what happened. */
export function logLineOf(logged: TraceEvent): LogLine {
  const event = eventForScreen(logged);
  return { text: formatText(event), role: roleOf(event.event), event };
}

/** Creates a log line for a message of the launcher or this client. */
export const noticeLine = (text: string): LogLine => ({ text, role: 'warning', event: null });

/**
 * Draws the visible items. The newest update also shows its replicas, and a later query shows its wait, unless the user
 * browses the log.
 */
export function logLines(state: State, { columns, rows }: Size): Line[] {
  const { items, start, end, chosen } = logViewOf(state, rows);
  const visible = items.slice(start, end);
  const lines = visible.map((item, index): Line => {
    const isChosen = state.focus === 'log' && start + index === chosen;
    const line = itemLine(item, state.log);
    return isChosen
      ? [span(pad(`▸${plainText(line)}`, columns), 'selected')]
      : [span(' '), ...line];
  });
  if (state.focus === 'log' || state.log.pause !== null) return lines;
  const update = visible.findLastIndex(({ kind }) => kind === 'update');
  const query = visible.findLastIndex(
    (item) => item.kind === 'query' && stepsOf(item, state.log).length > 0,
  );
  // Steps displace older items, but neither their own item nor later items.
  for (const at of query > update ? [query, update] : [update]) {
    const item = visible[at];
    if (item !== undefined)
      lines.splice(at + 1, 0, ...stepLines(item, state.log, rows - (lines.length - at)));
  }
  return lines.slice(-rows);
}

/** The width of the time at the start of a line, with its margin. */
const TIME_COLUMNS = 13;

const eventsOf = ({ lines }: Pick<LogItem, 'lines'>): TraceEvent[] =>
  lines.flatMap(({ event }) => event ?? []);

function stepsOf(item: LogItem, log: LogState): ReplicaStep[] {
  const events = eventsOf(item);
  if (item.kind === 'query') return waitSteps(events);
  const fetches = fetchesOf(events, eventsOf(log));
  return replicaSteps([...events, ...fetches].sort((one, other) => one.at - other.at));
}

/** Draws one line for each replica of an update, or for each step of a query, in at most `rows` lines. */
function stepLines(item: LogItem, log: LogState, rows: number): Line[] {
  const steps = stepsOf(item, log);
  // Like the update's duration, the delays do not include its check.
  const beganMs = eventsOf(item).find(({ event }) => !event.startsWith('check '))?.at ?? 0;
  const hostWidth = Math.max(5, ...steps.map(({ host }) => host.length));
  const width = Math.max(0, ...steps.map(({ messages }) => messages.length));
  const lines = steps.map(({ host, atMs, messages, timestamp }): Line => {
    const delay = `+${Math.max(0, Math.round(atMs - beganMs))} ms`;
    return [
      span(`${delay.padStart(TIME_COLUMNS)} `, 'faint'),
      span(`${pad(host, hostWidth)}   ${pad(messages, width)}  `),
      span(timestamp, 'strong'),
    ];
  });
  if (lines.length <= rows) return lines;
  if (item.kind === 'query') return lines.slice(0, Math.max(0, rows));
  if (rows < 2) return [];
  const rest = `… and ${lines.length - rows + 1} more replicas; 4 shows all`;
  return [...lines.slice(0, rows - 1), [span(`${' '.repeat(TIME_COLUMNS)} ${rest}`, 'faint')]];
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
    'Each replica gets a line with its messages, and with how its timestamp moves.',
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
