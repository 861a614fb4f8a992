/**
 * A state that begins as a read-only image, for one process to change. Changed pages go to a sparse file without a
 * name, so the image is not copied, and not even a crash leaves data behind.
 */

import { randomUUID } from 'node:crypto';
import { closeSync, openSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { ByteSource } from '../../../base/byte-source.js';
import { FatalError } from '../../../base/errors.js';
import { readAt, writeAt } from '../../../platform/files/file-bytes.js';
import { reasonOf } from '../../../platform/files/remedies.js';
import { type Frozen, PAGE_BYTES, type PageChanges, type PageStore, pagesIn } from './page-file.js';

export class ScratchStore implements PageStore {
  readonly #image: ByteSource;
  /** 1 for each page of the image that the file replaces. */
  readonly #isChanged: Uint8Array;
  #file: number | null = null;
  readonly where: string;
  /** Any head that is not empty marks a complete state. */
  readonly head = Uint8Array.of(1);
  pageCount: number;

  constructor(image: ByteSource, folder: string) {
    this.#image = image;
    this.where = folder;
    this.pageCount = Math.ceil(image.length / PAGE_BYTES);
    this.#isChanged = new Uint8Array(this.pageCount);
  }

  read(first: number, count: number): readonly Uint8Array[] {
    const isInImage = (number: number): boolean => this.#isChanged[number] === 0;
    let end = first + 1;
    while (end < first + count && isInImage(end) === isInImage(first)) end++;
    const [from, to] = [first * PAGE_BYTES, end * PAGE_BYTES];
    return this.#attempt('read', () =>
      pagesIn(
        isInImage(first) ? this.#image.subarray(from, to) : readAt(this.#open(), from, to - from),
      ),
    );
  }

  async save(changes: PageChanges): Promise<void> {
    this.write(changes);
  }

  write({ pages, pageCount }: Frozen): void {
    this.#attempt('write', () => {
      for (const [number, page] of pages) {
        writeAt(this.#open(), number * PAGE_BYTES, page);
        if (number < this.#isChanged.length) this.#isChanged[number] = 1;
      }
    });
    this.pageCount = pageCount;
  }

  /** A save has ended when it returns. */
  wait(): void {}

  close(): void {
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }

  #open(): number {
    if (this.#file !== null) return this.#file;
    const path = join(this.where, `hearsay-${randomUUID()}.unfinished`);
    this.#file = openSync(path, 'wx+', 0o600);
    unlinkSync(path);
    return this.#file;
  }

  /** Any error but FatalError would pass for a failure of the update that needs the page. */
  #attempt<Result>(verb: string, work: () => Result): Result {
    try {
      return work();
    } catch (cause) {
      const message = `cannot ${verb} a temporary state in ${this.where}: ${reasonOf(cause)}`;
      throw new FatalError(message, { cause });
    }
  }
}
