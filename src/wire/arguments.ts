/**
 * Checks that arguments are JSON of bounded size and depth, so that they arrive unchanged and every replica
 * computes the same digest. Every receiver runs the check. A client also runs it before sending, to inform its caller.
 */

import { isPlainObject } from '../base/any-realm.js';
import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import { placeOf, shortened } from '../base/text/phrases.js';

export type Arguments = Readonly<Record<string, unknown>>;

/** Throws HearsayError INVALID if `args` is not a JSON object, and TOO_LARGE past a limit. */
export function checkArguments(args: unknown): asserts args is Arguments {
  if (!isPlainObject(args))
    throw new HearsayError(
      'INVALID',
      'arguments must be a map of names to values, written as { "name": 1 }',
    );
  let size = 0;
  for (const key of Object.keys(args)) {
    size += sizeOf(args[key], [key]) + key.length;
    if (key === '__proto__') throw notJsonError('a key __proto__', [key]);
    if (size > LIMITS.argumentBytes) {
      throw new HearsayError(
        'TOO_LARGE',
        `the arguments are larger than the ${LIMITS.argumentBytes} bytes that are allowed`,
      );
    }
  }
}

/**
 * Copies arguments without their undefined properties, which mean "absent" as in `JSON.stringify`. Values that are not
 * JSON stay for `checkArguments` to reject. Throws HearsayError TOO_LARGE for a cycle.
 */
export const copyArguments = (args: Arguments): Arguments => copyOf(args, null, 0) as Arguments;

function copyOf(value: unknown, argument: string | null, depth: number): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth >= LIMITS.nesting) throw tooDeepError(argument ?? '');
  if (Array.isArray(value)) return value.map((item) => copyOf(item, argument, depth + 1));
  if (!isPlainObject(value)) return value;
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(value)) {
    if (key === '__proto__') return value;
    if (value[key] !== undefined) copy[key] = copyOf(value[key], argument ?? key, depth + 1);
  }
  return copy;
}

/** Returns a lower bound of the length as JSON. `path` names the value in errors. */
function sizeOf(value: unknown, path: PropertyKey[]): number {
  switch (typeof value) {
    case 'string':
      if (!value.isWellFormed()) throw notJsonError('text with half a character', path);
      return value.length + 2;
    case 'number':
      if (!Number.isFinite(value)) throw notJsonError(String(value), path);
      return 1;
    case 'bigint':
      throw notJsonError(`${value}n, a bigint`, path, `: give it as text, "${value}"`);
    case 'boolean':
      return 4;
    case 'object':
      break;
    default:
      throw notJsonError(`a value of type ${typeof value}`, path);
  }
  if (value === null) return 4;
  if (path.length >= LIMITS.nesting) throw tooDeepError(String(path[0]));
  let size = 2;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) size += sizeAt(index, value[index], path);
    return size;
  }
  if (!isPlainObject(value))
    throw notJsonError(
      `an object of the class ${classOf(value)}`,
      path,
      classOf(value) === 'Date' ? ': give its toISOString() or getTime()' : '',
    );
  for (const key of Object.keys(value)) {
    if (key === '__proto__') throw notJsonError('a key __proto__', path);
    if (!key.isWellFormed()) throw notJsonError('a key with half a character', path);
    size += sizeAt(key, value[key], path) + key.length;
  }
  return size;
}

function sizeAt(key: PropertyKey, value: unknown, path: PropertyKey[]): number {
  path.push(key);
  const size = sizeOf(value, path);
  path.pop();
  return size;
}

const classOf = (value: object): string =>
  (value.constructor as { name?: string } | undefined)?.name ?? 'null';

const tooDeepError = (argument: string): HearsayError =>
  new HearsayError('TOO_LARGE', `argument ${argument} has more than ${LIMITS.nesting} levels`);

function notJsonError(what: string, path: readonly PropertyKey[], remedy = ''): HearsayError {
  return new HearsayError(
    'INVALID',
    `argument ${shortened(placeOf(path), LIMITS.stringLength)} has ${what}, which is not JSON${remedy}`,
  );
}
