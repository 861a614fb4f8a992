/**
 * A frame carries more than messages: every origin's name and every timestamp once, however many
 * messages name it. Timestamps are immutable values, so that the same object is the same timestamp:
 * the answers to a hundred queries of one moment carry theirs once.
 *
 * A frame is the msgpack of `[origins, timestamps, messages]`: a list of texts; a list of flat lists
 * `[origin index, count, origin index, count, …]`; and the messages, which name timestamps by index.
 * Whatever else has such tables, as a group of the journal, begins in the same way.
 */

import { type Origin, isOrigin } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { Packer } from './packer.js';
import { malformed, shown, tooLarge, Unpacker } from './unpack.js';
import { NEWEST_PROTOCOL } from './versions.js';

/** So few things are found soonest by looking at all of them. */
const FEW = 8;

/** Things in the order in which they were named first. */
class Table<Thing> {
  readonly things: Thing[] = [];
  /** Of each its place, once they are many. */
  #places: Map<Thing, number> | null = null;

  /** The place of a thing; it gets one if it has none. */
  place(thing: Thing): number {
    const { things } = this;
    const known = this.#places === null ? things.indexOf(thing) : this.#places.get(thing);
    if (known !== undefined && known >= 0) return known;
    const place = things.push(thing) - 1;
    if (things.length === FEW) this.#places = new Map(things.map((each, at) => [each, at]));
    else this.#places?.set(thing, place);
    return place;
  }
}

/** Names that were checked lately: the same few come in every frame. */
const known = new Set<unknown>();
const KNOWN_MOST = 1024;

function checkedOrigin(raw: unknown): Origin {
  if (known.has(raw)) return raw as Origin;
  if (typeof raw !== 'string' || !isOrigin(raw)) throw malformed(`${shown(raw)} is no origin`);
  if (known.size === KNOWN_MOST) known.clear();
  known.add(raw);
  return raw;
}

/** Writes what may name origins and timestamps, and then their tables, which come first. */
export class FrameWriter extends Packer {
  readonly #origins = new Table<Origin>();
  readonly #timestamps = new Table<VectorTimestamp>();
  /** Entries of all timestamps together. */
  entries = 0;
  /** The protocol version of the receiver. */
  version: number = NEWEST_PROTOCOL;

  origin(origin: Origin): void {
    this.number(this.#origins.place(origin));
  }

  timestamp(timestamp: VectorTimestamp): void {
    this.number(this.timestampPlace(timestamp));
  }

  timestampPlace(timestamp: VectorTimestamp): number {
    const before = this.#timestamps.things.length;
    const place = this.#timestamps.place(timestamp);
    if (place < before) return place;
    this.entries += timestamp.size;
    for (const [origin] of timestamp) this.#origins.place(origin);
    return place;
  }

  /**
   * One list: both tables, and the `parts` that were written. Where a `length` is given, those are the values of one
   * list of that length.
   */
  whole(parts: number, length: number | null = null): Uint8Array {
    const head = new Packer();
    head.list(2 + (length === null ? parts : 1));
    head.list(this.#origins.things.length);
    for (const origin of this.#origins.things) head.text(origin);
    head.list(this.#timestamps.things.length);
    for (const timestamp of this.#timestamps.things) {
      head.list(2 * timestamp.size);
      for (const [origin, count] of timestamp) {
        head.number(this.#origins.place(origin));
        head.number(count);
      }
    }
    if (length !== null) head.list(length);
    return this.finish(head);
  }
}

/** Reads what names origins and timestamps. */
export class FrameReader extends Unpacker {
  #origins: readonly Origin[] = [];
  #timestamps: readonly VectorTimestamp[] = [];

  /** Reads and checks the tables that what follows refers to. */
  tables(): void {
    const origins: Origin[] = [];
    for (let left = this.list('a list of origins is wanted'); left > 0; left--) {
      origins.push(checkedOrigin(this.value()));
    }
    this.#origins = origins;
    const timestamps: VectorTimestamp[] = [];
    for (let left = this.list('a list of timestamps is wanted'); left > 0; left--) {
      timestamps.push(this.#readTimestamp());
    }
    this.#timestamps = timestamps;
  }

  originAt(place: number): Origin {
    const origin = this.#origins[place];
    if (origin === undefined) throw malformed(`there is no origin ${place}`);
    return origin;
  }

  timestampAt(place: number): VectorTimestamp {
    const timestamp = this.#timestamps[place];
    if (timestamp === undefined) throw malformed(`there is no timestamp ${place}`);
    return timestamp;
  }

  /** rule A15: whole numbers, safe, not negative, bounded in number; NaN never gets past here. */
  #readTimestamp(): VectorTimestamp {
    const length = this.list('a timestamp is wanted');
    if (length % 2 !== 0) throw malformed('a timestamp has an origin without a count');
    if (length > 2 * LIMITS.timestampEntries) {
      throw tooLarge(`a timestamp of more than ${LIMITS.timestampEntries} entries`);
    }
    if (length === 0) return VectorTimestamp.zero;
    const counts = new Map<Origin, number>();
    for (let left = length; left > 0; left -= 2) {
      const place = this.value();
      const count = this.value();
      if (typeof place !== 'number' || !Number.isSafeInteger(count) || (count as number) < 0) {
        throw malformed(`a timestamp's count must be a whole number >= 0, not ${shown(count)}`);
      }
      const origin = this.originAt(place);
      if (count !== 0) counts.set(origin, count as number);
    }
    return VectorTimestamp.from(counts);
  }
}
