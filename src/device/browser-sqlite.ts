/** Loads sql.js in a browser, with the WebAssembly module from the script or from a URL. */

import initSqlJs from 'sql.js';
import { thrownText } from '../base/errors.js';
import { type SqlJs, startSqlJs, wasm, withCollations } from '../engine/for-devices.js';
import { fromBase64 } from './storage/row-entries.js';
import { downloadSqlite } from './sqlite-download.js';

/** The build replaces this name with the module in Base64. */
declare const SQLITE_WASM: string;

/** A bundler drops the module's text if a page does not use this function. */
export const loadEmbeddedSqlite = async (): Promise<SqlJs> => start(fromBase64(SQLITE_WASM));

export const loadSqliteFrom = async (url: string | URL): Promise<SqlJs> =>
  start(await downloadSqlite(url));

async function start(bytes: Uint8Array): Promise<SqlJs> {
  if (wasm === undefined) throw new Error('SQLite cannot start, because WebAssembly is turned off');
  const module = await wasm.compile(withCollations(bytes)).catch((cause: unknown) => {
    const remedy = "a Content-Security-Policy must allow 'wasm-unsafe-eval'";
    throw new Error(`SQLite cannot start (${remedy}): ${thrownText(cause)}`, { cause });
  });
  return startSqlJs(initSqlJs, module);
}
