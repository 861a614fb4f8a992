/** Reads the change feed through a client's connection. */

import { HearsayError } from '../base/errors.js';
import type { Change, ChangesOptions } from '../wire/history/change.js';
import { type ChangePage, changesIn } from '../wire/history/page.js';
import { type PageSource, pullPages } from '../platform/runtime/change-pages.js';
import { unlessAborted } from './abortable.js';

/** Yields the pages that have records. Closing the client ends a feed that follows, and fails any other feed. */
export async function* readPages(
  source: PageSource,
  { after, follow = false, signal }: ChangesOptions = {},
): AsyncGenerator<ChangePage, void, undefined> {
  if (after !== undefined && typeof after !== 'string')
    throw new HearsayError('INVALID', 'after must be the cursor of a change or of a backup');
  const isOpen = (): boolean => source.isOpen() && signal?.aborted !== true;
  const pages = pullPages({ ...source, isOpen }, after ?? null, follow);
  for (;;) {
    const { done, value: page } = await unlessAborted(signal, () => pages.next());
    if (done === true) break;
    if (page.records.length > 0) yield page;
    if (page.isEnd) return;
  }
  if (!follow)
    throw new HearsayError('UNAVAILABLE', 'the client was closed before the last change');
}

export async function* readChanges(
  source: PageSource,
  options?: ChangesOptions,
): AsyncGenerator<Change, void, undefined> {
  for await (const page of readPages(source, options)) {
    for (const change of changesIn(page)) {
      options?.signal?.throwIfAborted();
      yield change;
    }
  }
}
