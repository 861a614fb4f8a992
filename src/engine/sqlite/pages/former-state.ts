/** Reads the state in a page store that a replica used before `--state` changed. */

import { MemorySpool } from '../../../base/byte-source.js';
import type { FormerState } from '../../../platform/ports/database.js';
import { headOf, NO_STATE, PageFile, type PageStore } from './page-file.js';
import { PageView } from './page-view.js';

/** Returns null if the store has no complete state, and then deletes what an interrupted move left there. */
export async function formerStateIn(
  store: PageStore,
  removeFiles: () => Promise<void>,
): Promise<FormerState | null> {
  const former: FormerState = {
    where: store.where,
    head: headOf(store),
    image: new PageView(new PageFile(store, store.pageCount), new MemorySpool()),
    async discard() {
      // This is atomic, and deleting files is not.
      await store.save(NO_STATE);
      await removeFiles();
    },
    close: () => store.close(),
  };
  if (former.head !== null) return former;
  // Pages without any checkpoint may be damage, which an operator can still inspect.
  if (store.head === null) former.close();
  else await former.discard().finally(() => former.close());
  return null;
}
