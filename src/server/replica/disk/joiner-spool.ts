/**
 * Keeps compacted parts of both logs in a temporary file, for a joiner whose snapshot is older (rule A13). The file
 * holds encoded `fetched` messages, so a fetch is answered by reading one piece of each log.
 */

import { assert } from '../../../base/assert.js';
import type { Spool } from '../../../base/byte-source.js';
import { isReservedOrigin, type Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { asManyAsFit } from '../../../log/forced-log.js';
import type { LogRecord } from '../../../log/record.js';
import { weightOfPast } from '../../../log/update-log.js';
import type { Reflected } from '../../../replica/snapshots.js';
import type { ReplicaState } from '../../../replica/state.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { decodeFrame, encodeFrames } from '../../../wire/codec.js';
import type { Fetched } from '../../../wire/messages.js';

type Contents = Pick<Fetched, 'records' | 'entries' | 'compacted'>;

interface Piece {
  readonly start: number;
  readonly end: number;
  /** Whether the piece has this record or entry. */
  readonly has: (origin: Origin, seq: number) => boolean;
}

export class JoinerSpool {
  readonly #state: ReplicaState;
  readonly #spool: Spool;
  readonly #recordPieces: Piece[] = [];
  readonly #entryPieces: Piece[] = [];
  /** The spool has what follows these positions. */
  readonly start: Reflected;
  #length: number;
  #forced: number;
  /** Earlier compactions that no piece reports yet, with the log's length at the time. */
  readonly #compactions: {
    readonly length: number;
    readonly compacted: NonNullable<Contents['compacted']>;
  }[] = [];

  constructor(state: ReplicaState, spool: Spool) {
    this.#state = state;
    this.#spool = spool;
    // What an earlier snapshot reflects precedes the hold, and may be compacted at any time.
    this.#length = Math.max(state.log.base, state.compaction.savedLength);
    this.#forced = Math.max(state.forced.log.base, state.forced.savedUpTo);
    this.start = { length: this.#length, forced: this.#forced };
  }

  get bytes(): number {
    return this.#spool.length;
  }

  /** Writes one more piece, or returns false if the spool has all that `reflected` names. Throws if the write fails. */
  grow(reflected: Reflected): boolean {
    const { log, forced, received } = this.#state;
    if (this.#length < reflected.length) this.#writeRecords(reflected.length);
    else if (this.#forced < reflected.forced) {
      const [first, most] = [this.#forced + 1, this.#forced + LIMITS.gossipRecords];
      const entries = asManyAsFit(forced.log.slice(first, Math.min(reflected.forced, most)));
      assert(entries.length > 0, 'the forced log has the executed entries');
      const last = (this.#forced += entries.length);
      this.#entryPieces.push({
        ...this.#write({ records: [], entries }),
        has: (origin, seq) => isReservedOrigin(origin) && first <= seq && seq <= last,
      });
    } else {
      const compacted = { records: log.collected, after: received.value() };
      this.#compactions.push({ length: log.length, compacted });
      return false;
    }
    return true;
  }

  /** Returns the earliest pieces in which these ranges begin, or null. Each piece is whole, and so in causal order. */
  read(ranges: readonly MissingRange[]): Contents | null {
    const [ofRecords, ofEntries] = [this.#recordPieces, this.#entryPieces].map((pieces) => {
      const piece = pieces.find(({ has }) => ranges.some(({ origin, from }) => has(origin, from)));
      return piece && (decodeFrame(this.#spool.subarray(piece.start, piece.end))[0] as Fetched);
    });
    const any = ofRecords ?? ofEntries;
    return any === undefined ? null : { ...any, entries: ofEntries?.entries ?? [] };
  }

  close(): void {
    this.#spool.close();
  }

  #writeRecords(upTo: number): void {
    const { log } = this.#state;
    const records: LogRecord[] = [];
    const spans = new Map<Origin, readonly [number, number]>();
    let bytes = 0;
    for (; this.#length < upTo && records.length < LIMITS.gossipRecords; this.#length++) {
      const record = log.at(this.#length);
      bytes += log.heldAt(this.#length).weight + weightOfPast(record.prev);
      if (records.length > 0 && bytes > LIMITS.gossipBytes) break;
      records.push(record);
      spans.set(record.origin, [spans.get(record.origin)?.[0] ?? record.seq, record.seq]);
    }
    const passed = this.#compactions.filter(({ length }) => length <= this.#length);
    const last = this.#compactions.splice(0, passed.length).at(-1);
    this.#recordPieces.push({
      ...this.#write({ records, entries: [], ...(last && { compacted: last.compacted }) }),
      has: spansHave(spans),
    });
  }

  #write(contents: Contents): Pick<Piece, 'start' | 'end'> {
    const start = this.#spool.length;
    const unused = { serial: 0, replicaTimestamp: VectorTimestamp.zero, epoch: 0 };
    for (const frame of encodeFrames([{ kind: 'fetched', ...unused, ...contents }]))
      this.#spool.append(frame);
    return { start, end: this.#spool.length };
  }
}

const spansHave =
  (spans: ReadonlyMap<Origin, readonly [number, number]>): Piece['has'] =>
  (origin, seq) => {
    const span = spans.get(origin);
    return span !== undefined && span[0] <= seq && seq <= span[1];
  };
