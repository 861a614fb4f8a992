/** Parses a line into a command. Every mistake throws HearsayError INVALID, with the correct way to write it. */

import { HearsayError } from '../../base/errors.js';
import { named } from './arguments.js';
import { alternatives, show } from '../../base/text/phrases.js';
import type { OperationDescription } from '../../wire/messages.js';
import { type Pair, readPairs } from './pairs.js';
import { splitLine, type Word } from './split.js';

export { type Pair, usageOf } from './pairs.js';

export type Command =
  | {
      readonly kind: 'operation';
      readonly operation: OperationDescription;
      readonly pairs: readonly Pair[];
    }
  /** Each new answer of a query. */
  | {
      readonly kind: 'watch';
      readonly operation: OperationDescription;
      readonly pairs: readonly Pair[];
    }
  /** Help on everything, or on one operation. */
  | { readonly kind: 'help'; readonly operation: OperationDescription | null }
  | { readonly kind: 'status' }
  | { readonly kind: 'quit' };

/** Words that no operation may be named. */
const RESERVED = ['help', 'status', 'log', 'quit'];

/** Splits a line into unquoted words. */
export const splitWords = (line: string): string[] => splitLine(line).map(({ text }) => text);

/** Writes a word so that `splitWords` and a shell read it as it is. */
export function quoteWord(word: string): string {
  if (/^[\w.,:/@%+=-]*[\w.:/@%+=-]$/.test(word)) return word;
  return `'${word.replaceAll("'", "'\\''")}'`;
}

/**
 * Says what the words ask for. There must be at least one. Throws HearsayError INVALID for an unknown
 * operation (naming near ones), words that are no `key=value`, and `log`, which has no one-line answer.
 */
export function parseCommand(
  words: readonly (string | Word)[],
  operations: readonly OperationDescription[],
): Command {
  const [{ text: first } = NOTHING, ...rest] = words.map(asWord);
  const name = named(first, operations)?.name ?? first.toLowerCase();
  switch (name) {
    // An operation may have this name: it is not reserved.
    case 'exit':
      if (named(first, operations) !== undefined) break;
      return parseCommand(['quit', ...rest], operations);
    case 'watch':
      if (named(first, operations) !== undefined) break;
      return { kind: 'watch', ...readWatched(rest, operations) };
    case 'quit':
    case 'status':
      if (rest.length > 0) throw new HearsayError('INVALID', `${name} takes no arguments here`);
      return { kind: name };
    case 'log':
      throw new HearsayError('INVALID', 'log has no one-line answer: run `hearsay log` instead');
    case 'help': {
      const [about] = rest;
      if (rest.length > 1)
        throw new HearsayError('INVALID', 'help takes at most one name, as in help OPERATION');
      return {
        kind: 'help',
        operation: about === undefined ? null : findOperation(about.text, operations),
      };
    }
  }
  const operation = findOperation(first, operations);
  return { kind: 'operation', operation, pairs: readPairs(rest, operation) };
}

/** The query behind `watch`. */
function readWatched(words: readonly Word[], operations: readonly OperationDescription[]) {
  const [name, ...rest] = words;
  const operation = name === undefined ? undefined : findOperation(name.text, operations);
  if (operation?.kind === 'query') return { operation, pairs: readPairs(rest, operation) };
  const what = operation === undefined ? 'nothing' : `${operation.name}, an update`;
  throw new HearsayError('INVALID', `watch takes a query, as watch QUERY key=value, not ${what}`);
}

const NOTHING: Word = { text: '', isQuoted: 'unknown' };

/** A plain string is a word that a shell has already unquoted. */
const asWord = (word: string | Word): Word =>
  typeof word === 'string' ? { text: word, isQuoted: 'unknown' } : word;

function findOperation(
  name: string,
  operations: readonly OperationDescription[],
): OperationDescription {
  const found = named(name, operations);
  if (found !== undefined) return found;
  const names = [...operations.map((operation) => operation.name), ...RESERVED];
  throw new HearsayError(
    'INVALID',
    `there is no operation ${show(name)}; ${alternatives(name, names)}`,
  );
}
