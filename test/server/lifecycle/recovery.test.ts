/** Coming back from a disk: with all that is on it, without what it forgot, or not at all, in words. */

import { expect } from 'chai';
import { FatalError } from '../../../src/base/errors.js';
import { memberOf, nameOf } from '../../../src/base/ids.js';
import { recoverReplica } from '../../../src/server/replica/disk/recovery.js';
import type { ForcedTransition } from '../../../src/log/forced-log.js';
import { FORCED_ORIGIN } from '../../../src/log/forced-log.js';
import { founded } from '../../../src/log/membership.js';
import type { LogRecord } from '../../../src/log/record.js';
import { encodeSnapshot, NO_DATABASE } from '../../../src/server/replica/disk/snapshot.js';
import type { Journal } from '../../../src/platform/ports/journal.js';
import { EMPTY_SNAPSHOT, type SnapshotState } from '../../../src/replica/state.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import {
  encodeGroup,
  type JournalContent,
  type JournalPlace,
} from '../../../src/wire/journal-group.js';
import { aBody, aNoOp, anUpdateEntry, aRecord, ballot, ORIGINS } from '../../log/support.js';
import { MemoryDisk, MemoryJournal } from '../../../src/platform/journal/memory-journal.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';

const failed = (): never => {
  throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
};

/** A journal of which `part` cannot be read. */
function unreadable(part: 'groups' | 'snapshots'): Journal {
  const journal = new MemoryJournal(new MemoryDisk());
  return Object.defineProperty(journal, part, { value: failed });
}

describe('a replica whose disk cannot be read', () => {
  for (const part of ['groups', 'snapshots'] as const) {
    it(`does not start, and says why (${part})`, async () => {
      const database = await openSqlDatabase();
      const error = await recoverReplica(unreadable(part), database).then(
        () => null,
        (reason: unknown) => reason,
      );
      database.close();
      expect(error).to.be.instanceOf(FatalError);
      expect((error as FatalError).message).to.match(/EIO.*nothing was changed: repair the disk/);
    });
  }
});

const [ORIGIN] = ORIGINS as [(typeof ORIGINS)[0]];

const record = (seq: number): LogRecord => aRecord(ORIGIN, seq, aBody(0, seq));

const groupOf = (
  records: readonly LogRecord[],
  transitions: readonly ForcedTransition[] = [],
): JournalContent => ({ records, transitions });

/** Two updates between no-ops, of which all but the last entry is committed. */
const TRANSITIONS: readonly ForcedTransition[] = [
  { mayVote: true, view: ballot(1) },
  { lnv: ballot(1), entries: [aNoOp(1)] },
  { entries: [anUpdateEntry(2)], commit: 1 },
  { entries: [anUpdateEntry(3), aNoOp(4), anUpdateEntry(5)], commit: 4 },
];

/** A disk with these groups and an initial snapshot of an empty state. */
async function diskOf(...groups: readonly JournalContent[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await saveSnapshot(disk, 0, VectorTimestamp.zero);
  const journal = new MemoryJournal(disk);
  let place: JournalPlace = { records: 0, transitions: 0 };
  for (const { records, transitions } of groups) {
    await journal.append(encodeGroup({ records, transitions, place }));
    place = {
      records: place.records + records.length,
      transitions: place.transitions + transitions.length,
    };
  }
  return disk;
}

async function saveSnapshot(
  disk: MemoryDisk,
  throughGroup: number,
  valueTimestamp: VectorTimestamp,
  rest: Partial<SnapshotState> = {},
): Promise<void> {
  const database = await openSqlDatabase();
  const bytes = encodeSnapshot({ ...EMPTY_SNAPSHOT, valueTimestamp, ...rest }, database.export());
  database.close();
  await new MemoryJournal(disk).saveSnapshot({ throughGroup, bytes });
}

async function recover(disk: MemoryDisk) {
  const database = await openSqlDatabase();
  try {
    return await recoverReplica(new MemoryJournal(disk), database);
  } finally {
    database.close();
  }
}

describe('a replica that comes back from its disk', () => {
  it('has all records and all transitions, each in their order, over all groups', async () => {
    const [first, second, ...rest] = TRANSITIONS as [ForcedTransition, ForcedTransition];
    const disk = await diskOf(
      groupOf([record(1), record(2)], [first, second]),
      groupOf([], rest),
      groupOf([record(3)]),
    );
    const recovered = await recover(disk);
    expect(recovered.records.map(({ seq }) => seq)).to.deep.equal([1, 2, 3]);
    const shapes = (all: readonly ForcedTransition[]) =>
      all.map(({ entries = [], ...others }) => [
        entries.map(({ kind, seq }) => kind + seq),
        others,
      ]);
    expect(shapes(recovered.transitions)).to.deep.equal(shapes(TRANSITIONS));
    const { lastGroup, hasForgotten, mustRecover } = recovered;
    expect({ lastGroup, hasForgotten, mustRecover }).to.deep.equal({
      lastGroup: 3,
      hasForgotten: false,
      mustRecover: null,
    });
  });

  it('refuses a group that does not say its place', async () => {
    const disk = await diskOf();
    const alone = encodeGroup({ records: [record(1)], transitions: [] });
    await new MemoryJournal(disk).append(alone);
    const error = await recover(disk).catch((reason: unknown) => reason);
    expect(error).to.be.instanceOf(FatalError);
    expect((error as FatalError).message).to.match(/^group 1 of the journal is intact but cannot/);
  });

  it('says in words that its journal contradicts itself', async () => {
    const disk = await diskOf(groupOf([], [{ lnv: ballot(2), entries: [aNoOp(1)] }]));
    const error = await recover(disk).catch((reason: unknown) => reason);
    expect(error).to.be.instanceOf(FatalError);
    expect((error as FatalError).message).to.match(
      /^the data directory contradicts itself .*rejoins with its updates/,
    );
  });

  it('knows that it has forgotten where groups are lost: what it promised may be gone (B12)', async () => {
    const disk = await diskOf(groupOf([record(1)], TRANSITIONS), groupOf([record(2)]));
    await saveSnapshot(disk, 1, VectorTimestamp.of([[FORCED_ORIGIN, 3]]));
    disk.damageGroup(2);
    const { hasForgotten, transitions, records } = await recover(disk);
    expect(hasForgotten).to.equal(true);
    expect(records).to.have.length(1);
    expect(transitions).to.have.length(TRANSITIONS.length);
  });

  it('keeps pages that are ahead of its damaged journal if it has no peer', async () => {
    const disk = await diskOf(groupOf([record(1)]), groupOf([record(2)]));
    disk.damageGroup(2);
    const state = {
      ...EMPTY_SNAPSHOT,
      valueTimestamp: VectorTimestamp.of([[ORIGIN, 2]]),
      membership: founded(
        [{ name: nameOf(ORIGIN), id: memberOf(ORIGIN) ?? expect.fail(), address: 'a:1' }],
        3,
      ),
    };
    const kept = {
      ...{
        where: 'rm-1/state',
        head: encodeSnapshot(state, NO_DATABASE),
        isDue: false,
        mayShrink: true,
      },
      ...{ freeze: failed, view: failed },
      replace: () => expect.fail('the last copy of an update was overwritten'),
    };
    const database = Object.assign(await openSqlDatabase(), { kept });
    const error = await recoverReplica(new MemoryJournal(disk), database).catch(String);
    database.close();
    expect(error).to.contain('no other member to repair it from');
  });

  it('has forgotten nothing where only files beside the groups were damaged', async () => {
    const disk = await diskOf(groupOf([record(1)], TRANSITIONS));
    const damage = { firstGroup: 2, reason: 'a file', movedTo: 'nowhere', readable: [] };
    disk.damage = { ...damage, groupsLost: false };
    expect((await recover(disk)).hasForgotten).to.equal(false);
  });

  it('lacks no record of an origin that only its older snapshot still names', async () => {
    const disk = await diskOf(groupOf([]), groupOf([]));
    await saveSnapshot(disk, 1, VectorTimestamp.of([[ORIGIN, 1]]));
    const member = { name: nameOf(ORIGIN), id: memberOf(ORIGIN) ?? expect.fail(), address: '' };
    const membership = { ...founded([member], 6), dropped: [{ origin: ORIGIN, final: 1 }] };
    await saveSnapshot(disk, 2, VectorTimestamp.zero, { membership });
    const damage = { firstGroup: 3, reason: 'a file', movedTo: 'nowhere', readable: [] };
    disk.damage = { ...damage, groupsLost: false };
    expect((await recover(disk)).mustRecover).to.equal(null);
  });

  it('asks others for records that it lost, and not for entries: those come by other means', async () => {
    const lost = VectorTimestamp.of([
      [ORIGIN, 2],
      [FORCED_ORIGIN, 3],
    ]);
    const disk = await diskOf(groupOf([record(1)]), groupOf([record(2)], TRANSITIONS));
    await saveSnapshot(disk, 1, lost);
    disk.damageGroup(2);
    const { mustRecover, snapshot } = await recover(disk);
    expect([...(mustRecover?.entries() ?? [])]).to.deep.equal([[ORIGIN, 2]]);
    expect(snapshot.valueTimestamp.size, 'nor does it show what it cannot serve').to.equal(0);
  });

  for (const [seq, isTaken] of [
    [2, true],
    [3, true],
    [4, false],
    [5, false],
  ] as const) {
    const what = isTaken ? 'takes a snapshot within' : 'does not take a snapshot above';
    it(`${what} its committed updates (${seq} of 3)`, async () => {
      const disk = await diskOf(groupOf([record(1)], TRANSITIONS));
      const valueTimestamp = VectorTimestamp.of([
        [ORIGIN, 1],
        [FORCED_ORIGIN, seq],
      ]);
      await saveSnapshot(disk, 1, valueTimestamp);
      const { snapshot } = await recover(disk);
      const expected = isTaken ? valueTimestamp : VectorTimestamp.zero;
      expect(snapshot.valueTimestamp.equals(expected)).to.equal(true);
    });
  }
});
