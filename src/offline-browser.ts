/**
 * `hearsay/offline` in a browser: a client that keeps working without a network. Its data are in IndexedDB.
 *
 * @module
 */

import { networkFor } from './client/browser-connect.js';
import type { OperationsOf, StoreOf, StoreOptions } from './offline/api.js';
import { openIndexedDb } from './offline/indexed-db.js';
import { OfflineStore } from './offline/store.js';
import type { Service } from './engine/contract/define.js';

export * from './offline/exports.js';

/**
 * Opens a user's store, and connects in the background. `where` is as for `connect`.
 *
 * @throws HearsayError INVALID for wrong options, UNAVAILABLE if IndexedDB cannot be used, and VERSION if a newer
 *   release has written the database.
 */
export async function openStore<Known extends Service = Service>(
  where: string | URL | readonly (string | URL)[],
  options: StoreOptions<OperationsOf<Known>>,
): Promise<StoreOf<Known>> {
  const network = networkFor(where);
  const store: unknown = await OfflineStore.open(network, openIndexedDb, options);
  return store as StoreOf<Known>;
}
