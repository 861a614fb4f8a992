/** The pane of gossip: what the front end and the replicas do, as it happens, and the launcher's notices. */

import { describeEvent, formatText, headWidth } from '../../../observe/text.js';
import { wayLines } from '../../../observe/way-text.js';
import { Ways } from '../../../observe/ways.js';
import type { TraceEvent } from '../../../wire/messages.js';
import { dropCells, type Line, pad, plainText, type Role, span, wrap } from '../line.js';
import type { LogLine, LogState, Size, State } from '../state.js';
import { type LogItem, wordsOf } from './items.js';
import { logViewOf } from './view.js';

/** The line of an event, coloured by what happened. */
export function logLineOf(event: TraceEvent): LogLine {
  return { text: formatText(event), role: roleOf(event.event), event };
}

/** What the launcher or the client itself has to say. */
export const noticeLine = (text: string): LogLine => ({ text, role: 'warning', event: null });

/** The lines in view: the newest ones, or those up to where it was scrolled or paused. */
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

/** Time and host stay where they are when the view is moved sideways. */
function itemLine(item: LogItem, { isFolded, shift }: LogState): Line {
  const [first] = item.lines;
  if (first === undefined) return [];
  const { text, event, role } = first;
  const head = event === null ? 0 : headWidth(event);
  const said = isFolded && event !== null ? wordsOf(item) : text.slice(head);
  const colour = item.kind === 'line' ? role : COLOURS[item.kind];
  return [span(text.slice(0, head), colour), ...dropCells([span(said, colour)], shift)];
}

const COLOURS: Readonly<Record<Exclude<LogItem['kind'], 'line'>, Role>> = {
  update: 'update',
  query: 'query',
  fetch: 'warning',
  routine: 'plain',
};

export function logHints(state: State): string[] {
  const update = state.operations.find(({ kind }) => kind === 'update')?.name ?? 'an update';
  return [
    `What the replicas do and tell each other will stand here: send ${update} and watch it spread.`,
    'Each update is one line that grows: who took it, who executed it then, how long that took.',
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

const keptWays = new WeakMap<readonly LogLine[], Ways>();

/** No frame looks again for what the one before has found. */
function waysOf(lines: readonly LogLine[]): Ways {
  const kept = keptWays.get(lines);
  if (kept !== undefined) return kept;
  const ways = new Ways();
  for (const { event } of lines) if (event !== null) ways.add(event);
  keptWays.set(lines, ways);
  return ways;
}
