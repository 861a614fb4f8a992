/** Tab completion for operations, their arguments and commands. */

import { named } from './arguments.js';
import type { OperationDescription } from '../../wire/messages.js';

const OTHERS = ['help', 'status', 'watch', 'exit'];

/** Returns the candidates and the typed prefix, as Node's readline expects. */
export function completeLine(
  line: string,
  operations: readonly OperationDescription[],
): [words: string[], typed: string] {
  const watched = /^\s*watch\s+/i.exec(line);
  if (watched !== null && named('watch', operations) === undefined) {
    const queries = operations.filter(({ kind }) => kind === 'query');
    const [words, typed] = completeLine(line.slice(watched[0].length), queries);
    return [words.filter((word) => !OTHERS.includes(word.trim())), typed];
  }
  const [first = '', ...more] = line.trimStart().split(/\s+/);
  const typed = more.at(-1) ?? first;
  const names = operations.map(({ name }) => name);
  const candidates =
    more.length === 0
      ? [...names, ...OTHERS]
      : first.toLowerCase() === 'help'
        ? names
        : argumentsLeft(named(first, operations), more);
  const begins = candidates.filter((word) => word.toLowerCase().startsWith(typed.toLowerCase()));
  return [begins.map((word) => (word.endsWith('=') ? word : `${word} `)), typed];
}

/** The arguments that are not yet on the line. */
function argumentsLeft(
  operation: OperationDescription | undefined,
  words: readonly string[],
): string[] {
  const given = words.map((word) => word.split('=', 1)[0]?.toLowerCase());
  return (operation?.arguments ?? [])
    .filter(({ name }) => !given.slice(0, -1).includes(name.toLowerCase()))
    .map(({ name }) => `${name}=`);
}
