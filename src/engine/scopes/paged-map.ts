/** A map of texts in up to 256 pages, of which an access needs only one in memory (rule A46). */

import { newPage, type Page, type PageCache } from './page-cache.js';

export const BUCKETS = 256;

/** The number of pages doubles once they have more entries on average. */
const PAGE_ENTRIES = 128;

export interface PagedMapInit {
  readonly cache: PageCache;
  /** Returns a whole number below `BUCKETS`. Each page has a range of buckets. */
  readonly bucketOf: (key: string) => number;
  readonly expectedSize: number;
  readonly onLost: Page['onLost'];
}

export class PagedMap {
  size = 0;
  readonly #init: PagedMapInit;
  #pages: readonly Page[];

  constructor(init: PagedMapInit) {
    this.#init = init;
    this.#pages = this.#pagesFor(init.expectedSize);
  }

  get(key: string): string | undefined {
    const { cache, bucketOf } = this.#init;
    return cache.read(this.#pageOf(bucketOf(key))).get(key);
  }

  /** Sets or removes a key, and returns its earlier value. */
  set(key: string, value: string | undefined): string | undefined {
    const { cache, bucketOf } = this.#init;
    const page = this.#pageOf(bucketOf(key));
    const earlier = cache.read(page).get(key);
    if (earlier === value) return earlier;
    cache.set(page, key, value);
    this.size += Number(earlier === undefined) - Number(value === undefined);
    const { length } = this.#pages;
    if (this.size > length * PAGE_ENTRIES && length < BUCKETS) this.#grow();
    return earlier;
  }

  /** Yields the keys of each page, from the page that has this bucket on. */
  *keysByPage(bucket = 0): Generator<string[]> {
    for (const page of this.#pages.slice(this.#indexOf(bucket)))
      yield [...this.#init.cache.read(page).keys()];
  }

  keysIn(bucket: number): string[] {
    const { cache, bucketOf } = this.#init;
    const keys = [...cache.read(this.#pageOf(bucket)).keys()];
    return this.#pages.length === BUCKETS ? keys : keys.filter((key) => bucketOf(key) === bucket);
  }

  free(): void {
    for (const page of this.#pages) this.#init.cache.free(page);
  }

  #indexOf(bucket: number): number {
    return Math.floor((bucket * this.#pages.length) / BUCKETS);
  }

  #pageOf(bucket: number): Page {
    return this.#pages[this.#indexOf(bucket)] as Page;
  }

  #pagesFor(size: number): Page[] {
    let length = 1;
    while (size > length * PAGE_ENTRIES && length < BUCKETS) length *= 2;
    return Array.from({ length }, () => newPage(this.#init.onLost));
  }

  #grow(): void {
    const { cache, bucketOf } = this.#init;
    const earlier = this.#pages;
    this.#pages = this.#pagesFor(this.size);
    for (const page of earlier) {
      for (const [key, value] of cache.read(page))
        cache.set(this.#pageOf(bucketOf(key)), key, value);
      cache.free(page);
    }
  }
}
