/**
 * Makes `**` and `Math.pow` return the same numbers as in stored logs, on every system. V8 calls the C++
 * library's `pow`, which differs from V8's own in the last digit. A flag of V8 selects V8's own again.
 */

import { setFlagsFromString } from 'node:v8';
import { FatalError } from '../../base/errors.js';

/** Base, exponent, and the result of V8's own function, for powers on which the two functions differ. */
const SAMPLES: readonly (readonly [number, number, number])[] = [
  [1.05, 0.78, 1.0387897442334602],
  [1.71, 0.22, 1.1252762279953323],
  [1.71, 0.3, 1.1746238998858298],
  [1.71, 0.42, 1.2527325627914694],
];

const isPortable = (): boolean =>
  SAMPLES.every(([base, exponent, result]) => base ** exponent === result);

/** Affects the whole process. The samples come first, because a V8 without the flag would print an error. */
export function usePortablePowers(): void {
  if (isPortable()) return;
  setFlagsFromString('--no-use-std-math-pow');
  if (isPortable()) return;
  throw new FatalError(
    'this version of Node.js computes ** differently from others, so replicas could diverge: use Node.js 26',
  );
}
