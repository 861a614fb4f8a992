/** Edits and submits the form of an operation. Drafts are stored by operation, so both screens share them. */

import { HearsayError } from '../../base/errors.js';
import { readArguments } from '../lines/arguments.js';
import type { OperationDescription } from '../../wire/messages.js';
import type { Pair } from '../lines/words.js';
import { callAndRecord, only, type Step } from './request.js';
import { type Draft, draftOf, type State } from './state.js';
import { type Edit, editField, textOf } from './text-field.js';

export function editForm(state: State, operation: OperationDescription, edit: Edit): State {
  return withDraft(state, operation, (draft) => ({
    ...draft,
    fields: draft.fields.map((field, index) =>
      index === draft.active ? editField(field, edit) : field,
    ),
    note: null,
    confirmsEmpty: false,
  }));
}

/** Activates a field. Ignores an index out of range. */
export function goToField(state: State, operation: OperationDescription, index: number): State {
  return withDraft(state, operation, (draft) =>
    index in draft.fields ? { ...draft, active: index } : draft,
  );
}

/** Shows an error in the form, and activates the first field that the error names. */
export function noteProblem(state: State, operation: OperationDescription, note: string): State {
  const words = note.split(/\W+/);
  const names = operation.arguments.map(({ name }) => name);
  const named = words.find((word) => names.includes(word));
  return withDraft(state, operation, (draft) => ({
    ...draft,
    note,
    confirmsEmpty: false,
    active: named === undefined ? draft.active : names.indexOf(named),
  }));
}

/** Sends the form as a request, or marks the missing or invalid field. */
export function submit(state: State, operation: OperationDescription): Step {
  const draft = draftOf(state, operation);
  const texts = draft.fields.map(textOf);
  const noted = (problem: Partial<Draft>): Step =>
    only(withDraft(state, operation, () => ({ ...draft, confirmsEmpty: false, ...problem })));

  const missing = operation.arguments.findIndex(
    ({ required, reads }, index) => required && reads === 'json' && texts[index] === '',
  );
  const needed = operation.arguments[missing];
  if (needed !== undefined) {
    return noted({ active: missing, note: `${needed.name} is required: ${needed.type}` });
  }
  const empty = operation.arguments.findIndex(
    ({ required }, index) => required && texts[index] === '',
  );
  if (empty >= 0 && !draft.confirmsEmpty) {
    const note = `${operation.arguments[empty]?.name} is empty: fill it in, or press Enter again to send it empty`;
    return noted({ active: empty, note, confirmsEmpty: true });
  }
  const pairs = operation.arguments.flatMap(({ name, required }, index): Pair[] => {
    const text = texts[index] ?? '';
    return text === '' && !required ? [] : [[name, text]];
  });
  try {
    const args = readArguments(operation, pairs);
    const sent = withDraft(state, operation, () => ({
      ...draft,
      note: null,
      confirmsEmpty: false,
    }));
    return callAndRecord(sent, operation, args, pairs);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return noted({ active: firstUnreadable(operation, pairs), note: error.message });
  }
}

/** Returns the index of the first field that does not parse. */
function firstUnreadable(operation: OperationDescription, pairs: readonly Pair[]): number {
  const wrong = pairs.find((pair) => {
    try {
      readArguments(operation, [pair]);
      return false;
    } catch {
      return true;
    }
  });
  return Math.max(
    0,
    operation.arguments.findIndex(({ name }) => name === wrong?.[0]),
  );
}

export function withDraft(
  state: State,
  operation: OperationDescription,
  change: (draft: Draft) => Draft,
): State {
  const drafts = new Map(state.drafts).set(operation.name, change(draftOf(state, operation)));
  return { ...state, drafts };
}
