/**
 * Cleans pasted text for a field. A text field joins several lines with commas, as in an address. A JSON field
 * keeps line breaks and tabs.
 */

import type { ArgumentDescription, OperationDescription } from '../../wire/messages.js';
import { contextOf } from './keymap.js';
import { draftOf, type State, selectedOperation } from './state.js';

/** Escape sequences that were copied from another terminal. */
const ESCAPE_SEQUENCES = /\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\)|.)/gsu;
const LINE_BREAKS = /\r\n|[\n\r\v\f\u0085\u2028\u2029]/g;
const CONTROLS = /(?![\n\t])\p{Control}/gu;
/** Invisible characters, which make equal-looking texts differ. */
const INVISIBLE = /[\u200b\u2060\ufeff]/g;

/** Returns the text to insert at the cursor, or null if no field has the focus. */
export function pastedInto(state: State, text: string): string | null {
  switch (contextOf(state)) {
    case 'form':
      return pastedInForm(state, selectedOperation(state), text);
    case 'details':
      return pastedInForm(state, state.shop?.operations.register ?? null, text);
    case 'tip':
      return pastedLine(text);
    case 'user':
    case 'prompt':
      return pastedLine(text, ' ');
    default:
      return null;
  }
}

function pastedInForm(
  state: State,
  operation: OperationDescription | null,
  text: string,
): string | null {
  const argument = operation?.arguments[draftOf(state, operation).active];
  return argument === undefined ? null : pastedArgument(text, argument);
}

/** Joins lines with `between`, or with a space after a comma or semicolon. */
export function pastedLine(text: string, between = ', '): string {
  const [first = '', ...more] = cleaned(text)
    .replace(INVISIBLE, '')
    .replaceAll('\t', ' ')
    .split('\n')
    .filter((line) => line.trim() !== '');
  if (more.length === 0) return first;
  return more.reduce((line, next) => {
    const joint = /[,;]$/.test(line) ? ' ' : between;
    return line + joint + next.trim();
  }, first.trim());
}

/** Cleans pasted text for the type of an argument. */
export function pastedArgument(
  text: string,
  { reads }: Pick<ArgumentDescription, 'reads'>,
): string {
  return reads === 'string' ? pastedLine(text) : cleaned(text).replace(/\n+$/, '');
}

const cleaned = (text: string): string =>
  text.replace(ESCAPE_SEQUENCES, '').replace(LINE_BREAKS, '\n').replace(CONTROLS, '');
