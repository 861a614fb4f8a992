/** Saves a replica's own records from behind the damage in its journal, before a start overwrites them (rule L3). */

import { type MemberId, memberOf, type Origin } from '../../../base/ids.js';
import { isAlias, type LogRecord, type TravellingRecord } from '../../../log/record.js';
import type { Journal, JournalDamage, JournalGroup } from '../../../platform/ports/journal.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { SegmentStore } from '../../../platform/ports/segment-store.js';
import { recordsIn } from '../../../wire/history/entry.js';
import { decodeGroup } from '../../../wire/journal-group.js';
import { describeDamage } from '../disk/recovery.js';
import { storedHistory } from './inherited-records.js';
import { type RejoinNote, newNote, readNote, writeNote } from './rejoin-note.js';
import { appendUpdates, SALVAGED } from './stored-updates.js';

/** Bounds a part of the stored list by the bytes of its groups. */
const PART_BYTES = 4 * 1024 * 1024;

type Parts = AsyncGenerator<readonly LogRecord[]>;
type IsOwn = (record: TravellingRecord) => record is LogRecord;

/** A member first tries to fetch the records from its peers. A branch has no such peer, so its identity is over. */
export async function salvage(
  { journal, history }: OpenStorage,
  memberId: MemberId,
  isBranch: boolean,
): Promise<void> {
  const { damage } = journal;
  if (damage?.groupsLost !== true) return;
  const isOwn = (record: TravellingRecord): record is LogRecord =>
    !isAlias(record) && memberOf(record.origin) === memberId;
  // The history has a second copy of the records before the last snapshot, which may be unusable now.
  const parts = isBranch
    ? mergedWithHistory(damage.readable, history, isOwn)
    : partsOfGroups(damage.readable, isOwn);
  await appendUpdates(journal, SALVAGED, parts);
  if (!isBranch) return;
  const known = await readNote(journal);
  const message = describeDamage(damage, isBranch);
  // A crash may have interrupted the start that first found this damage.
  if (known?.message === message) return;
  const found = await findGaps(journal, damage, isOwn);
  const note = known ?? newNote('damaged', message);
  await writeNote(journal, {
    ...{ ...note, message },
    counts: [...note.counts, ...found.counts],
    unreadable: [...note.unreadable, ...found.unreadable],
  });
}

async function* partsOfGroups(groups: readonly JournalGroup[], isOwn: IsOwn): Parts {
  let [part, bytes]: [LogRecord[], number] = [[], 0];
  for (const group of groups) {
    part.push(...decodeGroup(group.bytes).records.filter(isOwn));
    bytes += group.bytes.length;
    if (bytes < PART_BYTES) continue;
    yield part;
    [part, bytes] = [[], 0];
  }
  yield part;
}

/**
 * Yields the own records in the order of their creation, which is the call order of each session (rule A27). The history
 * only fills gaps, because it may begin late, and lists an update under the origin of the record that executed first.
 */
async function* mergedWithHistory(
  groups: readonly JournalGroup[],
  history: SegmentStore,
  isOwn: IsOwn,
): Parts {
  const indexes = indexByOrigin(groups, isOwn);
  let yielded = 0;
  // If no group has a record of some start, that start follows the previous start in the history.
  let previousEnd = 0;
  for await (const { head, entries } of storedHistory(history)) {
    for (const [origin] of head.before.counts)
      previousEnd = Math.max(previousEnd, indexes.get(origin)?.end ?? 0);
    let part: LogRecord[] = [];
    for (const record of recordsIn(entries).filter(isOwn)) {
      const index = indexes.get(record.origin);
      const earlier = index === undefined ? previousEnd : index.groupsBeforeMissing(record.seq);
      previousEnd = index?.end ?? previousEnd;
      if (earlier === null) continue;
      if (earlier > yielded) {
        yield part;
        yield* partsOfGroups(groups.slice(yielded, earlier), isOwn);
        [part, yielded] = [[], earlier];
      }
      part.push(record);
    }
    yield part;
  }
  yield* partsOfGroups(groups.slice(yielded), isOwn);
}

/** Finds one origin's records in the readable groups. Add and look up records in ascending order. */
class GroupIndex {
  readonly #records: { readonly seq: number; readonly group: number }[] = [];
  #next = 0;

  add(seq: number, group: number): void {
    this.#records.push({ seq, group });
  }

  /** The number of groups up to the origin's last record. */
  get end(): number {
    return (this.#records.at(-1)?.group ?? -1) + 1;
  }

  /** Counts the groups that precede a record, or returns null if a group has the record. */
  groupsBeforeMissing(seq: number): number | null {
    while ((this.#records[this.#next]?.seq ?? seq) < seq) this.#next++;
    const next = this.#records[this.#next];
    if (next === undefined) return this.end;
    return next.seq === seq ? null : next.group;
  }
}

function indexByOrigin(groups: readonly JournalGroup[], isOwn: IsOwn): Map<Origin, GroupIndex> {
  const indexes = new Map<Origin, GroupIndex>();
  for (const [group, { bytes }] of groups.entries()) {
    for (const { origin, seq } of decodeGroup(bytes).records.filter(isOwn)) {
      const index = indexes.get(origin) ?? new GroupIndex();
      indexes.set(origin, index);
      index.add(seq, group);
    }
  }
  return indexes;
}

/** A gap between two records of one origin shows in their numbers. Any other gap can only be counted in writes. */
async function findGaps(
  journal: Journal,
  { firstGroup, lastGroup = 0, readable }: JournalDamage,
  isOwn: IsOwn,
): Promise<Pick<RejoinNote, 'counts' | 'unreadable'>> {
  const counts = new Map<Origin, number>();
  const unreadable: [Origin | null, number][] = [];
  let [origin, writes]: [Origin | null, number] = [null, 0];
  const read = (bytes: Uint8Array): void => {
    for (const record of decodeGroup(bytes).records.filter(isOwn)) {
      if (writes > 0 && record.origin !== origin && record.seq === 1)
        unreadable.push([origin, writes]);
      [origin, writes] = [record.origin, 0];
      counts.set(origin, record.seq);
    }
  };
  for await (const { bytes } of journal.groups()) read(bytes);
  let previous = firstGroup - 1;
  for (const { number, bytes } of readable) {
    writes += number - previous - 1;
    previous = number;
    read(bytes);
  }
  unreadable.push([origin, writes + Math.max(0, lastGroup - previous)]);
  return { counts: [...counts], unreadable };
}
