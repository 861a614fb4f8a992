/** Knows which files a replica's rows name. It reads the file columns again after a write to their tables, in slices. */

import { HearsayError } from '../../base/errors.js';
import { type FileColumn, namedFiles, placesNaming } from '../../engine/merged/index.js';
import { hasSpareNames, isHashSpare, spareFileHashes } from '../../engine/spare/index.js';
import { pause } from '../../platform/runtime/retry.js';
import type { FilesContext } from '../replica/components.js';
import { hashIn } from './file-ids.js';

/** Unless a backup asks, reading takes at most this share of the replica's time. */
const TIME_SHARE = 0.01;

export class NamedFiles {
  ids: ReadonlySet<string> = new Set();
  /** The contents that spare values name. Their ids would need the scope, which this build may lack. */
  spareHashes: ReadonlySet<string> = new Set();
  /** The files that have lost their last row, until the sweeper has seen them. */
  readonly released = new Set<string>();
  readonly #context: FilesContext;
  readonly #columns: readonly FileColumn[];
  #isStale = true;
  /** Any write may have changed a spare value. */
  #hasWrites = false;
  #restsUntilMs = 0;
  #reading: Promise<void> = Promise.resolve();

  constructor(context: FilesContext, columns: readonly FileColumn[]) {
    this.#context = context;
    this.#columns = columns;
    const tables = new Set(columns.map(({ table }) => table));
    const { onMergedWrite } = context.database;
    context.database.onMergedWrite = (table, key) => {
      onMergedWrite?.(table, key);
      this.#isStale ||= tables.has(table);
      this.#hasWrites = true;
    };
  }

  get isDue(): boolean {
    return this.#context.loop.nowMs() >= this.#restsUntilMs && !this.#isCurrent();
  }

  #isCurrent(): boolean {
    const { loop, service, database } = this.#context;
    if (this.#isStale || !this.#hasWrites) return !this.#isStale;
    if (loop.isStopped || !service.settle()) return false;
    this.#hasWrites = false;
    this.#isStale ||= hasSpareNames(database);
    return !this.#isStale;
  }

  /** Resolves once `ids` covers all earlier writes. */
  refresh(): Promise<void> {
    const read = (): Promise<void> => this.#read();
    return (this.#reading = this.#reading.then(read, read));
  }

  /** Whether a row of any scope may name this content. */
  mayBeNamed(id: string): boolean {
    const { loop, service } = this.#context;
    return loop.isStopped || !service.settle() || this.userOf(hashIn(id)) !== null;
  }

  /** Describes a row that names this content, or returns null. The state must be settled. */
  userOf(hash: string): string | null {
    const { database } = this.#context;
    const [place] = placesNaming(database, this.#columns, hash);
    if (place !== undefined) {
      const { column, owner, prefix } = place;
      const row = column.isOwnedByRow
        ? `the row of ${column.table}`
        : `a row of the scope ${owner.name}`;
      return `${row} ${JSON.stringify(prefix)}`;
    }
    return isHashSpare(database, hash) ? "a value of another build's column" : null;
  }

  async #read(): Promise<void> {
    const { loop, service, database, scheduler } = this.#context;
    if (!loop.isStopped && service.settle() && this.#isCurrent()) return;
    this.#isStale = this.#hasWrites = false;
    const [ids, spareHashes] = [new Set<string>(), new Set<string>()];
    let spentMs = 0;
    const read = async (pages: Generator<string[]>, into: Set<string>): Promise<void> => {
      for (; ; await pause(scheduler, 1)) {
        if (loop.isStopped) throw new HearsayError('UNAVAILABLE', 'this replica is stopping');
        if (!service.settle()) continue;
        const beganMs = scheduler.monotonicMs();
        const page = pages.next();
        if (page.done === true) break;
        for (const id of page.value) into.add(id);
        spentMs += scheduler.monotonicMs() - beganMs;
      }
    };
    try {
      await read(namedFiles(database, this.#columns), ids);
      await read(spareFileHashes(database), spareHashes);
    } catch (error) {
      this.#isStale = true;
      throw error;
    }
    for (const id of this.ids) if (!ids.has(id)) this.released.add(id);
    this.ids = ids;
    this.spareHashes = spareHashes;
    this.#restsUntilMs = loop.nowMs() + spentMs / TIME_SHARE;
  }
}
