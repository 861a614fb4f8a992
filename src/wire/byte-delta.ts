/**
 * Describes bytes by their difference from similar bytes, the base (src/wire/DESIGN.md, "Deltas").
 * zlib with a dictionary could do this too, but it sets up 256 KiB of state for each call.
 */

import { malformed, tooLarge } from './unpack.js';

/** A step is the LEB128 number `4 * count + operation`. */
const COPY = 0;
const REPLACE = 1;
const SEEK = 2;
const END = 3;

/** Shorter matches would cost more than they save. */
const LEAST_COPY = 3;
const LEAST_COPY_AFTER_SEEK = 6;

const HASH_BITS = 11;
/** For the hash of four bytes, their first offset in the current base. */
const offsets = new Uint32Array(1 << HASH_BITS);

function hashAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let index = at; index < at + 4; index++) word = (word << 8) | (bytes[index] ?? 0);
  return Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS);
}

function indexBase(base: Uint8Array): void {
  offsets.fill(0);
  for (let at = base.length - LEAST_COPY_AFTER_SEEK; at >= 0; at--) offsets[hashAt(base, at)] = at;
}

function matchLength(base: Uint8Array, from: number, bytes: Uint8Array, at: number): number {
  const most = Math.min(base.length - from, bytes.length - at);
  let length = 0;
  while (length < most && base[from + length] === bytes[at + length]) length++;
  return length;
}

function addStep(delta: number[], operation: number, count: number): void {
  let rest = 4 * count + operation;
  for (; rest >= 0x80; rest >>= 7) delta.push((rest & 0x7f) | 0x80);
  delta.push(rest);
}

/** Appends to `delta` the steps that build `bytes` from `base`. */
export function writeDelta(delta: number[], base: Uint8Array, bytes: Uint8Array): void {
  let at = 0;
  let cursor = 0;
  let unmatched = 0;
  let isIndexed = false;
  const replace = (): void => {
    if (unmatched > 0) addStep(delta, REPLACE, unmatched);
    for (; unmatched > 0; unmatched--) delta.push(bytes[at - unmatched] ?? 0);
  };
  while (at < bytes.length) {
    let from = cursor;
    let length = matchLength(base, from, bytes, at);
    // Most changes replace a few bytes of a number, and need no search.
    if (length < LEAST_COPY && unmatched > LEAST_COPY) {
      if (!isIndexed) indexBase(base);
      isIndexed = true;
      from = offsets[hashAt(bytes, at)] ?? 0;
      length = matchLength(base, from, bytes, at);
    }
    if (length < (from === cursor ? LEAST_COPY : LEAST_COPY_AFTER_SEEK)) {
      unmatched++;
      cursor++;
      at++;
      continue;
    }
    replace();
    if (from !== cursor) addStep(delta, SEEK, from);
    addStep(delta, COPY, length);
    cursor = from + length;
    at += length;
  }
  replace();
  addStep(delta, END, 0);
}

/** A piece of some bytes that the base has too. */
export interface Copy {
  readonly at: number;
  readonly from: number;
  readonly length: number;
}

/** Like `writeDelta`, but compares nothing: it copies only the given pieces, which must be in order. */
export function writeCopies(delta: number[], copies: readonly Copy[], bytes: Uint8Array): void {
  let at = 0;
  const replaceUpTo = (end: number): void => {
    if (end > at) addStep(delta, REPLACE, end - at);
    for (; at < end; at++) delta.push(bytes[at] ?? 0);
  };
  for (const copy of copies) {
    if (copy.at < at) continue;
    replaceUpTo(copy.at);
    addStep(delta, SEEK, copy.from);
    addStep(delta, COPY, copy.length);
    at += copy.length;
  }
  replaceUpTo(bytes.length);
  addStep(delta, END, 0);
}

/** Returns the offsets at which `bytes` have a piece that is not empty. */
export function offsetsOf(piece: Uint8Array, bytes: Uint8Array): number[] {
  const found: number[] = [];
  for (let at = 0; at + piece.length <= bytes.length; at++)
    if (matchLength(piece, 0, bytes, at) === piece.length) found.push(at);
  return found;
}

/**
 * Follows the steps that begin at `delta[start]`. Returns the bytes, and the offset after the last step.
 * Throws HearsayError INVALID, or TOO_LARGE above `mostBytes`.
 */
export function readDelta(
  delta: Uint8Array,
  start: number,
  base: Uint8Array,
  mostBytes: number,
): { readonly bytes: Uint8Array; readonly end: number } {
  const pieces: Uint8Array[] = [];
  let at = start;
  let cursor = 0;
  let length = 0;
  const nextStep = (): number => {
    for (let step = 0, shift = 0; shift < 28 && at < delta.length; shift += 7) {
      const byte = delta[at++] ?? 0;
      step |= (byte & 0x7f) << shift;
      if (byte < 0x80) return step;
    }
    throw malformed('a step of a delta has no end');
  };
  for (let step = nextStep(); step % 4 !== END; step = nextStep()) {
    const count = step >> 2;
    if (step % 4 === SEEK) {
      cursor = count;
      continue;
    }
    const isCopy = step % 4 === COPY;
    const piece = isCopy ? base.subarray(cursor, cursor + count) : delta.subarray(at, at + count);
    if (count === 0 || piece.length < count) throw malformed('a step of a delta lacks its bytes');
    if (!isCopy) at += count;
    cursor += count;
    length += count;
    if (length > mostBytes) throw tooLarge(`a delta builds more than ${mostBytes} bytes`);
    pieces.push(piece);
  }
  return { bytes: joinBytes(pieces), end: at };
}

export function joinBytes(pieces: readonly ArrayLike<number>[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
