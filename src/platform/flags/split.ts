/** Assigns the words of a command line to the flags and arguments of a table. */

import { alternatives, show } from '../../base/text/phrases.js';
import { type Given, type Syntax, syntaxOf, type Table, usageError, usageOf } from './options.js';

/**
 * Splits `words` without parsing their values. Every table accepts `--help` and `-h`, both returned as
 * `--help`. Throws HearsayError INVALID for an unknown or repeated flag, a missing value or a surplus argument.
 */
export function splitWords(program: string, table: Table, words: readonly string[]): Given {
  const syntax = syntaxOf(table);
  const given = new Map<string, readonly string[]>();
  const positional: string[] = [];
  const unread = [...words];
  for (let word = unread.shift(); word !== undefined; word = unread.shift()) {
    if (word === '--') positional.push(...unread.splice(0));
    else if (word === '--help' || word === '-h') given.set('--help', []);
    else if (word === '-' || !word.startsWith('-')) positional.push(word);
    else {
      const [name = word, inline] = word.split(/=(.*)/s);
      const flag = findFlag(program, syntax, name);
      if (given.has(name)) throw usageError(`${name} is given twice`);
      given.set(name, takeValue(flag, inline, unread));
    }
  }
  positional.forEach(rejectLongDash);
  for (const { kind, name } of syntax) {
    if (kind === 'flag' || positional.length === 0) continue;
    given.set(name, positional.splice(0, kind === 'rest' ? positional.length : 1));
  }
  const [surplus] = positional;
  if (surplus === undefined || given.has('--help')) return given;
  throw usageError(`unexpected argument ${show(surplus)}`);
}

function findFlag(program: string, syntax: readonly Syntax[], typed: string): Syntax {
  const flags = syntax.filter(({ kind }) => kind === 'flag');
  const found = flags.find(({ name }) => name === typed);
  if (found !== undefined) return found;
  const names = flags.map(({ name }) => name);
  const hint = names.length === 0 ? '' : `; ${alternatives(typed, names)}`;
  throw usageError(`${program} has no flag ${typed}${hint}`);
}

/** Returns the flag's value: the text after `=`, or else the next word, which it removes from `unread`. */
function takeValue(flag: Syntax, inline: string | undefined, unread: string[]): string[] {
  const { name, placeholder } = flag;
  if (placeholder === null) {
    if (inline === undefined) return [];
    throw usageError(`${name} takes no value, not ${show(inline)}`);
  }
  // A word with a leading dash is the next flag. Such a value needs the form --name=-1.
  const value = inline ?? (/^-./.test(unread[0] ?? '') ? undefined : unread.shift()) ?? '';
  if (value !== '' || placeholder.startsWith('[')) return [value];
  throw usageError(`${name} needs a value: ${usageOf(flag)}`);
}

/** Word processors turn `--` into a long dash. The flag would then be read as a user or a folder. */
function rejectLongDash(word: string): void {
  if (!/^[–—]\p{Letter}/u.test(word)) return;
  throw usageError(`${word} begins with a long dash: write --${word.slice(1)}`);
}
