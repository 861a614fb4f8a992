/** Pulls the pages of the change feed, for the library and for HTTP. A page is requested only when its reader asks. */

import { HearsayError } from '../../base/errors.js';
import { readCursor } from '../../wire/history/cursor.js';
import { type ChangePage, decodePage } from '../../wire/history/page.js';
import type { Scheduler } from '../ports/scheduler.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { GetChanges } from '../../wire/history-messages.js';
import type { PageReply } from './page-questions.js';
import { Backoff, pause } from './retry.js';

/** Pauses of a reader that has caught up. Even the shortest lets a busy cluster fill a page. */
const SHORTEST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 500;

/** How long a feed that does not follow may go without progress. */
const PATIENCE_MS = 30_000;

export interface PageSource {
  readonly scheduler: Scheduler;
  /** Runs a fresh query, and returns its timestamp. */
  now(): Promise<VectorTimestamp>;
  page(request: Pick<GetChanges, 'after' | 'until'>): Promise<PageReply>;
  /** Whether the reader still wants pages. */
  isOpen(): boolean;
}

/** Yields every page, even if it has no records. Retries after errors that may pass. */
export async function* pullPages(
  source: PageSource,
  from: string | null,
  follow: boolean,
): AsyncGenerator<ChangePage, void, undefined> {
  const { scheduler } = source;
  if (from !== null) readCursor(from);
  const pauses = new Backoff(SHORTEST_PAUSE_MS, LONGEST_PAUSE_MS);
  let after = from;
  let until: VectorTimestamp | null = null;
  let progressMs = scheduler.monotonicMs();
  while (source.isOpen()) {
    let page: ChangePage | null = null;
    let trouble: HearsayError | null = null;
    try {
      if (!follow) until ??= await source.now();
      page = decodePage((await source.page({ after, until })).bytes);
    } catch (error) {
      if (!(error instanceof HearsayError) || !error.retriable) throw error;
      trouble = error;
    }
    if (page !== null) {
      after = page.cursor;
      yield page;
      if (page.isEnd) return;
    }
    if (page !== null && page.records.length > 0) {
      pauses.reset();
      progressMs = scheduler.monotonicMs();
      if (!page.isCaughtUp) continue;
    } else if (!follow && scheduler.monotonicMs() - progressMs >= PATIENCE_MS) {
      const cause = 'some acknowledged updates have not reached two replicas that keep history';
      throw trouble ?? new HearsayError('TIMEOUT', `${cause}; see hearsay status`);
    }
    await pause(scheduler, pauses.nextDoubling());
  }
}
