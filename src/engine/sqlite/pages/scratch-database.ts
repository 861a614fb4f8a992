/** A new database whose pages go to a temporary file, so that filling it takes bounded memory. */

import { orElse } from '../../../base/or-else.js';
import { SMALL_BYTES } from '../../../platform/files/file-bytes.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import { SqlDatabase } from '../sql-database.js';
import { loadSqlJs } from '../sql-engine.js';
import { PageFile } from './page-file.js';
import { SMALLER_CACHE } from './paged-database.js';
import { ScratchStore } from './scratch-store.js';

/** Saves within a write, because one transaction of synchronous code fills the whole database. */
class SpillingFile extends PageFile {
  readonly #store: ScratchStore;

  constructor(store: ScratchStore) {
    super(store, store.pageCount);
    this.#store = store;
  }

  /** After a failed save, the frozen pages and all later ones stay in memory. */
  override write(offset: number, bytes: Uint8Array): void {
    super.write(offset, bytes);
    if (this.writtenBytes < SMALL_BYTES || this.frozenBytes > 0) return;
    const frozen = this.freeze();
    orElse(() => {
      this.#store.write(frozen);
      this.onSaved(frozen);
    }, undefined);
  }
}

/** A `fileView` of the database stays readable until `release`, also after `close`. */
export async function openScratchDatabase(
  folder: string,
): Promise<{ readonly database: StateDatabase; readonly release: () => void }> {
  const store = new ScratchStore(new Uint8Array(), folder);
  const file = new SpillingFile(store);
  const database = new SqlDatabase(await loadSqlJs({}, () => file));
  database.exec(SMALLER_CACHE);
  return { database, release: () => store.close() };
}
