/** A page store in memory that behaves as one on another machine does: it has copies, and saves later. */

import { assert } from '../../../src/base/assert.js';
import type { PageChanges, PageStore } from '../../../src/storage/pages/page-file.js';

/** What stays when the process ends that has it open. */
interface Content {
  head: Uint8Array | null;
  pageCount: number;
  readonly pages: Map<number, Uint8Array>;
}

export class MemoryStore implements PageStore {
  readonly where = 'a store of the test';
  readonly #content: Content;
  #isClosed = false;
  /** How often somebody stood still for it. */
  waits = 0;

  constructor(content: Content = { head: null, pageCount: 0, pages: new Map() }) {
    this.#content = content;
  }

  /** As the next process has it. */
  again(): MemoryStore {
    return new MemoryStore(this.#content);
  }

  get head(): Uint8Array | null {
    return this.#content.head;
  }

  get pageCount(): number {
    return this.#content.pageCount;
  }

  read(first: number, count: number): readonly Uint8Array[] {
    assert(!this.#isClosed, 'the store is open');
    const pages: Uint8Array[] = [];
    for (let number = first; number < first + count; number++) {
      const page = this.#content.pages.get(number);
      if (page === undefined) break;
      pages.push(page.slice());
    }
    return pages;
  }

  async save({ head, pages: written, pageCount }: PageChanges): Promise<void> {
    assert(!this.#isClosed, 'the store is open');
    await Promise.resolve();
    // The process has died meanwhile, and nobody hears of it.
    if (this.#isClosed) return new Promise(() => {});
    const { pages } = this.#content;
    Object.assign(this.#content, { head, pageCount });
    for (const [number, page] of written) pages.set(number, page.slice());
    for (const number of pages.keys()) if (number >= pageCount) pages.delete(number);
  }

  wait(): void {
    this.waits += 1;
  }

  close(): void {
    this.#isClosed = true;
  }
}
