/** The keys and ids of a scope's rows, with their digest and sketch, as a device keeps them (rule A41). */

import { digestOf } from '../digest.js';
import { CELL_WORDS, toggle } from './row-sketch.js';

/** An id has this many hexadecimal digits. */
export const ID_DIGITS = 16;

/** Sorts after every id. */
export const LAST_ID = 'g';

/** The digest of a set without rows. */
export const NO_ROWS = 'empty';

/** Rows whose ids begin alike. A change hashes only its bucket again. */
interface Bucket {
  readonly keys: Map<string, string>;
  digest: string | null;
}

export const bucketOf = (id: string): number => Number.parseInt(id.slice(0, 2), 16);

export class RowSet {
  readonly #ids = new Map<string, string>();
  readonly #buckets: (Bucket | undefined)[] = [];
  #sketch = new Uint32Array(0);
  #digest: string | null = null;

  get size(): number {
    return this.#ids.size;
  }

  keys(): Iterable<string> {
    return this.#ids.keys();
  }

  idOf(key: string): string | undefined {
    return this.#ids.get(key);
  }

  keyOf(id: string): string | undefined {
    return this.#buckets[bucketOf(id)]?.keys.get(id);
  }

  /** Gives a key another id, or removes the key. Returns the earlier id. */
  set(key: string, id: string | undefined): string | undefined {
    const earlier = this.#ids.get(key);
    if (earlier === id) return earlier;
    if (earlier !== undefined) this.#touch(earlier).delete(earlier);
    if (id === undefined) this.#ids.delete(key);
    else {
      this.#ids.set(key, id);
      this.#touch(id).set(id, key);
    }
    return earlier;
  }

  #touch(id: string): Bucket['keys'] {
    const bucket = (this.#buckets[bucketOf(id)] ??= { keys: new Map(), digest: null });
    bucket.digest = this.#digest = null;
    if (this.#sketch.length > 0) toggle(this.#sketch, id);
    return bucket.keys;
  }

  /** A sum of the ids would be cheaper, but a writer could then choose rows that cancel a change. */
  get digest(): string {
    if (this.size === 0) return NO_ROWS;
    return (this.#digest ??= digestOf(this.#buckets.map(digestOfBucket).join('')));
  }

  /** Does the work of `digest` ahead, and yields after each bucket. */
  *hashBuckets(): Generator<void> {
    for (const bucket of this.#buckets) yield void digestOfBucket(bucket);
  }

  /** Yields the ids above `after` in ascending order. The empty text is below all ids. */
  *idsAfter(after: string): Generator<string> {
    for (const bucket of this.#buckets.slice(after === '' ? 0 : bucketOf(after)))
      if (bucket !== undefined) yield* sortedIds(bucket).filter((id) => id > after);
  }

  /** Returns the first cells of the sketch. They stay valid until the next change. */
  sketch(cells: number): Uint32Array {
    if (this.#sketch.length < cells * CELL_WORDS) {
      const sketch = new Uint32Array(cells * CELL_WORDS);
      for (const id of this.#ids.values()) toggle(sketch, id);
      this.#sketch = sketch;
    }
    return this.#sketch.subarray(0, cells * CELL_WORDS);
  }
}

const sortedIds = ({ keys }: Bucket): string[] => [...keys.keys()].sort();

const digestOfBucket = (bucket: Bucket | undefined): string =>
  bucket === undefined || bucket.keys.size === 0
    ? ''
    : (bucket.digest ??= digestOf(sortedIds(bucket).join('')));
