/** Snapshots that take time (rules A13, A14). */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { LifecycleWorld, type Machine } from '../lifecycle/lifecycle-world.js';

/** A snapshot is due after half as many updates. */
const LOG_LIMIT = 60;

describe('a cluster with a large state', function () {
  this.timeout(60_000);
  let world: LifecycleWorld;
  let members: [Machine, Machine, Machine];
  let visits: number;

  async function visit(times: number): Promise<void> {
    for (let n = 0; n < times; n++) {
      await world.add(members[n % 2 ? 1 : 0], 'visits', `visitor-${++visits}`);
      if (n % 10 === 9)
        await world.update(members[0], `putter-${visits}`, 'put', { key: 'k', value: n });
    }
    await world.passMs(3000);
  }

  /** Makes each snapshot's write last until the test calls the function in the returned map. */
  function stallSnapshots(): Map<Machine, () => void> {
    const saving = new Map<Machine, () => void>();
    for (const machine of members) {
      const disk = machine.storage.disk ?? expect.fail();
      const write = disk.write.bind(disk);
      disk.write = async (life, what) => {
        if (what.kind === 'snapshot') {
          await new Promise<void>((resolve) => saving.set(machine, resolve));
          saving.delete(machine);
        }
        return write(life, what);
      };
    }
    return saving;
  }

  /** Starts a joiner whose first snapshot takes `updates` updates, and then `pauseMs`, to store. */
  async function startDuring(updates: number, pauseMs = 0): Promise<Machine> {
    const joiner = world.machine('rm-4');
    joiner.logLimit = LOG_LIMIT;
    const begin = joiner.storage.begin.bind(joiner.storage);
    const stalled: (() => void)[] = [];
    joiner.storage.begin = async (beginning) => {
      if (stalled.length === 0) await new Promise<void>((resolve) => stalled.push(resolve));
      return begin(beginning);
    };
    await world.start(joiner);
    await world.until('the download', () => stalled.length > 0);
    await visit(updates);
    await world.passMs(pauseMs);
    stalled[0]?.();
    return joiner;
  }

  async function joined(joiner: Machine, observe?: (joiner: Machine) => void): Promise<Machine> {
    await world.until('the join', () => {
      observe?.(joiner);
      return joiner.isMember && joiner.count('visits') === visits;
    });
    return joiner;
  }

  before(async () => (await openSqlDatabase()).close());

  beforeEach(async () => {
    world = new LifecycleWorld();
    visits = 0;
    members = [world.machine('rm-1'), world.machine('rm-2'), world.machine('rm-3')];
    for (const machine of members) {
      machine.logLimit = LOG_LIMIT;
      await world.start(machine, { founds: machine === members[0] });
      await world.until('a member', () => machine.isMember);
    }
    for (let n = 0; n < 20; n++) {
      await world.update(members[0], `filler-0${n}`, 'set', {
        key: `k${n}`,
        value: 'x'.repeat(60_000),
      });
    }
  });

  afterEach(() => world.close());

  it('takes one snapshot at a time, also if a replica dies in its turn', async () => {
    const saving = stallSnapshots();
    await visit(15);
    const served = new Set<Machine>();
    for (const end of ['saved', 'killed', 'saved']) {
      await world.until('the next turn', () => saving.size > 0);
      expect(saving.size).to.equal(1);
      const [[machine, finish] = expect.fail()] = saving;
      served.add(machine);
      if (end === 'killed') await world.kill(machine);
      finish();
      await world.passMs(100);
    }
    expect(served.size).to.equal(3);
  });

  it('keeps accepting updates while a peer never ends its turn', async () => {
    const saving = stallSnapshots();
    await visit(80);
    expect(saving.size).to.equal(3);
  });

  it('keeps the log for a slow joiner, and compacts it afterwards', async () => {
    const joiner = await joined(await startDuring(50));
    expect(joiner.storage.retired).to.have.length(0);
    await world.passMs(3000);
    for (const { lifecycle } of members)
      expect(lifecycle?.driver?.figures.logRecords).to.be.below(30);
  });

  it('admits a joiner that is ten log limits behind, and keeps all logs bounded', async () => {
    let longest = 0;
    const joiner = await joined(await startDuring(10 * LOG_LIMIT), (each) => {
      for (const { lifecycle } of [...members, each])
        longest = Math.max(longest, lifecycle?.driver?.figures.logRecords ?? 0);
    });
    expect(joiner.storage.retired).to.have.length(0);
    expect(longest).to.be.below(4 * LOG_LIMIT);
  });

  it('keeps the backlog for a learner that loses its connections while it catches up', async () => {
    const joiner = await startDuring(2 * LOG_LIMIT, 20_000);
    await world.until('a fetch', () => joiner.events.includes('fetch sent'));
    world.network.freeze(joiner.name);
    await world.passMs(20_000);
    world.network.thaw(joiner.name);
    expect((await joined(joiner)).storage.retired).to.have.length(0);
  });

  it('keeps the log for a learner that pauses before it is a member', async () => {
    const joiner = await startDuring(10);
    await world.until('a connection', () =>
      joiner.events.some((event) => event.startsWith('gossip')),
    );
    await world.passMs(20);
    expect(joiner.isMember).to.equal(false);
    world.network.freeze(joiner.name);
    await world.passMs(LIMITS.deadPeerMs);
    await visit(LOG_LIMIT);
    world.network.thaw(joiner.name);
    expect((await joined(joiner)).storage.retired).to.have.length(0);
  });

  it('removes the backlog once the joiner has caught up', async () => {
    const bytes = () => members.map(({ storage }) => storage.disk?.backlog.size);
    const joiner = await startDuring(3 * LOG_LIMIT);
    expect(bytes()).not.to.include(0);
    await joined(joiner);
    await world.until('the removal', () => bytes().every((each) => each === 0));
  });

  it('declines no update, and lets the joiner start over, if the members keep no backlog', async () => {
    for (const member of members) {
      await world.kill(member);
      member.keepsBacklog = false;
      await world.start(member);
    }
    await world.passMs(5000);
    const joiner = await joined(await startDuring(3 * LOG_LIMIT));
    expect(joiner.storage.retired).to.have.length(1);
    for (const { warnings } of members)
      expect(warnings.join()).to.contain('cannot keep the log for rm-4');
  });

  it('gives the joiner up at a member whose disk is full, before its log declines updates', async () => {
    const [, , full] = members;
    full.space = { freeBytes: 0, sizeBytes: 2 ** 30, snapshotBytes: 0 };
    await world.passMs(5000);
    await joined(await startDuring(4 * LOG_LIMIT));
    expect(full.warnings.join()).to.contain('cannot keep the log for rm-4');
  });
});
