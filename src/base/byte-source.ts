/** Handles states and snapshots that may not fit into memory, piece by piece. */

import { isBytes } from './any-realm.js';

/** Immutable bytes that are read on demand. A Uint8Array is the simplest source. */
export interface ByteSource {
  readonly length: number;
  /** Returns a range, cut off at `length`. The caller must not change the result. */
  subarray(start: number, end: number): Uint8Array;
}

/** A source that occupies memory or disk until it is closed. */
export interface HeldBytes extends ByteSource {
  close(): void;
}

/** Temporary storage that grows at its end. */
export interface Spool extends HeldBytes {
  append(bytes: Uint8Array): void;
}

/** Reading, summing or copying one piece takes about a millisecond. */
const PIECE_BYTES = 1024 * 1024;

export const wholeOf = (source: ByteSource): Uint8Array => source.subarray(0, source.length);

export function* piecesOf(sources: Iterable<ByteSource>): Generator<Uint8Array> {
  for (const source of sources) {
    for (let at = 0; at < source.length; at += PIECE_BYTES) {
      yield source.subarray(at, at + PIECE_BYTES);
    }
  }
}

/** Narrows a source without reading it. */
export function rangeOf(source: ByteSource, from: number, to = source.length): ByteSource {
  if (isBytes(source)) return source.subarray(from, to);
  return {
    length: to - from,
    subarray: (start, end) => source.subarray(from + start, Math.min(from + end, to)),
  };
}

/** Joins sources without reading them. */
export function concatenated(parts: readonly ByteSource[]): ByteSource {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return {
    length,
    subarray(start, end) {
      const pieces: Uint8Array[] = [];
      let offset = 0;
      for (const part of parts) {
        const [from, to] = [Math.max(start - offset, 0), Math.min(end - offset, part.length)];
        if (from < to) pieces.push(part.subarray(from, to));
        offset += part.length;
      }
      return joined(pieces);
    },
  };
}

/** Copies the pieces into one array, unless there is only one. */
export function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const [first] = pieces;
  if (first !== undefined && pieces.length === 1) return first;
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}

/** Receives a line such as `3.0 of 12.0 MB`. */
export type OnProgress = (words: string) => void;

export const describeProgress = (done: number, total: number): string =>
  `${(done / 1e6).toFixed(1)} of ${(total / 1e6).toFixed(1)} MB`;

/** Reports the end of each range that is read. */
export const withProgress = (source: ByteSource, onProgress: OnProgress): ByteSource => ({
  length: source.length,
  subarray(start, end) {
    onProgress(describeProgress(Math.min(end, source.length), source.length));
    return source.subarray(start, end);
  },
});

export class MemorySpool implements Spool {
  #pieces: Uint8Array[] = [];
  length = 0;

  append(bytes: Uint8Array): void {
    this.#pieces.push(new Uint8Array(bytes));
    this.length += bytes.length;
  }

  subarray(start: number, end: number): Uint8Array {
    return concatenated(this.#pieces).subarray(start, end);
  }

  close(): void {
    this.#pieces = [];
  }
}
