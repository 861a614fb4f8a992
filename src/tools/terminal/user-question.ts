/** Asks for the shop's user code: at a start without a user, and when the user switches. */

import { userCodeProblem } from '../shop/customer.js';
import { inputSpans } from './form-pane.js';
import { type Line, span, wrap } from './line.js';
import { only, type Step } from './request.js';
import type { State, UserQuestion } from './state.js';
import { type Edit, editField, EMPTY_FIELD, textOf } from './text-field.js';

const FIELD_WIDTH = 40;

export function askForUser(state: State): State {
  if (!state.maySwitchUser) return { ...state, hint: 'The token names your user.' };
  if (state.shop?.sent != null) return { ...state, hint: 'Wait for the answer, then switch.' };
  const field = { ...EMPTY_FIELD, before: state.user };
  return { ...state, userQuestion: { field, isOffered: true, isRequired: false, problem: null } };
}

/** Typing replaces the offered code, and any other edit changes it. */
export function editUser(state: State, question: UserQuestion, edit: Edit): State {
  const start = question.isOffered && edit.kind === 'insert' ? EMPTY_FIELD : question.field;
  const field = editField(start, edit);
  return { ...state, userQuestion: { ...question, field, isOffered: false, problem: null } };
}

export function chooseUser(state: State, question: UserQuestion): Step {
  const user = textOf(question.field).trim();
  const problem = userCodeProblem(user);
  if (problem !== null) return only({ ...state, userQuestion: { ...question, problem } });
  if (user === state.user && !question.isRequired) return only({ ...state, userQuestion: null });
  return { state, requests: [{ kind: 'switch-user', user }] };
}

export function userLines(
  { field, isOffered, isRequired, problem }: UserQuestion,
  columns: number,
): Line[] {
  const about =
    'Your orders and details belong to your user code. Choose any name or number, and use it again next time.';
  const hasOffer = isOffered && textOf(field) !== '';
  const keep = isRequired ? 'continues with the last code' : 'keeps your code';
  const hint = hasOffer ? `Enter ${keep}. Type to use another code.` : 'Enter continues.';
  return [
    ...wrap(about, columns),
    [],
    [span('User code  ', 'strong'), ...inputSpans(field, FIELD_WIDTH, true)],
    [],
    ...(problem === null ? wrap(hint, columns, 'faint') : wrap(`! ${problem}`, columns, 'bad')),
    ...(isRequired ? [] : wrap('Another user starts with an empty cart.', columns, 'faint')),
  ];
}
