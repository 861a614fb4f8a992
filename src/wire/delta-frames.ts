/**
 * Sends a frame as its difference from the previous frame of its series on the same connection (rule A37). The
 * receiver rebuilds the exact bytes, so no message or field needs its own rule for "unchanged".
 */

import { LIMITS } from '../base/limits.js';
import { joinBytes, readDelta, writeCopies, writeDelta } from './byte-delta.js';
import type { Message, MessageKind, MessageOf } from './messages.js';
import { malformed, Unpacker } from './unpack.js';
import { SentShapes } from './write-shapes.js';

/**
 * The frequent kinds without users' data. Each has a series. Of any other frame only the tables are compared, because
 * a delta's length would reveal how similar two users' values are, even under TLS.
 */
const CONTROL_KINDS: readonly MessageKind[] = [
  'configuration',
  'heartbeat',
  'gossip-acknowledged',
  'collected',
  'state-cut',
  'state-check',
  'prepare-ok',
  'pre-vote',
  'vote-answered',
  'applied',
  'ping',
  'pong',
];
/** The scope `heartbeats` ends with this series. Some heartbeats share their frame with a configuration. */
const HEARTBEATS = 1;
/** Compares the link's shapes of recorded writes too. A second delta then builds the frame from shapes and tables. */
const SHAPES = 14;
const TABLES = 15;

/** The first byte of a delta is `MARK | series`. A serial of 16 bits follows. */
const MARK = 0x40;
const SERIES_MASK = 0x0f;
const HEADER_BYTES = 3;

/** Fewer bytes gain nothing. */
const LEAST_BYTES = 20;

export type DeltaScope = MessageOf<'send-deltas'>['scope'];

const isDelta = (frame: Uint8Array): boolean => ((frame[0] ?? 0) & ~SERIES_MASK) === MARK;

const serialAfter = (serial: number): number => (serial + 1) & 0xffff;

interface Base {
  readonly serial: number;
  readonly bytes: Uint8Array;
}

const FIRST_BASE: Base = { serial: 0, bytes: new Uint8Array(0) };

function seriesOf(messages: readonly Message[]): number {
  let series = TABLES;
  for (const { kind } of messages) {
    const index = CONTROL_KINDS.indexOf(kind);
    if (index < 0) return TABLES;
    series = Math.min(series, index);
  }
  return series;
}

/** Returns the offset of a frame's messages, which follow its origins and timestamps. */
function endOfTables(frame: Uint8Array): number {
  const from = new Unpacker(frame, frame.length);
  from.fields(3);
  from.value();
  from.value();
  return from.offset;
}

export class DeltaWriter {
  readonly #bases = new Map<number, Base>();
  readonly #shapes = new SentShapes();
  scope: DeltaScope = 'none';

  /** Returns the bytes to send for a frame that holds some or all of `messages`. */
  write(frame: Uint8Array, messages: readonly Message[]): Uint8Array {
    if (this.scope === 'none' || frame.length > LIMITS.deltaBytes) return frame;
    const series = seriesOf(messages);
    if (this.scope === 'heartbeats' && series > HEARTBEATS) return frame;
    const length = series === TABLES ? endOfTables(frame) : frame.length;
    const compared = frame.subarray(0, length);
    const copies = series === TABLES ? this.#shapes.copiesFor(frame, messages) : [];
    const { bytes: shapes } = this.#shapes;
    if (copies.length > 0 && shapes.length + length <= LIMITS.deltaBytes) {
      const delta = this.#advance(SHAPES, joinBytes([shapes, compared]));
      writeCopies(delta, [{ at: 0, from: shapes.length, length }, ...copies], frame);
      return Uint8Array.from(delta);
    }
    if (length < LEAST_BYTES) return frame;
    // The copy frees the buffer that frames share.
    return joinBytes([this.#advance(series, new Uint8Array(compared)), frame.subarray(length)]);
  }

  /** Makes `bytes` the base of a series, and returns the header and the steps that build them. */
  #advance(series: number, bytes: Uint8Array): number[] {
    const base = this.#bases.get(series) ?? FIRST_BASE;
    const serial = serialAfter(base.serial);
    this.#bases.set(series, { serial, bytes });
    const delta = [MARK | series, serial >> 8, serial & 0xff];
    writeDelta(delta, base.bytes, bytes);
    return delta;
  }
}

export class DeltaReader {
  readonly #bases = new Map<number, Base>();

  /** Returns the whole frame, or null if its base is missing. Throws HearsayError for a malformed delta. */
  read(frame: Uint8Array): Uint8Array | null {
    if (!isDelta(frame)) return frame;
    if (frame.length < HEADER_BYTES) throw malformed('a delta lacks its serial');
    const [head = 0, high = 0, low = 0] = frame;
    const series = head & SERIES_MASK;
    const serial = (high << 8) | low;
    const base = this.#bases.get(series) ?? FIRST_BASE;
    if (serial !== serialAfter(base.serial)) return null;
    const { bytes, end } = readDelta(frame, HEADER_BYTES, base.bytes, LIMITS.deltaBytes);
    this.#bases.set(series, { serial, bytes });
    if (series === SHAPES) return readDelta(frame, end, bytes, LIMITS.deltaBytes).bytes;
    return end === frame.length ? bytes : joinBytes([bytes, frame.subarray(end)]);
  }
}
