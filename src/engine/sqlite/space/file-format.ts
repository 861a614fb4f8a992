/** Reads the structure of an SQLite file (https://sqlite.org/fileformat.html). Pages count from 1, as in SQLite. */

import { assert } from '../../../base/assert.js';
import type { ByteSource } from '../../../base/byte-source.js';

/** Offsets in the header of the file, which is the beginning of page 1. */
export const HEADER = {
  pageSize: 16,
  reservedBytes: 20,
  changeCounter: 24,
  pageCount: 28,
  firstTrunk: 32,
  freeCount: 36,
  schemaCookie: 40,
  autoVacuum: 52,
  validFor: 92,
  end: 100,
} as const;

export const [INDEX_INTERIOR, TABLE_INTERIOR, INDEX_LEAF, TABLE_LEAF] = [2, 5, 10, 13];
/** Distinguishes the type of a leaf from that of an interior page. */
export const LEAF_FLAG = 8;
export const POINTER_BYTES = 4;
/** SQLite never uses the page at this offset. */
const LOCK_OFFSET = 2 ** 30;

export const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, length);

export interface Cell {
  readonly start: number;
  readonly end: number;
  readonly payloadAt: number;
  /** The bytes of the payload on overflow pages. If there are any, the cell ends with the first page's number. */
  readonly overflowBytes: number;
}

export interface TreePage {
  /** The end of the page's header and of its list of cells. */
  readonly usedUpTo: number;
  readonly cells: readonly Cell[];
  /** The offsets of the children's numbers, in key order. */
  readonly children: readonly number[];
}

/** A table or index. */
export interface Root {
  readonly page: number;
  readonly table: string;
  /** Locates each byte of `page` in the schema, the most significant first. */
  readonly digits: readonly { readonly page: number; readonly at: number }[];
}

export class SqliteFile {
  readonly #bytes: ByteSource;
  readonly pageBytes: number;
  readonly pageCount: number;
  readonly freeCount: number;
  readonly lockPage: number;

  /** `bytes` must not be empty. */
  constructor(bytes: ByteSource) {
    const header = bufferOf(bytes.subarray(0, HEADER.end));
    const size = header.readUInt16BE(HEADER.pageSize);
    assert(
      header[HEADER.reservedBytes] === 0 && header.readUInt32BE(HEADER.autoVacuum) === 0,
      'the database has neither reserved bytes nor pointer maps',
    );
    this.#bytes = bytes;
    this.pageBytes = size === 1 ? 65_536 : size;
    this.pageCount = header.readUInt32BE(HEADER.pageCount);
    this.freeCount = header.readUInt32BE(HEADER.freeCount);
    this.lockPage = LOCK_OFFSET / this.pageBytes + 1;
  }

  /** The pages of tables and indexes. */
  get usedCount(): number {
    return this.pageCount - this.freeCount - (this.pageCount >= this.lockPage ? 1 : 0);
  }

  /** The length in pages of a file that has `count` used pages and no free page. */
  lengthFor(count: number): number {
    return count >= this.lockPage ? count + 1 : count;
  }

  /** The caller must not change the result, which is valid until the page is written. */
  page(number: number): Buffer {
    assert(number >= 1 && number <= this.pageCount, 'the database refers only to its own pages');
    return bufferOf(this.#bytes.subarray((number - 1) * this.pageBytes, number * this.pageBytes));
  }

  /** The number of overflow pages that hold `bytes`. */
  chainLength(bytes: number): number {
    return Math.ceil(bytes / (this.pageBytes - POINTER_BYTES));
  }

  /** Lists every table and index except the schema itself, in the order of their creation. */
  roots(): Root[] {
    const roots: Root[] = [];
    const visit = (number: number): void => {
      const page = this.page(number);
      const { cells, children } = parseTreePage(page, number);
      for (const at of children) visit(page.readUInt32BE(at));
      if (children.length === 0) roots.push(...cells.map((cell) => this.#rootIn(number, cell)));
    };
    visit(1);
    return roots.filter(({ page }) => page > 0);
  }

  /** Reads a row of sqlite_schema, whose columns are type, name, tbl_name, rootpage and sql. */
  #rootIn(number: number, { payloadAt, end, overflowBytes }: Cell): Root {
    const first = this.page(number);
    const localEnd = overflowBytes > 0 ? end - POINTER_BYTES : end;
    const parts = [{ page: number, at: payloadAt, bytes: first.subarray(payloadAt, localEnd) }];
    for (let next = overflowBytes > 0 ? first.readUInt32BE(localEnd) : 0; next !== 0;) {
      const page = this.page(next);
      parts.push({ page: next, at: POINTER_BYTES, bytes: page.subarray(POINTER_BYTES) });
      next = page.readUInt32BE(0);
    }
    const record = Buffer.concat(parts.map(({ bytes }) => bytes));
    const reader = new Varints(record, 0);
    const textLength = (): number => (reader.next() - 13) / 2;
    const tableAt = reader.next() + textLength() + textLength();
    const rootAt = tableAt + textLength();
    // The types 1 to 4 are integers of so many bytes, and 5 has six. Views and triggers have the constant 0.
    const type = reader.next();
    const width = type <= 4 ? type : type === 5 ? 6 : 0;
    const locate = (offset: number): Root['digits'][number] => {
      let rest = offset;
      for (const { page, at, bytes } of parts) {
        if (rest < bytes.length) return { page, at: at + rest };
        rest -= bytes.length;
      }
      throw new Error('a row of sqlite_schema is cut off');
    };
    return {
      page: width === 0 ? 0 : record.readUIntBE(rootAt, width),
      table: record.toString('utf8', tableAt, rootAt),
      digits: Array.from({ length: width }, (_, index) => locate(rootAt + index)),
    };
  }
}

/** Returns the bytes that give a root a lower number. */
export const digitsFor = ({ digits }: Root, number: number) =>
  digits.map((digit, index) => ({
    ...digit,
    value: Math.floor(number / 256 ** (digits.length - 1 - index)) % 256,
  }));

export function parseTreePage(page: Buffer, number: number): TreePage {
  const headerAt = number === 1 ? HEADER.end : 0;
  const type = page.readUInt8(headerAt);
  const isLeaf = type === INDEX_LEAF || type === TABLE_LEAF;
  assert(
    isLeaf || type === INDEX_INTERIOR || type === TABLE_INTERIOR,
    'a table or index refers only to pages of a tree',
  );
  const listAt = headerAt + (isLeaf ? 8 : 12);
  const usedUpTo = listAt + 2 * page.readUInt16BE(headerAt + 3);
  const cells: Cell[] = [];
  for (let at = listAt; at < usedUpTo; at += 2)
    cells.push(parseCell(page, type, page.readUInt16BE(at)));
  const children = isLeaf ? [] : [...cells.map(({ start }) => start), headerAt + 8];
  return { usedUpTo, cells, children };
}

function parseCell(page: Buffer, type: number, start: number): Cell {
  const reader = new Varints(page, type & LEAF_FLAG ? start : start + POINTER_BYTES);
  const payloadBytes = type === TABLE_INTERIOR ? 0 : reader.next();
  // Skips the row id.
  if (type === TABLE_INTERIOR || type === TABLE_LEAF) reader.next();
  const payloadAt = reader.at;
  const size = page.length;
  const most = type === TABLE_LEAF ? size - 35 : Math.floor(((size - 12) * 64) / 255) - 23;
  if (payloadBytes <= most)
    return { start, payloadAt, end: payloadAt + payloadBytes, overflowBytes: 0 };
  const least = Math.floor(((size - 12) * 32) / 255) - 23;
  const filling = least + ((payloadBytes - least) % (size - POINTER_BYTES));
  const local = filling <= most ? filling : least;
  const end = payloadAt + local + POINTER_BYTES;
  return { start, payloadAt, end, overflowBytes: payloadBytes - local };
}

/** Copies a page of a tree without the content of its free space, which may hold deleted values. */
export function scrubbed(page: Buffer, number: number, { usedUpTo, cells }: TreePage): Buffer {
  const copy = Buffer.alloc(page.length);
  page.copy(copy, 0, 0, usedUpTo);
  for (const { start, end } of cells) page.copy(copy, start, start, end);
  // Each free block begins with the offset of the next one, and with its own size.
  const first = page.readUInt16BE((number === 1 ? HEADER.end : 0) + 1);
  for (let at = first; at !== 0; at = page.readUInt16BE(at)) page.copy(copy, at, at, at + 4);
  return copy;
}

/** Returns the leaf without cells that can replace the root of a tree. */
export function emptyRoot(root: Buffer): Buffer {
  const page = Buffer.alloc(root.length);
  page.writeUInt8(root.readUInt8(0) | LEAF_FLAG, 0);
  page.writeUInt16BE(root.length % 65_536, 5);
  return page;
}

/** Reads SQLite's variable-length integers. Row ids beyond 2^53 are inexact, and only ever skipped. */
class Varints {
  readonly #bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  next(): number {
    let value = 0;
    for (let count = 0; count < 8; count++) {
      const byte = this.#bytes.readUInt8(this.at++);
      value = value * 128 + (byte & 127);
      if (byte < 128) return value;
    }
    return value * 256 + this.#bytes.readUInt8(this.at++);
  }
}
