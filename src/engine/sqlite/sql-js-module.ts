/** Loads instances of sql.js in Node, each with a WebAssembly memory of its own. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Database } from 'sql.js';
import { assert } from '../../base/assert.js';
import { wholeOf } from '../../base/byte-source.js';
import { awaitingStorage } from '../environment/signals.js';
import type { PageFile } from './pages/page-file.js';
import type { EditableFile } from './space/file-shrinker.js';
import type { SqlConnection } from './sql-connection.js';
import { connectionTo, type SqlJs, type SqlJsInit, startSqlJs, withCollations } from './sql-js.js';
import { wasm } from './webassembly.js';

/** A file of Emscripten's memory file system, under its minified names. The version of sql.js is pinned. */
interface MemoryFile {
  /** The content, followed by spare capacity. */
  Ya: Uint8Array;
  /** The length of the content. */
  Za: number;
  beforeChange?: (start: number, end: number) => void;
  /** Takes the place of the content. Each method gets a range of the module's memory. */
  pages?: {
    read(offset: number, target: Uint8Array): number;
    write(offset: number, source: Uint8Array): void;
    truncate(length: number): void;
  };
}

export type SqlJsModule = SqlJs & {
  /** Called when the module creates a file. */
  onFile?: ((file: MemoryFile) => void) | undefined;
};

/** The bytes of a read or write: `c` bytes at `d` in `b`. */
const RANGE = 'new Uint8Array(b.buffer,b.byteOffset+d,c)';

/** Texts of the script, with their replacements. `a` is a file or its stream, and `e` an offset in that file. */
const PATCHES = {
  // The constructor of files, in which `k` is the module.
  'this.rdev=c;': '$&k.onFile?.(this);',
  // Names the file of a database. A test may have made `Math.random` constant.
  '4294967295*Math.random()': '++fileCount',
  // Reads.
  'if(e>=a.node.Za)return 0;': `if(a.node.pages)return a.node.pages.read(e,${RANGE});$&`,
  // Writes.
  'a=a.node;a.mtime=a.ctime=Date.now();': `$&a.beforeChange?.(e,e+c);if(a.pages)return a.pages.write(e,${RANGE}),c;`,
  // Cuts the file to `b` bytes.
  'a.Za!=b&&(': 'a.beforeChange?.(b,a.Za),a.pages?a.pages.truncate(b):$&',
};
/** Emscripten turns this exception into a failed system call. `Wa` is the errno EINVAL. */
const FAILED_CALL = Object.assign(new Error('the pages failed'), { name: 'ErrnoError', Wa: 28 });
const OTHER_VERSION =
  'sql.js is not the version that hearsay pins: run npm install, and build again';

let compiled: { readonly newInit: () => SqlJsInit; readonly module: object } | null = null;

/** The script of sql.js creates only one instance, so it runs again for each. It does not export its files. */
function compile(): NonNullable<typeof compiled> {
  const require = createRequire(import.meta.url);
  // The package's name also leads there from an application's bundle.
  const folder = join(dirname(require.resolve('hearsay/package.json')), 'dist/src/sqlite');
  const filename = join(folder, 'sql-wasm.cjs');
  let adapted = readFileSync(filename, 'utf8');
  for (const [text, replacement] of Object.entries(PATCHES)) {
    assert(adapted.includes(text), OTHER_VERSION);
    adapted = adapted.replace(text, replacement);
  }
  const script = compileFunction(
    `let fileCount = 0; ${adapted}\nreturn initSqlJs;`,
    ['require', '__filename', '__dirname', 'module', 'exports'],
    { filename },
  ) as (...given: unknown[]) => SqlJsInit;
  return {
    newInit: () => script(require, filename, folder),
    module: new wasm.Module(withCollations(readFileSync(join(folder, 'sql-wasm.wasm')))),
  };
}

export async function loadSqlJsModule(hasExtensions = false): Promise<SqlJsModule> {
  compiled ??= compile();
  return startSqlJs(compiled.newInit(), compiled.module, hasExtensions);
}

/** Opens the database in `bytes` or in `pages`, which `bytes` overwrite. Its `file` does not call the WebAssembly module. */
export function openConnection(
  sqlJs: SqlJsModule,
  bytes: Uint8Array | null,
  pages?: PageFile,
): SqlConnection {
  if (bytes !== null) pages?.write(0, bytes);
  const files: MemoryFile[] = [];
  sqlJs.onFile = (created) => void files.push(created);
  const database = new sqlJs.Database(pages === undefined ? bytes : null);
  sqlJs.onFile = undefined;
  const [node] = files;
  assert(node?.Ya instanceof Uint8Array, OTHER_VERSION);
  const connection = connectionTo(sqlJs, database);
  if (pages === undefined) return { ...connection, file: editable(node) };
  backWithPages(node, pages, database);
  const file = editablePages(node, pages);
  return { ...connection, file, export: () => wholeOf(file) };
}

/** An exception must not unwind SQLite. So the system call fails, and the statement then throws the store's error. */
function backWithPages(file: MemoryFile, pages: PageFile, database: Database): void {
  let fault: Error | null = null;
  const attempt = <Result>(act: () => Result): Result => {
    try {
      return act();
    } catch (error) {
      fault ??= error as Error;
      throw FAILED_CALL;
    }
  };
  Object.defineProperty(file, 'Za', { get: () => pages.size });
  file.pages = {
    // A store that was stopped halfway could answer the next read with these pages.
    read: (offset, target) => attempt(() => awaitingStorage(() => pages.read(offset, target))),
    write: (offset, source) => attempt(() => pages.write(offset, source)),
    truncate: (length) => attempt(() => pages.truncate(length)),
  };
  const handleError = database.handleError.bind(database) as (status: number) => null;
  const handleFault = (status: number): null => {
    const cause = fault;
    fault = null;
    if (status !== 0 && cause !== null) throw cause;
    return handleError(status);
  };
  Object.assign(database, { handleError: handleFault });
}

const editablePages = (file: MemoryFile, pages: PageFile): EditableFile => ({
  get length() {
    return pages.size;
  },
  subarray(start, end) {
    const bytes = new Uint8Array(end - start);
    return bytes.subarray(0, pages.read(start, bytes));
  },
  onChange(listener) {
    file.beforeChange = listener;
  },
  write(offset, bytes) {
    file.beforeChange?.(offset, offset + bytes.length);
    pages.write(offset, bytes);
  },
  truncate(length) {
    file.beforeChange?.(length, pages.size);
    pages.truncate(length);
  },
});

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
