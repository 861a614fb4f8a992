/** Loads sql.js in a browser. The script carries the WebAssembly module, so no bundler or service worker needs a setting. */

import initSqlJs from 'sql.js';
import { thrownText } from '../base/errors.js';
import { withoutClock } from '../engine/sqlite/sql-clock.js';
import { SqlJsBinder } from '../engine/sqlite/sql-js-binder.js';
import { type Imports, type Instance, type Memory, wasm } from '../engine/sqlite/webassembly.js';
import type { Sqlite } from './connection.js';
import { fromBase64 } from './row-entries.js';

/** The build replaces this name with the module in Base64. */
declare const SQLITE_WASM: string;

export async function loadBrowserSqlite(): Promise<Sqlite> {
  const module = await wasm.compile(fromBase64(SQLITE_WASM)).catch((cause: unknown) => {
    const remedy = "a Content-Security-Policy must allow 'wasm-unsafe-eval'";
    throw new Error(`SQLite cannot start (${remedy}): ${thrownText(cause)}`, { cause });
  });
  let exports: Instance['exports'] = {};
  const config: object = {
    instantiateWasm(imports: Imports, receive: (instance: Instance) => void) {
      const instance = new wasm.Instance(module, withoutClock(imports));
      exports = instance.exports;
      receive(instance);
    },
  };
  const sqlJs = await initSqlJs(config);
  const memory = Object.values(exports).find((each) => 'buffer' in Object(each)) as Memory;
  return Object.assign(sqlJs, { binder: new SqlJsBinder(sqlJs, memory) });
}
