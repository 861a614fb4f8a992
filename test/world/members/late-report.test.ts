/** A retired replica's report may come too late. The cluster must not await a replica that has left for good (rule D10). */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { inWorlds, type World } from '../world.js';

/** Retires a backup while `disturb` runs. Checks that no absence remains, and returns whether the backup has rejoined. */
async function rejoinsAfter(
  disturb: (world: World, host: ReplicaHost, retire: () => Promise<unknown>) => Promise<unknown>,
): Promise<boolean> {
  let hasRejoined = false;
  await inWorlds([1], { frontends: 1, trace: true }, async (world) => {
    const client = await world.client();
    await world.until(client.update('set', { key: 'k', value: 1 }));
    await world.run(3000);
    const backup = world.replicas.find(({ driver }) => driver?.figures.isPrimary === false);
    const host = world.replica(backup?.name ?? '');
    await world.until(disturb(world, host, () => client.retire(host.name)));
    await world.run(8000);
    const { members } = await world.until(client.status());
    expect(members.flatMap(({ awaited }) => awaited ?? [])).to.deep.equal([]);
    hasRejoined = members.some(({ name }) => name === host.name);
  });
  return hasRejoined;
}

describe('a replica that an operator retires', function () {
  this.timeout(60_000);

  const rejoinsAfterPause = (pauseMs: number): Promise<boolean> =>
    rejoinsAfter(async (world, host, retire) => {
      const from = world.events.length;
      const retiring = retire();
      await world.becomes('the retirement to be ordered', 5000, () =>
        world.events.slice(from).some(({ event }) => event === 'ordered configure'),
      );
      host.freeze();
      await world.pause(pauseMs);
      host.thaw();
      await retiring;
    });

  it('has stopped serving when the operator gets the answer', async () => {
    await rejoinsAfter(async (_, host, retire) => {
      await retire();
      expect(host.driver).to.equal(null);
    });
  });

  it('gets an answer that names the epoch of its own retirement, although a second follows', () =>
    inWorlds([1], { replicas: 5, frontends: 1 }, async (world) => {
      const client = await world.client();
      await world.run(3000);
      const backups = world.replicas.filter(({ driver }) => driver?.figures.isPrimary === false);
      const retiring = backups.slice(0, 2).map(({ name }) => client.retire(name));
      const answers = await world.until(Promise.all(retiring));
      expect(new Set(answers.map(({ epoch }) => epoch)).size).to.equal(2);
    }));

  it('stays out after a pause that the primary waits for', async () => {
    expect(await rejoinsAfterPause(500)).to.equal(false);
  });

  it('rejoins after a pause that outlasts the patience of the primary', async () => {
    expect(await rejoinsAfterPause(3000)).to.equal(true);
  });

  it('is not awaited for ever, whenever it starts during the change', async () => {
    const outcomes = new Set<boolean>();
    for (let startMs = 8; startMs <= 40; startMs += 2) {
      const hasRejoined = await rejoinsAfter(async (world, host, retire) => {
        await host.crash();
        await world.pause(100);
        const starting = world.pause(startMs).then(() => host.start());
        await Promise.all([world.pause(20).then(retire), starting]);
      });
      outcomes.add(hasRejoined);
    }
    expect([...outcomes]).to.have.members([false, true]);
  });
});
