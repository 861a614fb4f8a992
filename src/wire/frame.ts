/**
 * A frame is `[origins, timestamps, messages]` in MessagePack. Origins are texts, and each timestamp is a flat list
 * `[origin index, count, …]`. Messages refer to both tables by index, so a hundred answers in a row with the same
 * timestamp object carry it once. Journal groups and snapshots begin with the same tables.
 */

import { isOrigin, type Origin, parseOrigin } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { type FlatEntries, VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { packWellFormed } from './msgpack.js';
import { malformed, shown, tooLarge, Unpacker } from './unpack.js';
import { NEWEST_PROTOCOL } from './versions.js';

/** A table searches this many of its latest items before it uses a Map. */
const RECENT_ITEMS = 8;

/** Nearly every update has a short timestamp of its own. Repeating the odd one costs less than a Map of all of them. */
const SHORT_TIMESTAMP_ENTRIES = 7;

/** Interning is slow for a new text, so a frame of countless origins must not cause it for each. */
const INTERNED_ORIGINS = 64;

/** Numbers items in the order of their first use. */
class Table<Item> {
  readonly items: Item[] = [];
  #indexes: Map<Item, number> | null = null;

  /** Returns the item's index, and adds the item if it is new. With `mayRepeat`, only recent items are found. */
  index(item: Item, mayRepeat = false): number {
    const { items } = this;
    const recent = items.indexOf(item, -RECENT_ITEMS);
    if (recent >= 0) return recent;
    if (mayRepeat) return items.push(item) - 1;
    this.#indexes ??= new Map();
    const index = this.#indexes.get(item) ?? items.push(item) - 1;
    this.#indexes.set(item, index);
    return index;
  }
}

function checkedOrigin(raw: unknown, index: number): Origin {
  if (typeof raw === 'string') {
    const interned = index < INTERNED_ORIGINS ? parseOrigin(raw) : null;
    if (interned !== null) return interned;
    if (isOrigin(raw)) return raw;
  }
  throw malformed(`${shown(raw)} is not an origin`);
}

/** Collects the tables while fields are encoded, then packs the frame. */
export class FrameWriter {
  readonly #origins = new Table<Origin>();
  readonly #timestamps = new Table<VectorTimestamp>();
  readonly #encodedTimestamps: number[][] = [];
  /** The total number of entries in all timestamps. */
  entries = 0;
  /** The recorded writes of the previous update of a group. */
  lastWrites: string | undefined;
  /** The protocol version of the receiver. */
  readonly version: number;

  constructor(version: number = NEWEST_PROTOCOL) {
    this.version = version;
  }

  indexOfOrigin(origin: Origin): number {
    return this.#origins.index(origin);
  }

  indexOfTimestamp(timestamp: VectorTimestamp): number {
    const index = this.#timestamps.index(timestamp, timestamp.size <= SHORT_TIMESTAMP_ENTRIES);
    if (index < this.#encodedTimestamps.length) return index;
    const encoded = new Array<number>(2 * timestamp.size);
    for (let entry = 0; entry < timestamp.size; entry++) {
      encoded[2 * entry] = this.#origins.index(timestamp.originAt(entry));
      encoded[2 * entry + 1] = timestamp.countAt(entry);
    }
    this.#encodedTimestamps.push(encoded);
    this.entries += timestamp.size;
    return index;
  }

  /** Packs one list: both tables, then the encoded `parts`. */
  pack(...parts: unknown[]): Uint8Array {
    return packWellFormed([this.#origins.items, this.#encodedTimestamps, ...parts]);
  }
}

/** Reads values that refer to the tables of a frame. */
export class FrameReader extends Unpacker {
  /** The recorded writes of the previous update of a group. */
  lastWrites: string | undefined;
  #origins: readonly Origin[] = [];
  #timestamps: readonly VectorTimestamp[] = [];

  /** Reads and checks both tables. */
  tables(): void {
    const origins: Origin[] = [];
    for (let left = this.list('expected a list of origins'); left > 0; left--) {
      origins.push(checkedOrigin(this.value(), origins.length));
    }
    this.#origins = origins;
    const timestamps: VectorTimestamp[] = [];
    for (let left = this.list('expected a list of timestamps'); left > 0; left--) {
      timestamps.push(this.#readTimestamp());
    }
    this.#timestamps = timestamps;
  }

  originAt(index: number): Origin {
    const origin = this.#origins[index];
    if (origin === undefined) throw malformed(`there is no origin ${index}`);
    return origin;
  }

  timestampAt(index: number): VectorTimestamp {
    const timestamp = this.#timestamps[index];
    if (timestamp === undefined) throw malformed(`there is no timestamp ${index}`);
    return timestamp;
  }

  /** Accepts only a bounded number of safe, non-negative whole counts (rule A15). */
  #readTimestamp(): VectorTimestamp {
    const length = this.list('expected a timestamp');
    if (length % 2 !== 0) throw malformed('a timestamp has an origin without a count');
    if (length > 2 * LIMITS.timestampEntries) {
      throw tooLarge(`a timestamp of more than ${LIMITS.timestampEntries} entries`);
    }
    const entries: FlatEntries = new Array(length);
    for (let at = 0; at < length; at += 2) {
      const index = this.value();
      const count = this.value();
      if (typeof index !== 'number' || !Number.isSafeInteger(count) || (count as number) < 0) {
        throw malformed(`a timestamp's count must be a whole number >= 0, not ${shown(count)}`);
      }
      entries[at] = this.originAt(index);
      entries[at + 1] = count as number;
    }
    return VectorTimestamp.from(entries);
  }
}
