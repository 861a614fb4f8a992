/** Estimates how much memory values take, for the bounds on logs, queues and results. */

/** What V8 takes besides the contents, roughly. A long list of empty objects is small only on the wire. */
const VALUE_BYTES = 16;
const OBJECT_BYTES = 64;

/** One such character makes V8 store the whole text with two bytes a character. */
const BEYOND_LATIN_1 = /[\u0100-\uffff]/;

/** UTF-8 needs at most this many bytes for one UTF-16 unit. */
export const UTF8_BYTES_MAX = 3;

/** Shorter texts are not worth the search. */
const LONG_TEXT = 128;
/** A longer text counts as wide unseen. It may be a cheap concatenation, which a search would have to copy. */
const HUGE_TEXT = 2 ** 24;

/** Estimates the memory of a JSON value. */
export function bytesOf(value: unknown): number {
  if (typeof value === 'string') {
    const isWide =
      value.length >= LONG_TEXT && (value.length >= HUGE_TEXT || BEYOND_LATIN_1.test(value));
    return VALUE_BYTES + (isWide ? 2 * value.length : value.length);
  }
  if (typeof value !== 'object' || value === null) return VALUE_BYTES;
  let bytes = OBJECT_BYTES;
  if (Array.isArray(value)) {
    for (const item of value) bytes += bytesOf(item);
    return bytes;
  }
  for (const key in value) bytes += key.length + bytesOf((value as Record<string, unknown>)[key]);
  return bytes;
}

/** Formats a size for messages: `1.5 GiB`. */
export function describeBytes(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${units[power]}`;
}

/** A map that knows the total size of its values. A value must keep its size while it is in the map. */
export class MeasuredMap<Key, Value> extends Map<Key, Value> {
  readonly #measure: (value: Value) => number;
  #bytes = 0;

  constructor(measure: (value: Value) => number) {
    super();
    this.#measure = measure;
  }

  get bytes(): number {
    return this.#bytes;
  }

  override set(key: Key, value: Value): this {
    this.#bytes += this.#measure(value) - this.#bytesAt(key);
    return super.set(key, value);
  }

  override delete(key: Key): boolean {
    this.#bytes -= this.#bytesAt(key);
    return super.delete(key);
  }

  override clear(): void {
    this.#bytes = 0;
    super.clear();
  }

  #bytesAt(key: Key): number {
    const value = this.get(key);
    return value === undefined ? 0 : this.#measure(value);
  }
}
