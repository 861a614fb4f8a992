/**
 * Recovers a replica from its journal: the newest usable snapshot, then the log after it. Records lost to damage
 * must be fetched from peers before the directory is trusted again.
 */

import { isError } from '../../../base/any-realm.js';
import { InvariantError } from '../../../base/assert.js';
import { type OnProgress, wholeOf, withProgress } from '../../../base/byte-source.js';
import { describeBytes } from '../../../base/bytes.js';
import { REJOIN_CLUSTER, RESTORE_BACKUP } from '../../../base/text/damage-remedies.js';
import { damaged, FatalError, HearsayError } from '../../../base/errors.js';
import { ForcedLog, type ForcedTransition, NO_FORCED, orderedIn } from '../../../log/forced-log.js';
import type { TravellingRecord } from '../../../log/record.js';
import type { FormerState, StateDatabase } from '../../../platform/ports/database.js';
import type { Journal, JournalDamage } from '../../../platform/ports/journal.js';
import type { SnapshotState } from '../../../replica/state.js';
import type { Recovered } from '../../../replica/step.js';
import { causalPart, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import {
  decodeGroup,
  type JournalContent,
  type JournalPlace,
} from '../../../wire/journal-group.js';
import { malformed } from '../../../wire/unpack.js';
import { JournalMarks } from './journal-writer.js';
import {
  type DecodedSnapshot,
  decodeSnapshot,
  encodeSnapshot,
  LARGE_DATABASE_BYTES,
  NO_DATABASE,
  packSnapshot,
} from './snapshot.js';
import { readMetadata, writeMetadata } from '../metadata.js';

const PAST_THE_END: JournalPlace = {
  records: Number.POSITIVE_INFINITY,
  transitions: Number.POSITIVE_INFINITY,
};

export interface RecoveredReplica extends Recovered {
  /** The number of the journal's last group, and the position at which that group ends. */
  readonly lastGroup: number;
  readonly end: JournalPlace;
  /** The position in the journal at which the snapshot ends. */
  readonly place: JournalPlace;
  readonly marks: JournalMarks;
}

export interface StateLoading {
  /** The state moves from there into the database. */
  readonly former: FormerState | null;
  readonly onProgress: OnProgress;
}

interface Stores extends StateLoading {
  readonly journal: Journal;
  readonly database: StateDatabase;
  readonly isBranch: boolean;
}

/**
 * Loads the state into `database`, and returns what `startReplica` needs. Throws FatalError.
 */
export async function recoverReplica(
  journal: Journal,
  database: StateDatabase,
  loading: StateLoading = { former: null, onProgress: () => {} },
  isBranch = false,
): Promise<RecoveredReplica> {
  try {
    return await readAll({ journal, database, isBranch, ...loading });
  } catch (cause) {
    if (cause instanceof InvariantError) throw contradiction(cause);
    // The system's errors have codes, ours do not.
    if (!isError(cause) || !('code' in cause) || cause instanceof HearsayError) throw cause;
    const why = cause.message;
    const advice = 'nothing was changed: repair the disk, then restart';
    throw new FatalError(`the data directory cannot be read: ${why}; ${advice}`, { cause });
  }
}

/** All checksums hold, yet the contents do not fit together. A restart would fail in the same way. */
function contradiction(cause: InvariantError): FatalError {
  const remedy = `report this, and ${REJOIN_CLUSTER}`;
  const what = `the data directory contradicts itself (${cause.message})`;
  return new FatalError(`${what}; ${remedy}`, { cause, damage: { what } });
}

/** Runs the core's start, which is the first to see some contradictions. Throws FatalError for them. */
export function unlessContradicted<Started>(start: () => Started): Started {
  try {
    return start();
  } catch (cause) {
    throw cause instanceof InvariantError ? contradiction(cause) : cause;
  }
}

/** Describes the damage to a journal. */
export function describeDamage(damage: JournalDamage, isBranch: boolean): string {
  const { firstGroup, reason, movedTo, groupsLost } = damage;
  if (!groupsLost)
    return `the journal was damaged (${reason}), but no update is lost; check the disk; the damaged files are in ${movedTo}`;
  const what = `the journal is damaged from group ${firstGroup} on (${reason})`;
  if (isBranch)
    return `${what}; the damaged files are in ${movedTo}, and the readable updates are saved`;
  return `${what}; the damaged files were moved to ${movedTo}, and this replica needs the lost updates from the other members`;
}

async function readAll(stores: Stores): Promise<RecoveredReplica> {
  const { journal } = stores;
  const { found, place, content } = await chooseSnapshot(stores);
  const snapshot = found.state;
  const { records, transitions, end, lastGroup, marks } = content;
  const mustRecover = await findLosses(stores, heldBy(snapshot, records));
  await loadState(stores, found, lastGroup);
  const hasForgotten = journal.damage?.groupsLost === true;
  return {
    ...{ snapshot, records, transitions, mustRecover, hasForgotten },
    ...{ lastGroup, end, place, marks },
  };
}

/** The journal's contents after a snapshot. `begin` and `end` bound all groups, counted since the directory was made. */
interface Content {
  readonly records: readonly TravellingRecord[];
  readonly transitions: readonly ForcedTransition[];
  readonly begin: JournalPlace;
  readonly end: JournalPlace;
  readonly lastGroup: number;
  readonly marks: JournalMarks;
}

/** Checks all groups, and keeps only what follows `from`: a start needs no more memory than the run before it. */
async function readGroups(journal: Journal, from: JournalPlace): Promise<Content> {
  const records: TravellingRecord[] = [];
  const transitions: ForcedTransition[] = [];
  const marks = new JournalMarks();
  let begin: JournalPlace = { records: 0, transitions: 0 };
  let end = begin;
  let lastGroup = 0;
  for await (const { number, bytes } of journal.groups()) {
    const group = readGroup(bytes, `group ${number}`);
    if (lastGroup === 0) begin = end = group.place;
    expectPlace(number, group.place, end);
    marks.note(number - 1, group.place);
    for (const [index, record] of group.records.entries()) {
      if (end.records + index >= from.records) records.push(record);
    }
    for (const [index, transition] of group.transitions.entries()) {
      if (end.transitions + index >= from.transitions) transitions.push(transition);
    }
    end = {
      records: end.records + group.records.length,
      transitions: end.transitions + group.transitions.length,
    };
    lastGroup = number;
  }
  return { records, transitions, begin, end, lastGroup, marks };
}

function expectPlace(number: number, place: JournalPlace, expected: JournalPlace): void {
  const { records, transitions } = expected;
  if (place.records === records && place.transitions === transitions) return;
  const what =
    `group ${number} of the journal says that ${place.records} records and ${place.transitions} transitions ` +
    `come before it, and there are ${records} and ${transitions}`;
  throw damaged({ what }, REJOIN_CLUSTER);
}

/** The timestamp of everything durable: the snapshot plus these records. An older snapshot still names dropped origins. */
function heldBy(
  { log, membership }: SnapshotState,
  records: readonly TravellingRecord[],
): VectorTimestamp {
  const dropped = (membership?.dropped ?? []).map(({ origin, final }) => [origin, final] as const);
  return log.collected.merge(VectorTimestamp.of(dropped)).merge(timestampOfAll(records));
}

/** The last forced update that is known to be committed, or 0. */
function lastCommitted(
  { forced }: SnapshotState,
  transitions: readonly ForcedTransition[],
): number {
  const log = new ForcedLog(forced ?? NO_FORCED);
  for (const transition of transitions) log.apply(transition);
  return log.lastUpdateUpTo(log.commit);
}

/** Must run before any append. Until the first append, the journal reports its damage at every start. */
function refuseDamage({ damage }: Journal): void {
  if (damage === null || !damage.groupsLost) return;
  throw new FatalError(
    `the journal is damaged from group ${damage.firstGroup} on (${damage.reason}) and there is no other ` +
      `member to repair it from; the damaged files are in ${damage.movedTo}; ${RESTORE_BACKUP}`,
  );
}

function readGroup(bytes: Uint8Array, what: string): Required<JournalContent> {
  try {
    const { place, ...content } = decodeGroup(bytes);
    if (place === undefined) throw malformed('a group without its position');
    return { ...content, place };
  } catch (error) {
    throw new FatalError(
      `${what} of the journal is intact but cannot be read: start the release of hearsay that ran here last`,
      { cause: error },
    );
  }
}

async function chooseSnapshot(
  stores: Stores,
): Promise<{ found: FoundSnapshot; place: JournalPlace; content: Content }> {
  const { journal, database, former } = stores;
  for await (const found of snapshots(stores)) {
    const { state, transitions } = found;
    const place = { records: state.log.base, transitions };
    const content = await readGroups(journal, place);
    const isTooOld = isTrimmedPast(place, content);
    if (!isTooOld && isCovered(state, transitions, content)) return { found, place, content };
    // An older snapshot would replace these pages, which hold the only copy of the updates that the journal lost.
    const hasNoPeer =
      !stores.isBranch && (state.membership?.configuration.members.length ?? 1) === 1;
    if (found.source !== 'journal' && hasNoPeer) refuseDamage(journal);
    // Damage explains why the pages are ahead, and a branch's office has the state (rule L3).
    if (isTooOld || (stores.isBranch && journal.damage?.groupsLost === true)) continue;
    if (found.source === 'former') throw outdatedDirectory(former?.where);
    if (found.source === 'database' && hasNoPeer) throw outdatedDirectory(database.kept?.where);
  }
  // If the journal cannot be read either, report that: the disk may be at fault, not the data.
  await readGroups(journal, PAST_THE_END);
  const keptIn = await readMetadata(journal, 'state-kept-in');
  if (keptIn !== null && keptIn !== database.kept?.where && keptIn !== former?.where) {
    throw new FatalError(
      `the state of this replica is in ${keptIn}: give --state again, or name a PostgreSQL with --previous-state`,
    );
  }
  throw damaged({ what: 'the data directory has no intact snapshot' }, REJOIN_CLUSTER);
}

const outdatedDirectory = (where: string | undefined): FatalError =>
  new FatalError(
    `the state in ${where} is newer than the data directory, and was not changed: ` +
      'start with the current directory, or delete that state to give up its newer updates',
  );

/** Whether the journal has dropped something that follows this position. */
const isTrimmedPast = ({ records, transitions }: JournalPlace, { begin }: Content): boolean =>
  records < begin.records || transitions < begin.transitions;

/** Brings a snapshot into the database. The former storage is deleted last, so a crash only repeats a move. */
async function loadState(
  { journal, database, former, onProgress }: Stores,
  { state, database: image, transitions, source }: FoundSnapshot,
  lastGroup: number,
): Promise<void> {
  const { kept } = database;
  const reporting = withProgress(image, onProgress);
  if (kept === undefined) {
    expectFitsMemory(image.length);
    database.load(wholeOf(image));
    if (source === 'former') {
      await journal.saveSnapshot({
        throughGroup: lastGroup,
        bytes: packSnapshot(state, reporting, transitions),
      });
    }
  } else if (source !== 'database') {
    await kept.replace(reporting, encodeSnapshot(state, NO_DATABASE, transitions));
  }
  const where = kept?.where ?? null;
  if ((await readMetadata(journal, 'state-kept-in')) !== where)
    await writeMetadata(journal, 'state-kept-in', where);
  await former?.discard();
}

function expectFitsMemory(bytes: number): void {
  if (bytes < LARGE_DATABASE_BYTES) return;
  throw new FatalError(
    `a state of ${describeBytes(bytes)} does not fit into memory: restart with --state disk`,
  );
}

interface FoundSnapshot extends DecodedSnapshot {
  readonly source: 'former' | 'database' | 'journal';
}

/** Yields the snapshots, newest first. Pages on disk or in PostgreSQL are not read for that. */
async function* snapshots({
  journal,
  database: { kept },
  former,
}: Stores): AsyncGenerator<FoundSnapshot> {
  if (former?.head != null)
    yield { ...decodeSnapshot(former.head), database: former.image, source: 'former' };
  if (kept?.head != null) yield { ...decodeSnapshot(kept.head), source: 'database' };
  for await (const { bytes } of journal.snapshots())
    yield { ...decodeSnapshot(bytes), source: 'journal' };
}

/** Whether the journal reaches as far as this snapshot. A damaged or outdated journal may not. */
function isCovered(snapshot: SnapshotState, reflected: number, content: Content): boolean {
  const { end, records, transitions } = content;
  if (snapshot.log.base > end.records || reflected > end.transitions) return false;
  const held = heldBy(snapshot, records);
  const { valueTimestamp } = snapshot;
  return (
    causalPart(valueTimestamp).leq(held) &&
    orderedIn(valueTimestamp) <= lastCommitted(snapshot, transitions)
  );
}

/** Finds the records that the journal has lost, and remembers them until all are back. */
async function findLosses(stores: Stores, held: VectorTimestamp): Promise<VectorTimestamp | null> {
  const { journal } = stores;
  let known = VectorTimestamp.of((await readMetadata(journal, 'must-recover')) ?? []);
  if (journal.damage !== null) {
    for (const group of journal.damage.readable) {
      const { records } = readGroup(group.bytes, `damaged group ${group.number}`);
      known = known.merge(timestampOfAll(records));
    }
    for await (const { state } of snapshots(stores)) {
      // Lost forced entries come by other means, and the replica does not vote meanwhile.
      known = known.merge(causalPart(state.valueTimestamp));
    }
  }
  if (known.leq(held)) return null;
  await writeMetadata(journal, 'must-recover', [...known.entries()]);
  return known;
}

function timestampOfAll(records: readonly TravellingRecord[]): VectorTimestamp {
  const counts = new Map(records.map(({ origin, seq }) => [origin, seq]));
  return VectorTimestamp.of(counts);
}
