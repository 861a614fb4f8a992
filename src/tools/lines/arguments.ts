/** Parses `key=value` arguments. It needs only the operation descriptions that clients receive in the handshake. */

import { HearsayError } from '../../base/errors.js';
import type {
  ArgumentDescription,
  OperationDescription,
} from '../../base/operation-description.js';
import { show, unknownArgument } from '../../base/text/phrases.js';
import { readJson } from '../../platform/runtime/read-json.js';

/** Characters of a text up to which a message shows how to write it in quotes. */
const QUOTED_LENGTH = 60;

/** The part of an operation that reading `key=value` needs. */
export type ReadableOperation = Pick<OperationDescription, 'name'> & {
  readonly arguments: readonly Pick<ArgumentDescription, 'name' | 'reads' | 'type'>[];
};

/** Quotes a text as the user would have to type it. */
export type Writing = (text: string) => string;

/**
 * Turns `key=value` pairs into raw arguments, which the service then validates. Throws HearsayError INVALID for an
 * unknown or repeated argument, malformed JSON, or a number that would be rounded. `write` quotes the remedy.
 */
export function readArguments(
  operation: ReadableOperation,
  pairs: readonly (readonly [key: string, text: string])[],
  write: Writing = (text) => text,
): Record<string, unknown> {
  const read = new Map<string, unknown>();
  for (const [key, text] of pairs) {
    const argument = named(key, operation.arguments);
    if (argument === undefined) {
      const names = operation.arguments.map(({ name }) => name);
      throw new HearsayError('INVALID', unknownArgument(operation.name, key, names));
    }
    const { name } = argument;
    if (read.has(name)) throw new HearsayError('INVALID', `${name} is given twice`);
    read.set(name, readText(argument, text, write));
  }
  return Object.fromEntries(read);
}

/** Finds an item by its exact name, or else by a unique case-insensitive match. */
export function named<Named extends { readonly name: string }>(
  name: string,
  all: readonly Named[],
): Named | undefined {
  const exact = all.find((each) => each.name === name);
  if (exact !== undefined) return exact;
  const near = all.filter((each) => each.name.toLowerCase() === name.toLowerCase());
  return near.length === 1 ? near[0] : undefined;
}

function readText(
  { name, reads, type }: ReadableOperation['arguments'][number],
  text: string,
  write: Writing,
): unknown {
  if (reads === 'string') return text;
  const reading = readJson(text);
  if (reading.kind === 'value') return reading.value;
  if (reading.kind === 'mistake') {
    const { problem, quotable } = reading;
    const remedy = reads === 'json' || quotable === undefined ? '' : asText(quotable, text, write);
    throw new HearsayError('INVALID', `${name} ${problem}${remedy}`);
  }
  if (reads === 'text-or-json') return text;
  throw new HearsayError('INVALID', `${name} must be ${type}, not ${show(text)}`);
}

/** Returns a hint on passing a short value as text. */
function asText(part: string, whole: string, write: Writing): string {
  if (part.length > QUOTED_LENGTH) return '';
  const quoted = JSON.stringify(part);
  return `; to pass it as text, write ${part === whole ? write(quoted) : quoted}`;
}
