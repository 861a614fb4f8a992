/** The guarantees of a home hold through a refill, a check at another site, and a conversion (rules L6, Q3, K8). */

import { expect } from 'chai';
import { z } from 'zod';
import { type Backup, backUp } from '../../../lab/sim/scenarios/restore.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { HearsayError } from '../../../src/base/errors.js';
import { refuse } from '../../../src/base/refusal.js';
import type { BackupClient, Client } from '../../../src/client/api.js';
import type { Update } from '../../../src/engine/contract/contract.js';
import type { Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { expectRest } from '../crowd.js';
import type { World } from '../world.js';
import { BranchScene } from './branch-scene.js';
import { till, tillWith } from './till-service.js';

let scene: BranchScene;
let world: World;

const teaAt = (shop: string) => ({ shop, item: 'tea' });
const SOON = { timeoutMs: 4000 };

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene({ service: till, replicas: 1, branches: 1, ...init });
  ({ world } = scene);
  await world.start();
}

async function run(site: string, operation: string, args: object): Promise<unknown> {
  const client = await scene.clientAt(site, SOON);
  const outcome = await world.until(
    client.update(operation, { ...args }).then(
      ({ result }) => result,
      (error: unknown) => error,
    ),
  );
  await world.until(client.close());
  return outcome;
}

const sell = (site: string, home: string): Promise<unknown> => run(site, 'sell', teaAt(home));
const stock = (site: string, home: string, left: number): Promise<unknown> =>
  run(site, 'receive', { ...teaAt(home), left });

function expectFailure(outcome: unknown, code: string, text: string): void {
  expect(outcome).to.be.instanceOf(HearsayError).and.include({ code });
  expect((outcome as HearsayError).message).to.include(text);
}

describe('a home', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  describe('of a refilled office', () => {
    const takeBackup = (): Promise<Backup> =>
      world.until(backUp(world, { refill: true, at: ['rm-1'] }));

    async function restore(backup: Backup): Promise<void> {
      await world.run(5000);
      for (const host of world.replicas) await world.until(host.crash());
      world.restore(backup);
      await world.until(Promise.all(world.replicas.map((host) => host.start())));
    }

    async function expectRows(numbers: readonly number[], left: number): Promise<void> {
      await expectRest(world, 60_000);
      for (const { name, database } of world.sites) {
        const found = database?.all("SELECT number FROM receipts WHERE shop = 'web' ORDER BY 1");
        expect(
          found?.map(({ number }) => number),
          name,
        ).to.deep.equal(numbers);
        expect(database?.get(`SELECT "left" FROM stock WHERE shop = 'web'`), name).to.deep.equal({
          left,
        });
      }
    }

    async function unsettledAt(branch: string): Promise<unknown> {
      const client = (await scene.clientAt(branch)) as BackupClient;
      const { updates } = await world.until(
        client.unsettledAt(branch, { action: 'list', ids: [], from: 0 }),
      );
      return updates.map(({ operation }) => operation);
    }

    it('continues the numbers that the branches have seen, and answers a retry with the first number', async () => {
      await start({ replicas: 3, branches: 2 });
      await stock('rm-1', 'web', 9);
      await sell('rm-1', 'web');
      const backup = await takeBackup();
      const clerk: Client = await scene.clientAt('rm-1');
      const job = await world.until(clerk.prepare('sell', teaAt('web')));
      await world.until(clerk.send(job));
      await run('rm-1', 'issue', { code: 'lost' });
      await world.run(5000);
      await scene.cutOff('br-1');
      await sell('rm-2', 'web');
      scene.reconnect('br-1');
      await scene.cutOff('br-2');
      await restore(backup);
      await world.run(60_000);
      expectFailure(
        await sell('rm-1', 'web'),
        'UNAVAILABLE',
        'br-2 may have later updates of the home "web"',
      );
      scene.reconnect('br-2');
      await world.run(120_000);
      expect(await sell('rm-3', 'web')).to.equal(4);
      const retry = await world.until((await scene.clientAt('rm-2')).send(job));
      expect(retry.result).to.equal(2);
      await expectRows([1, 2, 3, 4], 5);
      expect(await unsettledAt('br-1')).to.deep.equal(['issue']);
    });

    it('keeps the order of sales with one write time, also days later', async () => {
      await start();
      await stock('rm-1', 'web', 9);
      const backup = await takeBackup();
      const clerks = await Promise.all([1, 2, 3].map(() => scene.clientAt('rm-1')));
      const jobs = await world.until(
        Promise.all(clerks.map((each) => each.prepare('sell', teaAt('web')))),
      );
      await world.run(1000);
      await stock('rm-1', 'web', 7);
      for (const job of jobs.toReversed()) await world.until((clerks[0] as Client).send(job));
      await world.run(5000);
      for (const clerk of clerks) await world.until(clerk.close());
      for (const site of world.sites) await world.until(site.shutDown());
      await world.run(3 * 86_400_000);
      world.restore(backup);
      await world.until(Promise.all(world.sites.map((host) => host.start())));
      await world.run(120_000);
      await expectRows([1, 2, 3], 4);
    });

    it('goes on without a branch that an operator gives up, and lists what that branch brings later', async () => {
      await start();
      await stock('rm-1', 'web', 9);
      const backup = await takeBackup();
      await sell('rm-1', 'web');
      await sell('rm-1', 'web');
      await world.run(5000);
      await scene.cutOff('br-1');
      await restore(backup);
      await world.until((await scene.clientAt('rm-1')).retire('br-1', { force: true }));
      expect(await sell('rm-1', 'web')).to.equal(1);
      scene.reconnect('br-1');
      await world.run(120_000);
      await expectRows([1], 8);
      expect(await unsettledAt('br-1')).to.deep.equal(['sell', 'sell']);
    });
  });

  it('has a name of limited length', async () => {
    await start();
    expect(await stock('rm-1', 'w'.repeat(256), 1)).to.equal(null);
    for (const site of ['rm-1', 'br-1'])
      expectFailure(await stock(site, 'w'.repeat(100_000), 1), 'INVALID', 'has 100000 characters');
  });

  describe('with a check', () => {
    const isLeft = (db: Database, shop: string): boolean =>
      db.get('SELECT 1 FROM stock WHERE shop = ? AND "left" > 0', [shop]) !== undefined;
    const checked = tillWith(({ updates }) => ({
      updates: {
        ...updates,
        sell: {
          ...(updates['sell'] as Update),
          check: (db: Database, { shop }: { shop: string }) =>
            isLeft(db, shop) ? undefined : refuse('none is left'),
        },
      },
    }));
    const ruled = tillWith(() => ({
      authorize: (db: Database, { operation, args }) =>
        operation !== 'sell' || isLeft(db, String(args['shop']))
          ? undefined
          : refuse('none is left'),
    }));

    for (const [what, service, code] of [
      ['check', checked, 'REFUSED'],
      ['rule', ruled, 'UNAUTHORIZED'],
    ] as const) {
      it(`is judged by the ${what} at its branch alone`, async () => {
        await start({ service, branches: 2 });
        await scene.cutOff('br-1');
        await stock('br-1', 'br-1', 1);
        for (const site of ['rm-1', 'br-2'])
          expectFailure(await sell(site, 'br-1'), 'UNAVAILABLE', 'the home of this update is br-1');
        const [shop, desk] = [await scene.clientAt('br-1'), await scene.clientAt('rm-1', SOON)];
        const job = await world.until(shop.prepare('sell', teaAt('br-1')));
        expect((await world.until(shop.send(job))).result).to.equal(1);
        const retry = await scene.failureOf(desk.send(job));
        expectFailure(retry, 'UNAVAILABLE', 'the home of this update is br-1');
        expectFailure(await sell('br-1', 'br-1'), code, 'none is left');
        expectFailure(await sell('rm-1', 'web'), code, 'none is left');
      });
    }
  });

  describe('in a release that the office must have first', () => {
    const withReceipts = (columns: object, migration: string): Service =>
      tillWith(({ tables }) => ({
        version: 2,
        migrations: { 2: migration },
        tables: {
          ...tables,
          receipts: { ...(tables as Record<string, object>)['receipts'], columns },
        },
      }));
    const converted = withReceipts(
      { number: z.number() },
      'ALTER TABLE receipts CONVERT number FROM INTEGER TO REAL ELSE 0',
    );
    const dropped = tillWith(({ tables }) => ({
      version: 2,
      migrations: { 2: 'ALTER TABLE prices DROP COLUMN cents' },
      tables: { ...tables, prices: { key: { item: z.string() } } },
    }));
    const added = withReceipts({ number: z.int(), note: z.string().nullable().default(null) }, '');

    async function upgrade(site: string, service: Service): Promise<string> {
      const host = world.replica(site);
      if (host.isUp) await world.until(host.shutDown());
      host.service = service;
      return world.until(
        host.start().then(
          () => 'started',
          (error: Error) => error.message,
        ),
      );
    }

    for (const [what, next, cause] of [
      ['converts', converted, 'receipts.number in a converted form'],
      ['drops', dropped, 'rows without prices.cents'],
    ] as const) {
      it(`keeps its earlier build without the link, if the release ${what} a column`, async () => {
        await start();
        await stock('br-1', 'br-1', 9);
        await scene.cutOff('br-1');
        await upgrade('rm-1', next);
        expect(await upgrade('br-1', next))
          .to.include(cause)
          .and.include('start version 1 again');
        expect(await upgrade('br-1', till)).to.equal('started');
        expect(await sell('br-1', 'br-1')).to.equal(1);
      });
    }

    it('waits for the last member, and then needs the link only at its start', async () => {
      await start({ replicas: 3 });
      await stock('br-1', 'br-1', 9);
      for (const site of ['rm-1', 'rm-2']) await upgrade(site, converted);
      expect(await upgrade('br-1', converted)).to.include('which rm-3 could not store');
      await upgrade('rm-3', converted);
      expect(await upgrade('br-1', converted)).to.equal('started');
      await scene.cutOff('br-1');
      expect(await upgrade('br-1', converted)).to.equal('started');
      expect(await sell('br-1', 'br-1')).to.equal(1);
    });

    it('sells without the link if the release only adds a column', async () => {
      await start();
      await stock('br-1', 'br-1', 9);
      await scene.cutOff('br-1');
      expect(await upgrade('br-1', added)).to.equal('started');
      expect(await sell('br-1', 'br-1')).to.equal(1);
    });

    const vouchers = (): unknown =>
      world.replica('rm-1').database?.all('SELECT code FROM vouchers');

    it("names the missing upgrade if it cannot pass on an update of the office's", async () => {
      await start();
      await upgrade('rm-1', converted);
      await stock('rm-1', 'web', 9);
      await sell('rm-1', 'web');
      await world.run(10_000);
      const failure = await run('br-1', 'issue', { code: 'a' });
      expectFailure(failure, 'VERSION', 'start br-1 with the service that rm-1 runs');
      expect(failure).to.include({ definite: true });
      expect(vouchers()).to.deep.equal([]);
    });

    it('leaves the outcome open if it becomes outdated after it has passed an update on', async () => {
      await start();
      await upgrade('rm-1', converted);
      await stock('rm-1', 'web', 9);
      await world.run(10_000);
      const [shop, office] = [await scene.clientAt('br-1', SOON), await scene.clientAt('rm-1')];
      const sale = office.update('sell', teaAt('web'));
      const failure = await scene.failureOf(shop.update('issue', { code: 'a' }));
      await world.until(sale);
      expect(vouchers()).to.have.length(1);
      expectFailure(failure, 'VERSION', 'start br-1 with the service that rm-1 runs');
      expect(failure).to.include({ definite: false });
    });
  });
});
