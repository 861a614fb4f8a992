/** Recognizes failures of SQLite itself, as opposed to mistakes in a statement. */

import { isError } from '../../base/any-realm.js';
import { FatalError, isMachineFailure, thrownText } from '../../base/errors.js';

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
  (isError(thrown) && ENGINE_ERRORS.has(thrown.name));

/** Whether a statement took all of SQLite's memory or stack. Unlike a storage error, an argument can cause this. */
export const isExhaustion = (thrown: unknown): boolean =>
  sqliteMessage(thrown) === 'out of memory' || (isError(thrown) && ENGINE_ERRORS.has(thrown.name));

/** The functions that sql.js has, and the build for pages lacks. */
const MEMORY_ONLY_FUNCTIONS: ReadonlySet<string> = new Set([
  ...['atn2', 'cot', 'coth', 'square'],
  ...['lower_quartile', 'mode', 'stdev', 'upper_quartile', 'variance'],
  ...['charindex', 'difference', 'leftstr', 'rightstr', 'padc', 'padl', 'padr'],
  ...['proper', 'replicate', 'reverse', 'strfilter'],
  ...['fts3_tokenizer', 'matchinfo', 'offsets', 'optimize'],
]);

/** Returns the error that stops a replica if its peers in memory can execute the failed statement, else null. */
export function missingFunctionError(cause: unknown): FatalError | null {
  const [, name = ''] = /^(?:no such|unknown) function: (\w+)/.exec(sqliteMessage(cause)) ?? [];
  if (!MEMORY_ONLY_FUNCTIONS.has(name.toLowerCase())) return null;
  return new FatalError(
    `an update calls the SQL function ${name}, which only a state in memory has; nothing acknowledged is lost: ` +
      'restart this replica with --state memory, or compute the same value without that function',
    { cause },
  );
}

/** As arguments these take 128 KiB of the stack. */
const STACK_FILLER: readonly number[] = Array.from({ length: 16_384 }, () => 0);

/** Throws RangeError if the stack is nearly full, so that a service's endless recursion ends outside SQLite. */
export function expectStackRoom(): void {
  Reflect.apply(() => {}, undefined, STACK_FILLER);
}
