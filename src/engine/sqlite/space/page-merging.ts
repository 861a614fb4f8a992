/**
 * Merges sparse pages of a tree. SQLite does so after a delete, but not after an update that shortens a row, such as
 * one that leaves a tombstone.
 */

import {
  INDEX_INTERIOR,
  INDEX_LEAF,
  LEAF_FLAG,
  POINTER_BYTES,
  parseTreePage,
  type SqliteFile,
  TABLE_INTERIOR,
  TABLE_LEAF,
} from './file-format.js';

/** A merged page keeps some room, so that the next insert does not split it. */
const MERGED_FILL = 0.9;
const CELL_BYTES_MIN = 4;
const SAMPLES = 32;
/** Spreads the samples without following a regular pattern of pages. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

interface Node {
  readonly number: number;
  readonly type: number;
  /** In an interior page, each cell begins with the number of a child. */
  readonly cells: readonly Buffer[];
  /** The number of the last child, as bytes; empty in a leaf. */
  readonly last: Buffer;
}

export interface PageEditor {
  write(number: number, page: Uint8Array): void;
  free(number: number): void;
}

/** Merges neighbouring children of a page, which must not be page 1. The order of all cells stays the same. */
export function mergeChildren(file: SqliteFile, number: number, editor: PageEditor): void {
  const parent = nodeOf(file, number);
  if (parent.type & LEAF_FLAG) return;
  const childAt = (index: number): Node =>
    nodeOf(file, (parent.cells[index] ?? parent.last).readUInt32BE(0));
  const cells: Buffer[] = [];
  const merged = new Map<number, Node>();
  let left = childAt(0);
  for (const [index, divider] of parent.cells.entries()) {
    const right = childAt(index + 1);
    const key = divider.subarray(POINTER_BYTES);
    const both = joined(left, key, right);
    // An interior page needs at least one cell.
    const isNeeded = cells.length === 0 && index === parent.cells.length - 1;
    if (isNeeded || bytesOf(both) > file.pageBytes * MERGED_FILL) {
      cells.push(Buffer.concat([pointerTo(left), key]));
      left = right;
    } else {
      editor.free(right.number);
      merged.set(both.number, both);
      left = both;
    }
  }
  if (merged.size === 0) return;
  // The cells are views of the file, so all pages are built before one is written.
  const nodes = [...merged.values(), { ...parent, cells, last: pointerTo(left) }];
  const pages = nodes.map((node) => [node.number, pageOf(node, file.pageBytes)] as const);
  for (const [changed, page] of pages) editor.write(changed, page);
}

/** Estimates the share of the file that merging would free, from a fixed sample of pages. */
export function sparseShare(file: SqliteFile): number {
  let share = 0;
  for (let sample = 1; sample <= SAMPLES; sample++) {
    const number = 2 + Math.floor(((sample * GOLDEN_RATIO) % 1) * (file.pageCount - 1));
    const fill = number > file.pageCount ? 1 : fillOf(file.page(number));
    if (fill < MERGED_FILL / 2) share += (1 - fill) / SAMPLES;
  }
  return share;
}

/** Any other page counts as full. A free page may have any content, so this trusts no offset. */
function fillOf(page: Buffer): number {
  if (![INDEX_INTERIOR, TABLE_INTERIOR, INDEX_LEAF, TABLE_LEAF].includes(page.readUInt8(0)))
    return 1;
  let freeBytes = Math.max(page.readUInt16BE(5) - 2 * page.readUInt16BE(3), 0);
  for (let [before, at] = [0, page.readUInt16BE(1)]; at > before && at + 4 <= page.length;) {
    freeBytes += page.readUInt16BE(at + 2);
    [before, at] = [at, page.readUInt16BE(at)];
  }
  return Math.max(1 - freeBytes / page.length, 0);
}

function nodeOf(file: SqliteFile, number: number): Node {
  const page = file.page(number);
  const type = page.readUInt8(0);
  const cells = parseTreePage(page, number).cells.map(({ start, end }) =>
    page.subarray(start, end),
  );
  return { number, type, cells, last: page.subarray(8, type & LEAF_FLAG ? 8 : 12) };
}

/** The parent's key between two pages is a row of its own in an index, but only a bound between a table's leaves. */
function joined(left: Node, key: Buffer, right: Node): Node {
  const between = left.type === TABLE_LEAF ? [] : [Buffer.concat([left.last, key])];
  return { ...left, cells: [...left.cells, ...between, ...right.cells], last: right.last };
}

function pointerTo({ number }: Node): Buffer {
  const pointer = Buffer.alloc(POINTER_BYTES);
  pointer.writeUInt32BE(number);
  return pointer;
}

const roomFor = (cell: Buffer): number => Math.max(cell.length, CELL_BYTES_MIN);

const bytesOf = ({ cells, last }: Node): number =>
  cells.reduce((sum, cell) => sum + 2 + roomFor(cell), 8 + last.length);

function pageOf({ type, cells, last }: Node, pageBytes: number): Buffer {
  const page = Buffer.alloc(pageBytes);
  let start = pageBytes;
  for (const [index, cell] of cells.entries()) {
    start -= roomFor(cell);
    page.set(cell, start);
    page.writeUInt16BE(start, 8 + last.length + 2 * index);
  }
  page.writeUInt8(type, 0);
  page.writeUInt16BE(cells.length, 3);
  page.writeUInt16BE(start, 5);
  page.set(last, 8);
  return page;
}
