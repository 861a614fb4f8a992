/** Loads instances of sql.js in Node, each with a WebAssembly memory of its own. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Database } from 'sql.js';
import { assert } from '../../base/assert.js';
import type { PageFile } from './pages/page-file.js';
import type { EditableFile } from './space/file-shrinker.js';
import { type SqlJs, type SqlJsInit, startSqlJs } from './sql-js.js';
import { wasm } from './webassembly.js';

/** A file of Emscripten's memory file system, under its minified names. The version of sql.js is pinned. */
interface MemoryFile {
  /** The content, followed by spare capacity. */
  Ya: Uint8Array;
  /** The length of the content. */
  Za: number;
  beforeChange?: (start: number, end: number) => void;
}

export type SqlJsModule = SqlJs & {
  /** Called when the module creates a file. */
  onFile?: ((file: MemoryFile) => void) | undefined;
};

/** A statement in the constructor of files, in which `k` is the module. */
const FILE_CREATED = 'this.rdev=c;';
/** Names the file of a database. A test may have made `Math.random` constant, so a counter takes its place. */
const FILE_NUMBER = '4294967295*Math.random()';
/** The places where SQLite writes `c` bytes at `e` to the file `a`, and where it cuts that file to `b` bytes. */
const FILE_WRITTEN = 'a=a.node;a.mtime=a.ctime=Date.now();';
const FILE_CUT = 'a.Za!=b&&(';
const OTHER_VERSION = 'sql.js is not the version that hearsay pins: run npm install';

let compiled: { readonly newInit: () => SqlJsInit; readonly module: object } | null = null;

/** The script of sql.js creates only one instance, so it runs again for each. It does not export its files. */
function compile(): NonNullable<typeof compiled> {
  const require = createRequire(import.meta.url);
  const filename = require.resolve('sql.js');
  const source = readFileSync(filename, 'utf8');
  for (const text of [FILE_CREATED, FILE_NUMBER, FILE_WRITTEN, FILE_CUT])
    assert(source.includes(text), OTHER_VERSION);
  const adapted = source
    .replace(FILE_CREATED, '$&k.onFile?.(this);')
    .replace(FILE_WRITTEN, '$&a.beforeChange?.(e,e+c);')
    .replace(FILE_CUT, '$&a.beforeChange?.(b,a.Za),')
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

export async function loadSqlJsModule(hasExtensions = false): Promise<SqlJsModule> {
  compiled ??= compile();
  return startSqlJs(compiled.newInit(), compiled.module, hasExtensions);
}

/** Opens the database in `bytes` or in `pages`, and returns its file, which does not call the WebAssembly module. */
export function openWithFile(
  sqlJs: SqlJsModule,
  bytes: Uint8Array | null,
  pages?: PageFile,
): { readonly database: Database; readonly file: EditableFile } {
  const files: MemoryFile[] = [];
  sqlJs.onFile = (created) => void files.push(created);
  const database = new sqlJs.Database(bytes);
  sqlJs.onFile = undefined;
  const [file] = files;
  assert(file?.Ya instanceof Uint8Array, OTHER_VERSION);
  if (pages === undefined) return { database, file: editable(file) };
  const content = contentOn(pages);
  Object.assign(file, { Ya: content, Za: pages.size });
  return { database, file: Object.assign(editable(file), { subarray: content.subarray }) };
}

/** Stands in for the array of a file. */
function contentOn(pages: PageFile) {
  return {
    length: Number.POSITIVE_INFINITY,
    set: (bytes: Uint8Array, at: number): void => pages.write(at, bytes),
    subarray: (start: number, end: number): Uint8Array => {
      const bytes = new Uint8Array(end - start);
      return bytes.subarray(0, pages.read(start, bytes));
    },
  };
}

const editable = (file: MemoryFile): EditableFile => ({
  get length() {
    return file.Za;
  },
  subarray: (start, end) =>
    Buffer.from(file.Ya.buffer, file.Ya.byteOffset, file.Za).subarray(start, end),
  onChange(listener) {
    file.beforeChange = listener;
  },
  write(offset, bytes) {
    file.beforeChange?.(offset, offset + bytes.length);
    file.Ya.set(bytes, offset);
  },
  truncate(length) {
    file.beforeChange?.(length, file.Za);
    file.Za = length;
    // Only a copy returns the memory.
    if (length <= file.Ya.length / 2) file.Ya = new Uint8Array(file.Ya.subarray(0, length));
  },
});
