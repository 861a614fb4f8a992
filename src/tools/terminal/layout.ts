/** Sizes the panels, and draws their borders. The two bottom rows belong to the bars. */

import { openSearch } from './films.js';
import { rowsOfForm } from './form-pane.js';
import { lagLines } from './lag-lines.js';
import { fit, type Line, lineWidth, type Role, span } from './line.js';
import { clamp } from './scroll.js';
import { type Panel, PANELS, selectedOperation, type Size, type State } from './state.js';

/** A smaller terminal shows only a warning. */
export const SMALLEST: Size = { columns: 60, rows: 16 };

const BAR_ROWS = 2;

/** The log's share of the height, and the form's maximum share of the rest, with and without results. */
const LOG_SHARE = 0.32;
const FORM_SHARE = 0.55;
const FORM_SHARE_ALONE = 0.75;

/** The heights of form and results together, of the results alone, and of a form that lists films. */
const TOP_ROWS_MIN = 11;
const RESULTS_ROWS_MIN = 3;
const SEARCH_ROWS = 12;

/** The wait, the fetch and the answer of a stale replica. */
const ANSWER_ROWS = 3;

export const isTooSmall = ({ columns, rows }: Size): boolean =>
  columns < SMALLEST.columns || rows < SMALLEST.rows;

/** A panel, or the details of the selected log line. */
export type Area = Panel | 'details';

const HIDDEN = { operations: null, form: null, results: null, log: null, details: null };

/**
 * Returns the size of each panel with its border, or null if it is hidden. The operations are left of form and
 * results, and the log is below. While the log has the focus, its details replace form and results.
 */
export function layoutOf(state: State): Readonly<Record<Area, Size | null>> {
  const { columns } = state.size;
  const rows = state.size.rows - BAR_ROWS;
  const hasDetails = state.focus === 'log' && state.log.lines.length > 0;
  if (state.zoomed && hasDetails) {
    const logRows = Math.ceil(rows / 2);
    const details = { columns, rows: rows - logRows };
    return { ...HIDDEN, log: { columns, rows: logRows }, details };
  }
  if (state.zoomed) return { ...HIDDEN, [state.focus]: { columns, rows } };
  const names = state.operations.map(({ name }) => name.length);
  const listColumns = clamp(Math.max(0, ...names) + 6, 18, 28);
  const usualRows = clamp(Math.round(rows * LOG_SHARE), 5, 20);
  const logRows = clamp(rows - TOP_ROWS_MIN, usualRows, usualRows + experimentRows(state));
  const topRows = rows - logRows;
  const operations = { columns: listColumns, rows: topRows };
  const log = { columns, rows: logRows };
  if (hasDetails) {
    const details = { columns: columns - listColumns, rows: topRows };
    return { ...HIDDEN, operations, log, details };
  }
  const operation = selectedOperation(state);
  const share = state.exchanges.length === 0 ? FORM_SHARE_ALONE : FORM_SHARE;
  const needed = operation === null ? 0 : rowsOfForm(operation, columns - listColumns - 2) + 2;
  const formRows =
    openSearch(state) === null
      ? clamp(needed, 6, Math.max(6, Math.floor(topRows * share)))
      : clamp(topRows - RESULTS_ROWS_MIN, 6, SEARCH_ROWS);
  return {
    ...HIDDEN,
    operations,
    form: { columns: columns - listColumns, rows: formRows },
    results: { columns: columns - listColumns, rows: topRows - formRows },
    log,
  };
}

/** Counts the further rows that the log wants for the timestamps of a fault, or for the answer of a stale replica. */
function experimentRows({ faults, exchanges }: State): number {
  const lags = lagLines(faults).length;
  if (lags > 0) return lags + 1;
  return exchanges[0]?.replica == null ? 0 : ANSWER_ROWS;
}

/** Returns the size inside a panel's border, or zero if the panel is hidden. */
export function insideOf(state: State, place: Area): Size {
  const size = layoutOf(state)[place];
  if (size === null || isTooSmall(state.size)) return { columns: 0, rows: 0 };
  return { columns: size.columns - 2, rows: size.rows - 2 };
}

/** Returns the next or previous panel, wrapping around. */
export function neighbour(panel: Panel, by: 1 | -1): Panel {
  const index = (PANELS.indexOf(panel) + by + PANELS.length) % PANELS.length;
  return PANELS[index] ?? panel;
}

interface BoxInit {
  /** Border included; at least 2 each way. */
  readonly rows: number;
  readonly columns: number;
  readonly title: Line;
  /** At the right of the upper border. */
  readonly note: Line;
  readonly focused: boolean;
  readonly lines: readonly Line[];
}

/** Draws a panel as exactly `rows` lines of `columns` cells, cutting off the overflow. */
export function box({ rows, columns, title, note, focused, lines }: BoxInit): Line[] {
  const role: Role = focused ? 'focus' : 'border';
  const inside = columns - 2;
  const body = Array.from(
    { length: rows - 2 },
    (_, index): Line => [span('│', role), ...fit(lines[index] ?? [], inside), span('│', role)],
  );
  return [
    [span('┌', role), ...rule(title, note, inside, role), span('┐', role)],
    ...body,
    [span(`└${'─'.repeat(inside)}┘`, role)],
  ];
}

/** A horizontal border with words in it. */
function rule(title: Line, note: Line, width: number, role: Role): Line {
  const room = width - 2;
  const left = lineWidth(title) > room ? fit(title, room) : title;
  const right = lineWidth(left) + lineWidth(note) + 1 > room ? [] : note;
  const dashes = width - 2 - lineWidth(left) - lineWidth(right);
  return [span('─', role), ...left, span('─'.repeat(dashes), role), ...right, span('─', role)];
}

/** Two blocks of the same height side by side. */
export function beside(left: readonly Line[], right: readonly Line[]): Line[] {
  return left.map((line, index) => [...line, ...(right[index] ?? [])]);
}

/** Returns ` 12-30 of 200 `, or an empty line if everything is visible. */
export function positionNote(first: number, shown: number, all: number): Line {
  if (shown >= all) return [];
  return [span(` ${first + 1}-${first + shown} of ${all} `, 'faint')];
}
