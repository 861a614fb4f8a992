/** Keeps the pages of scopes' indexes that were used last in memory, and all others in a spool (rule A46). */

import type { Spool } from '../../base/byte-source.js';
import { awaitingStorage } from '../environment/signals.js';

/** A page without entries counts as this many. */
const PAGE_ENTRIES = 4;

/** A spool is replaced once it has this much more than twice its current pages. */
const OUTDATED_BYTES = 4 * 1024 * 1024;

const [ENCODER, DECODER] = [new TextEncoder(), new TextDecoder()];

/** Only the cache changes these fields. No key or value has a line break. */
export interface Page {
  entries: Map<string, string> | null;
  /** The spool that has the page's current entries. */
  segment: Segment | null;
  start: number;
  end: number;
  usedIn: number;
  /** Called if the page's entries cannot be written, and are gone. */
  readonly onLost: (cause: unknown) => void;
}

interface Segment {
  readonly spool: Spool;
  readonly pages: Set<Page>;
  currentBytes: number;
}

export const newPage = (onLost: Page['onLost']): Page => ({
  entries: null,
  segment: null,
  start: 0,
  end: 0,
  usedIn: -1,
  onLost,
});

export class PageCache {
  readonly #newSpool: () => Spool;
  /** The pages in memory. The page that was used last comes last. */
  readonly #loaded = new Set<Page>();
  #entries = 0;
  /** Counts the calls of `trim`. */
  #round = 0;
  #segment: Segment | null = null;
  /** Its pages move to `#segment` one by one, so that no request copies them all. */
  #retiring: Segment | null = null;

  constructor(newSpool: () => Spool) {
    this.#newSpool = newSpool;
  }

  /** The result stays valid until the next `trim`. */
  read(page: Page): ReadonlyMap<string, string> {
    return this.#use(page);
  }

  set(page: Page, key: string, value: string | undefined): void {
    const entries = this.#use(page);
    const { size } = entries;
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
    this.#entries += entries.size - size;
    this.#leaveSegment(page);
  }

  free(page: Page): void {
    this.#unload(page);
    this.#leaveSegment(page);
  }

  /** Moves pages out of memory, until the rest has `entriesMax` entries at most. */
  trim(entriesMax: number): void {
    this.#round++;
    if (this.#entries <= entriesMax) return;
    for (const page of this.#loaded) {
      if (page.segment === null) this.#write(page, () => encode(page.entries ?? []));
      this.#unload(page);
      this.#retirePage();
      if (this.#entries <= entriesMax) return;
    }
  }

  /** No page may be used afterwards. */
  close(): void {
    awaitingStorage(() => {
      this.#segment?.spool.close();
      this.#retiring?.spool.close();
      this.#segment = this.#retiring = null;
    });
  }

  #use(page: Page): Map<string, string> {
    if (page.entries === null) {
      page.entries = page.segment === null ? new Map() : decode(storedBytesOf(page));
      this.#entries += page.entries.size + PAGE_ENTRIES;
      page.usedIn = -1;
    }
    if (page.usedIn !== this.#round) {
      page.usedIn = this.#round;
      this.#loaded.delete(page);
      this.#loaded.add(page);
    }
    return page.entries;
  }

  #unload(page: Page): void {
    if (this.#loaded.delete(page)) this.#entries -= (page.entries?.size ?? 0) + PAGE_ENTRIES;
    page.entries = null;
  }

  #write(page: Page, bytesOf: () => Uint8Array): void {
    const segment = (this.#segment ??= {
      spool: this.#newSpool(),
      pages: new Set(),
      currentBytes: 0,
    });
    try {
      const bytes = bytesOf();
      awaitingStorage(() => segment.spool.append(bytes));
      this.#leaveSegment(page);
      page.segment = segment;
      page.end = segment.spool.length;
      page.start = page.end - bytes.length;
      segment.pages.add(page);
      segment.currentBytes += bytes.length;
    } catch (cause) {
      this.free(page);
      page.onLost(cause);
    }
  }

  #leaveSegment(page: Page): void {
    const { segment } = page;
    if (segment === null) return;
    segment.pages.delete(page);
    segment.currentBytes -= page.end - page.start;
    page.segment = null;
  }

  /** A spool only grows, so changed pages leave outdated bytes behind. */
  #retirePage(): void {
    const [segment, retiring] = [this.#segment, this.#retiring];
    if (retiring === null) {
      if (segment === null || segment.spool.length <= 2 * segment.currentBytes + OUTDATED_BYTES)
        return;
      [this.#segment, this.#retiring] = [null, segment];
      return;
    }
    const [page] = retiring.pages;
    if (page !== undefined) return this.#write(page, () => storedBytesOf(page));
    this.#retiring = null;
    awaitingStorage(() => retiring.spool.close());
  }
}

const storedBytesOf = ({ segment, start, end }: Page): Uint8Array =>
  awaitingStorage(() => (segment as Segment).spool.subarray(start, end));

function encode(entries: Iterable<[string, string]>): Uint8Array {
  let text = '';
  for (const [key, value] of entries) text += `${key}\n${value}\n`;
  return ENCODER.encode(text);
}

function decode(bytes: Uint8Array): Map<string, string> {
  const lines = DECODER.decode(bytes).split('\n');
  const entries = new Map<string, string>();
  for (let at = 1; at < lines.length; at += 2)
    entries.set(lines[at - 1] as string, lines[at] as string);
  return entries;
}
