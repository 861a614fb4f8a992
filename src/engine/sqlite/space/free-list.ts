/** The free pages of an SQLite file. Trunk pages form a list, and each trunk names further free pages. */

import { assert } from '../../../base/assert.js';
import { HEADER, POINTER_BYTES, type SqliteFile } from './file-format.js';

/** A trunk begins with the next trunk and the count of its entries. */
const TRUNK_HEADER_BYTES = 8;
/** SQLite leaves the last six entries of a trunk unused. */
const UNUSED_ENTRIES = 6;

export class FreeList {
  readonly #file: SqliteFile;
  readonly #isFree: Uint8Array;
  /** No page below this one is free. */
  #lowest = 2;

  constructor(file: SqliteFile) {
    this.#file = file;
    this.#isFree = new Uint8Array(file.pageCount + 1);
    let count = 0;
    for (let trunk = file.page(1).readUInt32BE(HEADER.firstTrunk); trunk !== 0;) {
      const page = file.page(trunk);
      const entries = page.readUInt32BE(POINTER_BYTES);
      this.add(trunk);
      for (let index = 0; index < entries; index++)
        this.add(page.readUInt32BE(TRUNK_HEADER_BYTES + index * POINTER_BYTES));
      count += entries + 1;
      trunk = page.readUInt32BE(0);
    }
    assert(count === file.freeCount, 'the header of the database counts its free pages');
  }

  add(number: number): void {
    assert(this.#isFree[number] === 0, 'a page of the database is free only once');
    this.#isFree[number] = 1;
    this.#lowest = Math.min(this.#lowest, number);
  }

  /** Removes and returns the lowest free page; null if none is below `limit`. */
  takeBelow(limit: number): number | null {
    const number = this.#isFree.indexOf(1, this.#lowest);
    if (number < 0 || number >= limit) return null;
    this.#isFree[number] = 0;
    this.#lowest = number + 1;
    return number;
  }

  /** The length in pages after at most `most` free pages are cut off the end. */
  lengthAfterCut(most: number): number {
    const { pageCount, lockPage } = this.#file;
    let length = pageCount;
    while (length === lockPage || (this.#isFree[length] === 1 && pageCount - length < most))
      length--;
    return length;
  }

  /**
   * Lists the free pages up to `pageCount` in ascending order, so that SQLite fills the front of the file first. Each
   * trunk covers a fixed range of numbers, so most trunks stay as they are.
   */
  store(pageCount: number, write: (trunk: number, page: Buffer) => void) {
    const { pageBytes } = this.#file;
    const range = (pageBytes - TRUNK_HEADER_BYTES) / POINTER_BYTES - UNUSED_ENTRIES;
    let [firstTrunk, freeCount] = [0, 0];
    for (let start = pageCount - (pageCount % range); start >= 0; start -= range) {
      const isFree = this.#isFree.subarray(start, Math.min(start + range, pageCount + 1));
      const last = isFree.lastIndexOf(1);
      if (last < 0) continue;
      const page = Buffer.alloc(pageBytes);
      let entries = 0;
      for (let index = 0; index < last; index++) {
        if (isFree[index] === 1)
          page.writeUInt32BE(start + index, TRUNK_HEADER_BYTES + POINTER_BYTES * entries++);
      }
      page.writeUInt32BE(firstTrunk, 0);
      page.writeUInt32BE(entries, POINTER_BYTES);
      firstTrunk = start + last;
      freeCount += entries + 1;
      write(firstTrunk, page);
    }
    return { firstTrunk, freeCount };
  }
}
