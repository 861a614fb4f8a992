/** A cluster that takes no updates any more, and one that goes on with its backup. */

import { expect } from 'chai';
import type { Name } from '../../../src/base/ids.js';
import { pastOf } from '../../../src/server/replica/disk/restored-past.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { LifecycleWorld, type Machine, addressOf } from './lifecycle-world.js';

const LOG_LIMIT = 5;

describe('a cluster that begins with a backup', () => {
  let world: LifecycleWorld;

  // Later it takes no time: nothing in this world would go on meanwhile.
  before(async () => (await openSqlDatabase()).close());

  beforeEach(() => {
    world = new LifecycleWorld();
  });

  afterEach(() => world.close());

  async function backupOf(machine: Machine): Promise<Uint8Array> {
    const { bytes, size } = await world.ask(
      machine,
      (requestId) => ({
        ...{ kind: 'get-backup', requestId },
        ...{ name: machine.name as Name, resume: null },
      }),
      'backup-part',
    );
    expect(bytes).to.have.length(size);
    return bytes;
  }

  it('goes on where members that were given once for all keep too much', async () => {
    const fixed = [world.machine('rm-1'), world.machine('rm-2')] as const;
    const members = fixed.map(({ name }) => ({ name: name as Name, address: addressOf(name) }));
    for (const machine of fixed) {
      machine.logLimit = LOG_LIMIT;
      await world.start(machine, { listed: members, seeds: null });
    }
    const [full] = fixed;
    for (let n = 1; n <= 2 * LOG_LIMIT; n++) await world.add(full, 'visits', `visitor-${n}`);
    const refusal: unknown = await world
      .add(full, 'visits', 'visitor-late')
      .catch((error: unknown) => error);
    expect(refusal).to.have.property('message').that.contains('accepts no more');
    expect(refusal).to.have.property('message').that.contains('has formed from --members');

    const { state, database } = decodeSnapshot(await backupOf(full));
    for (const machine of fixed) await world.kill(machine);
    const [founder, joiner] = [world.machine('rm-3'), world.machine('rm-4')];
    founder.logLimit = LOG_LIMIT;
    const restored = { clusterId: 'old', past: pastOf(state) };
    founder.initial = { stateHash: 'restored', database, restored };
    await world.start(founder, { founds: true });
    expect(founder.storage.present?.identity.clusterId).to.match(/^old\.[a-z0-9]+-[a-z0-9]+$/);
    await world.start(joiner);
    await world.until('the other one is a member', () => joiner.isMember);
    // Sent again, it is answered, and changes nothing, whoever is asked.
    for (const machine of [founder, joiner]) await world.add(machine, 'visits', 'visitor-1');
    expect([founder.count('visits'), joiner.count('visits')]).to.deep.equal([10, 10]);
    for (let n = 1; n <= 3 * LOG_LIMIT; n++) {
      await world.add(founder, 'visits', `new-visitor-${n}`);
    }
    expect(founder.count('visits')).to.equal(25);
  });

  it('is none whose members are given once for all', async () => {
    const machine = world.machine('rm-1');
    const past = new Uint8Array(0);
    machine.initial = { ...{ stateHash: 'x', database: past }, restored: { clusterId: 'x', past } };
    const members = [{ name: 'rm-1' as Name, address: addressOf('rm-1') }];
    const refusal: unknown = await world
      .start(machine, { listed: members, seeds: null })
      .catch((error: unknown) => error);
    expect(refusal)
      .to.have.property('message')
      .that.contains('start the first replica with --init');
  });
});
