/** The thread that writes the checkpoints of a state on disk. */

import { parentPort, workerData } from 'node:worker_threads';
import { reasonOf } from '../../../platform/files/remedies.js';
import { DiskFiles } from './disk-files.js';
import type { WriterData, WriterRequest } from './disk-store.js';

const { place, isSaving } = workerData as WriterData;

async function save({ changes, savedCount }: WriterRequest): Promise<null> {
  const files = new DiskFiles(place);
  try {
    await files.save(changes, savedCount);
    return null;
  } finally {
    files.close();
  }
}

parentPort?.on('message', (request: WriterRequest) => {
  void save(request)
    .catch(reasonOf)
    .then((failure) => {
      Atomics.store(isSaving, 0, 0);
      Atomics.notify(isSaving, 0);
      parentPort?.postMessage(failure);
    });
});
parentPort?.postMessage(null);
