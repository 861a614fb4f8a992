/**
 * Draws the whole screen from a state, always as `rows` lines of `columns` cells. Drawing is pure, so tests
 * can compare screens.
 */

import type { OperationDescription } from '../../wire/messages.js';
import { listedFilms, openSearch, withFilmField } from './films.js';
import { formLines, inputSpans, searchLines } from './form-pane.js';
import { helpLines } from './help-pane.js';
import { insideLines } from './inside.js';
import { bindingsIn } from './keymap.js';
import { lagLines } from './lag-lines.js';
import { beside, box, insideOf, isTooSmall, layoutOf, positionNote, SMALLEST } from './layout.js';
import { clip, fit, type Line, lineWidth, pad, plainText, span, type Span, wrap } from './line.js';
import { detailLines, logHints, logLines } from './log/log-pane.js';
import { logViewOf, unseenIn } from './log/view.js';
import { replicasLines } from './replicas.js';
import {
  copiesRole,
  FIRST_ROW,
  guaranteeRole,
  RESULT_HINTS,
  resultLines,
  shortTimestamp,
} from './results-pane.js';
import { around, clamp } from './scroll.js';
import { shopBody } from './shop/frame.js';
import {
  draftOf,
  type Inside,
  type Panel,
  PANELS,
  type Replicas,
  selectedOperation,
  type Size,
  type State,
  type UserQuestion,
  visibleOperations,
} from './state.js';
import { userLines } from './user-question.js';

/** The content of a panel. Lines that do not fit are cut off. */
interface Drawing {
  readonly title: string;
  /** At the right of the upper border. */
  readonly note: Line;
  readonly lines: readonly Line[];
}

const DRAW: Readonly<Record<Panel, (state: State, inside: Size) => Drawing>> = {
  operations: (state, inside) => ({
    title: state.service,
    note: [],
    lines: operationLines(state, inside),
  }),

  form(state, inside) {
    const operation = selectedOperation(state);
    return {
      title: operation?.name ?? 'form',
      note: operation === null ? [] : [span(` ${kindOf(operation)} `, operation.kind)],
      lines:
        operation === null
          ? [[span('No operation is selected.', 'faint')]]
          : formContent(state, operation, inside),
    };
  },

  results(state, { columns, rows }) {
    const lines = resultLines(state, columns);
    if (listedFilms(state).length > 0) return filmResults(state, lines, { columns, rows });
    const hints = state.exchanges.length === 0 ? RESULT_HINTS : NO_MATCH;
    const view = viewOf(
      lines.length === 0 ? hintLines(hints, columns) : lines,
      state.resultsScroll,
      rows,
    );
    return { title: state.rawResults ? 'results, as JSON' : 'results', ...view };
  },

  log(state, { columns, rows }) {
    const { pause } = state.log;
    const lags = lagLines(state.faults);
    const pinned = lags.length === 0 ? [] : [...lags, [span('─'.repeat(columns), 'border')]];
    const inside = { columns, rows: rows - pinned.length };
    const view = logViewOf(state, inside.rows);
    const isUnmatched = view.items.length === 0 && state.log.lines.length > 0;
    const hints = hintLines(isUnmatched ? NO_MATCH : logHints(view.items), inside.columns);
    return {
      title: 'gossip and timestamps',
      note:
        pause === null
          ? [span(' following ', 'good')]
          : [span(` paused, ${unseenIn(view, pause.began)} new `, 'warning')],
      lines: [...pinned, ...logLines(state, inside), ...hints].slice(0, rows),
    };
  },
};

function formContent(state: State, operation: OperationDescription, inside: Size): Line[] {
  const [described, draft] = [withFilmField(state, operation), draftOf(state, operation)];
  const search = openSearch(state);
  if (search !== null) return searchLines(described, draft, search, inside);
  return formLines(described, draft, state.focus === 'form', inside);
}

/** Draws results that begin with a list of films. The view follows the cursor. */
function filmResults(state: State, lines: readonly Line[], { columns, rows }: Size): Drawing {
  const cursor = FIRST_ROW + state.resultsScroll;
  const isChosen = state.focus === 'results' && state.resultsScroll < listedFilms(state).length;
  const row = plainText(lines[cursor] ?? []).slice(1);
  const marked = isChosen ? lines.with(cursor, [span(pad(`▸${row}`, columns), 'selected')]) : lines;
  const title = state.focus === 'results' ? 'results' : 'results; Esc, 3 picks a film to rate';
  return { title, ...viewOf(marked, cursor + 1 - rows, rows) };
}

/** Marks forced updates, because they can be refused and need a majority of the replicas. */
const kindOf = ({ kind, ordering }: OperationDescription): string =>
  ordering === 'forced' ? `forced ${kind}` : kind;

const NO_MATCH = ['Nothing matches the filter; Esc clears it.'];

export function frameOf(state: State): Line[] {
  if (isTooSmall(state.size)) return tooSmall(state.size);
  return [...bodyOf(state), statusBar(state), keyBar(state)];
}

function bodyOf(state: State): Line[] {
  if (state.userQuestion !== null) return userPanel(state, state.userQuestion);
  if (state.help !== null) return helpPanel(state, state.help);
  if (state.inside !== null) return insidePanel(state, state.inside);
  if (state.replicas !== null) return replicasPanel(state, state.replicas);
  if (state.screen === 'shop' && state.shop !== null) return shopBody(state, state.shop);
  const details = detailsPanel(state);
  if (state.zoomed) return [...panelOf(state, state.focus), ...details];
  const right = [...panelOf(state, 'form'), ...panelOf(state, 'results'), ...details];
  return [...beside(panelOf(state, 'operations'), right), ...panelOf(state, 'log')];
}

function panelOf(state: State, panel: Panel): Line[] {
  const size = layoutOf(state)[panel];
  if (size === null) return [];
  const { title, note, lines } = DRAW[panel](state, insideOf(state, panel));
  const focused = state.focus === panel;
  const filter = panel === 'form' ? '' : state.filters[panel];
  const heading = [
    span(`${focused ? '▸' : ' '}${PANELS.indexOf(panel) + 1} `, focused ? 'focus' : 'border'),
    span(`${title} `, focused ? 'strong' : 'plain'),
    ...(filter === '' ? [] : [span(`/${filter} `, 'warning')]),
  ];
  return box({ ...size, title: heading, note, focused, lines });
}

/** Draws the details of the selected log line. */
function detailsPanel(state: State): Line[] {
  const size = layoutOf(state).details;
  if (size === null) return [];
  const { columns, rows } = insideOf(state, 'details');
  const view = viewOf(detailLines(state, columns), 0, rows);
  return box({ ...size, title: [span(' selected line ')], focused: false, ...view });
}

function userPanel({ size: { columns, rows } }: State, question: UserQuestion): Line[] {
  const lines = userLines(question, columns - 4).map((line) => [span(' '), ...line]);
  const title = [span(' who is ordering? ', 'strong')];
  return box({ columns, rows: rows - 2, title, note: [], focused: true, lines: [[], ...lines] });
}

function helpPanel(state: State, scroll: number): Line[] {
  const { columns, rows } = state.size;
  return box({
    columns,
    rows: rows - 2,
    title: [span(' help ', 'strong'), span('(arrow keys scroll) ', 'faint')],
    focused: true,
    ...viewOf(helpLines(state, columns - 2), scroll, rows - 4),
  });
}

function replicasPanel({ size, faults }: State, replicas: Replicas): Line[] {
  const { columns } = size;
  const rows = size.rows - 2;
  return box({
    columns,
    rows,
    title: [span(' replicas ', 'strong')],
    note: [],
    focused: true,
    lines: replicasLines(replicas, faults, { columns: columns - 2, rows: rows - 2 }),
  });
}

function insidePanel({ size }: State, inside: Inside): Line[] {
  const { columns } = size;
  const rows = size.rows - 2;
  const { head, body } = insideLines(inside, columns - 2);
  const { note, lines } = viewOf(body, inside.scroll, rows - 3);
  const title = [span(` inside ${inside.name} `, 'strong')];
  return box({ columns, rows, title, note, focused: true, lines: [head, ...lines] });
}

/** Returns the visible lines and their position. */
function viewOf(
  lines: readonly Line[],
  scroll: number,
  rows: number,
): Pick<Drawing, 'note' | 'lines'> {
  const first = clamp(scroll, 0, Math.max(0, lines.length - rows));
  const shown = lines.slice(first, first + rows);
  return { note: positionNote(first, shown.length, lines.length), lines: shown };
}

const hintLines = (texts: readonly string[], width: number): Line[] =>
  texts.flatMap((text) => wrap(text, width, 'faint'));

function tooSmall({ columns, rows }: Size): Line[] {
  const needed = `hearsay needs ${SMALLEST.columns} columns and ${SMALLEST.rows} rows`;
  const text = `${needed}; this terminal has ${columns} and ${rows}. Ctrl-C quits.`;
  const lines = wrap(text, columns, 'warning');
  return Array.from({ length: rows }, (_, row) => fit(lines[row] ?? [], columns));
}

function operationLines(state: State, { columns, rows }: Size): Line[] {
  const operations = visibleOperations(state);
  if (operations.length === 0) return [[span('Nothing matches.', 'faint')]];
  const lines: Line[] = [];
  let chosen = 0;
  for (const [index, { name, kind }] of operations.entries()) {
    if (operations[index - 1]?.kind !== kind) {
      lines.push([span(kind === 'query' ? 'Queries' : 'Updates', kind)]);
    }
    const isChosen = name === state.selected;
    if (isChosen) chosen = lines.length;
    const role = state.focus === 'operations' ? 'selected' : 'strong';
    lines.push(
      isChosen ? [span(pad(` ▸ ${name}`, columns), role)] : [span(`   ${clip(name, columns - 3)}`)],
    );
  }
  const seen = around(lines, chosen, rows);
  const below = lines.length - 1 - lines.indexOf(seen.at(-1) ?? []);
  // With fewer than four rows, the "more" line could hide the selected line.
  if (below === 0 || rows < 4) return seen;
  return [...seen.slice(0, -1), [span(`   ↓ ${below + 1} more`, 'faint')]];
}

const PROMPT_WIDTH = 30;

/** Draws user, front end, requested and achieved consistency, copies of the last update, and timestamp. */
function statusBar(state: State): Line {
  const { frontend, consistency, guarantee, copies } = state;
  const user = state.userQuestion?.isRequired === true ? '' : state.user;
  const seen = shortTimestamp(state.timestamp);
  const via = [span('via ', 'faint'), span(frontend?.replace(/^wss?:\/\//, '') ?? '')];
  const parts: Span[][] = [
    [span('user ', 'faint'), span(user === '' ? 'nobody' : user, 'strong')],
    frontend === null ? [span('no front end', 'bad')] : via,
    [
      span('level ', 'faint'),
      span(consistency, 'strong'),
      ...(guarantee === null
        ? []
        : [span(' → ', 'faint'), span(guarantee, guaranteeRole(guarantee, consistency))]),
    ],
    copies === null ? [] : [span('copies ', 'faint'), span(`${copies}`, copiesRole(copies))],
    seen === '' ? [span('no updates seen', 'faint')] : [span('seen ', 'faint'), span(seen)],
  ];
  const lineOf = (shown: readonly Span[][]): Line =>
    shown
      .filter((part) => part.length > 0)
      .flatMap((part, index) => [span(index === 0 ? ' ' : ' │ ', 'border'), ...part]);
  const { columns } = state.size;
  const whole = lineOf(parts);
  // In a narrow bar, the timestamp matters more than the front end.
  const line = lineWidth(whole) > columns ? lineOf(parts.filter((part) => part !== via)) : whole;
  return fit(line, columns);
}

/** Draws the available keys, the current hint, or the filter prompt. */
function keyBar(state: State): Line {
  if (state.hint !== null) return fit([span(` ${state.hint}`, 'strong')], state.size.columns);
  const keys = keySpans(state, state.size.columns - 1);
  if (state.prompt === null) return fit([span(' '), ...keys], state.size.columns);
  const prompt = [
    span(' filter /', 'strong'),
    ...inputSpans(state.prompt.field, PROMPT_WIDTH, true),
    span('  '),
  ];
  return fit([...prompt, ...keys], state.size.columns);
}

/** A narrow bar omits these labels, in this order. */
const DISPENSABLE = [
  'zoom',
  'field',
  'level',
  'filter',
  'inside',
  'back',
  'next',
  'set',
  'status',
  'less',
];

function keySpans(state: State, width: number): Line {
  const keys = new Map<string, string>();
  for (const { shown, brief } of bindingsIn(state)) {
    // The bar is short, so it shows only the first key of a binding.
    if (brief !== null && !keys.has(brief)) keys.set(brief, shown.split(', ')[0] ?? '');
  }
  const spans = (): Line =>
    [...keys].flatMap(([brief, key], index) => [
      span(index === 0 ? '' : '  '),
      span(key, 'strong'),
      span(` ${brief}`, 'faint'),
    ]);
  for (const brief of DISPENSABLE) if (lineWidth(spans()) > width) keys.delete(brief);
  return spans();
}
