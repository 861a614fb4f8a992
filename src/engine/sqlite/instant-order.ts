/**
 * Compares UTF-8 texts, and datetimes among them by their instant. Stored indexes have this order, so it must never change.
 *
 * A datetime counts as its spelling in UTC, with seconds, and without a zone or final zeros. A datetime without a zone counts as
 * UTC, as in SQLite's date functions. Any other text counts as itself, so `2026-02-03` precedes all times of that day in UTC.
 * A sort makes millions of comparisons, so this code works on bytes, and allocates nothing.
 */

import { daysOf } from '../../base/text/datetime.js';

const ZERO = 0x30;
const PLUS = 0x2b;
const MINUS = 0x2d;
const COLON = 0x3a;
const DOT = 0x2e;
const SPACE = 0x20;
const T = 0x54;
const Z = 0x5a;

/** Makes every number of a datetime negative. */
const NO_PAIR = -100_000;
const MINUTE_LENGTH = 'YYYY-MM-DDTHH:MM'.length;
const DAY_MINUTES = 24 * 60;

/** Returns the number of two digits, or NO_PAIR if that number is above `most`. */
function pairAt(bytes: Uint8Array, at: number, most = 99): number {
  const tens = (bytes[at] as number) - ZERO;
  const ones = (bytes[at + 1] as number) - ZERO;
  const pair = tens * 10 + ones;
  return tens >= 0 && ones >= 0 && ones <= 9 && pair <= most ? pair : NO_PAIR;
}

const minutesAt = (bytes: Uint8Array, at: number): number =>
  bytes[at + 2] === COLON ? pairAt(bytes, at, 23) * 60 + pairAt(bytes, at + 3, 59) : NO_PAIR;

/** The bytes by which a text sorts: `headLength` bytes of `head`, and then a range of the text itself. */
class SortKey {
  readonly head = new TextEncoder().encode('0000-00-00T00:00:00');
  headLength = 0;
  start = 0;
  end = 0;

  /** Returns whether the text is a datetime. */
  read(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#readDatetime(bytes, start, end)) return true;
    this.headLength = 0;
    this.start = start;
    this.end = end;
    return false;
  }

  get length(): number {
    return this.headLength + this.end - this.start;
  }

  byteAt(bytes: Uint8Array, at: number): number {
    return (
      at < this.headLength ? this.head[at] : bytes[this.start + at - this.headLength]
    ) as number;
  }

  /** Accepts `YYYY-MM-DDTHH:MM[:SS[.F…]][Z|±HH:MM]`, also with a space for the T. */
  #readDatetime(bytes: Uint8Array, at: number, end: number): boolean {
    if (end - at < MINUTE_LENGTH || bytes[at + 4] !== MINUS || bytes[at + 7] !== MINUS)
      return false;
    if (bytes[at + 10] !== T && bytes[at + 10] !== SPACE) return false;
    const year = pairAt(bytes, at) * 100 + pairAt(bytes, at + 2);
    const month = pairAt(bytes, at + 5);
    const day = pairAt(bytes, at + 8);
    const minutes = minutesAt(bytes, at + 11);
    let second = 0;
    let next = at + MINUTE_LENGTH;
    if (end - next >= 3 && bytes[next] === COLON) {
      second = pairAt(bytes, next + 1);
      next += 3;
    }
    this.start = this.end = next;
    if (next < end && bytes[next] === DOT) {
      for (next++; next < end && ((bytes[next] as number) - ZERO) >>> 0 <= 9; next++)
        if (bytes[next] !== ZERO) this.end = next + 1;
    }
    const sign = bytes[next];
    let offset = 0;
    if (end - next === 6 && (sign === PLUS || sign === MINUS)) offset = minutesAt(bytes, next + 1);
    else if (next < end && !(end - next === 1 && sign === Z)) return false;
    if ((year | minutes | second | offset) < 0 || day < 1 || day > daysOf(year, month))
      return false;
    this.#writeHead(year, month, day, sign === PLUS ? minutes - offset : minutes + offset, second);
    return true;
  }

  /** The first digit of the years -1 and 10000 is a neighbour of the digits, which sorts rightly too. */
  #writeHead(year: number, month: number, day: number, minutes: number, second: number): void {
    const shift = minutes < 0 ? -1 : minutes < DAY_MINUTES ? 0 : 1;
    const carry = day + shift < 1 ? -1 : day + shift > daysOf(year, month) ? 1 : 0;
    const utcMonth = ((month + carry + 11) % 12) + 1;
    const utcYear = month + carry === utcMonth ? year : year + carry;
    const utcMinutes = minutes - shift * DAY_MINUTES;
    this.#writePair(0, utcYear < 0 ? -1 : (utcYear / 100) | 0);
    this.#writePair(2, (utcYear + 100) % 100);
    this.#writePair(5, utcMonth);
    this.#writePair(8, carry === 0 ? day + shift : carry > 0 ? 1 : daysOf(utcYear, utcMonth));
    this.#writePair(11, (utcMinutes / 60) | 0);
    this.#writePair(14, utcMinutes % 60);
    this.#writePair(17, second);
    this.headLength = this.head.length;
  }

  #writePair(at: number, value: number): void {
    const tens = value < 0 ? -1 : (value / 10) | 0;
    this.head[at] = ZERO + tens;
    this.head[at + 1] = ZERO + value - 10 * tens;
  }
}

const first = new SortKey();
const second = new SortKey();

/** Whether `compareInstants` reads a range of `bytes` as a datetime. */
export const isStoredSpelling = (bytes: Uint8Array, at: number, length: number): boolean =>
  first.read(bytes, at, at + length);

/** Whether the sort key begins with the text's own minute, be it a datetime or not. */
const beginsInUtc = (bytes: Uint8Array, at: number, length: number): boolean =>
  length > MINUTE_LENGTH && bytes[at + 10] === T && bytes[at + length - 1] === Z;

/** Compares two ranges of `bytes`, and returns a number with the sign of their difference. */
export function compareInstants(
  bytes: Uint8Array,
  oneAt: number,
  oneLength: number,
  otherAt: number,
  otherLength: number,
): number {
  if (beginsInUtc(bytes, oneAt, oneLength) && beginsInUtc(bytes, otherAt, otherLength)) {
    for (let at = 0; at < MINUTE_LENGTH; at++) {
      const difference = (bytes[oneAt + at] as number) - (bytes[otherAt + at] as number);
      if (difference !== 0) return difference;
    }
  }
  first.read(bytes, oneAt, oneAt + oneLength);
  second.read(bytes, otherAt, otherAt + otherLength);
  const shared = Math.min(first.length, second.length);
  for (let at = 0; at < shared; at++) {
    const difference = first.byteAt(bytes, at) - second.byteAt(bytes, at);
    if (difference !== 0) return difference;
  }
  return first.length - second.length;
}
