/** Reads the files of a store. This file also runs in a browser. */

import type * as Offline from '../../../src/offline-node.js';
import { awaited, type Visit } from './visit-store.js';

/** Shows the files without a cluster, then sends those that the cluster lacks. Throws if the store lacks a file. */
export async function visitFiles(
  { openStore, watchFile, withFiles }: typeof Offline,
  visit: Visit,
): Promise<void> {
  if (visit.files === undefined) return;
  const options = { ...visit.options, storage: visit.storage, files: withFiles() };
  let store = await openStore(visit.nowhere, options);
  try {
    for (const { file, scope, key } of visit.files) {
      const shown = await awaited(
        watchFile(store, file, scope, key),
        ({ state }) => state !== 'loading',
      );
      if (shown.blob?.size !== file.bytes)
        throw new Error(`the stored file is ${shown.state}, with ${shown.blob?.size} bytes`);
    }
    await store.close();
    store = await openStore(visit.url, options);
    await awaited(store.status, ({ files }) => files?.unsent.length === 0);
  } finally {
    await store.close();
  }
}
