/** A page store in memory. Like a real store, it copies pages, and saves atomically and later. */

import { assert } from '../../../src/base/assert.js';
import type { PageChanges, PageStore } from '../../../src/engine/sqlite/pages/page-file.js';

/** What survives the process. A save replaces the map, so a shallow copy is independent. */
export interface SavedPages {
  head: Uint8Array | null;
  pageCount: number;
  pages: ReadonlyMap<number, Uint8Array>;
}

export const noPages = (): SavedPages => ({ head: null, pageCount: 0, pages: new Map() });

export class MemoryStore implements PageStore {
  readonly where = 'a store of the test';
  /** How often the process would have blocked for a save. */
  waits = 0;
  /** How many round trips the reads would have taken. */
  reads = 0;
  readonly #saved: SavedPages;
  readonly #write: (commit: () => void) => Promise<void>;
  #isClosed = false;

  /** `write` decides when a save commits, if ever. */
  constructor(saved = noPages(), write?: (commit: () => void) => Promise<void>) {
    this.#saved = saved;
    this.#write =
      write ??
      (async (commit) => {
        await Promise.resolve();
        // The process has died meanwhile.
        return this.#isClosed ? new Promise(() => {}) : commit();
      });
  }

  /** Opens the store for the next process. */
  again(): MemoryStore {
    return new MemoryStore(this.#saved);
  }

  get head(): Uint8Array | null {
    return this.#saved.head;
  }

  get pageCount(): number {
    return this.#saved.pageCount;
  }

  read(first: number, count: number): readonly Uint8Array[] {
    return this.readScattered(Array.from({ length: count }, (_, index) => first + index));
  }

  readScattered(numbers: readonly number[]): readonly Uint8Array[] {
    this.reads += 1;
    assert(!this.#isClosed, 'the store is open');
    const pages: Uint8Array[] = [];
    for (const number of numbers) {
      const page = this.#saved.pages.get(number);
      if (page === undefined) break;
      pages.push(page.slice());
    }
    return pages;
  }

  async save({ head, pages: written, pageCount }: PageChanges): Promise<void> {
    assert(!this.#isClosed, 'the store is open');
    const pages = new Map(this.#saved.pages);
    for (const [number, page] of written) pages.set(number, page.slice());
    for (const number of pages.keys()) if (number >= pageCount) pages.delete(number);
    await this.#write(() => void Object.assign(this.#saved, { head, pageCount, pages }));
  }

  wait(): void {
    this.waits += 1;
  }

  close(): void {
    this.#isClosed = true;
  }
}
