/** Upgrades of the office while branches run an earlier release or service (rules K8, K9). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { BackupClient } from '../../../src/client/api.js';
import { listFailed, resolveFailed } from '../../../src/client/admin/failed-updates.js';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { BranchScene } from './branch-scene.js';
import { expectRest } from '../crowd.js';
import type { World } from '../world.js';

let scene: BranchScene;
let world: World;

async function start(init: Partial<WorldInit>): Promise<void> {
  scene = new BranchScene(init);
  ({ world } = scene);
  await world.start();
}

const statusAt = async (site: string): Promise<string> =>
  statusTable('shop', await world.until((await scene.clientAt(site)).status()), true);

describe('a higher cluster version', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  const [OLDEST, PRESENT] = CLUSTER_VERSIONS;
  const NEXT = [OLDEST, PRESENT + 1] as const;
  const version = (): number | undefined => world.book.membership?.configuration.version;

  async function upgrade(site: string, versions: readonly [number, number] = NEXT): Promise<void> {
    world.replica(site).versions = versions;
    await scene.restart(site);
    await world.run(3000);
  }

  it('waits for each branch, also at a new member, and needs no two branches at once', async () => {
    await start({ replicas: 1 });
    await upgrade('rm-1');
    await scene.visit(await scene.clientAt('br-2'));
    // The restart makes the primary seal an origin.
    await upgrade('br-2', CLUSTER_VERSIONS);
    expect(await statusAt('rm-1')).to.include('waits for an upgrade of hearsay at br-1, br-2');
    await upgrade('br-1');
    for (const name of ['br-1', 'br-2']) await world.until(world.replica(name).shutDown());
    await scene.restart('rm-1');
    const successor = Object.assign(world.addReplica(), { versions: NEXT });
    await world.until(successor.start());
    await scene.await('the new member', 10_000, () => successor.isMember);
    await world.until((await scene.clientAt('rm-2')).retire('rm-1'));
    await scene.restart('rm-2');
    await world.run(3000);
    expect(await statusAt('rm-2'))
      .to.match(/waits for an upgrade of hearsay at br-2$/m)
      .and.match(/^releases at the branches: 2 with version \d/m);
    expect(version()).to.equal(PRESENT);
    await upgrade('br-2');
    await scene.await('the next version', 15_000, () => version() === NEXT[1]);
    await scene.expectVisits(1);
  });

  it('waits for a branch that was retired while it served', async () => {
    await start({ replicas: 1, branches: 1 });
    await scene.cutOff('br-1');
    await scene.visit(await scene.clientAt('br-1'));
    await world.until((await scene.clientAt('rm-1')).retire('br-1'));
    await upgrade('rm-1');
    expect(await statusAt('rm-1')).to.include('waits for an upgrade of hearsay at br-1');
    await scene.expectVisits(1);
  });

  for (const [role, leaving, init] of [
    ['branch', 'br-1', { replicas: 2, branches: 1 }],
    ['member', 'rm-3', { replicas: 3, branches: 0 }],
  ] as const) {
    it(`waits until a retired ${role} of the earlier release has left`, async () => {
      await start(init);
      await upgrade('rm-1');
      await upgrade('rm-2');
      await scene.visit(await scene.clientAt('rm-1'));
      const host = world.replica(leaving);
      const retired = (await scene.clientAt('rm-1')).retire(leaving);
      await scene.await('the next version', 15_000, () => version() === NEXT[1]);
      expect(world.isWanted(host), 'still running').to.equal(false);
      await world.until(retired);
      await scene.expectVisits(1);
    });
  }

  it('leaves a branch outdated that has gone back to its earlier release', async () => {
    await start({ replicas: 1, branches: 1 });
    await upgrade('br-1');
    await scene.cutOff('br-1');
    await upgrade('br-1', CLUSTER_VERSIONS);
    await upgrade('rm-1');
    expect(version()).to.equal(NEXT[1]);
    scene.reconnect('br-1');
    await scene.await('the notice', 15_000, () => scene.report('br-1')['outdated'] !== null);
    await upgrade('br-1', CLUSTER_VERSIONS);
    await scene.visit(await scene.clientAt('br-1'));
    await world.run(5000);
    expect(await scene.visitsAt('rm-1')).to.equal(1);
    expect(await statusAt('br-1')).to.include('upgrade hearsay at br-1');
    await upgrade('br-1');
    await scene.expectVisits(1);
  });
});

describe('an update that the service has lost', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  const id = z.string();

  /** Each update adds a row with its first argument. */
  const shop = (version: number, updates: Record<string, Record<string, z.ZodString>>): Service =>
    defineService({
      name: 'shop',
      version,
      migrations: Object.fromEntries([2, 3].slice(0, version - 1).map((each) => [each, ''])),
      schema: { causal: 'CREATE TABLE rows (id TEXT PRIMARY KEY) WITHOUT ROWID' },
      queries: {
        ids: {
          about: 'Lists the rows',
          args: z.object({}),
          run: (db) =>
            db.all<{ id: string }>('SELECT id FROM rows ORDER BY id').map((row) => row.id),
        },
      },
      updates: Object.fromEntries(
        Object.entries(updates).map(([name, shape]) => [
          name,
          {
            about: 'Adds a row',
            ordering: 'causal' as const,
            logs: 'call' as const,
            args: z.object(shape),
            apply: (
              db: { run(sql: string, values: string[]): unknown },
              args: Record<string, string>,
            ) =>
              void db.run('INSERT INTO rows VALUES (?)', [
                String(args[Object.keys(shape)[0] ?? '']),
              ]),
          },
        ]),
      ),
    });
  const FIRST = { setPrice: { id }, refund: { id }, sell: { id, note: id } };
  const second = shop(2, { changePrice: { id }, refund: { receipt: id }, sell: { id } });

  async function deploy(service: Service, ...sites: readonly string[]): Promise<void> {
    for (const site of sites) {
      world.replica(site).service = service;
      await scene.restart(site);
    }
    await world.run(3000);
  }

  const idsAt = async (site: string): Promise<unknown> =>
    (await world.until((await scene.clientAt(site)).query('ids', {}))).value;

  async function sellAlone(): Promise<void> {
    await scene.cutOff('br-1');
    const till = await scene.clientAt('br-1');
    await world.until(till.update('setPrice', { id: 'price' }));
    await world.until(till.update('refund', { id: 'refund' }));
    await world.until(till.update('sell', { id: 'sale', note: 'dropped' }));
  }

  it('fails alone at every site, and a retry with a restored service converges', async () => {
    await start({ replicas: 1, service: shop(1, FIRST) });
    await sellAlone();
    await deploy(second, 'rm-1', 'br-1', 'br-2');
    scene.reconnect('br-1');
    await world.run(10_000);
    for (const site of ['rm-1', 'br-2']) expect(await idsAt(site), site).to.deep.equal(['sale']);
    const operator = (await scene.clientAt('rm-1')) as BackupClient;
    const { updates } = await world.until(listFailed(operator));
    expect(updates.map(({ operation }) => operation)).to.deep.equal(['setPrice', 'refund']);
    await deploy(shop(3, FIRST), 'rm-1', 'br-1', 'br-2');
    const ids = updates.map((update) => update.id);
    await world.until(resolveFailed(operator, 'retry', ids, (ms) => world.pause(ms)));
    await expectRest(world, 30_000);
    expect(await idsAt('br-2')).to.deep.equal(['price', 'refund', 'sale']);
  });
});
