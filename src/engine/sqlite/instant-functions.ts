/** Gives connections the collations and the function by which statements compare datetimes (`sql/instants/names.ts`). */

import { datetimeFrom } from '../../base/text/datetime.js';
import { boundFrom, noTime } from '../sql/instants/bounds.js';
import { ANY_INSTANT, AS_TIME, INSTANT } from '../sql/instants/names.js';
import { compareInstants, isStoredSpelling } from './instant-order.js';
import { wordAt } from './sql-internals.js';
import type { Memory } from './webassembly.js';

/** The exports of sql.js that this file needs. Pointers are numbers. */
export interface InstantModule {
  addFunction(call: (...values: never[]) => unknown, signature: string): number;
  stringToNewUTF8(text: string): number;
  readonly _free: (at: number) => void;
  /** Is SQLite's `createCollation`, after `withCollations`. */
  readonly _sqlite3_normalized_sql: (
    connection: number,
    name: number,
    encoding: number,
    compare: number,
  ) => void;
  readonly _sqlite3_create_function_v2: (...values: number[]) => number;
  readonly _sqlite3_value_type: (value: number) => number;
  readonly _sqlite3_value_double: (value: number) => number;
  readonly _sqlite3_value_text: (value: number) => number;
  readonly _sqlite3_value_bytes: (value: number) => number;
  readonly _sqlite3_result_text: (context: number, at: number, bytes: number, kind: number) => void;
  readonly _sqlite3_result_error: (context: number, at: number, bytes: number) => void;
}

export const UTF8 = 1;
/** With this flag, SQLite calls a function of constants once, and not for each row. */
export const DETERMINISTIC = 0x800;
export const ANY_COUNT = -1;
export const TO_NUL = -1;
const COPIED = -1;
const TYPES = { float: 2, text: 3, null: 5 };

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });
const ENCODER = new TextEncoder();

/** Returns a function that prepares a connection of this module. */
export function instantsInstaller(
  module: InstantModule,
  memory: Memory,
): (connection: number) => void {
  const {
    _free: free,
    _sqlite3_normalized_sql: createCollation,
    _sqlite3_create_function_v2: createFunction,
    _sqlite3_value_type: typeOf,
    _sqlite3_value_double: numberOf,
    _sqlite3_value_text: addressOf,
    _sqlite3_value_bytes: lengthOf,
    _sqlite3_result_text: returnText,
    _sqlite3_result_error: fail,
  } = module;
  let bytes = new Uint8Array(0);
  // Growth of the memory empties the old buffer.
  const heap = (): Uint8Array =>
    bytes.length === 0 ? (bytes = new Uint8Array(memory.buffer)) : bytes;
  const textAt = (at: number, length: number): string =>
    DECODER.decode(heap().subarray(at, at + length));
  const textOf = (value: number): string => textAt(addressOf(value), lengthOf(value));

  function withText(text: string, use: (at: number) => void): void {
    const at = module.stringToNewUTF8(text);
    use(at);
    free(at);
  }

  function asTime(context: number, count: number, values: number): void {
    const argumentAt = (index: number): number => wordAt(heap(), values + 4 * index);
    const value = argumentAt(0);
    const type = typeOf(value);
    if (type === TYPES.null) return;
    const isNumber = type <= TYPES.float;
    const at = type === TYPES.text ? addressOf(value) : 0;
    const keep = (): void => returnText(context, at, lengthOf(value), COPIED);
    if (at !== 0 && isStoredSpelling(heap(), at, lengthOf(value))) return keep();
    const given = isNumber ? numberOf(value) : at === 0 ? null : textOf(value);
    for (let index = 1; index < count; index++)
      if (given === textOf(argumentAt(index))) return keep();
    const bound = boundFrom(given);
    if (bound !== null) return withText(bound, (text) => returnText(context, text, TO_NUL, COPIED));
    // The value may come from a row that the caller must not see.
    const message = noTime(isNumber ? 'a number' : 'another value', isNumber);
    withText(message, (text) => fail(context, text, TO_NUL));
  }

  const compareStored: Collation = (_, oneLength, one, otherLength, other) =>
    compareInstants(heap(), one, oneLength, other, otherLength);

  const compareAny: Collation = (_, oneLength, one, otherLength, other) => {
    if (isStoredSpelling(heap(), one, oneLength) && isStoredSpelling(heap(), other, otherLength))
      return compareInstants(heap(), one, oneLength, other, otherLength);
    const [first, second] = [textAt(one, oneLength), textAt(other, otherLength)].map(
      (text) => datetimeFrom(text) ?? text,
    );
    const both = ENCODER.encode(`${first}${second}`);
    const { length } = ENCODER.encode(first);
    return compareInstants(both, 0, length, length, both.length - length);
  };

  const collations = Object.entries({ [INSTANT]: compareStored, [ANY_INSTANT]: compareAny }).map(
    ([name, compare]) =>
      [module.stringToNewUTF8(name), module.addFunction(compare, 'iiiiii')] as const,
  );
  const functionName = module.stringToNewUTF8(AS_TIME);
  const functionCode = module.addFunction(asTime, 'viii');
  return (connection) => {
    for (const [name, compare] of collations) createCollation(connection, name, UTF8, compare);
    createFunction(
      connection,
      functionName,
      ANY_COUNT,
      UTF8 | DETERMINISTIC,
      0,
      functionCode,
      0,
      0,
      0,
    );
  };
}

type Collation = (
  data: number,
  oneLength: number,
  one: number,
  otherLength: number,
  other: number,
) => number;
