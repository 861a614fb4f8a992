/**
 * `hearsay/device` in a browser: runs a service's own queries on rows that an offline store holds.
 *
 * @module
 */

import { loadEmbeddedSqlite, loadSqliteFrom } from './device/browser-sqlite.js';
import type { SqlJs } from './engine/sqlite/sql-js.js';
import { deviceOf } from './device/device-rows.js';
import type { Service } from './engine/service/define.js';
import type { OnDevice } from './offline/api.js';

let sqlite: Promise<SqlJs> | undefined;

/**
 * Returns the option `device` of `openStore`. The store then answers the queries of the service's scopes itself.
 *
 * @throws HearsayError INVALID if the service declares no scope, or a malformed one.
 */
export const onDevice = (service: Service): OnDevice => withSqlite(service, loadEmbeddedSqlite);

/** Like `onDevice`, but loads SQLite from `url`, which serves `hearsay/sqlite.wasm`. The script then lacks that module. */
export const onDeviceWithWasm = (service: Service, url: string | URL): OnDevice =>
  withSqlite(service, () =>
    loadSqliteFrom(url).catch((error: unknown) => {
      // Each scope retries a failed download.
      sqlite = undefined;
      throw error;
    }),
  );

function withSqlite(service: Service, start: () => Promise<SqlJs>): OnDevice {
  const load = (): Promise<SqlJs> => (sqlite ??= start());
  const device = deviceOf(service, load);
  // SQLite compiles while the store opens. The first scope reports a failure.
  load().catch(() => {});
  return device;
}
