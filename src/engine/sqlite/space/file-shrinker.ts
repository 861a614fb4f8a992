/**
 * Shrinks an SQLite file in bounded steps: it merges sparse pages, moves used pages from the end into free pages,
 * and cuts the free end off.
 *
 * A pass walks every tree from its root, so it knows the pointer to each page that it moves. Between two steps it
 * keeps only its position. Updates in between can make it miss a page, which the next pass moves. Only pages that
 * SQLite's free list has at that moment are cut off.
 */

import type { ByteSource } from '../../../base/byte-source.js';
import {
  digitsFor,
  HEADER,
  POINTER_BYTES,
  parseTreePage,
  type Root,
  SqliteFile,
} from './file-format.js';
import { FreeList } from './free-list.js';
import { mergeChildren } from './page-merging.js';

/** The file under a connection. */
export interface EditableFile extends ByteSource {
  /** Overwrites whole pages. */
  write(offset: number, bytes: Uint8Array): void;
  truncate(length: number): void;
  /** Sets the function that is called before a range changes. */
  onChange(listener: (start: number, end: number) => void): void;
}

/** A step cuts off this many times the pages that it may read. */
const CUT_FACTOR = 16;

/** The index of a tree, and from there the index of each reference on the way to the next page. */
type Position = number[];

export class FileShrinker {
  readonly #pagesAStep: number;
  /** Null once the walk has ended, and only the cut remains. */
  #position: Position | null = [];

  constructor(pagesAStep: number) {
    this.#pagesAStep = pagesAStep;
  }

  /** No transaction may be open, and SQLite must reread the file afterwards. Returns false when a pass has ended. */
  step(bytes: EditableFile): boolean {
    if (bytes.length === 0) return false;
    const step = new Step(bytes, this.#pagesAStep);
    if (this.#position !== null) this.#position = step.walkFrom(this.#position);
    const hasCut = step.finish(this.#pagesAStep * CUT_FACTOR);
    if (this.#position !== null || hasCut) return true;
    this.#position = [];
    return false;
  }
}

class Step {
  readonly #bytes: EditableFile;
  readonly #file: SqliteFile;
  readonly #free: FreeList;
  /** The length of the file without free pages. */
  readonly #target: number;
  #pagesLeft: number;
  #hasMovedRoot = false;

  constructor(bytes: EditableFile, pages: number) {
    this.#bytes = bytes;
    this.#file = new SqliteFile(bytes);
    this.#free = new FreeList(this.#file);
    this.#target = this.#file.lengthFor(this.#file.usedCount);
    this.#pagesLeft = pages;
  }

  /** Returns the position for the next step, or null at the end. */
  walkFrom([firstTree = 0, ...path]: Position): Position | null {
    const pages = [1, ...this.#file.roots().map((root) => this.#moveRoot(root))];
    for (const [tree, page] of pages.entries()) {
      if (tree < firstTree) continue;
      const stopped = this.#walk(page, tree === firstTree ? path : []);
      if (stopped !== null) return [tree, ...stopped];
    }
    return null;
  }

  #walk(number: number, position: Position): Position | null {
    if (position.length === 0 && number !== 1) {
      mergeChildren(this.#file, number, {
        write: (merged, page) => this.#write(merged, page),
        free: (emptied) => this.#free.add(emptied),
      });
    }
    const [first = 0, ...path] = position;
    const page = Buffer.from(this.#file.page(number));
    const { cells, children } = parseTreePage(page, number);
    const chains = cells.flatMap(({ end, overflowBytes }) =>
      overflowBytes > 0 ? [end - POINTER_BYTES] : [],
    );
    for (const [index, at] of [...chains, ...children].entries()) {
      if (index < first) continue;
      const isResumed = index === first && path.length > 0;
      if (!isResumed && this.#pagesLeft-- <= 0) return [index];
      const referred = this.#follow(number, page, at);
      if (index < chains.length) this.#walkChain(referred);
      else {
        const stopped = this.#walk(referred, isResumed ? path : []);
        if (stopped !== null) return [index, ...stopped];
      }
    }
    return null;
  }

  /** Moves one value as a whole, which costs no more than the update that wrote the value. */
  #walkChain(first: number): void {
    for (let number = first; ; this.#pagesLeft--) {
      const page = Buffer.from(this.#file.page(number));
      if (page.readUInt32BE(0) === 0) return;
      number = this.#follow(number, page, 0);
    }
  }

  /** Returns the page that a pointer refers to, after moving that page if it is beyond the target. */
  #follow(number: number, page: Buffer, at: number): number {
    const before = page.readUInt32BE(at);
    const after = this.#move(before);
    if (after === before) return before;
    page.writeUInt32BE(after, at);
    this.#write(number, page);
    return after;
  }

  #moveRoot(root: Root): number {
    const number = this.#move(root.page);
    if (number === root.page) return number;
    this.#hasMovedRoot = true;
    for (const digit of digitsFor(root, number)) {
      const page = Buffer.from(this.#file.page(digit.page));
      page[digit.at] = digit.value;
      this.#write(digit.page, page);
    }
    return number;
  }

  #move(from: number): number {
    const to = from > this.#target ? this.#free.takeBelow(from) : null;
    if (to === null) return from;
    this.#write(to, this.#file.page(from));
    this.#free.add(from);
    return to;
  }

  /** Cuts off free pages, and stores the free list and the header. Returns whether the file is shorter. */
  finish(cutMost: number): boolean {
    const file = this.#file;
    const pageCount = this.#free.lengthAfterCut(cutMost);
    const { firstTrunk, freeCount } = this.#free.store(pageCount, (trunk, page) => {
      if (!page.equals(file.page(trunk))) this.#write(trunk, page);
    });
    const header = Buffer.from(file.page(1));
    const count = (at: number): number =>
      header.writeUInt32BE((header.readUInt32BE(at) + 1) >>> 0, at);
    header.writeUInt32BE(pageCount, HEADER.pageCount);
    header.writeUInt32BE(firstTrunk, HEADER.firstTrunk);
    header.writeUInt32BE(freeCount, HEADER.freeCount);
    // These counters make SQLite drop its cached pages, and compile its statements again.
    count(HEADER.changeCounter);
    header.writeUInt32BE(header.readUInt32BE(HEADER.changeCounter), HEADER.validFor);
    if (this.#hasMovedRoot) count(HEADER.schemaCookie);
    this.#write(1, header);
    if (pageCount === file.pageCount) return false;
    this.#bytes.truncate(pageCount * file.pageBytes);
    return true;
  }

  #write(number: number, page: Uint8Array): void {
    this.#bytes.write((number - 1) * this.#file.pageBytes, page);
  }
}
