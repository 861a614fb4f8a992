/** Presents the file of sql.js as pages, so that a state in memory has views too. */

import type { Spool } from '../../../base/byte-source.js';
import type { EditableFile } from '../space/file-shrinker.js';
import { PAGE_BYTES } from './page-file.js';
import { PageView, type ViewedPages } from './page-view.js';

export class MemoryPages implements ViewedPages {
  readonly beforeChange = new Set<(number: number) => void>();
  #file: EditableFile;

  constructor(file: EditableFile) {
    this.#file = file;
    this.continueOn(file);
  }

  /** Moves the open views to another file with the same content. */
  continueOn(file: EditableFile): void {
    this.#file = file;
    file.onChange((start, end) => {
      for (const preserve of this.beforeChange)
        for (let number = Math.floor(start / PAGE_BYTES); number * PAGE_BYTES < end; number++)
          preserve(number);
    });
  }

  view(spool: Spool = new PageList()): PageView {
    return new PageView(this, spool);
  }

  get size(): number {
    return this.#file.length;
  }

  page(number: number): Uint8Array {
    return this.copyOfPages(number, 1);
  }

  copyOfPages(first: number, count: number): Uint8Array {
    const bytes = new Uint8Array(count * PAGE_BYTES);
    bytes.set(this.#file.subarray(first * PAGE_BYTES, (first + count) * PAGE_BYTES));
    return bytes;
  }

  copyOfScattered(numbers: readonly number[]): Map<number, Uint8Array> {
    return new Map(numbers.map((number) => [number, this.page(number)]));
  }
}

/** A spool that adopts the copies of `MemoryPages.page`, and returns one page at a time. */
class PageList implements Spool {
  #pages: Uint8Array[] = [];

  get length(): number {
    return this.#pages.length * PAGE_BYTES;
  }

  append(page: Uint8Array): void {
    this.#pages.push(page);
  }

  subarray(start: number): Uint8Array {
    return this.#pages[start / PAGE_BYTES] as Uint8Array;
  }

  close(): void {
    this.#pages = [];
  }
}
