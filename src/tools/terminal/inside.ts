/**
 * Updates and draws the inside of one replica, on top of the list of replicas. The open view polls that replica. Each
 * opening has an id, so late answers for another replica are ignored.
 */

import type { Inspection } from '../../base/inspection.js';
import {
  inspectableIn,
  type InspectionRow,
  labelOf,
  omissionNote,
  sectionsOf,
} from '../../client/status/inspection-notes.js';
import { type Line, lineWidth, pad, type Role, span, wrap } from './line.js';
import { only, type Step } from './request.js';
import { clamp, type Move, scrolled } from './scroll.js';
import type { Inside, State } from './state.js';

/** The pause between an answer and the next request. */
const ASK_AGAIN_MS = 500;

/** Opens the chosen replica, or the next or previous replica if one is open. */
export function openInside(state: State, by: 1 | -1 | 0): Step {
  const { replicas, inside, nextId: id } = state;
  const names = replicas?.status ? inspectableIn(replicas.status) : [];
  const present = Math.max(0, names.indexOf(inside?.name ?? replicas?.chosen ?? ''));
  const name = names.at((present + by) % names.length);
  if (name === undefined) return only(state);
  return {
    state: { ...state, nextId: id + 1, inside: { id, name, answer: null, scroll: 0, shift: 0 } },
    requests: [{ kind: 'inspect', id, name, afterMs: 0 }],
  };
}

/** Stores the inspection or the error, and schedules the next request. */
export function inspected(state: State, id: number, answer: Inspection | Error): Step {
  const { inside } = state;
  if (inside?.id !== id) return only(state);
  return {
    state: { ...state, inside: { ...inside, answer } },
    requests: [{ kind: 'inspect', id, name: inside.name, afterMs: ASK_AGAIN_MS }],
  };
}

/** The bars, the border and the names of the columns. */
const FIXED_ROWS = 5;

export function scrollInside(state: State, inside: Inside, action: Move): State {
  const rows = state.size.rows - FIXED_ROWS;
  const most = insideLines(inside, state.size.columns - 2).body.length - rows;
  return { ...state, inside: { ...inside, scroll: scrolled(inside.scroll, action, rows, most) } };
}

export function shiftInside(state: State, inside: Inside, by: 1 | -1): State {
  const { answer } = inside;
  const last = answer === null || answer instanceof Error ? 0 : answer.origins.length - 1;
  return { ...state, inside: { ...inside, shift: clamp(inside.shift + by, 0, last) } };
}

const TITLE_WIDTH = 26;

interface Column {
  readonly index: number;
  readonly label: string;
  readonly width: number;
}

/** Returns the names of the columns, which stay in view, and the lines that scroll. */
export function insideLines(
  { name, answer, shift }: Inside,
  width: number,
): { readonly head: Line; readonly body: readonly Line[] } {
  if (answer === null) return { head: [], body: [[span(`Asking ${name} …`, 'faint')]] };
  if (answer instanceof Error) return { head: [], body: wrap(answer.message, width, 'bad') };
  const sections = sectionsOf(answer);
  const rows = sections.flatMap((section) => section.rows);
  const all = answer.origins.map((origin, index): Column => {
    const label = labelOf(answer, origin);
    // One more cell for the mark of an unmet dependency.
    const digits = rows.map(({ counts }) => String(counts[index]).length + 1);
    return { index, label, width: Math.max(label.length, ...digits) + 1 };
  });
  const columns = fitting(all.slice(Math.min(shift, all.length - 1)), width - TITLE_WIDTH);
  const range = `← ${(columns[0]?.index ?? 0) + 1}-${(columns.at(-1)?.index ?? 0) + 1} of ${all.length} origins →`;
  const omission = omissionNote(answer);
  return {
    head: [
      span(pad(columns.length < all.length ? range : '', TITLE_WIDTH), 'faint'),
      ...columns.map((column) => span(pad(column.label, column.width, 'right'), 'strong')),
    ],
    body: [
      ...sections.flatMap(({ heading, rows: shown }) => [
        ...(heading === null ? [] : [[span(heading, 'focus')]]),
        ...shown.flatMap((row) => rowLines(row, columns, width)),
      ]),
      ...(omission === null ? [] : wrap(omission, width, 'faint')),
    ],
  };
}

/** Returns the first columns that fit, and at least one. */
function fitting(columns: readonly Column[], room: number): Column[] {
  let used = 0;
  return columns.filter(({ width }, at) => (used += width) <= room || at === 0);
}

const STATUS_ROLES: Readonly<Record<NonNullable<InspectionRow['status']>, Role>> = {
  waits: 'warning',
  executed: 'plain',
  discardable: 'good',
};

const INDENT = '    ';

function rowLines(row: InspectionRow, columns: readonly Column[], width: number): Line[] {
  const { title, counts, unmet, call, status, note } = row;
  const vector: Line = [
    span(pad(status === null ? ` ${title}` : ` ${title} depends on`, TITLE_WIDTH)),
    ...columns.map(({ index, width: cells }) =>
      unmet.includes(index)
        ? span(pad(`*${counts[index]}`, cells, 'right'), 'warning')
        : span(pad(String(counts[index]), cells, 'right')),
    ),
  ];
  if (status === null || note === null) return [vector];
  const below = (text: string, role: Role): Line[] =>
    wrap(text, width - INDENT.length, role).map((line) => [span(INDENT), ...line]);
  const beside = [...vector, span(`  ${note}`, STATUS_ROLES[status])];
  const calls = call === null ? [] : below(call, 'faint');
  return lineWidth(beside) <= width
    ? [beside, ...calls]
    : [vector, ...calls, ...below(note, STATUS_ROLES[status])];
}
