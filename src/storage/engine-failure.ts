/** Failures of SQLite itself, as opposed to mistakes in a statement. */

import { thrownText } from '../base/errors.js';
import { isMachineFailure } from '../base/machine-failure.js';

/** SQLite's texts for NOMEM, IOERR, FULL, CORRUPT, NOTADB and CANTOPEN. sql.js gives no result codes. */
const ENGINE_MESSAGES: ReadonlySet<string> = new Set([
  'out of memory',
  'disk I/O error',
  'database or disk is full',
  'database disk image is malformed',
  'file is not a database',
  'unable to open database file',
]);

/** A trap, a failed allocation or a stack overflow stopped the WebAssembly module halfway. */
const ENGINE_ERRORS: ReadonlySet<string> = new Set([
  'RuntimeError',
  'WasmAllocError',
  'RangeError',
]);

/** SQLite's own message, without the prefix that only one of our two builds adds. */
export const sqliteMessage = (thrown: unknown): string =>
  thrownText(thrown).replace(/^SQLITE_\w+: sqlite3 result code \d+: /, '');

export const isEngineFailure = (thrown: unknown): boolean =>
  isMachineFailure(thrown) ||
  ENGINE_MESSAGES.has(sqliteMessage(thrown)) ||
  (thrown instanceof Error && ENGINE_ERRORS.has(thrown.name));

/** As arguments these take 128 KiB of the stack. */
const STACK_FILLER: readonly number[] = Array.from({ length: 16_384 }, () => 0);

/** Throws RangeError if the stack is nearly full, so that a service's endless recursion ends outside SQLite. */
export function expectStackRoom(): void {
  Reflect.apply(() => {}, undefined, STACK_FILLER);
}
