/** A new database on sql.js whose pages go to a temporary file, so that filling it takes bounded memory. */

import { orElse } from '../../../base/or-else.js';
import { SMALL_BYTES } from '../../../platform/files/file-bytes.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import { openSqlDatabase, SqlDatabase } from '../sql-database.js';
import { loadSqlJsOn } from '../sql-engine.js';
import { PageFile } from './page-file.js';
import { ScratchStore } from './scratch-store.js';

/** Saves within a write, because one transaction of synchronous code fills the whole database. */
class SpillingFile extends PageFile {
  readonly #store: ScratchStore;

  constructor(store: ScratchStore) {
    super(store, store.pageCount);
    this.#store = store;
  }

  /** An error must not unwind SQLite. So after a failed save, the frozen pages and all later ones stay in memory. */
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

/** The page file has a cache too. */
const SMALLER_CACHE = 'PRAGMA cache_size = -32768';

/** A `fileView` of the database stays readable until `release`, also after `close`. */
export async function openScratchDatabase(
  folder: string,
): Promise<{ readonly database: StateDatabase; readonly release: () => void }> {
  const store = new ScratchStore(await firstPage(), folder);
  const database = new SqlDatabase(await loadSqlJsOn(new SpillingFile(store)));
  database.exec(SMALLER_CACHE);
  return { database, release: () => store.close() };
}

/** At the first write to an empty file, sql.js would replace that file by an array. */
async function firstPage(): Promise<Uint8Array> {
  const empty = await openSqlDatabase();
  empty.exec('PRAGMA user_version = 0');
  const bytes = empty.export();
  empty.close();
  return bytes;
}
