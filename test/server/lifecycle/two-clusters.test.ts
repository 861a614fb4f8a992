/** Processes that were told addresses at which there are two clusters. */

import { expect } from 'chai';
import { MemorySpool } from '../../../src/base/byte-source.js';
import type { Name } from '../../../src/base/ids.js';
import { Joiner } from '../../../src/server/replica/lifecycle/join.js';
import { SnapshotDownload } from '../../../src/server/replica/lifecycle/snapshot-download.js';
import { kv } from '../../../src/services/kv/kv.js';
import { configurationOf, type FakeReplica } from '../frontend/fake-replica.js';
import { FrontendWorld } from '../frontend/frontend-world.js';

const BOTH = ['rm-1:7200', 'rm-2:7200'];

describe('where there are two clusters', () => {
  let world: FrontendWorld;

  beforeEach(() => {
    world = new FrontendWorld();
  });

  afterEach(() => world.close());

  async function started(name: string, clusterId: string, members: string[]): Promise<FakeReplica> {
    const replica = world.replica(name, { clusterId });
    replica.configuration = configurationOf(members.length, members);
    await replica.start();
    world.running.push({ close: () => replica.stop() });
    return replica;
  }

  const get = async (timeoutMs = 2000): Promise<unknown> => {
    const client = await world.client();
    const asked = client.query('get', { key: 'k' }, { timeoutMs });
    return world.passing(
      asked.then(
        ({ value }) => value,
        (error: Error) => error.message,
      ),
    );
  };

  describe('a front end', () => {
    it('serves neither, names both, and serves the one that is left', async () => {
      const first = await started('rm-1', 'cluster-1', ['rm-1']);
      await started('rm-2', 'cluster-2', ['rm-2']);
      const driver = await world.frontend(BOTH);
      const words = 'cluster-1 at rm-1 (rm-1:7200) and cluster-2 at rm-2 (rm-2:7200)';
      expect(await get()).to.include(words);
      expect(driver.waitsFor).to.include(words);
      expect(world.said.filter((line) => line.includes(words))).to.have.length(1);
      await world.passing(first.stop());
      await world.wait(3000);
      expect(driver.waitsFor).to.equal(null);
      expect(await get()).to.equal('rm-2');
    });

    it('hears of the second also where nobody was there when it started', async () => {
      const driver = await world.frontend(BOTH);
      await world.wait(3000);
      await started('rm-1', 'cluster-1', ['rm-1']);
      await started('rm-2', 'cluster-2', ['rm-2']);
      await world.wait(5000);
      expect(driver.waitsFor).to.include('cluster-1').and.include('cluster-2');
    });

    it('serves the one that misses the founder of the other', async () => {
      await started('rm-1', 'cluster-2', ['rm-1']);
      await started('rm-2', 'cluster-1', ['rm-1', 'rm-2']);
      await world.frontend(BOTH);
      expect(await get()).to.equal('rm-2');
    });

    it('goes on serving its own when an address of another one is named later', async () => {
      const members = ['rm-1', 'rm-2'];
      await started('rm-1', 'cluster-1', members);
      const second = await started('rm-2', 'cluster-1', members);
      const named = ['rm-1:7200'];
      const driver = await world.frontend(named);
      expect(await get()).to.equal('rm-1');
      await started('rm-9', 'cluster-2', ['rm-9']);
      named.push('rm-9:7200');
      await world.passing(second.stop());
      await second.start();
      await world.wait(5000);
      expect(await get()).to.match(/^rm-[12]$/);
      expect(driver.waitsFor).to.equal(null);
    });

    it('serves the next cluster of the only replica, which kept nothing', async () => {
      const first = await started('rm-1', 'cluster-1', ['rm-1']);
      await world.frontend(['rm-1:7200']);
      const client = await world.client();
      await world.passing(client.update('set', { key: 'k', value: 1 }));
      await world.passing(first.stop());
      await started('rm-1', 'cluster-2', ['rm-1']);
      await world.wait(5000);
      expect(await get()).to.equal('rm-1');
      expect(world.warnings.join('\n')).to.include('cluster-1 is gone: rm-1 belongs to cluster-2');
    });

    /** It serves the second cluster, which is given up then; the first one is there again. */
    async function forsaken(): Promise<void> {
      const second = await started('rm-1', 'cluster-2', ['rm-1']);
      await world.frontend(BOTH);
      expect(await get()).to.equal('rm-1');
      if (isWritten) {
        const client = await world.client();
        await world.passing(client.update('set', { key: 'k', value: 1 }));
      }
      await world.passing(second.stop());
      await started('rm-2', 'cluster-1', ['rm-1', 'rm-2']);
      await world.wait(10_000);
    }
    let isWritten = false;

    it('leaves a second cluster that was given up, where nobody has seen anything of it', async () => {
      isWritten = false;
      await forsaken();
      expect(await get()).to.equal('rm-2');
    });

    it('does not show the first cluster to those who have written to the second', async () => {
      isWritten = true;
      await forsaken();
      expect(await get())
        .to.include('has served cluster cluster-2')
        .and.include('rm-2 (rm-2:7200) of cluster-1');
      expect(world.warnings.join('\n')).to.include('cluster-1').and.include('cluster-2');
    });
  });

  it('a replica joins neither, and the one that is left', async () => {
    const first = await started('rm-1', 'cluster-1', ['rm-1']);
    const second = await started('rm-2', 'cluster-2', ['rm-2']);
    const { scheduler } = world;
    const joiner = new Joiner({
      download: new SnapshotDownload(() => new MemorySpool()),
      ...{ transport: world.network.transport('rm-3'), scheduler, service: kv },
      ...{ name: 'rm-3' as Name, initialHash: null, replaces: false, clusterId: null },
      ...{ seeds: { addresses: () => BOTH, refresh: () => {} }, isPatient: false },
    });
    const joining = joiner.join();
    await world.wait(3000);
    expect(joiner.waitsFor).to.include('cluster-1').and.include('cluster-2');
    const asked = (): string[] =>
      [first, second].flatMap(({ received }) => received.map(({ kind }) => kind));
    expect(asked()).not.to.include('get-snapshot');
    await world.passing(first.stop());
    await world.wait(3000);
    expect(asked()).to.include('get-snapshot');
    joiner.stop();
    await world.passing(joining);
  });
});
