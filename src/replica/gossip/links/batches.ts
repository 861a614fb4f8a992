/** Selects the records and entries that answer a fetch (rules A12, A36). */

import type { Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { asManyAsFit, type ForcedEntry, weightOfEntry } from '../../../log/forced-log.js';
import type { LogRecord, RecordBody, TravellingRecord } from '../../../log/record.js';
import { weightOf, weightOfPast } from '../../../log/update-log.js';
import type { MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { GossipState } from '../state.js';

/** An upper bound on the encoded size of an alias without its `prev`, in bytes. */
export const ALIAS_WEIGHT = 128;

export interface Batch {
  readonly records: readonly TravellingRecord[];
  readonly entries: readonly ForcedEntry[];
  /** Includes the first record or entry that did not fit. */
  readonly weight: number;
}

/** The requested records that a batch may take, in log order. */
interface Source {
  readonly records: readonly LogRecord[];
  weightOf(record: LogRecord): number;
  /** The first record with the same body. */
  firstOf(record: LogRecord): LogRecord;
}

export const fromLog = (
  { log, durableLength }: GossipState,
  ranges: readonly MissingRange[],
): Source => ({
  records: log.inRanges(ranges, durableLength, LIMITS.gossipRecords),
  weightOf: ({ origin, seq }) => log.heldBy(origin, seq).weight,
  firstOf: ({ origin, seq }) => log.at(log.heldBy(origin, seq).positions[0] as number),
});

/** Takes the records from one segment of the backlog (rule A38). */
export function fromSegment(
  { durable }: GossipState,
  ranges: readonly MissingRange[],
  segment: readonly LogRecord[],
): Source {
  const next = new Map(ranges.map(({ origin, from, to }) => [origin, { from, to }]));
  const firsts = new Map<RecordBody, LogRecord>();
  const records: LogRecord[] = [];
  for (const record of segment) {
    const { origin, seq, body } = record;
    if (!firsts.has(body)) firsts.set(body, record);
    const range = next.get(origin);
    // After damage to the journal, the backlog can be ahead of the log.
    if (range?.from !== seq || seq > Math.min(range.to, durable.get(origin))) continue;
    range.from++;
    if (records.push(record) === LIMITS.gossipRecords) break;
  }
  return {
    records,
    weightOf: ({ body }) => weightOf(body),
    firstOf: (record) => firsts.get(record.body) ?? record,
  };
}

/** Selects records with their bodies, and entries, for a request that waits. */
export function fetchedBatch(
  source: Source,
  committed: readonly ForcedEntry[],
  mostWeight: number,
): Batch {
  const records: LogRecord[] = [];
  let weight = 0;
  for (const record of source.records) {
    weight += source.weightOf(record) + weightOfPast(record.prev);
    if (records.length > 0 && weight > mostWeight) break;
    records.push(record);
  }
  for (const entry of committed) weight += weightOfEntry(entry);
  return { records, entries: asManyAsFit(committed, mostWeight), weight };
}

/**
 * Selects a causal prefix of both logs for a pull, so that the peer can store all of it. The ranges of a pull name all
 * that the peer lacks of an offer.
 */
export function pulledBatch(
  { membership }: GossipState,
  ranges: readonly MissingRange[],
  source: Source,
  committed: readonly ForcedEntry[],
  mostWeight: number,
): Batch {
  const lacking = new Lacking(ranges);
  const records: TravellingRecord[] = [];
  const entries: ForcedEntry[] = [];
  let weight = 0;
  const fits = (more: number): boolean => {
    weight += more;
    return weight <= mostWeight || records.length + entries.length === 0;
  };
  const addReadyEntries = (): void => {
    for (;;) {
      const entry = committed[entries.length];
      if (entry === undefined || lacking.partOf(entry.prev) || !fits(weightOfEntry(entry))) return;
      entries.push(entry);
      lacking.remove(membership.order, entry.seq);
    }
  };
  addReadyEntries();
  for (const record of source.records) {
    const { origin, seq, prev, body } = record;
    // A dependency may be compacted here.
    if (lacking.has(origin, seq - 1) || lacking.partOf(prev)) continue;
    const first = source.firstOf(record);
    const needsBody = lacking.has(first.origin, first.seq);
    if (!fits((needsBody ? source.weightOf(record) : ALIAS_WEIGHT) + weightOfPast(prev))) break;
    records.push(needsBody ? record : { origin, seq, prev, id: body });
    lacking.remove(origin, seq);
    addReadyEntries();
  }
  return { records, entries, weight };
}

/** What a peer will still lack after the batch so far. */
class Lacking {
  readonly #ranges = new Map<Origin, { from: number; readonly to: number }>();

  constructor(ranges: readonly MissingRange[]) {
    for (const { origin, from, to } of ranges) this.#ranges.set(origin, { from, to });
  }

  /** Whether any requested record up to this one is missing. */
  has(origin: Origin, seq: number): boolean {
    const range = this.#ranges.get(origin);
    return range !== undefined && range.from <= Math.min(seq, range.to);
  }

  partOf(prev: VectorTimestamp): boolean {
    for (const [origin, seq] of prev) if (this.has(origin, seq)) return true;
    return false;
  }

  remove(origin: Origin, seq: number): void {
    const range = this.#ranges.get(origin);
    if (range !== undefined) range.from = seq + 1;
  }
}
