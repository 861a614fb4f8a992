/** Loads instances of sql.js in Node, each with a WebAssembly memory of its own. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Database } from 'sql.js';
import { assert } from '../../base/assert.js';
import type { Edition } from '../../platform/ports/database.js';
import type { EditableFile } from './space/file-shrinker.js';
import { type SqlJs, type SqlJsInit, startSqlJs } from './sql-js.js';
import { wasm } from './webassembly.js';

/** A file of Emscripten's memory file system, under its minified names. The version of sql.js is pinned. */
interface MemoryFile {
  /** The content, followed by spare capacity. */
  Ya: Uint8Array;
  /** The length of the content. */
  Za: number;
}

export type SqlJsModule = SqlJs & {
  /** Called when the module creates a file. */
  onFile?: ((file: MemoryFile) => void) | undefined;
};

/** A statement in the constructor of files, in which `k` is the module. */
const FILE_CREATED = 'this.rdev=c;';
/** Names the file of a database. A test may have made `Math.random` constant, so a counter takes its place. */
const FILE_NUMBER = '4294967295*Math.random()';
const OTHER_VERSION = 'sql.js is not the version that hearsay pins: run npm install';

let compiled: { readonly newInit: () => SqlJsInit; readonly module: object } | null = null;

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
  ) as (...given: unknown[]) => SqlJsInit;
  return {
    newInit: () => script(require, filename, dirname(filename)),
    module: new wasm.Module(readFileSync(filename.replace(/\.js$/, '.wasm'))),
  };
}

export async function loadSqlJsModule(edition: Edition): Promise<SqlJsModule> {
  compiled ??= compile();
  return startSqlJs(compiled.newInit(), compiled.module, edition);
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
