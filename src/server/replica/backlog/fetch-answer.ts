/** Selects the records and entries for a fetch that begins in the backlog (rules A12, A38). */

import { isReservedOrigin, type Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { FORCED_ORIGIN, type ForcedEntry } from '../../../log/forced-log.js';
import type { LogRecord, RecordBody } from '../../../log/record.js';
import { weightOf, weightOfPast } from '../../../log/update-log.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { BacklogContents } from '../../../wire/backlog.js';
import type { BacklogSegments } from './segments.js';

/** An upper bound on the encoded size of a record or entry without its body and `prev`. */
const ITEM_WEIGHT = 128;

/** Returns the origin under which segments list a record or entry. */
export const listedAs = (origin: Origin): Origin =>
  isReservedOrigin(origin) ? FORCED_ORIGIN : origin;

/** Whether a range begins with a record or entry that has left the memory for the backlog. */
export function beginsInBacklog(state: ReplicaState, { origin, from }: MissingRange): boolean {
  const { backlog, log, forced } = state;
  const listed = listedAs(origin);
  if (from <= backlog.after.get(listed) || from > backlog.upTo.get(listed)) return false;
  return listed === FORCED_ORIGIN ? from <= forced.log.base : !log.contains(origin, from);
}

/** The part of each range that the answer still lacks. */
type Wanted = Map<Origin, { from: number; readonly to: number }>;

/** Reads at most one segment of each log. Returns null if one of them is damaged. */
export async function readAnswer(
  state: ReplicaState,
  segments: BacklogSegments,
  ranges: readonly MissingRange[],
  mostBytes: number,
): Promise<BacklogContents | null> {
  const { log, forced, durable } = state;
  const wanted: Wanted = new Map();
  for (const { origin, from, to } of ranges) {
    const last = Math.min(
      to,
      isReservedOrigin(origin) ? forced.durable.commit : durable.get(origin),
    );
    if (from <= last) wanted.set(listedAs(origin), { from, to: last });
  }
  const read = async (isForced: boolean): Promise<BacklogContents | null | undefined> => {
    const segment = segments.find((origin) =>
      isReservedOrigin(origin) === isForced ? wanted.get(origin)?.from : undefined,
    );
    return segment && segments.read(segment);
  };
  const [ofRecords, ofEntries] = [await read(false), await read(true)];
  if (ofRecords === null || ofEntries === null) return null;
  const isWanted = (origin: Origin, seq: number): boolean => {
    const range = wanted.get(origin);
    return range !== undefined && range.from <= seq && seq <= range.to;
  };
  const most = Math.min(LIMITS.gossipRecords, Math.ceil(state.tuning.logLimit / 4));
  const firstEntry = wanted.get(FORCED_ORIGIN)?.from ?? 0;
  const records = ofRecords?.records ?? log.inRanges(ranges, state.durableLength, most);
  const entries = ofEntries?.entries ?? forced.durable.slice(firstEntry, firstEntry + most);
  const candidates = {
    records: records.filter(({ origin, seq }) => isWanted(origin, seq)),
    entries: entries.filter(({ seq }) => isWanted(FORCED_ORIGIN, seq)),
  };
  return storablePart(candidates, wanted, mostBytes);
}

/** Takes from both logs in turn. The receiver would drop an item that depends on one which a later answer brings. */
function storablePart(from: BacklogContents, wanted: Wanted, mostBytes: number): BacklogContents {
  const records: LogRecord[] = [];
  const entries: ForcedEntry[] = [];
  const bodies = new Set<RecordBody>();
  let bytes = 0;
  const take = (origin: Origin, item: LogRecord | ForcedEntry): boolean => {
    const range = wanted.get(origin);
    if (range?.from !== item.seq || needsAny(item.prev, wanted)) return false;
    const body = 'body' in item && !bodies.has(item.body) ? item.body : null;
    const weight = ITEM_WEIGHT + weightOfPast(item.prev) + (body === null ? 0 : weightOf(body));
    if (bytes > 0 && bytes + weight > mostBytes) return false;
    if (body !== null) bodies.add(body);
    bytes += weight;
    range.from++;
    return true;
  };
  while (records.length + entries.length < LIMITS.gossipRecords) {
    const [record, entry] = [from.records[records.length], from.entries[entries.length]];
    if (entry !== undefined && take(FORCED_ORIGIN, entry)) entries.push(entry);
    else if (record !== undefined && take(record.origin, record)) records.push(record);
    else break;
  }
  return { records, entries };
}

function needsAny(prev: VectorTimestamp, wanted: Wanted): boolean {
  for (const [origin, count] of prev) {
    const range = wanted.get(listedAs(origin));
    if (range !== undefined && range.from <= Math.min(count, range.to)) return true;
  }
  return false;
}
