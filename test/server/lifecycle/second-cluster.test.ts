/** A founder that lost its disk, started again by the same command beside the members of its cluster. */

import { expect } from 'chai';
import { FatalError } from '../../../src/base/errors.js';
import { EMPTY_SNAPSHOT } from '../../../src/replica/state.js';
import { pastOf } from '../../../src/server/replica/disk/restored-past.js';
import { kv } from '../../../src/services/kv/kv.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { LifecycleWorld, type Machine } from './lifecycle-world.js';

/** As the README has it: the founder is told no address. */
const INIT = { founds: true, seeds: null };

describe('a founder without its disk', function () {
  this.timeout(60_000);
  let world: LifecycleWorld;
  let founder: Machine;
  let others: readonly Machine[];
  let first: string;

  const clusterOf = ({ storage }: Machine): string | null =>
    storage.present?.identity.clusterId ?? null;

  before(async () => {
    // Loads what is slow once: no time passes in the world meanwhile.
    (await openSqlDatabase()).close();
  });

  beforeEach(async () => {
    world = new LifecycleWorld();
    founder = world.machine('rm-1');
    await world.start(founder, INIT);
    others = [world.machine('rm-2'), world.machine('rm-3')];
    for (const other of others) {
      await world.start(other);
      await world.until(`${other.name} is a member`, () => other.isMember);
    }
    first = clusterOf(founder) ?? '';
    await world.add(founder, 'old', 'first-session');
    await world.passMs(2000);
    await world.kill(founder);
    founder.storage.lose();
  });

  afterEach(() => world.close());

  function cut(): void {
    for (const { name } of others) {
      world.network.cut('rm-1', name, { breakAfterMs: 100 });
      world.network.cut(name, 'rm-1', { breakAfterMs: 100 });
    }
  }

  /** It could not be reached when it started, and has founded a second cluster. */
  async function second(): Promise<string> {
    cut();
    await world.start(founder, INIT);
    const id = clusterOf(founder) ?? '';
    expect(id).not.to.equal(first).and.not.to.equal('');
    return id;
  }

  describe('with a restored backup', () => {
    beforeEach(async () => {
      const database = await openSqlDatabase();
      kv.createTables(database);
      const restored = { clusterId: first, past: pastOf(EMPTY_SNAPSHOT) };
      founder.initial = { stateHash: 'backup', database: database.export(), restored };
      database.close();
    });

    const starts = {
      '--init': INIT,
      '--init --join --replace': { founds: true, replaces: true },
      '--join --replace': { replaces: true },
    };
    for (const [flags, wanted] of Object.entries(starts)) {
      it(`refuses to join the old cluster with ${flags}`, async () => {
        await world.start(founder, wanted);
        await world.until('the replica halts', () => founder.halted !== null);
        expect(founder.halted?.message).to.match(/would drop the backup .* delete initial-state$/);
        expect(clusterOf(founder)).to.equal(null);
      });
    }

    it('keeps its cluster when the old members return, and a joiner reports both clusters', async () => {
      const restored = await second();
      world.network.mendAll();
      await world.until('the founder reports the old cluster', () =>
        founder.warnings.some((line) => line.startsWith('keeps the restored backup')),
      );
      expect(founder.warnings.join()).to.contain('gives up the updates that the backup lacks');
      const joiner = world.machine('rm-4');
      await world.start(joiner);
      await world.passMs(10_000);
      expect(clusterOf(founder)).to.equal(restored);
      expect(founder.isMember).to.equal(true);
      expect(joiner.lifecycle?.waitsFor).to.include('there are two clusters');
    });
  });

  it('founds nothing where members miss it, and waits for its name', async () => {
    await world.start(founder, INIT);
    await world.passMs(60_000);
    expect(clusterOf(founder)).to.equal(null);
    expect(founder.halted).to.equal(null);
    expect(founder.warnings[0]).to.match(
      /^founds no cluster: cluster \w+ already exists, and .+ reports rm-1/,
    );
    expect(founder.warnings[0]).to.include(first);
    expect(founder.lifecycle?.waitsFor).to.include('--replace');
  });

  it('joins once its dead identity is retired', async () => {
    await world.start(founder, INIT);
    await world.retire('rm-1', false, ...others);
    await world.until('rm-1 is a member', () => founder.isMember);
    expect(clusterOf(founder)).to.equal(first);
    expect(founder.count('old')).to.equal(1);
  });

  it('takes its old place where it is told to', async () => {
    await world.start(founder, { ...INIT, replaces: true });
    await world.until('rm-1 is a member', () => founder.isMember);
    expect(clusterOf(founder)).to.equal(first);
    expect(founder.count('old')).to.equal(1);
  });

  it('gives a second cluster up as long as it is empty', async () => {
    const id = await second();
    world.network.mendAll();
    await world.until('it is given up', () => clusterOf(founder) === null);
    await world.passMs(5000);
    expect(founder.halted).to.equal(null);
    expect(founder.warnings.join('\n')).to.include(`gives up cluster ${id}: cluster ${first}`);
    expect(founder.storage.retired).to.have.length(1);
    expect(founder.lifecycle?.waitsFor).to.include('--replace');
  });

  describe('to whose second cluster a client wrote', () => {
    let id: string;

    beforeEach(async () => {
      id = await second();
      await world.add(founder, 'new', 'second-session');
      expect(founder.count('new')).to.equal(1);
      world.network.mendAll();
      await world.until('rm-1 ends', () => founder.halted !== null);
    });

    it('ends, names both clusters, and says so again at each start', async () => {
      for (let start = 0; start < 2; start++) {
        expect(founder.halted).to.be.instanceOf(FatalError);
        expect(founder.halted?.message).to.include(first).and.include(id).and.include('--replace');
        expect(clusterOf(founder)).to.equal(id);
        await world.kill(founder);
        founder.halted = null;
        const failure = await world.start(founder, INIT).catch((error: FatalError) => error);
        founder.halted = failure ?? null;
      }
    });

    it('joins the first with what was written to the second', async () => {
      await world.kill(founder);
      await world.start(founder, { ...INIT, replaces: true });
      await world.until('rm-1 is a member', () => founder.isMember);
      await world.until('both are everywhere', () =>
        [founder, ...others].every((each) => each.count('old') === 1 && each.count('new') === 1),
      );
      expect(clusterOf(founder)).to.equal(first);
    });

    it('goes on with the second once the first has ended', async () => {
      await world.kill(founder);
      for (const other of others) await world.kill(other);
      await world.start(founder, INIT);
      await world.until('it serves', () => founder.lifecycle?.waitsFor === null);
      expect(clusterOf(founder)).to.equal(id);
      expect(founder.count('new')).to.equal(1);
    });
  });
});

describe('a founder that was retired from an earlier cluster', function () {
  this.timeout(60_000);

  it('goes on though a member comes back that has not heard of it', async () => {
    (await openSqlDatabase()).close();
    const world = new LifecycleWorld();
    const machines = ['rm-1', 'rm-2', 'rm-3', 'rm-4'].map((name) => world.machine(name));
    const [founder, second, third, away] = machines as [Machine, Machine, Machine, Machine];
    await world.start(founder, INIT);
    for (const other of [second, third, away]) {
      await world.start(other);
      await world.until(`${other.name} is a member`, () => other.isMember);
    }
    await world.kill(away);
    await world.retire('rm-1', false, founder, second, third);
    await world.until('rm-1 is removed', () => founder.isRemoved);
    await world.kill(founder);
    await world.start(founder, INIT);
    await world.add(founder, 'new', 'session-2');
    const id = founder.storage.present?.identity.clusterId;
    for (const { name } of [second, third]) world.network.cut(name, 'rm-4', { breakAfterMs: 100 });
    await world.start(away);
    await world.passMs(10_000);
    expect(founder.halted).to.equal(null);
    world.network.mendAll();
    await world.passMs(10_000);
    expect(founder.halted).to.equal(null);
    expect(founder.storage.present?.identity.clusterId).to.equal(id);
    expect(founder.count('new')).to.equal(1);
    await world.close();
  });
});
