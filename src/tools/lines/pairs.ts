/**
 * Reads an operation's arguments: `key=value`, and unambiguous variants such as `key = value`, `key:value` and
 * commas between arguments. If the input could be plain text, nothing is guessed.
 */

import { HearsayError } from '../../base/errors.js';
import { named } from './arguments.js';
import { show } from '../../base/text/phrases.js';
import { readJson } from '../../platform/runtime/read-json.js';
import type { OperationDescription } from '../../wire/messages.js';
import type { Word } from './split.js';

/** The name and the value of an argument, as they were typed, without quotes. */
export type Pair = readonly [key: string, text: string];

interface Draft {
  readonly key: string;
  /** Null while nothing but the name was typed, or the name and its sign. */
  value: Word | null;
  hasSign: boolean;
}

const EMPTY: Word = { text: '', isQuoted: false };

/** Throws HearsayError INVALID for words that are no arguments, with the way to write them. */
export function readPairs(words: readonly Word[], operation: OperationDescription): Pair[] {
  const drafts: Draft[] = [];
  const all = words.flatMap((word) => cutAtCommas(word, operation));
  for (const [index, word] of all.entries()) {
    const last = drafts.at(-1);
    if (last?.hasSign === false) {
      last.hasSign = true;
      if (word.text.length > 1) last.value = { ...word, text: word.text.slice(1) };
      continue;
    }
    const isAwaited = last !== undefined && last.value === null;
    const pair = pairIn(word, operation, isAwaited);
    if (pair !== null) drafts.push(pair);
    else if (isName(word.text, operation) && /^[=:]/.test(all[index + 1]?.text ?? '')) {
      drafts.push({ key: word.text, value: null, hasSign: false });
    } else if (isAwaited && !isName(word.text, operation)) last.value = word;
    else throw noPair(all.slice(index), last, operation);
  }
  return drafts.map(({ key, value }, index) => [
    key,
    textOf(key, value ?? EMPTY, index === drafts.length - 1, operation),
  ]);
}

/** An operation and its arguments, those that may be left out in brackets: `top [limit=] [minCount=]`. */
export function usageOf(operation: OperationDescription): string {
  const words = operation.arguments.map(({ name, required }) =>
    required ? `${name}=` : `[${name}=]`,
  );
  return [operation.name, ...words].join(' ');
}

const isName = (text: string, operation: OperationDescription): boolean =>
  named(text, operation.arguments) !== undefined;

/** `movieId=1,rating=4` is two arguments, `movieId=1 , rating=4` has a word too many. */
function cutAtCommas(word: Word, operation: OperationDescription): Word[] {
  if (word.isQuoted !== false) return [word];
  if (/^[,;]$/.test(word.text)) return [];
  const parts = word.text.replace(/^[,;](?=\w+=)/, '').split(/(?<=[,;])(?=\w+=)/);
  const areArguments = parts
    .slice(1)
    .every((part) => isName(part.split('=', 1)[0] ?? '', operation));
  return areArguments ? parts.map((text) => ({ text, isQuoted: false })) : [word];
}

/** Returns the argument that a word starts; null if the word is an awaited value or no argument. */
function pairIn(word: Word, operation: OperationDescription, isAwaited: boolean): Draft | null {
  const { text } = word;
  const colon = text.indexOf(':');
  const equals = text.indexOf('=');
  const sign = colon > 0 && isName(text.slice(0, colon), operation) ? colon : equals;
  if (sign < 0 || (isAwaited && !/^\w+$/.test(text.slice(0, sign)))) return null;
  const value = text.slice(sign + 1);
  return {
    key: text.slice(0, sign),
    value: value === '' ? null : { ...word, text: value },
    hasSign: true,
  };
}

function textOf(key: string, word: Word, isLast: boolean, operation: OperationDescription): string {
  const { text, isQuoted } = word;
  const reads = named(key, operation.arguments)?.reads;
  if (reads === 'json') return text.replace(/[,;]$/, '');
  if (isQuoted === false && !isLast && /[,;]$/.test(text)) {
    const message =
      `${show(text)} ends with a ${text.endsWith(',') ? 'comma' : 'semicolon'}: leave it out between ` +
      `arguments, or write ${key}=${show(text)} to keep it`;
    throw new HearsayError('INVALID', message);
  }
  // A quoted number is still a number, as in a shell. If it would be rounded, the quotes can only mean text.
  const isNumber = reads === 'text-or-json' && isQuoted === true && /^-?[\d.]+$/.test(text);
  return isNumber && readJson(text).kind === 'mistake' ? JSON.stringify(text) : text;
}

/** Explains how to write words that are not arguments. */
function noPair(
  words: readonly Word[],
  last: Draft | undefined,
  operation: OperationDescription,
): HearsayError {
  const [first = EMPTY] = words;
  const reads = last === undefined ? undefined : named(last.key, operation.arguments)?.reads;
  let remedy = `write key=value: ${usageOf(operation)}`;
  if (operation.arguments.length === 0) remedy = `${operation.name} takes no arguments`;
  else if (last !== undefined && reads !== undefined && reads !== 'json') {
    const next = words.findIndex(({ text }) => text.includes('='));
    const more = words.slice(0, next < 0 ? undefined : next).map(({ text }) => text);
    const text = [last.value?.text ?? '', ...more].join(' ').trim();
    remedy = `text with spaces needs quotes: ${last.key}=${show(text)}`;
  }
  return new HearsayError('INVALID', `${show(first.text)} has no =; ${remedy}`);
}
