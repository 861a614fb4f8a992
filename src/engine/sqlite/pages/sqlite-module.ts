/** Loads instances of the build of SQLite that works on pages, each with a WebAssembly memory of its own. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Sqlite3Static } from '@sqlite.org/sqlite-wasm';
import { withoutClock } from '../sql-clock.js';
import { boundPatterns, type PatternModule } from '../sql-internals.js';
import { type Imports, type Instance, wasm } from '../webassembly.js';

let compiled: object | null = null;

/** `init` is the default export of the package. */
export async function loadSqlite(
  init: (config: object) => Promise<Sqlite3Static>,
): Promise<Sqlite3Static> {
  const file = createRequire(import.meta.url).resolve('#sqlite-wasm/sqlite3.wasm');
  const module = (compiled ??= new wasm.Module(readFileSync(file)));
  const sqlite = await init({
    instantiateWasm: (imports: Imports, receive: (instance: Instance, from: object) => void) =>
      receive(new wasm.Instance(module, withoutClock(imports)), module),
  });
  // The package would print each failed step of a script, and then throw the same error.
  sqlite.config.warn = () => {};
  const exports = sqlite.wasm.exports as Instance['exports'];
  boundPatterns({
    memory: Reflect.get(sqlite.wasm, 'memory') as unknown,
    table: exports['__indirect_function_table'],
    valueText: exports['sqlite3_value_text'],
    valueBytes: exports['sqlite3_value_bytes'],
    resultError: exports['sqlite3_result_error'],
    allocate: exports['sqlite3_malloc'],
    free: exports['sqlite3_free'],
  } as PatternModule);
  return sqlite;
}
