/** Opens the places in which `--state` can keep pages: the replica's own disk, or PostgreSQL. */

import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { FormerState, StateDatabase } from '../../../platform/ports/database.js';
import { FileSpool } from '../../../platform/files/file-bytes.js';
import type { DiskPlace } from './disk-files.js';
import { openDiskStore } from './disk-store.js';
import { formerStateIn } from './former-state.js';
import type { PageStore } from './page-file.js';
import { openPagedDatabase, UNSAVED_LIMITS } from './paged-database.js';
import { openPostgresStore } from './postgres-database.js';

/** `state` is `disk` or the URL of a PostgreSQL. */
const openStore = (state: string, place: DiskPlace): Promise<PageStore> =>
  state === 'disk' ? openDiskStore(place) : openPostgresStore({ url: state, schema: place.member });

export async function openStateIn(state: string, place: DiskPlace): Promise<StateDatabase> {
  const newSpool = (): FileSpool => new FileSpool(dirname(place.folder));
  return openPagedDatabase(await openStore(state, place), UNSAVED_LIMITS, newSpool, {
    isInterruptible: true,
  });
}

/** Returns null if the place has no complete state. */
export async function openFormerStateIn(
  state: string,
  place: DiskPlace,
): Promise<FormerState | null> {
  const store = await openStore(state, place);
  return formerStateIn(store, async () => {
    if (state !== 'disk') return;
    // Windows keeps the name of a deleted file while any process has it open, such as a virus scanner.
    store.close();
    await rm(place.folder, { recursive: true, maxRetries: 10 });
  });
}
