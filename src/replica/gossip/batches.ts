/** Selects the records and entries that answer a fetch (rules A12, A36). */

import type { Origin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { asManyAsFit, type ForcedEntry, weightOfEntry } from '../../log/forced-log.js';
import type { LogRecord, TravellingRecord } from '../../log/record.js';
import { weightOfPast } from '../../log/update-log.js';
import type { MissingRange, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { GossipState } from './state.js';

/** An upper bound on the encoded size of an alias without its `prev`, in bytes. */
export const ALIAS_WEIGHT = 128;

export interface Batch {
  readonly records: readonly TravellingRecord[];
  readonly entries: readonly ForcedEntry[];
  /** Includes the first record or entry that did not fit. */
  readonly weight: number;
}

/** Selects records with their bodies, and entries, for a request that waits. */
export function fetchedBatch(
  { log, durableLength }: GossipState,
  ranges: readonly MissingRange[],
  committed: readonly ForcedEntry[],
  mostWeight: number,
): Batch {
  const records: LogRecord[] = [];
  let weight = 0;
  for (const record of log.inRanges(ranges, durableLength, LIMITS.gossipRecords)) {
    weight += log.heldBy(record.origin, record.seq).weight + weightOfPast(record.prev);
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
  { log, durableLength, membership }: GossipState,
  ranges: readonly MissingRange[],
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
  for (const record of log.inRanges(ranges, durableLength, LIMITS.gossipRecords)) {
    const { origin, seq, prev, body } = record;
    // A dependency may be compacted here.
    if (lacking.has(origin, seq - 1) || lacking.partOf(prev)) continue;
    const held = log.heldBy(origin, seq);
    const first = log.at(held.positions[0] as number);
    const needsBody = lacking.has(first.origin, first.seq);
    if (!fits((needsBody ? held.weight : ALIAS_WEIGHT) + weightOfPast(prev))) break;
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
