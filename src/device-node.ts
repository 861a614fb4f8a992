/**
 * `hearsay/device` in Node: runs a service's own queries on rows that an offline store holds.
 *
 * @module
 */

import type { Sqlite } from './device/connection.js';
import { deviceOf } from './device/device-rows.js';
import type { Service } from './engine/contract/define.js';
import { loadSqlJsModule } from './engine/sqlite/sql-js-module.js';
import type { OnDevice } from './offline/api.js';

let sqlite: Promise<Sqlite> | undefined;

/**
 * Returns the option `device` of `openStore`. The store then answers the queries of the service's scopes itself.
 *
 * @throws HearsayError INVALID if the service declares no scope.
 */
export const onDevice = (service: Service): OnDevice =>
  deviceOf(service, () => (sqlite ??= loadSqlJsModule(false)));
