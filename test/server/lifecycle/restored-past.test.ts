/** A cluster that takes no updates any more, and one that goes on with its backup. */

import { expect } from 'chai';
import type { Name } from '../../../src/base/ids.js';
import { pastOf } from '../../../src/server/replica/disk/restored-past.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { LifecycleWorld, listing, type Machine } from './lifecycle-world.js';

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

  it('remembers the executed updates of the cluster that the backup comes from', async () => {
    const fixed = await world.cluster(['rm-1', 'rm-2']);
    const [full = expect.fail()] = fixed;
    for (let n = 1; n <= 2 * LOG_LIMIT; n++) await world.add(full, 'visits', `visitor-${n}`);

    const { state, database } = decodeSnapshot(await backupOf(full));
    for (const machine of fixed) await world.kill(machine);
    const [founder, joiner] = [world.machine('rm-3'), world.machine('rm-4')];
    founder.logLimit = LOG_LIMIT;
    const restored = { clusterId: 'old', past: pastOf(state) };
    founder.initial = { stateHash: 'restored', database, restored };
    await world.start(founder, listing('rm-3', ['rm-3']));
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
});
