/**
 * An SQLite file without its free pages, and with zeros in the free space of its pages. Unlike VACUUM, it needs no
 * copy, takes a bounded time for each piece, and keeps every row and row id where it is in its tree.
 *
 * Pages get their new numbers in the order in which a walk from the roots finds them. So each page is known before
 * it is due, and a reader from the beginning to the end reads each page of the original once.
 */

import { assert } from '../../../base/assert.js';
import type { ByteSource } from '../../../base/byte-source.js';
import {
  bufferOf,
  digitsFor,
  emptyRoot,
  HEADER,
  POINTER_BYTES,
  parseTreePage,
  SqliteFile,
  scrubbed,
} from './file-format.js';
import { isWordIndexTable } from '../../merged/search/index-tables.js';

/** A sequential read fetches this much at once, since a store's round trip dominates the cost. */
const READ_AHEAD_BYTES = 128 * 1024;

/** One batch fetches at most this many scattered pages. */
const BATCH_PAGES = 256;
/** Each page of a chain costs a batch, so reading ahead is faster for a longer chain. */
const BATCHED_CHAIN_PAGES = 8;

interface Original extends ByteSource {
  /** Reads scattered pages in one round trip. The numbers count from 0. */
  pagesAt?(numbers: readonly number[]): readonly Uint8Array[];
}

/** `original` must not change. The rows of `emptiedTables` and of word indexes are left out. */
export function liveImage(original: Original, emptiedTables: readonly string[] = []): ByteSource {
  return original.length === 0 ? original : new LiveImage(original, emptiedTables);
}

class LiveImage implements ByteSource {
  readonly #original: Original;
  readonly #file: SqliteFile;
  /** By new number, the page of the original. */
  readonly #sources: Uint32Array;
  /** By new number, the payload from an overflow page to the end of its chain; 0 for a page of a tree. */
  readonly #chainBytes: Uint32Array;
  /** By new number, the first number that a page has given to the pages that it refers to. */
  readonly #firstGiven: Uint32Array;
  readonly #rootDigits: ReturnType<typeof digitsFor> = [];
  readonly #emptiedRoots = new Set<number>();
  /** The pages up to this number have been read. */
  #readUpTo = 0;
  #nextNumber = 2;
  readonly length: number;

  constructor(original: Original, emptiedTables: readonly string[]) {
    const file = new SqliteFile(readingAhead(original));
    const roots = file.roots().sort((one, other) => one.page - other.page);
    let { usedCount } = file;
    for (const { page, table } of roots) {
      if (!emptiedTables.includes(table) && !isWordIndexTable(table)) continue;
      this.#emptiedRoots.add(page);
      usedCount -= pagesBelow(file, page);
    }
    const pageCount = file.lengthFor(usedCount);
    this.#original = original;
    this.#file = file;
    this.length = pageCount * file.pageBytes;
    this.#sources = new Uint32Array(pageCount + 1);
    this.#chainBytes = new Uint32Array(pageCount + 1);
    this.#firstGiven = new Uint32Array(pageCount + 1);
    this.#sources[1] = 1;
    // The roots come first and keep their order. So no root's number grows, and each fits its place in the schema.
    for (const root of roots) {
      this.#rootDigits.push(...digitsFor(root, this.#nextNumber));
      this.#sources[this.#nextNumber++] = root.page;
    }
  }

  subarray(start: number, wantedEnd: number): Uint8Array {
    const { pageBytes } = this.#file;
    const end = Math.min(wantedEnd, this.length);
    if (end <= start) return new Uint8Array();
    const [first, last] = [Math.floor(start / pageBytes) + 1, Math.ceil(end / pageBytes)];
    const bytes = new Uint8Array((last - first + 1) * pageBytes);
    const fetched = new Map<number, Buffer>();
    for (let number = Math.min(first, this.#readUpTo + 1); number <= last; number++) {
      if (!fetched.has(number)) this.#fetch(number, last, fetched);
      const page = this.#page(number, fetched.get(number));
      fetched.delete(number);
      this.#readUpTo = Math.max(this.#readUpTo, number);
      if (number >= first) bytes.set(page, (number - first) * pageBytes);
    }
    return bytes.subarray(start % pageBytes, (start % pageBytes) + end - start);
  }

  /** Adds the known sources of a range to `fetched` in one read, since random keys scatter the pages of a tree. */
  #fetch(first: number, last: number, fetched: Map<number, Buffer>): void {
    if (this.#original.pagesAt === undefined) return;
    const numbers: number[] = [];
    for (let number = first; number <= last && number < first + BATCH_PAGES; number++) {
      const isShort = this.#file.chainLength(this.#chainBytes[number] ?? 0) <= BATCHED_CHAIN_PAGES;
      if (isShort && this.#sources[number] !== 0 && !fetched.has(number)) numbers.push(number);
    }
    // A single page may be part of a sequential read.
    if (numbers[0] !== first || numbers.length === 1) return;
    const pages = this.#original.pagesAt(numbers.map((number) => (this.#sources[number] ?? 0) - 1));
    for (const [index, number] of numbers.entries()) {
      const page = pages[index];
      assert(page !== undefined, 'a batch returns each of its pages');
      const original = bufferOf(page);
      fetched.set(number, original);
      // The next batch then continues all chains at once.
      this.#followChain(number, original);
    }
  }

  #page(number: number, fetched: Buffer | undefined): Buffer {
    const source = this.#sources[number] ?? 0;
    // The lock page has no source.
    if (source === 0) return Buffer.alloc(this.#file.pageBytes);
    const original = fetched ?? this.#file.page(source);
    if (this.#emptiedRoots.has(source)) return emptyRoot(original);
    const chainBytes = this.#chainBytes[number] ?? 0;
    const page =
      chainBytes > 0
        ? this.#overflowPage(number, original, chainBytes)
        : this.#treePage(number, original);
    for (const digit of this.#rootDigits) if (digit.page === source) page[digit.at] = digit.value;
    if (number === 1) {
      page.writeUInt32BE(this.length / page.length, HEADER.pageCount);
      page.writeUInt32BE(0, HEADER.firstTrunk);
      page.writeUInt32BE(0, HEADER.freeCount);
    }
    return page;
  }

  #treePage(number: number, original: Buffer): Buffer {
    const tree = parseTreePage(original, number);
    const page = scrubbed(original, number, tree);
    if (number > this.#readUpTo) this.#firstGiven[number] = this.#nextNumber;
    let next = this.#firstGiven[number] ?? 0;
    const renumber = (at: number, chainBytes: number): void => {
      this.#sources[next] = original.readUInt32BE(at);
      this.#chainBytes[next] = chainBytes;
      page.writeUInt32BE(next, at);
      next = this.#after(next, Math.max(this.#file.chainLength(chainBytes), 1));
    };
    for (const at of tree.children) renumber(at, 0);
    for (const { end, overflowBytes } of tree.cells)
      if (overflowBytes > 0) renumber(end - POINTER_BYTES, overflowBytes);
    const pageCount = this.#sources.length - 1;
    assert(next <= this.#after(pageCount, 1), 'no page of the database is both free and in use');
    this.#nextNumber = Math.max(this.#nextNumber, next);
    return page;
  }

  /** The pages of a chain have consecutive numbers. The end of the last page may hold deleted values. */
  #overflowPage(number: number, original: Buffer, chainBytes: number): Buffer {
    const page = Buffer.alloc(original.length);
    original.copy(page, POINTER_BYTES, POINTER_BYTES, POINTER_BYTES + chainBytes);
    page.writeUInt32BE(this.#followChain(number, original), 0);
    return page;
  }

  /** Records the source of the next page in a chain, and returns its new number; 0 if there is no next page. */
  #followChain(number: number, original: Buffer): number {
    const restBytes = (this.#chainBytes[number] ?? 0) - (original.length - POINTER_BYTES);
    if (restBytes <= 0) return 0;
    const next = this.#after(number, 1);
    this.#sources[next] = original.readUInt32BE(0);
    this.#chainBytes[next] = restBytes;
    return next;
  }

  #after(number: number, count: number): number {
    const { lockPage } = this.#file;
    return number + count + (number < lockPage && number + count >= lockPage ? 1 : 0);
  }
}

/** Counts the pages of a tree, without its root. */
function pagesBelow(file: SqliteFile, number: number): number {
  const page = file.page(number);
  const { cells, children } = parseTreePage(page, number);
  let count = children.length;
  for (const at of children) count += pagesBelow(file, page.readUInt32BE(at));
  for (const { overflowBytes } of cells) count += file.chainLength(overflowBytes);
  return count;
}

function readingAhead(source: ByteSource): ByteSource {
  let window: Uint8Array = new Uint8Array();
  let windowAt = 0;
  return {
    length: source.length,
    subarray(start, end) {
      const windowEnd = windowAt + window.length;
      if (start < windowAt || end > windowEnd) {
        // Pages of other trees, or free pages, often lie between two leaves.
        const isSequential = start >= windowEnd && start - windowEnd < READ_AHEAD_BYTES / 4;
        window = source.subarray(start, isSequential ? start + READ_AHEAD_BYTES : end);
        windowAt = start;
      }
      return window.subarray(start - windowAt, end - windowAt);
    },
  };
}
