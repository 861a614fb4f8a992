/**
 * `hearsay/device` in Node: runs a service's own queries on rows that an offline store holds.
 *
 * @module
 */

import { deviceOf } from './device/device-rows.js';
import type { Service } from './engine/service/define.js';
import type { SqlJs } from './engine/sqlite/sql-js.js';
import { loadSqlJsModule } from './engine/sqlite/sql-js-module.js';
import type { OnDevice } from './offline/api.js';

let sqlite: Promise<SqlJs> | undefined;

/**
 * Returns the option `device` of `openStore`. The store then answers the queries of the service's scopes itself.
 *
 * @throws HearsayError INVALID if the service declares no scope.
 */
export const onDevice = (service: Service): OnDevice =>
  deviceOf(service, () => (sqlite ??= loadSqlJsModule()));

/** Like `onDevice`, but a browser loads SQLite from `url`, which serves `hearsay/sqlite.wasm`. Node ignores `url`. */
export const onDeviceWithWasm = (service: Service, _url: string | URL): OnDevice =>
  onDevice(service);
