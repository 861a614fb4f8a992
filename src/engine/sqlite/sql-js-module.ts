/** Loads instances of sql.js, each with a WebAssembly memory of its own. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Database, SqlJsStatic } from 'sql.js';
import { assert } from '../../base/assert.js';
import type { EditableFile } from './space/file-shrinker.js';
import { withoutClock } from './sql-clock.js';
import { boundPatterns, type PatternModule } from './sql-internals.js';
import { SqlJsBinder } from './sql-js-binder.js';
import { type Imports, type Instance, type Memory, wasm } from './webassembly.js';

/** A file of Emscripten's memory file system, under its minified names. The version of sql.js is pinned. */
interface MemoryFile {
  /** The content, followed by spare capacity. */
  Ya: Uint8Array;
  /** The length of the content. */
  Za: number;
}

export type SqlJsModule = SqlJsStatic & {
  readonly binder: SqlJsBinder;
  /** Called when the module creates a file. */
  onFile?: ((file: MemoryFile) => void) | undefined;
};

type Init = (config: object) => Promise<SqlJsStatic>;

/** A statement in the constructor of files, in which `k` is the module. */
const FILE_CREATED = 'this.rdev=c;';
/** Names the file of a database. A test may have made `Math.random` constant, so a counter takes its place. */
const FILE_NUMBER = '4294967295*Math.random()';
const OTHER_VERSION = 'sql.js is not the version that hearsay pins: run npm install';

let compiled: { readonly newInit: () => Init; readonly module: object } | null = null;

/** The script of sql.js creates only one instance, so it runs again for each. It does not export its files. */
function compile(): NonNullable<typeof compiled> {
  const require = createRequire(import.meta.url);
  const filename = require.resolve('sql.js');
  const source = readFileSync(filename, 'utf8');
  assert(source.includes(FILE_CREATED) && source.includes(FILE_NUMBER), OTHER_VERSION);
  const adapted = source
    .replace(FILE_CREATED, '$&k.onFile?.(this);')
    .replace(FILE_NUMBER, '++fileCount');
  const script = compileFunction(
    `let fileCount = 0; ${adapted}\nreturn initSqlJs;`,
    ['require', '__filename', '__dirname', 'module', 'exports'],
    { filename },
  ) as (...given: unknown[]) => Init;
  return {
    newInit: () => script(require, filename, dirname(filename)),
    module: new wasm.Module(readFileSync(filename.replace(/\.js$/, '.wasm'))),
  };
}

/** With `hasOldFunctions`, the extension functions of sql.js replace some of SQLite's own. */
export async function loadSqlJsModule(hasOldFunctions: boolean): Promise<SqlJsModule> {
  compiled ??= compile();
  const { newInit, module } = compiled;
  let exports: Instance['exports'] = {};
  const sqlJs = await newInit()({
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
  return Object.assign(sqlJs, { binder: new SqlJsBinder(sqlJs, memory) });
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

/** Opens a database, and returns its file, which does not call the WebAssembly module. */
export function openWithFile(
  sqlJs: SqlJsModule,
  bytes: Uint8Array | null,
): { readonly database: Database; readonly file: EditableFile } {
  const files: MemoryFile[] = [];
  sqlJs.onFile = (created) => void files.push(created);
  const database = new sqlJs.Database(bytes);
  sqlJs.onFile = undefined;
  const [file] = files;
  assert(file?.Ya instanceof Uint8Array, OTHER_VERSION);
  return { database, file: editable(file) };
}

const editable = (file: MemoryFile): EditableFile => ({
  get length() {
    return file.Za;
  },
  subarray: (start, end) =>
    Buffer.from(file.Ya.buffer, file.Ya.byteOffset, file.Za).subarray(start, end),
  write: (offset, bytes) => file.Ya.set(bytes, offset),
  truncate(length) {
    file.Za = length;
    // Only a copy returns the memory.
    if (length <= file.Ya.length / 2) file.Ya = new Uint8Array(file.Ya.subarray(0, length));
  },
});
