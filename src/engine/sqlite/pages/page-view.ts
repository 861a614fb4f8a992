/**
 * A database file as it was at one instant, for a save, a copy, a joining replica or a backup. Opening a view copies
 * nothing. Before a page changes for the first time, its old content goes to a spool.
 */

import { assert } from '../../../base/assert.js';
import type { HeldBytes, Spool } from '../../../base/byte-source.js';
import { HearsayError, thrownText } from '../../../base/errors.js';
import { PAGE_BYTES, type PageFile } from './page-file.js';

export type ViewedPages = Pick<
  PageFile,
  'size' | 'beforeChange' | 'page' | 'copyOfPages' | 'copyOfScattered'
>;

export class PageView implements HeldBytes {
  readonly #file: ViewedPages;
  readonly #spool: Spool;
  /** For each page, its position in the spool, counted from 1; 0 if the page is unchanged. */
  readonly #slots: Uint32Array;
  #failure: string | null = null;
  readonly length: number;

  constructor(file: ViewedPages, spool: Spool) {
    this.#file = file;
    this.#spool = spool;
    this.length = file.size;
    this.#slots = new Uint32Array(Math.ceil(file.size / PAGE_BYTES));
    file.beforeChange.add(this.#preserve);
  }

  /** Throws HearsayError UNAVAILABLE if the view was lost, and FatalError if the state is unreadable. */
  subarray(start: number, wantedEnd: number): Uint8Array {
    if (this.#failure !== null) throw new HearsayError('UNAVAILABLE', this.#failure);
    const end = Math.min(wantedEnd, this.length);
    const first = Math.floor(start / PAGE_BYTES);
    const slots = this.#slots.subarray(first, Math.ceil(end / PAGE_BYTES));
    const bytes = this.#file.copyOfPages(first, slots.length);
    for (const [index, slot] of slots.entries()) {
      if (slot !== 0) bytes.set(this.#preserved(first + index), index * PAGE_BYTES);
    }
    return bytes.subarray(start - first * PAGE_BYTES, end - first * PAGE_BYTES);
  }

  /** Returns pages by their numbers, which count from 0. Throws like `subarray`. */
  pagesAt(numbers: readonly number[]): Uint8Array[] {
    if (this.#failure !== null) throw new HearsayError('UNAVAILABLE', this.#failure);
    const unchanged = this.#file.copyOfScattered(
      numbers.filter((number) => this.#slots[number] === 0),
    );
    return numbers.map((number) => unchanged.get(number) ?? this.#preserved(number));
  }

  #preserved(number: number): Uint8Array {
    const slot = this.#slots[number];
    assert(slot !== undefined, `page ${number} is in the view`);
    return this.#spool.subarray((slot - 1) * PAGE_BYTES, slot * PAGE_BYTES);
  }

  close(): void {
    this.#failure ??= 'the snapshot is closed';
    this.#file.beforeChange.delete(this.#preserve);
    this.#spool.close();
  }

  readonly #preserve = (number: number): void => {
    if (this.#slots[number] !== 0) return;
    const page = this.#file.page(number);
    try {
      this.#spool.append(page);
      this.#slots[number] = this.#spool.length / PAGE_BYTES;
    } catch (error) {
      // A full disk ends the download, not the update.
      this.#failure = thrownText(error);
      this.close();
    }
  };
}
