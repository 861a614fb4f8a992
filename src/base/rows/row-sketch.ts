/**
 * A sketch of a set of row ids, from which the difference of two sets follows (rule A41). It is a rateless invertible
 * Bloom lookup table (Yang, Gilad and Alizadeh, SIGCOMM 2024): the first cells of a sketch are a smaller sketch.
 * Devices and replicas of all releases must compute the same cells.
 */

/** A cell has the XOR of its ids in two words, and the XOR of their checksums. */
export const CELL_WORDS = 3;

/** Adds an id to a sketch, or removes the id if the sketch has it. */
export function toggle(sketch: Uint32Array, id: string): void {
  toggleWords(sketch, Number.parseInt(id.slice(0, 8), 16), Number.parseInt(id.slice(8), 16));
}

function toggleWords(sketch: Uint32Array, high: number, low: number, touched?: number[]): void {
  const checksum = mix(high, low, 0);
  for (let cell = 0, draw = 1; cell * CELL_WORDS < sketch.length; draw++) {
    const at = cell * CELL_WORDS;
    sketch[at] = (sketch[at] as number) ^ high;
    sketch[at + 1] = (sketch[at + 1] as number) ^ low;
    sketch[at + 2] = (sketch[at + 2] as number) ^ checksum;
    touched?.push(at);
    // An id enters cell i with the probability 1 / (1 + i / 2).
    const fraction = (mix(high, low, draw) + 0.5) / 2 ** 32;
    cell += Math.ceil((cell + 1.5) * (1 / Math.sqrt(fraction) - 1));
  }
}

function mix(high: number, low: number, draw: number): number {
  return scramble(scramble(high + Math.imul(draw + 1, 0x9e37_79b9)) ^ low);
}

/** The finalizer of MurmurHash3. */
function scramble(word: number): number {
  let value = Math.imul(word ^ (word >>> 16), 0x85eb_ca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2_ae35);
  return (value ^ (value >>> 16)) >>> 0;
}

/** Returns the ids that only one of two sets has, or null if the sketches are too small. Both have the same length. */
export function differenceOf(one: ArrayLike<number>, other: ArrayLike<number>): string[] | null {
  const sketch = Uint32Array.from(one, (word, at) => word ^ (other[at] as number));
  const cells = sketch.length / CELL_WORDS;
  const unchecked = Array.from({ length: cells }, (_, cell) => cell * CELL_WORDS);
  const ids: string[] = [];
  // Each id empties a cell, so only a forged sketch yields more ids than cells.
  for (let at = unchecked.pop(); at !== undefined && ids.length <= cells; at = unchecked.pop()) {
    const [high, low] = [sketch[at] as number, sketch[at + 1] as number];
    if (sketch[at + 2] !== mix(high, low, 0)) continue;
    ids.push(hexOf(high) + hexOf(low));
    toggleWords(sketch, high, low, unchecked);
  }
  return sketch.every((word) => word === 0) ? ids : null;
}

const hexOf = (word: number): string => word.toString(16).padStart(8, '0');
