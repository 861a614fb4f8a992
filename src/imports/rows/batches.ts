/** Packs rows into updates. */

import { LIMITS } from '../../base/limits.js';

export interface Size {
  /** The length of the arguments as JSON. */
  readonly length: number;
  /** The most that the arguments and the recorded writes take together. */
  readonly bytes: number;
}

/** For the names of the tables, the result and the rest of the decision. */
const MARGIN = 4096;

export const fitsOneUpdate = ({ length, bytes }: Size): boolean =>
  length <= LIMITS.argumentBytes - MARGIN && bytes <= LIMITS.recordedBytes - MARGIN;

export function sumOf(sizes: readonly Size[]): Size {
  let [length, bytes] = [0, 0];
  for (const size of sizes) {
    length += size.length;
    bytes += size.bytes;
  }
  return { length, bytes };
}

/** Keeps the order, and splits no group. Each group must fit into one update. */
export function* batchesOf<Row extends Size>(groups: Iterable<readonly Row[]>): Generator<Row[]> {
  let batch: Row[] = [];
  let size = sumOf([]);
  for (const group of groups) {
    size = sumOf([size, ...group]);
    const isFull = batch.length + group.length > LIMITS.importRows || !fitsOneUpdate(size);
    if (isFull && batch.length > 0) {
      yield batch;
      batch = [];
      size = sumOf(group);
    }
    batch.push(...group);
  }
  if (batch.length > 0) yield batch;
}
