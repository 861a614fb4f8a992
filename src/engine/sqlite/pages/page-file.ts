/**
 * A database file for SQLite, backed by a PageStore. Reads and writes continue during a save. A read tries the
 * written pages, the pages being saved, the cache and the store, in that order.
 */

import { assert } from '../../../base/assert.js';
import type { ByteSource } from '../../../base/byte-source.js';

/** SQLite's default since 2016. All snapshots use this page size. */
export const PAGE_BYTES = 4096;

/** Pages fetched together in a sequential read, since the round trip dominates the cost. */
const READ_AHEAD = 32;

/** The cache of saved pages, in addition to SQLite's own: 32 MB. */
const CLEAN_PAGES = 8192;
/** Pages leave the cache in batches, because each new iterator of a Map first skips the deleted entries. */
const EVICTED_PAGES = 256;

type Pages = ReadonlyMap<number, Uint8Array>;
type PageReader = Pick<PageStore, 'read' | 'readScattered'>;

/** The file as it was at one instant, until it is saved or replaced. */
export interface Frozen {
  readonly pages: Pages;
  readonly pageCount: number;
}

export class PageFile {
  readonly #store: PageReader;
  #pageCount: number;
  #written = new Map<number, Uint8Array>();
  /** The newest first. */
  #frozen: readonly Frozen[] = [];
  /** Where the last trip to the store ended. */
  #readUpTo = 0;
  #frozenPages = 0;
  #cutPages = 0;
  /** Cached pages of the store, least recently used first. */
  readonly #clean = new Map<number, Uint8Array>();
  /** Called with the number of a page that is about to be overwritten or cut off. */
  readonly beforeChange = new Set<(number: number) => void>();

  constructor(store: PageReader, pageCount: number) {
    this.#store = store;
    this.#pageCount = pageCount;
  }

  get size(): number {
    return this.#pageCount * PAGE_BYTES;
  }

  /** Bytes that were written since the last `freeze`. */
  get writtenBytes(): number {
    return this.#written.size * PAGE_BYTES;
  }

  /** Bytes that were cut off since the last `freeze`. */
  get cutBytes(): number {
    return this.#cutPages * PAGE_BYTES;
  }

  /** Bytes that are frozen but not yet saved. */
  get frozenBytes(): number {
    return this.#frozenPages * PAGE_BYTES;
  }

  /** Copies bytes from `offset` into `target`, and returns their number. */
  read(offset: number, target: Uint8Array): number {
    const end = Math.min(offset + target.length, this.size);
    let at = offset;
    while (at < end) {
      const inPage = at % PAGE_BYTES;
      const length = Math.min(PAGE_BYTES - inPage, end - at);
      const page = this.page(Math.floor(at / PAGE_BYTES));
      target.set(page.subarray(inPage, inPage + length), at - offset);
      at += length;
    }
    return Math.max(end - offset, 0);
  }

  /** Accepts only whole pages, which is all that SQLite writes. */
  write(offset: number, bytes: Uint8Array): void {
    if (offset % PAGE_BYTES !== 0 || bytes.length % PAGE_BYTES !== 0) {
      throw new Error(`not a database with pages of ${PAGE_BYTES} bytes`);
    }
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
      this.#writePage((offset + at) / PAGE_BYTES, bytes.subarray(at, at + PAGE_BYTES));
    }
  }

  #writePage(number: number, bytes: Uint8Array): void {
    for (const preserve of this.beforeChange) preserve(number);
    // SQLite skips free pages at the end. Zero them, since the store may hold older content.
    while (this.#pageCount < number) {
      this.#written.set(this.#pageCount, new Uint8Array(PAGE_BYTES));
      this.#pageCount += 1;
    }
    const before = this.#written.get(number);
    if (before === undefined) this.#written.set(number, new Uint8Array(bytes));
    else before.set(bytes);
    this.#clean.delete(number);
    this.#pageCount = Math.max(this.#pageCount, number + 1);
  }

  truncate(size: number): void {
    const pageCount = Math.ceil(size / PAGE_BYTES);
    for (const preserve of this.beforeChange) {
      for (let number = pageCount; number < this.#pageCount; number++) preserve(number);
    }
    this.#cutPages += Math.max(this.#pageCount - pageCount, 0);
    this.#pageCount = pageCount;
    for (const number of this.#written.keys()) {
      if (number >= this.#pageCount) this.#written.delete(number);
    }
  }

  /** Captures the file's current content. Later writes do not change the result. */
  freeze(): Frozen {
    const frozen = { pages: this.#written, pageCount: this.#pageCount };
    this.#written = new Map();
    this.#cutPages = 0;
    this.#frozen = [frozen, ...this.#frozen];
    this.#frozenPages += frozen.pages.size;
    return frozen;
  }

  /** Moves saved pages to the cache. Saves must finish in the order of `freeze`. */
  onSaved(frozen: Frozen): void {
    const place = this.#frozen.indexOf(frozen);
    assert(place === this.#frozen.length - 1, 'what was frozen is saved in its order');
    this.#frozen = this.#frozen.slice(0, place);
    this.#frozenPages -= frozen.pages.size;
    for (const [number, page] of frozen.pages) {
      const isCurrent =
        !this.#written.has(number) && this.#frozen.every((each) => !each.pages.has(number));
      if (isCurrent && number < this.#pageCount) this.#keep(number, page);
    }
  }

  /** Copies many pages without displacing the cache. Pages beyond the end are zeros. */
  copyOfPages(first: number, count: number): Uint8Array {
    const bytes = new Uint8Array(count * PAGE_BYTES);
    const end = Math.min(first + count, this.#pageCount);
    for (let number = first; number < end;) {
      const unsaved = this.#unsaved(number);
      for (const page of unsaved === undefined
        ? this.#readSaved(number, end - number)
        : [unsaved]) {
        bytes.set(page, (number++ - first) * PAGE_BYTES);
      }
    }
    return bytes;
  }

  /** Copies pages by number, in one trip to the store and without displacing the cache. */
  copyOfScattered(numbers: readonly number[]): Map<number, Uint8Array> {
    const pages = new Map<number, Uint8Array>();
    for (const number of numbers) {
      const unsaved = this.#unsaved(number);
      if (unsaved !== undefined) pages.set(number, new Uint8Array(unsaved));
    }
    const saved = numbers.filter((number) => !pages.has(number)).sort((one, other) => one - other);
    if (saved.length === 0) return pages;
    const found =
      this.#store.readScattered?.(saved) ?? saved.flatMap((number) => this.#store.read(number, 1));
    for (const [index, number] of saved.entries()) {
      const page = found[index];
      assert(page !== undefined, `a page of ${this.#pageCount} is missing in the store`);
      pages.set(number, page);
    }
    return pages;
  }

  /** The result is valid until the next write. */
  page(number: number): Uint8Array {
    const unsaved = this.#unsaved(number);
    if (unsaved !== undefined) return unsaved;
    const kept = this.#clean.get(number);
    if (kept !== undefined) {
      this.#keep(number, kept);
      return kept;
    }
    const pages = this.#readSaved(number, number === this.#readUpTo ? READ_AHEAD : 1);
    this.#readUpTo = number + pages.length;
    // A cached page must not keep the buffer of its neighbours alive.
    for (const [index, page] of pages.entries()) {
      this.#keep(number + index, page.buffer.byteLength > PAGE_BYTES ? new Uint8Array(page) : page);
    }
    return pages[0];
  }

  /** Stops before the first unsaved page, which the store may be overwriting. */
  #readSaved(first: number, most: number): readonly [Uint8Array, ...Uint8Array[]] {
    const limit = Math.min(first + most, this.#pageCount);
    let end = first + 1;
    while (end < limit && this.#unsaved(end) === undefined) end++;
    const [page, ...rest] = this.#store.read(first, end - first);
    assert(page !== undefined, `page ${first} of ${this.#pageCount} is missing in the store`);
    return [page, ...rest];
  }

  #unsaved(number: number): Uint8Array | undefined {
    const written = this.#written.get(number);
    if (written !== undefined) return written;
    for (const { pages } of this.#frozen) {
      const page = pages.get(number);
      if (page !== undefined) return page;
    }
    return undefined;
  }

  #keep(number: number, page: Uint8Array): void {
    this.#clean.delete(number);
    this.#clean.set(number, page);
    if (this.#clean.size <= CLEAN_PAGES) return;
    for (const oldest of this.#clean.keys()) {
      this.#clean.delete(oldest);
      if (this.#clean.size <= CLEAN_PAGES - EVICTED_PAGES) return;
    }
  }
}

/** Returns a file that reads `image` on demand. Writes stay in memory. */
export function fileOn(image: ByteSource): PageFile {
  const read = (first: number, count: number): Uint8Array[] =>
    pagesIn(image.subarray(first * PAGE_BYTES, (first + count) * PAGE_BYTES));
  return new PageFile({ read }, Math.ceil(image.length / PAGE_BYTES));
}

/** What has changed since the last save. */
export interface PageChanges {
  readonly head: Uint8Array;
  /** By page number, from 0. */
  readonly pages: ReadonlyMap<number, Uint8Array>;
  /** The state's current length. Pages beyond it are deleted. */
  readonly pageCount: number;
}

/** Empties a store. An empty head also marks a state that has not been copied completely. */
export const NO_STATE: PageChanges = { head: new Uint8Array(), pages: new Map(), pageCount: 0 };

/** Returns null unless the store has a complete state. */
export const headOf = ({ head }: PageStore): Uint8Array | null =>
  head?.length === 0 ? null : head;

export function pagesIn(bytes: Uint8Array): Uint8Array[] {
  if (bytes.length % PAGE_BYTES !== 0)
    throw new Error(`not a database with pages of ${PAGE_BYTES} bytes`);
  const pages: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += PAGE_BYTES)
    pages.push(bytes.subarray(at, at + PAGE_BYTES));
  return pages;
}

export interface PageStore {
  /** Names the store in messages. */
  readonly where: string;
  /**
   * The replica's metadata, such as the executed updates, saved atomically with the pages. Null before the first
   * save.
   */
  readonly head: Uint8Array | null;
  readonly pageCount: number;
  /** Returns up to `count` saved pages, starting at `first`. Blocks the process. */
  read(first: number, count: number): readonly Uint8Array[];
  /** Like `read`, for ascending page numbers in one round trip. @default one `read` for each page */
  readScattered?(numbers: readonly number[]): readonly Uint8Array[];
  /** All or nothing; durable once the promise resolves. One at a time. */
  save(changes: PageChanges): Promise<void>;
  /** Blocks the process until the save in progress, if any, has ended. */
  wait(): void;
  close(): void;
}
