/** Stored data that know their first members by name alone (rule C7). test/compat/stored opens those of the releases. */

import { expect } from 'chai';
import {
  type MemberId,
  memberIdOf,
  type Name,
  originOf,
  type SessionId,
} from '../../../src/base/ids.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { LogRecord } from '../../../src/log/record.js';
import { EMPTY_SNAPSHOT } from '../../../src/replica/state.js';
import { encodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { kv } from '../../../src/services/kv/kv.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { bodyDigest } from '../../../src/wire/digest.js';
import { encodeGroup } from '../../../src/wire/journal-group.js';
import { LifecycleWorld, listing, type Machine } from './lifecycle-world.js';

const NAMES = ['rm-1', 'rm-2', 'rm-3'];
const NONCE = 'stored';

/** Adds 1 to the counter `n`. */
function recordOf(creator: MemberId): LogRecord {
  const [session, args] = [`of-${creator.replace('.', '-')}` as SessionId, { key: 'n', amount: 1 }];
  const stamp = { physicalMs: 1_600_000_000_000, logical: 0 };
  const digest = bodyDigest('add', args, '', stamp, session);
  const body = { session, n: 1, stamp, operation: 'add', args, user: '', digest };
  return { origin: originOf(creator, 'first'), seq: 1, prev: VectorTimestamp.zero, body };
}

describe('data that know their members by name alone', function () {
  this.timeout(60_000);
  let world: LifecycleWorld;
  let machines: [Machine, Machine, Machine];

  /** Stores an update of this machine's identity, and one of each further identity. */
  async function store({ name, storage }: Machine, ...further: readonly MemberId[]): Promise<void> {
    const database = await openSqlDatabase();
    kv.createTables(database);
    const { journal } = await storage.begin({
      identity: { nonce: NONCE, initialHash: 'empty', clusterId: null, generation: 0 },
      snapshot: encodeSnapshot(EMPTY_SNAPSHOT, database.export()),
      metadata: [],
    });
    database.close();
    const records = [memberIdOf(name as Name, NONCE), ...further].map(recordOf);
    const place = { records: 0, transitions: 0 };
    await journal.append(encodeGroup({ records, transitions: [], place }));
    await journal.close();
  }

  const start = (machine: Machine): Promise<void> =>
    world.start(machine, listing(machine.name, NAMES));
  const nonces = () => machines.map(({ storage }) => storage.present?.identity.nonce);

  /** Waits for the count, then orders an update, and repeats both after a crash of all. */
  async function expectServing(count: number): Promise<void> {
    for (const round of ['first', 'second']) {
      await world.until(`the count in the ${round} round`, () =>
        machines.every((each) => each.lifecycle?.waitsFor === null && each.count('n') === count),
      );
      await world.passMs(5000);
      await world.update(machines[0], `${round}-session`, 'put', { key: 'k', value: round });
      for (const machine of machines) await world.kill(machine);
      for (const machine of machines) await start(machine);
    }
  }

  before(async () => (await openSqlDatabase()).close());

  beforeEach(() => {
    world = new LifecycleWorld();
    machines = [world.machine('rm-1'), world.machine('rm-2'), world.machine('rm-3')];
  });

  afterEach(() => world.close());

  it('wait for the last member, and keep all identities and updates', async () => {
    const [first, second, third] = machines;
    for (const machine of machines) await store(machine);
    for (const machine of [first, second]) await start(machine);
    await world.passMs(10_000);
    expect(first.lifecycle?.waitsFor).to.contain('rm-3 of --members to start once');
    await start(third);
    await expectServing(3);
    expect(nonces()).to.deep.equal([NONCE, NONCE, NONCE]);
  });

  for (const empty of ['rm-1', 'rm-3']) {
    it(`admit ${empty} with an empty disk, and retire its lost identity`, async () => {
      const lost = memberIdOf(empty as Name, 'earlier');
      for (const machine of machines) if (machine.name !== empty) await store(machine, lost);
      for (const machine of machines) await start(machine);
      await expectServing(3);
      await world.until('the end of its origin', () =>
        machines.every(({ lifecycle }) => lifecycle?.driver?.figures.timestampEntries === 1),
      );
    });
  }

  it('need --members', async () => {
    await store(machines[0]);
    expect(await world.start(machines[0]).catch(String)).to.contain('was made with --members');
  });
});
