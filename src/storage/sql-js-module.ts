/** Loads instances of sql.js, each with a WebAssembly memory of its own. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Database, SqlJsStatic } from 'sql.js';
import { assert } from '../base/assert.js';
import { withoutClock } from './sql-clock.js';
import { boundPatterns, type PatternModule } from './sql-internals.js';
import { type Imports, type Instance, type Memory, wasm } from './webassembly.js';

export type SqlJsModule = SqlJsStatic & { readonly memory: Memory };

let compiled: object | null = null;

/** With `hasOldFunctions`, the extension functions of sql.js replace some of SQLite's own. */
export async function loadSqlJsModule(hasOldFunctions: boolean): Promise<SqlJsModule> {
  const require = createRequire(import.meta.url);
  const script = require.resolve('sql.js');
  const cached = require.cache[script];
  // The script creates only one instance, so each instance needs the script to run again.
  delete require.cache[script];
  const init = require('sql.js') as (config: object) => Promise<SqlJsStatic>;
  if (cached === undefined) delete require.cache[script];
  else require.cache[script] = cached;
  compiled ??= new wasm.Module(readFileSync(script.replace(/\.js$/, '.wasm')));
  const module = compiled;
  let exports: Instance['exports'] = {};
  const sqlJs = await init({
    useOldExtensionFunctions: hasOldFunctions,
    instantiateWasm(imports: Imports, receive: (instance: Instance) => void) {
      const instance = new wasm.Instance(module, withoutClock(withoutWarning(imports)));
      exports = instance.exports;
      receive(instance);
    },
  });
  const exported = (name: string): unknown => Reflect.get(sqlJs, `_${name}`);
  // These two have minified names.
  const [memory, table] = [exports['O'] as Memory, exports['Q']];
  boundPatterns({
    memory,
    table,
    valueText: exported('sqlite3_value_text'),
    valueBytes: exported('sqlite3_value_bytes'),
    resultError: exported('sqlite3_result_error'),
    allocate: exported('malloc'),
    free: exported('free'),
  } as PatternModule);
  return Object.assign(sqlJs, { memory });
}

/** sql.js prints a warning at each call of an old function, with advice that an operator cannot follow. */
function withoutWarning(imports: Imports): Imports {
  for (const functions of Object.values(imports)) {
    for (const [name, imported] of Object.entries(functions)) {
      if (String(imported).includes('legacy function')) functions[name] = () => {};
    }
  }
  return imports;
}

/** A file of Emscripten's memory file system, under its minified names. The version of sql.js is pinned. */
interface MemoryFile {
  /** The content, followed by spare capacity. */
  readonly Ua: Uint8Array;
  /** The length of the content. */
  readonly Wa: number;
}

/**
 * Opens a database, and returns a reader of its file that does not call the WebAssembly module. sql.js does not
 * export its file system, so a temporary setter catches the file when it is created.
 */
export function openWithFile(
  sqlJs: SqlJsStatic,
  bytes: Uint8Array | null,
): { readonly database: Database; readonly file: () => Buffer } {
  const files: MemoryFile[] = [];
  // oxlint-disable-next-line no-extend-native -- removed before any other code runs
  Object.defineProperty(Object.prototype, 'rdev', {
    configurable: true,
    set(this: MemoryFile, value: unknown) {
      Object.defineProperty(this, 'rdev', { value, writable: true });
      files.push(this);
    },
  });
  try {
    const database = new sqlJs.Database(bytes);
    const [file] = files;
    assert(file?.Ua instanceof Uint8Array, 'this version of sql.js keeps its files differently');
    return { database, file: () => Buffer.from(file.Ua.buffer, file.Ua.byteOffset, file.Wa) };
  } finally {
    Reflect.deleteProperty(Object.prototype, 'rdev');
  }
}
