/** A branch decides the forced updates of its home, and each home has one decider (rules Q). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WorldInit } from '../../../lab/sim/world.js';
import { HearsayError } from '../../../src/base/errors.js';
import { IMPORT } from '../../../src/base/import-update.js';
import { refuse } from '../../../src/base/refusal.js';
import type { Client } from '../../../src/client/api.js';
import { concernsOf } from '../../../src/client/status/branch-notes.js';
import type { Update } from '../../../src/engine/contract/contract.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import { inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { Change } from '../../../src/wire/history/change.js';
import { expectRest } from '../crowd.js';
import type { World } from '../world.js';
import { BranchScene } from './branch-scene.js';
import { till, tillWith, withoutHome } from './till-service.js';

let scene: BranchScene;
let world: World;

const teaAt = (shop: string) => ({ shop, item: 'tea' });
const TEA = teaAt('br-1');
const SOON = { timeoutMs: 2000 };
const PATIENT = { timeoutMs: 60_000 };

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene({ service: till, replicas: 1, branches: 1, ...init });
  ({ world } = scene);
  await world.start();
}

/** Returns a client at a site, which has put so much tea into the stock of a home. */
async function stocked(site: string, left: number, home = site): Promise<Client> {
  const client = await scene.clientAt(site);
  await world.until(client.update('receive', { ...teaAt(home), left }));
  return client;
}

const outcomeOf = (call: Promise<{ result: unknown }>): Promise<unknown> =>
  call.then(
    ({ result }) => result,
    (error: Error) => (error instanceof HearsayError ? error.code : Promise.reject(error)),
  );

const sell = (client: Client, home = 'br-1'): Promise<unknown> =>
  world.until(outcomeOf(client.update('sell', teaAt(home))));

async function expectNumbers(home: string, numbers: readonly number[]): Promise<void> {
  world.network.mendAll();
  await expectRest(world, 60_000);
  for (const { name, database } of world.sites) {
    const rows = database?.all('SELECT number FROM receipts WHERE shop = ? ORDER BY 1', [home]);
    expect(
      rows?.map(({ number }) => number),
      name,
    ).to.deep.equal(numbers);
  }
}

async function upgrade(site: string, service: Service): Promise<void> {
  world.replica(site).service = service;
  await scene.restart(site);
}

async function msOf(work: Promise<unknown>): Promise<number> {
  const startMs = world.scheduler.monotonicMs();
  await work;
  return world.scheduler.monotonicMs() - startMs;
}

async function concerns(): Promise<string> {
  await world.run(7000);
  const { branches = [] } = await world.until((await scene.clientAt('rm-1')).status());
  return branches.map(concernsOf).join();
}

describe('a home', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  it('runs its updates one after another without the link, at local speed', async () => {
    await start();
    const first = await stocked('br-1', 10);
    await scene.cutOff('br-1');
    expect(await msOf(sell(first))).to.be.below(100);
    const tills = [
      first,
      await scene.clientAt('br-1'),
      await scene.clientAt('br-1', { pipeline: true }),
    ];
    const sales = tills.flatMap((each) =>
      [1, 2, 3, 4].map(() => outcomeOf(each.update('sell', TEA))),
    );
    const outcomes = await world.until(Promise.all(sales));
    expect(outcomes).to.have.members([2, 3, 4, 5, 6, 7, 8, 9, 10, 'REFUSED', 'REFUSED', 'REFUSED']);
    await expectNumbers('br-1', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  it('decides nothing without the link while its clock shows more downtime than it believes', async () => {
    await start();
    await stocked('br-1', 10);
    await scene.cutOff('br-1');
    for (const site of world.sites) site.stepClock(40 * 86_400_000);
    await scene.restart('br-1');
    expect(await sell(await scene.clientAt('br-1'))).to.equal('INVALID');
    scene.reconnect('br-1');
    await world.run(10_000);
    expect(await sell(await scene.clientAt('br-1'))).to.equal(1);
  });

  it('gives each retry the first outcome: after a kill, from a snapshot, and at other sites', async () => {
    await start({ replicas: 3, branches: 2, snapshotEvery: 2 });
    const client = await stocked('br-1', 1);
    await scene.cutOff('br-1');
    const jobs = [
      await world.until(client.prepare('sell', TEA)),
      await world.until(client.prepare('sell', TEA)),
    ];
    const sendAll = async (site: string): Promise<unknown[]> => {
      const other = await scene.clientAt(site, SOON);
      const outcomes: unknown[] = [];
      for (const job of jobs) outcomes.push(await world.until(outcomeOf(other.send(job))));
      return outcomes;
    };
    expect(await sendAll('br-1')).to.deep.equal([1, 'REFUSED']);
    await world.until(client.update('receive', { ...TEA, left: 5 }));
    await world.until(world.crash('br-1'));
    await world.until(world.startReplica('br-1'));
    await world.run(2500);
    expect(await sendAll('br-1')).to.deep.equal([1, 'REFUSED']);
    for (const site of ['rm-2', 'br-2'])
      expect(await sendAll(site), site).to.deep.equal(['UNAVAILABLE', 'UNAVAILABLE']);
    await expectNumbers('br-1', [1]);
    for (const site of ['rm-1', 'rm-2', 'br-2'])
      expect(await sendAll(site), site).to.deep.equal([1, 'REFUSED']);
    const [job] = jobs;
    const other = await scene.failureOf(
      client.send({ ...job, args: { ...TEA, item: 'rum' } } as never),
    );
    expect(other.message).to.include('was sent before with other contents');
  });

  it('sends a client on from the office, and fails a misspelt name at once', async () => {
    await start({ replicas: 3 });
    await stocked('br-1', 1);
    const both = await world.client(['rm-1', 'br-1'], { user: 'till' });
    expect(await sell(both)).to.equal(1);
    const elsewhere = await scene.failureOf(
      (await scene.clientAt('rm-2', SOON)).update('sell', TEA),
    );
    expect(elsewhere).to.include({ code: 'UNAVAILABLE', definite: true });
    expect(elsewhere.message).to.include('the home of this update is br-1');
    for (const site of ['br-1', 'rm-1', 'rm-2']) {
      const client = await scene.clientAt(site);
      const failing = scene.failureOf(client.update('receive', { ...teaAt('BR1'), left: 1 }));
      expect(await msOf(failing), site).to.be.below(300);
      expect(await failing, site).to.include({ code: 'INVALID', definite: true });
      expect((await failing).message, site).to.include('did you mean br-1?');
    }
    expect(await sell(await stocked('rm-2', 1, 'web'), 'web')).to.equal(1);
  });

  it('passes from the office to a new branch, and back after its retirement', async () => {
    await start({ replicas: 3, branches: 0 });
    const clerk = await stocked('rm-1', 9, 'br-1');
    const job = await world.until(clerk.prepare('sell', TEA));
    expect(await world.until(outcomeOf(clerk.send(job)))).to.equal(1);
    const branch = world.addBranch();
    await world.until(branch.start());
    await scene.await('the branch', 20_000, () => branch.isMember);
    const client = await scene.clientAt('br-1');
    expect(await sell(client)).to.equal(2);
    expect(await world.until(outcomeOf(client.send(job)))).to.equal(1);
    await world.until(clerk.retire('br-1'));
    expect(await sell(clerk)).to.equal(3);
    await expectNumbers('br-1', [1, 2, 3]);
  });

  it('stays with a branch that is retired while it is away', async () => {
    await start();
    const client = await stocked('br-1', 9);
    await scene.cutOff('br-1');
    await world.run(3000);
    const clerk = await scene.clientAt('rm-1', SOON);
    await world.until(clerk.retire('br-1'));
    expect(await sell(client)).to.equal(1);
    expect((await scene.failureOf(clerk.update('sell', TEA))).message).to.include(
      'retire br-1 --force',
    );
    await expectNumbers('br-1', [1]);
    expect(await sell(await scene.clientAt('br-1', PATIENT))).to.equal(2);
    expect(await concerns()).to.equal('');
  });

  it('imports no row of a branch, and any row of another home', async () => {
    await start();
    const clerk = await scene.clientAt('rm-1', { user: 'admin' });
    const importing = (shop: string) =>
      clerk.update(IMPORT.name, {
        tables: [{ name: 'stock', rows: [{ ...teaAt(shop), left: 1 }] }],
      });
    const refusal = await scene.failureOf(importing('br-1'));
    expect(refusal.message).to.include('only the branch br-1 may write the rows of its home');
    await world.until(importing('BR1'));
    expect(await sell(clerk, 'BR1')).to.equal(1);
  });

  it('shows results and refusals in the change feed', async () => {
    await start({ keepHistoryMs: 3_600_000 });
    const client = await stocked('br-1', 1);
    expect([await sell(client), await sell(client)]).to.deep.equal([1, 'REFUSED']);
    await expectNumbers('br-1', [1]);
    for (const site of ['rm-1', 'br-1']) {
      const [reader, changes] = [await scene.clientAt(site), [] as Change[]];
      await world.until(
        (async () => {
          for await (const change of reader.changes()) changes.push(change);
        })(),
      );
      const seen = changes.map(({ result, error, keys }) => [result, error, keys.length]);
      expect(seen, site).to.deep.equal([
        [null, undefined, 1],
        [1, undefined, 2],
        [undefined, 'sold out', 0],
      ]);
    }
  });

  it('waits for the office with minCopies: 2, and then returns the first result', async () => {
    await start({ replicas: 3 });
    await stocked('br-1', 5);
    const careful = await scene.clientAt('br-1', { minCopies: 2, timeoutMs: 5000 });
    expect(await world.until(careful.update('sell', TEA))).to.include({ result: 1, copies: 3 });
    expect(await msOf(sell(careful))).to.be.below(200);
    await scene.cutOff('br-1');
    const job = await world.until(careful.prepare('sell', TEA));
    const failure = await scene.failureOf(careful.send(job));
    expect(failure).to.include({ code: 'UNAVAILABLE', definite: false });
    expect(failure.message).to.include('the office has not confirmed');
    await expectNumbers('br-1', [1, 2, 3]);
    expect(await world.until(careful.send(job))).to.include({ result: 3, copies: 3 });
  });

  describe('on a lost or copied disk', () => {
    it('issues no number twice from an old image that has a slow link, and is named in the status', async () => {
      await start();
      const client = await stocked('br-1', 9);
      const host = world.replica('br-1');
      await world.until(host.shutDown());
      const image = host.copyDisk();
      await world.until(host.start());
      expect([await sell(client), await sell(client)]).to.deep.equal([1, 2]);
      await expectNumbers('br-1', [1, 2]);
      await world.until(host.stop());
      host.putBack(image as NonNullable<typeof image>);
      world.network.distanceMs = (from, to) =>
        from.startsWith('rm') === to.startsWith('rm') ? 0 : 200;
      await world.until(host.start());
      expect(await sell(await scene.clientAt('br-1', PATIENT))).to.equal(3);
      await expectNumbers('br-1', [1, 2, 3]);
      expect(await concerns()).to.include('the numbers of the home br-1 may repeat');
    });

    it('sells soon after a start if the office refuses the connection, and after 3 s if it is silent', async () => {
      await start();
      await stocked('br-1', 9);
      const msOfFirstSale = async (): Promise<number> => {
        await scene.restart('br-1');
        return msOf(sell(await scene.clientAt('br-1')));
      };
      await scene.cutOff('br-1');
      expect(await msOfFirstSale()).to.be.within(1000, 3200);
      scene.reconnect('br-1');
      await world.until(world.replica('rm-1').shutDown());
      expect(await msOfFirstSale()).to.be.below(300);
    });

    it('is named in the status after a replacement', async () => {
      await start();
      const client = await stocked('br-1', 9);
      await expectNumbers('br-1', []);
      await scene.cutOff('br-1');
      expect(await sell(client)).to.equal(1);
      const host = world.replica('br-1');
      await world.until(host.stop());
      host.loseDisk();
      scene.reconnect('br-1');
      await world.until(host.start());
      expect(await sell(await scene.clientAt('br-1', PATIENT))).to.equal(1);
      expect(await concerns()).to.include('the numbers of the home br-1 may repeat');
    });

    it('decides at only one of two processes with one disk, while both reach the office', async () => {
      await start();
      const client = await stocked('br-1', 9);
      const host = world.replica('br-1');
      const clone = world.clone(
        host,
        host.copyDisk() as NonNullable<ReturnType<typeof host.copyDisk>>,
      );
      await world.until(client.update('receive', { ...TEA, left: 9 }));
      await world.until(clone.start());
      const second = await world.until(
        (async () => {
          const { client: other } = world.newClient(
            [],
            { user: 'till', ...SOON },
            'second',
            (inner) => ({
              listen: (init) => inner.listen(init),
              dial: (address) => inner.dial(address.replace(/^[^:]+/, clone.name)),
            }),
          );
          return other.update('sell', TEA).catch((error: unknown) => error);
        })(),
      );
      expect(second).to.be.instanceOf(HearsayError);
      expect((second as HearsayError).message).to.include('br-1 decides no updates');
      expect(await sell(client)).to.equal(1);
    });
  });

  describe('in a release', () => {
    const homeless = tillWith(({ updates, tables }) => ({
      updates: {
        ...updates,
        sell: withoutHome(updates['sell']),
        receive: withoutHome(updates['receive']),
      },
      tables: Object.fromEntries(
        Object.entries(tables ?? {}).map(([name, table]) => [name, withoutHome(table as object)]),
      ),
    }));
    const empty = tillWith(() => ({
      tables: { prices: { key: { item: z.string() }, columns: { cents: z.int() } } },
      scopes: {},
      queries: {},
      updates: {},
    }));
    const asSecond = (service: Service): Service =>
      tillWith(() => ({ ...inputOfService(service), version: 2, migrations: { 2: '' } }));

    it('moves to the branch only once every member has it, and cannot be removed', async () => {
      // The tables of a later release merge, and so may get a home.
      await start({ replicas: 3, service: empty });
      const [before, after] = [asSecond(homeless), asSecond(till)];
      for (const { name } of world.sites) await upgrade(name, before);
      const clerk = await stocked('rm-2', 9, 'br-1');
      for (const site of ['br-1', 'rm-1', 'rm-2']) await upgrade(site, after);
      const client = await scene.clientAt('br-1', { timeoutMs: 8000 });
      await world.run(5000);
      expect([await sell(clerk), await sell(client)]).to.deep.equal([1, 2]);
      await scene.cutOff('br-1');
      expect(await sell(client)).to.equal('UNAVAILABLE');
      scene.reconnect('br-1');
      await upgrade('rm-3', after);
      await world.run(10_000);
      await expectNumbers('br-1', [1, 2]);
      await scene.cutOff('br-1');
      expect([await sell(client), await sell(await scene.clientAt('rm-3', SOON))]).to.deep.equal([
        3,
        'UNAVAILABLE',
      ]);
      for (const site of ['rm-3', 'br-1', 'br-1']) {
        const failure = await upgrade(site, before).catch((error: Error) => error.message);
        expect(failure, site).to.include(
          'has a home in this cluster, and this build gives it none',
        );
      }
    });

    const countOf = (db: MergedDatabase<never>): unknown =>
      db.get('SELECT count(*) AS n FROM receipts')?.['n'];
    const NEW_UPDATES = {
      writes: (db: MergedDatabase<never>) => db.put('stock' as never, { ...TEA, left: 1 } as never),
      'only reads': countOf,
      refuses: (db: MergedDatabase<never>) => (countOf(db) === 0 ? refuse('no sale yet') : null),
    };
    for (const [kind, apply] of Object.entries(NEW_UPDATES))
      it(`keeps the office from deciding a new update that ${kind}, before its home is in force`, async () => {
        await start({ replicas: 3 });
        const args = z.object({ shop: z.string() });
        const recount = {
          about: '',
          ordering: 'forced',
          home: 'shop',
          args,
          apply,
        } as unknown as Update;
        const next = tillWith(({ updates }) => ({ updates: { ...updates, recount } }));
        const primary = world.replicas.find(({ name }) => scene.report(name)['role'] === 'primary');
        const others = world.replicas.filter((host) => host !== primary).map(({ name }) => name);
        const [spare = '', last = ''] = others;
        for (const site of [spare, primary?.name ?? '', 'br-1']) await upgrade(site, next);
        await world.until(world.replica(last).shutDown());
        const client = await scene.clientAt('br-1', { timeoutMs: 8000 });
        const early = await scene.failureOf(client.update('recount', { shop: 'br-1' }));
        expect(early.message).to.include('recount runs there once all members have this release');
        expect(await sell(await stocked('br-1', 9))).to.equal(1);
        await upgrade(last, next);
        const { result } = await world.until(client.update('recount', { shop: 'br-1' }));
        expect(result).to.equal(apply === countOf ? 1 : null);
        expect(await sell(client)).to.equal(2);
      });
  });
});
