/** Draws the values of TPC-C from a seed. */

import { SeededRandom } from '../../src/base/random.js';

const SYLLABLES = ['BAR', 'OUGHT', 'ABLE', 'PRI', 'PRES', 'ESE', 'ANTI', 'CALLY', 'ATION', 'EING'];
const LETTERS = 70_000;

export const lastName = (number: number): string =>
  String(number)
    .padStart(3, '0')
    .replace(/\d/g, (digit) => SYLLABLES[Number(digit)] ?? '');

export function dice(seed: number) {
  const random = new SeededRandom(seed);
  const between = (low: number, high: number): number => low + random.below(high - low + 1);
  const letters = Array.from({ length: LETTERS }, () => String.fromCharCode(between(97, 122))).join(
    '',
  );
  const text = (least: number, most = least): string => {
    const start = between(0, LETTERS - most);
    return letters.slice(start, start + between(least, most));
  };
  /** The specification's NURand. */
  const skewed = (mask: number, low: number, high: number): number =>
    (((between(0, mask) | between(low, high)) + 123) % (high - low + 1)) + low;
  return { between, text, skewed };
}
