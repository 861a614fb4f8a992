/** A replica without data founds a cluster only if all its peers have none (rule C1). */

import { expect } from 'chai';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { LifecycleWorld, listing, type Machine } from './lifecycle-world.js';

const NAMES = ['rm-1', 'rm-2', 'rm-3'];

describe('a founder that lists its peers', function () {
  this.timeout(60_000);
  let world: LifecycleWorld;
  let machines: [Machine, Machine, Machine];

  const clusterOf = ({ storage }: Machine): string | null =>
    storage.present?.identity.clusterId ?? null;
  const start = (machine: Machine): Promise<void> =>
    world.start(machine, listing(machine.name, NAMES));

  async function expectOneCluster(): Promise<void> {
    await world.until('all are members', () => machines.every(({ isMember }) => isMember));
    expect(new Set(machines.map(clusterOf))).to.have.property('size', 1);
  }

  /** Stops a cluster that has one update, and empties these disks. */
  async function cutPower(...emptied: readonly Machine[]): Promise<void> {
    for (const machine of machines) await start(machine);
    await expectOneCluster();
    await world.add(machines[0], 'seats', 'first-session');
    await world.passMs(2000);
    for (const machine of machines) await world.kill(machine);
    for (const { storage } of emptied) storage.lose();
  }

  async function expectWaiting(address: string): Promise<void> {
    await world.passMs(20_000);
    expect(clusterOf(machines[0])).to.equal(null);
    expect(machines[0].lifecycle?.waitsFor).to.contain(`${address} to report whether a cluster`);
  }

  before(async () => (await openSqlDatabase()).close());

  beforeEach(() => {
    world = new LifecycleWorld();
    machines = [world.machine('rm-1'), world.machine('rm-2'), world.machine('rm-3')];
  });

  afterEach(() => world.close());

  for (const order of ['123', '132', '213', '231', '312', '321']) {
    it(`founds one cluster if the replicas start in the order ${order}`, async () => {
      for (const number of order) {
        expect(machines.map(clusterOf)).to.deep.equal([null, null, null]);
        await start(machines[Number(number) - 1] ?? expect.fail());
        await world.passMs(5000);
      }
      await expectOneCluster();
    });
  }

  it('founds one cluster if each list has another order', async () => {
    for (const machine of machines) {
      const others = NAMES.filter((name) => name !== machine.name);
      await world.start(machine, listing(machine.name, [...others, machine.name]));
    }
    await expectOneCluster();
  });

  it('founds one cluster if all replicas have --init', async () => {
    for (const machine of machines.toReversed())
      await world.start(machine, { ...listing(machine.name, NAMES), founds: true });
    await expectOneCluster();
  });

  it('waits after a power cut that has cost its disk, and then joins', async () => {
    const [founder, ...others] = machines;
    await cutPower(founder);
    await start(founder);
    await expectWaiting('rm-2:7200, rm-3:7200');
    for (const other of others) await start(other);
    await expectOneCluster();
    expect(founder.count('seats')).to.equal(1);
  });

  it('waits although a majority has no data', async () => {
    const [founder, second] = machines;
    await cutPower(founder, second);
    for (const machine of [founder, second]) await start(machine);
    await expectWaiting('rm-3:7200');
  });

  it('waits while a peer answers, but is still loading its data', async () => {
    const [founder, second, third] = machines;
    await cutPower(founder, second);
    for (const machine of [founder, second]) await start(machine);
    const disk = third.storage.disk ?? expect.fail();
    const writes: (() => void)[] = [];
    disk.beforeWrite = () => new Promise((resolve) => writes.push(resolve));
    const starting = start(third);
    await expectWaiting('rm-3:7200');
    expect(founder.lifecycle?.waitsFor).to.contain('rm-3 does not serve yet');
    disk.beforeWrite = async () => {};
    for (const resume of writes) resume();
    await starting;
  });
});
