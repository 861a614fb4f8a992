/** Pulls the batches of the change feed, for the library and for HTTP. A batch is requested only when its reader asks. */

import { HearsayError } from '../../base/errors.js';
import { readCursor } from '../../wire/history/cursor.js';
import { type ChangeBatch, decodeBatch } from '../../wire/history/batch.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { GetChanges } from '../../wire/messages/history.js';
import type { BatchReply } from './batch-questions.js';
import { Backoff, pause } from './retry.js';

/** Pauses of a reader that has caught up. Even the shortest lets a busy cluster fill a batch. */
const SHORTEST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 500;

/** How long a feed that does not follow may go without progress. */
const PATIENCE_MS = 30_000;

export interface BatchSource {
  readonly scheduler: Scheduler;
  /** Runs a fresh query, and returns its timestamp. */
  now(): Promise<VectorTimestamp>;
  batch(request: Pick<GetChanges, 'after' | 'until'>): Promise<BatchReply>;
  /** Whether the reader still wants batches. */
  isOpen(): boolean;
}

/** Yields every batch, even if it has no records. Retries after errors that may pass. */
export async function* pullBatches(
  source: BatchSource,
  from: string | null,
  follow: boolean,
): AsyncGenerator<ChangeBatch, void, undefined> {
  const { scheduler } = source;
  // A consumer may have read its cursor from a file, with a line end.
  let after = typeof from === 'string' ? from.trim() : from;
  if (after !== null) readCursor(after);
  const pauses = new Backoff(SHORTEST_PAUSE_MS, LONGEST_PAUSE_MS);
  let until: VectorTimestamp | null = null;
  let progressMs = scheduler.monotonicMs();
  while (source.isOpen()) {
    let batch: ChangeBatch | null = null;
    let lastError: HearsayError | null = null;
    try {
      if (!follow) until ??= await source.now();
      batch = decodeBatch((await source.batch({ after, until })).bytes);
    } catch (error) {
      if (!(error instanceof HearsayError) || !error.retriable) throw error;
      lastError = error;
    }
    if (batch !== null) {
      after = batch.cursor;
      yield batch;
      if (batch.isEnd) return;
    }
    if (batch !== null && batch.records.length > 0) {
      pauses.reset();
      progressMs = scheduler.monotonicMs();
      if (!batch.isCaughtUp) continue;
    } else if (!follow && scheduler.monotonicMs() - progressMs >= PATIENCE_MS) {
      const cause = 'some acknowledged updates have not reached two replicas that keep history';
      throw lastError ?? new HearsayError('TIMEOUT', `${cause}; see hearsay status`);
    }
    await pause(scheduler, pauses.nextDoubling());
  }
}
