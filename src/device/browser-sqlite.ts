/** Loads sql.js in a browser. The script carries the WebAssembly module, so no bundler or service worker needs a setting. */

import initSqlJs from 'sql.js';
import { thrownText } from '../base/errors.js';
import { SCOPE_EDITION } from '../engine/merged/scope.js';
import { type SqlJs, startSqlJs } from '../engine/sqlite/sql-js.js';
import { wasm } from '../engine/sqlite/webassembly.js';
import { fromBase64 } from './row-entries.js';

/** The build replaces this name with the module in Base64. */
declare const SQLITE_WASM: string;

export async function loadBrowserSqlite(): Promise<SqlJs> {
  if (wasm === undefined) throw new Error('SQLite cannot start, because WebAssembly is turned off');
  const module = await wasm.compile(fromBase64(SQLITE_WASM)).catch((cause: unknown) => {
    const remedy = "a Content-Security-Policy must allow 'wasm-unsafe-eval'";
    throw new Error(`SQLite cannot start (${remedy}): ${thrownText(cause)}`, { cause });
  });
  return startSqlJs(initSqlJs, module, SCOPE_EDITION);
}
