/**
 * The files of a state on disk. `pages` is an SQLite file, and `checksums` has four bytes for each page.
 * `checkpoint` is replaced atomically, and that commits a save. It holds a copy of every page that the save
 * overwrites afterwards, so a start can finish an interrupted save.
 */

import { closeSync, constants, fdatasyncSync, ftruncateSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { wholeOf } from '../../../base/byte-source.js';
import { REJOIN_CLUSTER, REPLACE_REPLICA } from '../../../base/text/damage-remedies.js';
import { damaged } from '../../../base/errors.js';
import { readCheckedFile, writeCheckedFile } from '../../../platform/files/atomic-file.js';
import { readAt, writeAt } from '../../../platform/files/file-bytes.js';
import { isBadSector } from '../../../platform/files/readable-bytes.js';
import { PAGE_BYTES } from './page-file.js';

/** The version of all three files. */
const FORMAT = 1;
const CHECKPOINT = 'checkpoint';
const SUM_BYTES = 4;
const LINE_FEED = 0x0a;

export interface DiskPlace {
  readonly folder: string;
  /** The identity that owns the state. */
  readonly member: string;
}

/** Pages in one buffer, by ascending number. */
interface PackedPages {
  readonly numbers: readonly number[];
  readonly bytes: Uint8Array;
}

export interface Checkpoint extends PackedPages {
  readonly head: Uint8Array;
  readonly pageCount: number;
}

interface Header extends Pick<Checkpoint, 'numbers' | 'pageCount'> {
  readonly format: number;
  readonly member: string;
  readonly headBytes: number;
}

export class DiskFiles {
  readonly #place: DiskPlace;
  readonly #pages: number;
  readonly #sums: number;

  constructor(place: DiskPlace) {
    const open = (name: string): number =>
      openSync(join(place.folder, name), constants.O_RDWR | constants.O_CREAT);
    this.#place = place;
    this.#pages = open('pages');
    this.#sums = open('checksums');
  }

  /** Finishes an interrupted save. Returns the last checkpoint, or null before the first save. */
  async recover(): Promise<Checkpoint | null> {
    const checkpoint = await this.#readCheckpoint();
    if (checkpoint !== null) await this.#apply(checkpoint);
    return checkpoint;
  }

  /** Reads and verifies consecutive pages. */
  read(first: number, count: number): Uint8Array {
    try {
      const bytes = readAt(this.#pages, first * PAGE_BYTES, count * PAGE_BYTES);
      const sums = readAt(this.#sums, first * SUM_BYTES, count * SUM_BYTES);
      if (bytes.length === count * PAGE_BYTES && sumsOf(first, bytes).equals(sums)) return bytes;
    } catch (error) {
      if (!isBadSector(error)) throw error;
    }
    const which = count === 1 ? `page ${first}` : `one of pages ${first} to ${first + count - 1}`;
    throw damaged({ what: `${which} is damaged` }, REJOIN_CLUSTER);
  }

  /** Saves all or nothing. `savedCount` is the number of pages at the previous checkpoint. */
  async save(changes: Checkpoint, savedCount: number): Promise<void> {
    const { numbers, bytes } = changes;
    const overwritten = numbers.filter((number) => number < savedCount);
    const split = overwritten.length * PAGE_BYTES;
    // The previous checkpoint does not use new pages, so they need no copy.
    this.#write({ numbers: numbers.slice(overwritten.length), bytes: bytes.subarray(split) });
    const checkpoint = { ...changes, numbers: overwritten, bytes: bytes.subarray(0, split) };
    await this.#commit(checkpoint);
    await this.#apply(checkpoint);
  }

  close(): void {
    closeSync(this.#pages);
    closeSync(this.#sums);
  }

  async #apply(checkpoint: Checkpoint): Promise<void> {
    ftruncateSync(this.#pages, checkpoint.pageCount * PAGE_BYTES);
    ftruncateSync(this.#sums, checkpoint.pageCount * SUM_BYTES);
    if (checkpoint.numbers.length === 0) return;
    this.#write(checkpoint);
    await this.#commit({ ...checkpoint, numbers: [], bytes: new Uint8Array() });
  }

  /** Writes pages in place and durably, each run of consecutive pages in one call. */
  #write({ numbers, bytes }: PackedPages): void {
    if (numbers.length === 0) return;
    let start = 0;
    for (const [index, number] of numbers.entries()) {
      if (numbers[index + 1] === number + 1) continue;
      const first = number - (index - start);
      const run = bytes.subarray(start * PAGE_BYTES, (index + 1) * PAGE_BYTES);
      writeAt(this.#pages, first * PAGE_BYTES, run);
      writeAt(this.#sums, first * SUM_BYTES, sumsOf(first, run));
      start = index + 1;
    }
    fdatasyncSync(this.#pages);
    fdatasyncSync(this.#sums);
  }

  #commit({ head, pageCount, numbers, bytes }: Checkpoint): Promise<void> {
    const { folder, member } = this.#place;
    const header: Header = { format: FORMAT, member, pageCount, headBytes: head.length, numbers };
    const line = Buffer.from(`${JSON.stringify(header)}\n`);
    return writeCheckedFile(join(folder, CHECKPOINT), CHECKPOINT, line, head, bytes);
  }

  async #readCheckpoint(): Promise<Checkpoint | null> {
    const content = await readCheckedFile(join(this.#place.folder, CHECKPOINT), CHECKPOINT);
    if (content.kind === 'absent') return null;
    if (content.kind === 'damaged') {
      throw damaged({ what: `the checkpoint is damaged (${content.reason})` }, REJOIN_CLUSTER);
    }
    const whole = wholeOf(content.bytes);
    const headAt = whole.indexOf(LINE_FEED) + 1;
    const line = new TextDecoder().decode(whole.subarray(0, headAt));
    const { format, member, pageCount, headBytes, numbers } = JSON.parse(line) as Header;
    if (format !== FORMAT) {
      throw new Error(`it has format ${format}, not format ${FORMAT}; upgrade hearsay to read it`);
    }
    if (member !== this.#place.member) {
      throw new Error(`it belongs to ${member}, not to ${this.#place.member}; ${REPLACE_REPLICA}`);
    }
    const pagesAt = headAt + headBytes;
    return {
      pageCount,
      numbers,
      head: whole.slice(headAt, pagesAt),
      bytes: whole.subarray(pagesAt),
    };
  }
}

/** A checksum starts from the page's number, which detects a page at the wrong position. */
function sumsOf(first: number, pages: Uint8Array): Buffer {
  const count = pages.length / PAGE_BYTES;
  const sums = Buffer.allocUnsafe(count * SUM_BYTES);
  for (let index = 0; index < count; index++) {
    const page = pages.subarray(index * PAGE_BYTES, (index + 1) * PAGE_BYTES);
    sums.writeUInt32BE(crc32(page, first + index), index * SUM_BYTES);
  }
  return sums;
}
