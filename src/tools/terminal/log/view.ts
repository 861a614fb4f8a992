/** Scrolls, pauses and extends the log, and tracks its selected item. */

import { insideOf } from '../layout.js';
import { type Move, scrolled } from '../scroll.js';
import {
  LOG_LINES_KEPT,
  type LogLine,
  type LogState,
  matchesFilter,
  type State,
} from '../state.js';
import { everyLine, foldedLines, type LogItem } from './items.js';

/** Cells that one key moves the log sideways. */
const SHIFT_CELLS = 8;

/** Lists the items to show. A filter unfolds the log, so that no match is hidden inside an item. */
export function logItems({ log, filters }: State): readonly LogItem[] {
  if (filters.log === '' && log.isFolded) return foldedLines(log);
  return everyLine(log).filter(({ lines }) =>
    lines.some(({ text }) => matchesFilter(text, filters.log)),
  );
}

export interface LogView {
  readonly items: readonly LogItem[];
  /** The visible items are `start` to `end`, exclusive. `chosen` is -1 if the log is empty. */
  readonly start: number;
  readonly end: number;
  readonly chosen: number;
}

export function logViewOf(state: State, rows = insideOf(state, 'log').rows): LogView {
  const items = logItems(state);
  const { pause } = state.log;
  const last = items.length - 1;
  const chosen = pause === null ? last : indexOf(items, state.log, pause.chosen);
  const lowest = pause === null ? last : indexOf(items, state.log, pause.lowest);
  // Fill all rows, even after old lines were dropped or the panel grew.
  const end = Math.max(lowest + 1, Math.min(rows, items.length));
  const start = Math.max(0, end - rows);
  return chosen < start
    ? { items, start: Math.max(0, chosen), end: Math.max(0, chosen) + rows, chosen }
    : { items, start, end, chosen };
}

/** Counts the items that arrived during the pause. */
export const unseenIn = ({ items }: LogView, began: number): number =>
  items.filter(({ first }) => first >= began).length;

/** Finds the item that contains a line, or else the last item before that line. */
function indexOf(items: readonly LogItem[], log: LogState, number: number): number {
  const line = log.lines[Math.max(0, number - log.forgotten)];
  const exact = items.findIndex(({ lines }) => line !== undefined && lines.includes(line));
  if (exact >= 0) return exact;
  return Math.max(
    items.length === 0 ? -1 : 0,
    items.findLastIndex(({ first }) => first <= number),
  );
}

const withLog = (state: State, change: Partial<LogState>): State => ({
  ...state,
  log: { ...state.log, ...change },
});

export const follow = (state: State): State => withLog(state, { pause: null });

export function togglePause(state: State): State {
  return state.log.pause === null ? pauseAt(state, logViewOf(state)) : follow(state);
}

export const toggleFold = (state: State): State =>
  withLog(state, { isFolded: !state.log.isFolded });

export const shiftLog = (state: State, by: 1 | -1): State =>
  withLog(state, { shift: Math.max(0, state.log.shift + by * SHIFT_CELLS) });

/** Selects another item, and scrolls if needed. */
export function moveInLog(state: State, action: Move): State {
  if (action.unit === 'end' && action.by === 1) return follow(state);
  const { rows } = insideOf(state, 'log');
  const view = logViewOf(state, rows);
  const chosen = scrolled(view.chosen, action, rows, view.items.length - 1);
  const end = chosen < view.start ? chosen + rows : Math.max(view.end, chosen + 1);
  return pauseAt(state, { ...view, chosen, end });
}

/** Pauses the log at an item. An empty log keeps following. */
function pauseAt(state: State, { items, chosen, end }: LogView): State {
  const { pause, lines, forgotten } = state.log;
  const item = items[chosen];
  const lowest = items[Math.min(end, items.length) - 1];
  if (item === undefined || lowest === undefined) return state;
  const began = pause?.began ?? forgotten + lines.length;
  return withLog(state, { pause: { chosen: item.first, lowest: lowest.first, began } });
}

export function appendToLog(state: State, added: readonly LogLine[]): State {
  const all = [...state.log.lines, ...added];
  const lines = all.slice(-LOG_LINES_KEPT);
  const forgotten = state.log.forgotten + all.length - lines.length;
  return withLog(state, { lines, forgotten });
}
