/** Knows which files a replica's rows name. It reads the file columns again after a write to their tables, in slices. */

import { HearsayError } from '../../base/errors.js';
import { type FileColumn, isHashNamed, namedFiles } from '../../engine/merged/file-columns.js';
import { pause } from '../../platform/runtime/retry.js';
import type { FilesContext } from '../replica/components.js';
import { hashIn } from './pieces.js';

/** Unless a backup asks, reading takes at most this share of the replica's time. */
const TIME_SHARE = 0.01;

export class NamedFiles {
  ids: ReadonlySet<string> = new Set();
  /** The files that have lost their last row, until the sweeper has seen them. */
  readonly released = new Set<string>();
  readonly #context: FilesContext;
  readonly #columns: readonly FileColumn[];
  #isStale = true;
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
    };
  }

  get isDue(): boolean {
    return this.#isStale && this.#context.loop.nowMs() >= this.#restsUntilMs;
  }

  /** Resolves once `ids` covers all earlier writes. */
  refresh(): Promise<void> {
    const read = (): Promise<void> => this.#read();
    return (this.#reading = this.#reading.then(read, read));
  }

  /** Whether a row of any scope may name this content. */
  mayBeNamed(id: string): boolean {
    const { loop, service, database } = this.#context;
    return loop.isStopped || !service.settle() || isHashNamed(database, this.#columns, hashIn(id));
  }

  async #read(): Promise<void> {
    const { loop, service, database, scheduler } = this.#context;
    if (!loop.isStopped && service.settle() && !this.#isStale) return;
    this.#isStale = false;
    const ids = new Set<string>();
    let spentMs = 0;
    try {
      for (const pages = namedFiles(database, this.#columns); ; await pause(scheduler, 1)) {
        if (loop.isStopped) throw new HearsayError('UNAVAILABLE', 'this replica is stopping');
        if (!service.settle()) continue;
        const beganMs = scheduler.monotonicMs();
        const page = pages.next();
        if (page.done === true) break;
        for (const id of page.value) ids.add(id);
        spentMs += scheduler.monotonicMs() - beganMs;
      }
    } catch (error) {
      this.#isStale = true;
      throw error;
    }
    for (const id of this.ids) if (!ids.has(id)) this.released.add(id);
    this.ids = ids;
    this.#restsUntilMs = loop.nowMs() + spentMs / TIME_SHARE;
  }
}
