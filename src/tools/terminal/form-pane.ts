/** Draws the form of an operation. */

import type { ArgumentDescription, OperationDescription } from '../../wire/messages.js';
import { cells, clip, type Line, pad, type Span, span, widthOf, wrap, wrapWithin } from './line.js';
import type { Draft, FilmSearch, Size } from './state.js';
import { around } from './scroll.js';
import { EMPTY_FIELD, type TextField } from './text-field.js';

/** The maximum width of a field, in cells. */
const FIELD_WIDTH = 60;
/** A narrower field hardly fits a number. */
const FIELD_WIDTH_MIN = 12;

/** The width of the mark for required fields. */
const MARK_WIDTH = 3;

/** The maximum width of an argument's name. */
const NAME_WIDTH = 16;

const ID_WIDTH = 6;

export function formLines(
  operation: OperationDescription,
  draft: Draft,
  isTyped: boolean,
  { columns, rows }: Size,
  fieldWidth = fieldWidthIn(operation, columns),
): Line[] {
  const hint = hintOf(operation, draft, isTyped);
  const fields = fieldLines(operation, draft, isTyped, columns, fieldWidth);
  // If rows are scarce, cut the description first, then the inactive fields.
  const most = Math.max(2, rows - fields.length);
  const below = wrapWithin(hint.text, columns, most, hint.role);
  const room = rows - below.length;
  const first = Math.max(0, draft.active - room + 1);
  const shown = fields.slice(first, first + room);
  const left = Math.max(0, room - shown.length);
  const about = wrapWithin(
    operation.about,
    columns,
    Math.max(Math.min(left, 1), left - 1),
    'faint',
  );
  return [...[...about, []].slice(0, left), ...shown, ...below];
}

/** Draws the film field of a form, and below it the films that match its text. */
export function searchLines(
  operation: OperationDescription,
  draft: Draft,
  { films, chosen, isPending, problem }: FilmSearch,
  { columns, rows }: Size,
): Line[] {
  const fields = fieldLines(operation, draft, true, columns, fieldWidthIn(operation, columns));
  const matches = films.map(({ movieId, title }, index): Line => {
    const text = `${pad(String(movieId), ID_WIDTH, 'right')}  ${title}`;
    return [index === chosen ? span(pad(` ▸${text}`, columns), 'selected') : span(`  ${text}`)];
  });
  const none = isPending ? 'Searching …' : (problem ?? 'No film has these words in its title.');
  const hint = films.length > 0 ? 'Up and Down select a film, and Enter takes it.' : none;
  const isProblem = films.length === 0 && !isPending;
  return [
    fields[draft.active] ?? [],
    ...around(matches, chosen, rows - 2),
    ...wrap(hint, columns, isProblem ? 'bad' : 'faint'),
  ];
}

/** Counts the rows that the form needs with any field active. An error message may need more. */
export function rowsOfForm(operation: OperationDescription, columns: number): number {
  const heightOf = (text: string): number => wrap(text, columns).length;
  const hints = operation.arguments.map((argument) => heightOf(promptFor(argument)));
  return heightOf(operation.about) + 1 + operation.arguments.length + Math.max(1, ...hints);
}

/** Returns a third of the width, or less if that leaves room for the arguments' descriptions. */
function fieldWidthIn(operation: OperationDescription, columns: number): number {
  const most = Math.min(FIELD_WIDTH, Math.floor(columns / 3));
  const widest = Math.max(0, ...operation.arguments.map((each) => widthOf(cells(describe(each)))));
  const left = widestField(operation, columns) - widest;
  return left >= FIELD_WIDTH_MIN ? Math.min(left, most) : most;
}

/** Draws one line for each argument: name, required mark, field and description. */
function fieldLines(
  operation: OperationDescription,
  draft: Draft,
  isTyped: boolean,
  columns: number,
  fieldWidth: number,
): Line[] {
  const nameWidth = nameWidthOf(operation);
  return operation.arguments.map((argument, index): Line => {
    const active = isTyped && index === draft.active;
    const start = [
      span(pad(argument.name, nameWidth), active ? 'strong' : 'plain'),
      span(argument.required ? ' * ' : '   ', 'warning'),
      ...inputSpans(draft.fields[index] ?? EMPTY_FIELD, fieldWidth, active),
      span('  '),
    ];
    const room = columns - nameWidth - MARK_WIDTH - fieldWidth - 2;
    return [...start, span(clip(describe(argument), room), 'faint')];
  });
}

function nameWidthOf(operation: OperationDescription): number {
  const names = operation.arguments.map(({ name }) => widthOf(cells(name)));
  return Math.min(NAME_WIDTH, Math.max(0, ...names));
}

/** Returns the field width for a form without descriptions beside its fields. */
export const widestField = (operation: OperationDescription, columns: number): number =>
  columns - nameWidthOf(operation) - MARK_WIDTH - 2;

/** `the film, a whole number from 1`. */
function describe({ about, type }: ArgumentDescription): string {
  return about === '' ? type : `${about}, ${type}`;
}

function hintOf(
  operation: OperationDescription,
  draft: Draft,
  isTyped: boolean,
): { readonly text: string; readonly role: 'bad' | 'faint' | 'warning' } {
  if (draft.note !== null) {
    return { text: `! ${draft.note}`, role: draft.confirmsEmpty ? 'warning' : 'bad' };
  }
  if (!isTyped) return { text: 'Press Enter to fill in this form.', role: 'faint' };
  const argument = operation.arguments[draft.active];
  if (argument === undefined)
    return { text: 'This operation has no arguments. Press Enter to run it.', role: 'faint' };
  return { text: promptFor(argument), role: 'faint' };
}

const promptFor = (argument: ArgumentDescription): string =>
  `${argument.name} (${argument.required ? 'required' : 'optional'}): ${describe(argument)}`;

/** Draws a text field, scrolled so that its cursor is visible. */
export function inputSpans(field: TextField, width: number, active: boolean): Span[] {
  if (!active) return [span(pad(field.before + field.after, width), 'input')];
  const [at = ' ', ...rest] = Array.from(cells(field.after));
  const before = endOf(cells(field.before), width - widthOf(at));
  const left = Math.max(0, width - widthOf(before) - widthOf(at));
  return [span(before, 'input'), span(at, 'cursor'), span(pad(rest.join(''), left), 'input')];
}

/** Returns the longest suffix that fits. The text must have passed through `cells`. */
function endOf(text: string, width: number): string {
  const characters = Array.from(text);
  let used = 0;
  let first = characters.length;
  while (first > 0) {
    used += widthOf(characters[first - 1] ?? '');
    if (used > width) break;
    first--;
  }
  return characters.slice(first).join('');
}
