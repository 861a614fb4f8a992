/** Replicas of two versions of a service, whose tables differ, while one after the other is upgraded. */

import { expect } from 'chai';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { guestsOne, guestsTwo } from '../../engine/guest-versions.js';
import { LifecycleWorld, type Machine } from '../lifecycle/lifecycle-world.js';

describe('an upgrade of a service', function () {
  this.timeout(60_000);
  let world: LifecycleWorld;

  before(async () => {
    (await openSqlDatabase()).close();
  });
  beforeEach(() => {
    world = new LifecycleWorld();
  });
  afterEach(async () => {
    await world.close();
  });

  const cluster = (...names: string[]): Promise<Machine[]> => world.cluster(names, guestsOne);

  const state = ({ database, service }: Machine): string =>
    database === null ? '' : JSON.stringify(service.visibleState(database));

  async function upgrade(machine: Machine): Promise<void> {
    await world.kill(machine);
    machine.service = guestsTwo;
    await world.start(machine);
    await world.until(
      `${machine.name} is of use again`,
      () => machine.isMember && machine.lifecycle?.waitsFor === null,
    );
  }

  it('goes from replica to replica, while all go on to serve', async () => {
    const machines = await cluster('rm-1', 'rm-2', 'rm-3');
    let made = 0;
    /** By way of each replica, whatever its version. */
    const updateAll = async (): Promise<void> => {
      for (const machine of machines) {
        made += 1;
        const guest = `guest ${made % 4}`;
        const text = 'x'.repeat(made);
        await world.update(machine, `session-note-${made}`, 'note', { guest, text });
        await world.update(machine, `session-keep-${made}`, 'keep', { guest });
      }
    };
    await updateAll();
    for (const machine of machines) {
      await upgrade(machine);
      await updateAll();
    }
    await world.until('all agree', () => new Set(machines.map(state)).size === 1);
    const [agreed = ''] = machines.map(state);
    const [notes, kept] = JSON.parse(agreed) as [unknown[], unknown[]];
    const guests = [12, 9, 10, 11].map((length, number) => ({
      ...{ guest: `guest ${number}`, text: 'x'.repeat(length), length },
    }));
    expect(notes).to.deep.equal(guests);
    expect(kept).to.deep.equal(
      [1, 2, 3].map((number) => ({ number, guest: `guest ${number}`, seats: 2 })),
    );
    const warnings = machines.flatMap((machine) => machine.warnings);
    expect(warnings).to.deep.equal([]);
  });

  it('is not taken back by a new replica of the version before', async () => {
    const machines = await cluster('rm-1', 'rm-2');
    for (const machine of machines) await upgrade(machine);
    const late = world.machine('rm-3');
    late.service = guestsOne;
    await world.start(late);
    const reason = /rm-\d runs version 2, and this is version 1 of the service guests: upgrade it/;
    await world.until('it says why it waits', () => reason.test(late.opened?.waitsFor ?? ''));
    await upgrade(late);
    await world.until('all agree', () => new Set([...machines, late].map(state)).size === 1);
  });
});
