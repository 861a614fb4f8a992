/** Reads the files of a fixture. Each read verifies the file's hash. */

import { expect } from 'chai';
import { type Client, downloadFile } from '../../../src/index.js';
import { openStore, type ScopedFile, watchFile, withFiles } from '../../../src/offline-node.js';
import { awaited, type Visit } from './visit-store.js';

export async function expectFiles(
  client: Client,
  files: readonly ScopedFile[] = [],
): Promise<void> {
  for (const { file, scope, key } of files) await downloadFile(client, file, scope, key);
}

/** The device shows its files without a cluster, and then sends those that the cluster lacks. */
export async function expectHeldFiles(client: Client, visit: Visit): Promise<void> {
  if (visit.files === undefined) return;
  const options = { ...visit.options, storage: visit.storage, files: withFiles() };
  let store = await openStore(visit.nowhere, options);
  try {
    for (const { file, scope, key } of visit.files) {
      const shown = await awaited(
        watchFile(store, file, scope, key),
        ({ state }) => state !== 'loading',
      );
      expect(shown.blob?.size, shown.state).to.equal(file.bytes);
    }
    await store.close();
    store = await openStore(visit.url, options);
    await awaited(store.status, ({ files }) => files?.unsent.length === 0);
  } finally {
    await store.close();
  }
  await expectFiles(client, visit.files);
}
