/** Reads the change feed through a client's connection. */

import { HearsayError } from '../base/errors.js';
import type { Change, ChangesOptions } from '../wire/history/change.js';
import { type ChangeBatch, changesIn } from '../wire/history/batch.js';
import { type BatchSource, pullBatches } from '../platform/runtime/change-batches.js';
import { unlessAborted } from './abortable.js';

/** Yields the batches that have records. Closing the client ends a feed that follows, and fails any other feed. */
export async function* readBatches(
  source: BatchSource,
  { after, follow = false, signal }: ChangesOptions = {},
): AsyncGenerator<ChangeBatch, void, undefined> {
  if (after !== undefined && typeof after !== 'string')
    throw new HearsayError('INVALID', 'after must be the cursor of a change or of a backup');
  const isOpen = (): boolean => source.isOpen() && signal?.aborted !== true;
  const batches = pullBatches({ ...source, isOpen }, after ?? null, follow);
  for (;;) {
    const { done, value: batch } = await unlessAborted(signal, () => batches.next());
    if (done === true) break;
    if (batch.records.length > 0) yield batch;
    if (batch.isEnd) return;
  }
  if (!follow)
    throw new HearsayError('UNAVAILABLE', 'the client was closed before the last change');
}

export async function* readChanges(
  source: BatchSource,
  options?: ChangesOptions,
): AsyncGenerator<Change, void, undefined> {
  for await (const batch of readBatches(source, options)) {
    for (const change of changesIn(batch)) {
      options?.signal?.throwIfAborted();
      yield change;
    }
  }
}
