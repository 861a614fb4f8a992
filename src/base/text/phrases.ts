/** Helpers for error messages: quoting a value, and suggesting names. */

import { withoutSecrets } from './secrets.js';

/** Characters of a value that a message repeats. */
const SHOWN_LENGTH = 60;

/** A secret that begins in the shown part ends within so many characters. */
const SCANNED_LENGTH = 1200;

/** A value as a message shows it: JSON, without secrets, cut short where it is long. */
export function show(value: unknown): string {
  // Numbers and undefined have no JSON in part: NaN would read as null.
  const json = typeof value === 'number' ? String(value) : (JSON.stringify(value) ?? String(value));
  return shortened(withoutSecrets(json.slice(0, SCANNED_LENGTH)), SHOWN_LENGTH);
}

export const shortened = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length)}…`;

const LISTED_NAMES = 5;

/** Names the first few of a list, and counts the rest. */
export function listed(names: readonly string[]): string {
  const more = names.length - LISTED_NAMES;
  return `${names.slice(0, LISTED_NAMES).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** A length of time in rounded words. */
export function span(ms: number): string {
  if (ms >= 2 * DAY_MS) return `${Math.round(ms / DAY_MS)} days`;
  return ms >= 2 * HOUR_MS ? `${Math.round(ms / HOUR_MS)} hours` : `${Math.ceil(ms / 1000)} s`;
}

/** "did you mean average?", or the whole list when no name is near. `names` must not be empty. */
export function alternatives(wrong: string, names: readonly string[]): string {
  const near = names.filter((name) => isNear(wrong, name));
  return near.length > 0
    ? `did you mean ${near.join(' or ')}?`
    : `choose from ${[...names].sort().join(', ')}`;
}

/** Typed in the wrong case, with up to two letters wrong (one in names of up to three), or begun and not finished. */
function isNear(wrong: string, name: string): boolean {
  // Distances cost time that grows with the length, and `wrong` comes from outside.
  if (wrong.length < 2 || wrong.length > name.length + 2) return false;
  const typed = wrong.toLowerCase();
  const wanted = name.toLowerCase();
  return wanted.startsWith(typed) || editDistance(typed, wanted) <= (name.length < 4 ? 1 : 2);
}

const wordsOf = (text: string): string[] => text.toLowerCase().match(/\p{L}+|\p{N}+/gu) ?? [];

/** Whether two names differ only in case and punctuation, or by one slip in a word of four letters or more. */
export function isSlipOf(typed: string, name: string): boolean {
  if (typed.length > name.length + 2) return false;
  const [got, wanted] = [wordsOf(typed), wordsOf(name)];
  if (got.join('') === wanted.join('')) return true;
  const [index, second] = wanted.flatMap((word, place) => (word === got[place] ? [] : place));
  if (got.length !== wanted.length || index === undefined || second !== undefined) return false;
  const [slip, word] = [got[index] as string, wanted[index] as string];
  const isSwap = slip.split('').sort().join() === word.split('').sort().join();
  return /^\p{L}{4}/u.test(word) && editDistance(slip, word) <= (isSwap ? 2 : 1);
}

/** Letters to insert, delete or replace to turn one word into the other (Levenshtein). */
function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let row = 1; row <= from.length; row++) {
    const current = [row];
    for (let column = 1; column <= to.length; column++) {
      const replaced = at(previous, column - 1) + (from[row - 1] === to[column - 1] ? 0 : 1);
      const changed = Math.min(at(previous, column), at(current, column - 1)) + 1;
      current.push(Math.min(replaced, changed));
    }
    previous = current;
  }
  return at(previous, to.length);
}

const at = (row: readonly number[], index: number): number =>
  row[index] ?? Number.POSITIVE_INFINITY;

/** Describes an argument that the operation lacks, and suggests the known names. */
export function unknownArgument(
  operation: string,
  argument: string,
  names: readonly string[],
): string {
  if (names.length === 0) return `${operation} takes no arguments, but got ${show(argument)}`;
  return `${operation} takes no argument ${show(argument)}; ${alternatives(argument, names)}`;
}

/** `items[0].quantity` for the path items, 0, quantity. */
export function placeOf(path: readonly PropertyKey[]): string {
  let place = '';
  for (const key of path) {
    if (typeof key === 'number') place += `[${key}]`;
    else place += place === '' ? String(key) : `.${String(key)}`;
  }
  return place;
}

export const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Ends the error that a client gets once after its cluster was replaced or restored. */
export const NOT_SENT = 'this request was not sent, try again';
