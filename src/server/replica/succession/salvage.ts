/** Saves a replica's own records from behind the damage in its journal, before a start overwrites them (rule L3). */

import { type MemberId, memberOf, type Origin } from '../../../base/ids.js';
import { isAlias, type LogRecord, type TravellingRecord } from '../../../log/record.js';
import type { Journal, JournalDamage } from '../../../platform/ports/journal.js';
import type { Residence } from '../../../platform/ports/replica-place.js';
import { recordsIn } from '../../../wire/history/entry.js';
import { decodeGroup } from '../../../wire/journal-group.js';
import { describeDamage } from '../disk/recovery.js';
import { storedHistory } from './heritage.js';
import { type MisfitNote, newNote, readNote, writeNote } from './misfit-note.js';
import { appendUpdates, SALVAGED } from './stored-updates.js';

/** Bounds a part of the stored list by the bytes of its groups. */
const PART_BYTES = 4 * 1024 * 1024;

/** A member first tries to fetch the records from its peers. A branch has no such peer, so its identity is over. */
export async function salvage(
  { journal, history }: Residence,
  memberId: MemberId,
  isBranch: boolean,
): Promise<void> {
  const { damage } = journal;
  if (damage?.groupsLost !== true) return;
  const isOwn = (record: TravellingRecord): record is LogRecord =>
    !isAlias(record) && memberOf(record.origin) === memberId;
  async function* ownParts({ readable }: JournalDamage): AsyncGenerator<readonly LogRecord[]> {
    // The history has a second copy of the records before the last snapshot, which may be unusable now.
    if (isBranch)
      for await (const entries of storedHistory(history)) yield recordsIn(entries).filter(isOwn);
    let [part, bytes]: [LogRecord[], number] = [[], 0];
    for (const group of readable) {
      part.push(...decodeGroup(group.bytes).records.filter(isOwn));
      bytes += group.bytes.length;
      if (bytes < PART_BYTES) continue;
      yield part;
      [part, bytes] = [[], 0];
    }
    yield part;
  }
  await appendUpdates(journal, SALVAGED, ownParts(damage));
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

/** A gap between two records of one origin shows in their numbers. Any other gap can only be counted in writes. */
async function findGaps(
  journal: Journal,
  { firstGroup, lastGroup = 0, readable }: JournalDamage,
  isOwn: (record: TravellingRecord) => boolean,
): Promise<Pick<MisfitNote, 'counts' | 'unreadable'>> {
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
