/** Loads sql.js in a browser, with the WebAssembly module from the script or from a URL. */

import initSqlJs from 'sql.js';
import { thrownText } from '../base/errors.js';
import { SCOPE_EDITION } from '../engine/merged/scope.js';
import { type SqlJs, startSqlJs } from '../engine/sqlite/sql-js.js';
import { wasm } from '../engine/sqlite/webassembly.js';
import { fromBase64 } from './storage/row-entries.js';

/** The build replaces this name with the module in Base64. */
declare const SQLITE_WASM: string;

/** A bundler drops the module's text if a page does not use this function. */
export const loadEmbeddedSqlite = async (): Promise<SqlJs> => start(fromBase64(SQLITE_WASM));

export async function loadSqliteFrom(url: string | URL): Promise<SqlJs> {
  const bytes = await download(url).catch((cause: unknown) => {
    const remedy = 'serve the file hearsay/sqlite.wasm there';
    throw new Error(`SQLite cannot load from ${String(url)} (${remedy}): ${thrownText(cause)}`, {
      cause,
    });
  });
  return start(bytes);
}

async function download(url: string | URL): Promise<Uint8Array> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`the answer has status ${response.status}`);
  const bytes = new Uint8Array(await response.arrayBuffer());
  // Many hosts answer with index.html if a file is missing.
  if (String.fromCharCode(...bytes.subarray(0, 4)) !== '\0asm')
    throw new Error('the answer is no WebAssembly module');
  return bytes;
}

async function start(bytes: Uint8Array): Promise<SqlJs> {
  if (wasm === undefined) throw new Error('SQLite cannot start, because WebAssembly is turned off');
  const module = await wasm.compile(bytes).catch((cause: unknown) => {
    const remedy = "a Content-Security-Policy must allow 'wasm-unsafe-eval'";
    throw new Error(`SQLite cannot start (${remedy}): ${thrownText(cause)}`, { cause });
  });
  return startSqlJs(initSqlJs, module, SCOPE_EDITION);
}
