/**
 * `hearsay/offline` in Node: a client that keeps working without a network. Its data are in a folder.
 *
 * @module
 */

import { networkFor } from './client/connect.js';
import { countUnsentFiles, eraseFiles } from './files/folder.js';
import type { OperationsOf, StoreOf, StoreOptions, Unsent, UnsentOptions } from './offline/api.js';
import { FOLDER_ROWS, listFolders, openFolder } from './offline/storage/folder.js';
import { expectUnsentOptions } from './offline/input.js';
import { OfflineStore } from './offline/store.js';
import { countIn } from './offline/storage/unsent.js';
import type { Service } from './engine/service/define.js';

export { withFiles } from './files/folder.js';
export { fileUrl } from './files/file-url.js';
export {
  addFile,
  discardFile,
  keepFile,
  releaseFile,
  watchFile,
} from './files/of-store.js';
export * from './offline/exports.js';

/**
 * Opens a user's store, and connects in the background. `where` is as for `connect`.
 *
 * @throws HearsayError INVALID for wrong options, UNAVAILABLE if the folder cannot be used, and VERSION if a newer
 *   release has written the folder.
 */
export async function openStore<Known extends Service = Service>(
  where: string | URL | readonly (string | URL)[],
  options: StoreOptions<OperationsOf<Known>>,
): Promise<StoreOf<Known>> {
  const network = networkFor(where, options ?? {});
  const store: unknown = await OfflineStore.open(
    network,
    openFolder,
    options,
    FOLDER_ROWS,
    eraseFiles,
  );
  return store as StoreOf<Known>;
}

/**
 * Counts the updates and files that the users of a storage have left on this device. It needs no network and no token.
 *
 * @throws HearsayError INVALID for wrong options, and UNAVAILABLE if a user's part of the folder is open or damaged.
 */
export async function countUnsent(options: UnsentOptions): Promise<Unsent> {
  expectUnsentOptions(options);
  return countIn(await listFolders(options), (owner) => countUnsentFiles(options.storage, owner));
}
