/** Recognizes failures of SQLite itself, as opposed to mistakes in a statement. */

import { isError } from '../../base/any-realm.js';
import { isMachineFailure, thrownText } from '../../base/errors.js';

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
const ENGINE_ERRORS: ReadonlySet<string> = new Set(['RuntimeError', 'RangeError']);

export const isEngineFailure = (thrown: unknown): boolean =>
  isMachineFailure(thrown) ||
  ENGINE_MESSAGES.has(thrownText(thrown)) ||
  (isError(thrown) && ENGINE_ERRORS.has(thrown.name));

/** Whether a statement took all of SQLite's memory or stack. Unlike a storage error, an argument can cause this. */
export const isExhaustion = (thrown: unknown): boolean =>
  thrownText(thrown) === 'out of memory' || (isError(thrown) && ENGINE_ERRORS.has(thrown.name));

export const isValueTooLong = (thrown: unknown): boolean =>
  thrownText(thrown) === 'string or blob too big';

/** As arguments these take 128 KiB of the stack. */
const STACK_FILLER: readonly number[] = Array.from({ length: 16_384 }, () => 0);

/** Throws RangeError if the stack is nearly full, so that a service's endless recursion ends outside SQLite. */
export function expectStackRoom(): void {
  Reflect.apply(() => {}, undefined, STACK_FILLER);
}
