/** Opens the places in which `--state` can keep pages: the replica's own disk, or PostgreSQL. */

import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MemorySpool } from '../../base/byte-source.js';
import type { Edition, FormerState, StateDatabase } from '../../ports/database.js';
import { FileSpool } from '../file-bytes.js';
import type { DiskPlace } from './disk-files.js';
import { openDiskStore } from './disk-store.js';
import { headOf, NO_STATE, PageFile, type PageStore } from './page-file.js';
import { PageView } from './page-view.js';
import { openPagedDatabase, UNSAVED_LIMITS } from './paged-database.js';
import { openPostgresStore } from './postgres-database.js';

/** `state` is `disk` or the URL of a PostgreSQL. */
const openStore = (state: string, place: DiskPlace): Promise<PageStore> =>
  state === 'disk' ? openDiskStore(place) : openPostgresStore({ url: state, schema: place.member });

export async function openStateIn(
  state: string,
  place: DiskPlace,
  edition?: Edition,
): Promise<StateDatabase> {
  const newSpool = (): FileSpool => new FileSpool(dirname(place.folder));
  return openPagedDatabase(await openStore(state, place), UNSAVED_LIMITS, newSpool, {
    edition,
    isInterruptible: true,
  });
}

/** Returns null if the place has no complete state, and then deletes what an interrupted move left there. */
export async function openFormerStateIn(
  state: string,
  place: DiskPlace,
): Promise<FormerState | null> {
  const store = await openStore(state, place);
  const former: FormerState = {
    where: store.where,
    head: headOf(store),
    image: new PageView(new PageFile(store, store.pageCount), new MemorySpool()),
    async discard() {
      // This is atomic, and deleting files is not.
      await store.save(NO_STATE);
      if (state === 'disk') await rm(place.folder, { recursive: true });
    },
    close: () => store.close(),
  };
  if (former.head !== null) return former;
  // Pages without any checkpoint may be damage, which an operator can still inspect.
  if (store.head === null) former.close();
  else await former.discard().finally(() => former.close());
  return null;
}
