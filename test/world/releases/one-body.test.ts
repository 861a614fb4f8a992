/** One call makes one update while processes run different builds of a service (rules A6, A24 and N). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WorldInit } from '../../../lab/sim/world.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { Api } from '../../../src/server/http/api.js';
import { ask } from '../../server/api/support.js';
import { between, cut, expectRest, type Link, mend } from '../crowd.js';
import { World } from '../world.js';

interface Build {
  readonly logs?: 'writes' | 'call';
  readonly version?: 1 | 2;
  readonly ordering?: 'causal' | 'forced';
  readonly operation?: string;
  readonly item?: z.ZodType<string | undefined>;
  readonly price?: number;
  readonly seller?: 'required' | 'optional';
  readonly hasCheck?: boolean;
}

const refuseGin = (_: unknown, { item }: { item?: string | undefined }) =>
  item === 'gin' ? refuse('no gin') : undefined;

const till = ({
  logs = 'writes',
  version = 1,
  ordering = 'causal',
  operation = 'sell',
  item = z.string(),
  price = 100,
  seller,
  hasCheck = true,
}: Build): Service =>
  defineService({
    ...{ name: 'till', version, migrations: version === 2 ? { 2: '' } : {} },
    tables: {
      totals: {
        key: { item: z.string() },
        columns: seller
          ? { seller: seller === 'required' ? z.string() : z.string().optional() }
          : {},
        counters: ['cents'],
      },
    },
    queries: {
      totals: {
        ...{ about: '', args: z.object({}) },
        run: (db) =>
          db
            .all('SELECT item, cents FROM totals ORDER BY item')
            .map((row) => Object.values(row).join()),
      },
    },
    updates: {
      [operation]: {
        ...{ about: '', ordering: ordering as 'causal', args: z.object({ item }) },
        ...(ordering === 'causal' && { logs }),
        ...(hasCheck && { check: refuseGin }),
        apply(db, { item = 'none' }, { user }) {
          if (item === 'gin' || item === 'bug') throw new Error('a bug');
          db.ensure('totals', { item, ...(seller === 'required' && { seller: user }) });
          db.add('totals', { item }, { cents: price });
          return price;
        },
      },
    },
  });

const OTHERS = ['rm-1', 'rm-2', 'rm-3'];
/** The two replicas with a first attempt are late with their answers and their gossip. */
const LATE = ['rm-4', 'rm-5'].flatMap((from) => ['fe-1', ...OTHERS].map((to): Link => [from, to]));

describe('a call during a release', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(build: Build, init: Partial<WorldInit> = {}): Promise<void> {
    const size = { replicas: 3, frontends: 3 };
    world = new World({ seed: 1, service: till(build), trace: false, ...size, ...init });
    await world.start();
    await world.run(3000);
  }

  /** Restarts these processes, or else all, one at a time. */
  async function release(build: Build, names = 'rm-1 fe-1 rm-2 fe-2 rm-3 fe-3'): Promise<void> {
    for (const name of names.split(' ')) {
      const host = name.startsWith('rm') ? world.replica(name) : world.frontend(name);
      await world.until(host.shutDown());
      host.service = till(build);
      await world.until(host.start());
      await world.run(2000);
    }
  }

  const clientAt = (name: string) => world.client([name], { user: 'ann' });
  const outcomeOf = (call: Promise<unknown>) => world.until(call.catch((error: unknown) => error));
  const sell = async (frontend: string, item?: string) =>
    outcomeOf((await clientAt(frontend)).update('sell', { item }));

  function post(frontend: string, { key, args }: { key: string; args: unknown }) {
    const { driver, service } = world.frontend(frontend);
    const { scheduler, random } = world;
    const api = new Api({ service, scheduler, random, frontend: (driver ?? expect.fail()).here });
    const headers = { 'idempotency-key': key };
    return ask(api, '/v1/update/sell?user=ann', { body: args, headers });
  }

  async function expectTotals(...wanted: string[]): Promise<void> {
    await expectRest(world, 20_000);
    const { value } = await world.until((await clientAt('fe-1')).query('totals', {}));
    expect(value).to.deep.equal(wanted);
  }

  for (const logs of ['writes', 'call'] as const) {
    it(`is logged and checked as its front end has parsed it, with logs: ${logs}`, async () => {
      await begin({ logs });
      await release({ logs, item: z.string().trim() }, 'rm-1 fe-1');
      for (let round = 0; round < 3; round++) {
        expect(await sell('fe-1', 'gin ')).to.include({ code: 'REFUSED', message: 'no gin' });
        await sell('fe-1', 'tea ');
        await sell('fe-2', 'gin ');
      }
      await expectTotals('gin ,300', 'tea,300');
    });

    for (const ordering of ['causal', 'forced'] as const) {
      it(`succeeds in a retry after a release has ended its ${ordering} ordering, with logs: ${logs}`, async () => {
        await begin({ logs, ordering, hasCheck: false });
        const client = await clientAt('fe-1');
        const job = await world.until(client.prepare('sell', { item: 'tea' }));
        const { result } = await world.until(client.send(job));
        const other = ordering === 'causal' ? 'forced' : 'causal';
        await release({ logs, ordering: other, version: 2, hasCheck: false });
        // A minute after the release, a front end no longer seeks first attempts by itself.
        for (const ms of [0, 61_000]) {
          await world.run(ms);
          expect(await outcomeOf((await clientAt('fe-2')).send(job))).to.include({ result });
        }
        await expectTotals('tea,100');
      });

      it(`is recognised in a retry through any build, if ${ordering}, with logs: ${logs}`, async () => {
        await begin({ logs, ordering, item: z.string().trim() });
        const client = await clientAt('fe-1');
        const job = await world.until(client.prepare('sell', { item: 'tea ' }));
        const { result } = await world.until(client.send(job));
        for (const [change, names] of [
          [{ item: z.string().toUpperCase(), price: 120 }, 'fe-1'],
          [{ item: z.string().toUpperCase() }],
          [{ item: z.string().max(2) }],
          [{ version: 2, operation: 'vend' }],
        ] as [Build, string?][]) {
          await release({ logs, ordering, ...change }, names);
          const other = await clientAt('fe-1');
          expect(await outcomeOf(other.send(job))).to.include({ result });
          const answer = await world.until(post('fe-1', job));
          expect(answer.status, JSON.stringify(answer)).to.equal(200);
          if (names === undefined) continue;
          const misused = other.send({ ...job, args: { item: 'rum' } });
          expect(await outcomeOf(misused)).to.include({ code: 'INVALID' });
        }
        await expectTotals('tea,100');
      });
    }
  }

  const call = { logs: 'call' } as const;
  const trimming = { item: z.string().trim() };
  for (const [what, before, after] of [
    ['for a logged call', call, { ...call, ...trimming }],
    ['for a logged call whose new build has no transform', { ...call, ...trimming }, call],
    ['for recorded writes', {}, trimming],
  ] as [string, Build, Build][]) {
    it(`takes effect once if the last old front end dies minutes after the other restarts, ${what}`, async () => {
      // A check would find the first attempt by itself.
      await begin({ ...before, hasCheck: false }, { replicas: 5 });
      await release({ ...after, hasCheck: false }, 'rm-1 rm-2 rm-3 rm-4 rm-5 fe-2');
      cut(world, between(['fe-1'], OTHERS), 0);
      await world.run(70_000);
      const old = world.frontend('fe-1');
      for (const count of [1, 5]) {
        const client = await world.client(['fe-1', 'fe-2'], { user: 'ann' });
        cut(world, LATE, null);
        const sales = Array.from({ length: count }, () => client.update('sell', { item: 'tea ' }));
        await world.run(50);
        old.crash();
        await world.run(200);
        mend(world, LATE);
        await world.until(Promise.all(sales));
        await world.until(old.start());
        await world.run(2000);
      }
      await expectRest(world, 20_000);
      expect(world.said.filter((line) => /second body/i.test(line))).to.deep.equal([]);
      const { value } = await world.until((await clientAt('fe-2')).query('totals', {}));
      const cents = (value as string[]).map((row) => Number(row.split(',')[1]));
      expect(cents.reduce((sum, each) => sum + each)).to.equal(600);
    });
  }

  for (const way of ['prepared', 'over HTTP'] as const) {
    it(`takes effect once if it is ${way}, and another caller repeats it at once during a release`, async () => {
      await begin({ hasCheck: false }, { replicas: 5 });
      await release({ ...trimming, hasCheck: false }, 'rm-1 rm-2 rm-3 rm-4 rm-5');
      cut(world, between(['fe-1'], OTHERS), 0);
      await world.run(70_000);
      await release({ ...trimming, hasCheck: false }, 'fe-2');
      const [first, second] = [await clientAt('fe-1'), await clientAt('fe-2')];
      const job = await world.until(first.prepare('sell', { item: 'tea ' }));
      cut(world, LATE, null);
      void first.send(job).catch(() => {});
      await world.run(50);
      const retry = way === 'prepared' ? second.send(job) : post('fe-2', job);
      await world.run(200);
      mend(world, LATE);
      await world.until<unknown>(retry);
      await expectTotals('tea ,100');
    });
  }

  it('gets the default of one member through an older front end', async () => {
    await begin({ ...call, item: z.string().optional() });
    await release({ ...call, item: z.string().default('tea') }, 'rm-2');
    for (const frontend of ['fe-1', 'fe-2', 'fe-3']) await sell(frontend);
    await expectTotals('tea,300');
  });

  it('is refused before it is logged, if a recorded apply throws', async () => {
    await begin({});
    const message = 'sell failed: a bug';
    expect(await sell('fe-1', 'bug')).to.include({ code: 'REFUSED', message, definite: true });
    const { members } = await world.until((await clientAt('fe-1')).status());
    expect(members.map(({ logRecords }) => logRecords)).to.deep.equal([0, 0, 0]);
  });

  it('moves to an older front end while some member requires a column that it omits', async () => {
    await begin({ seller: 'required' });
    const next = { version: 2, seller: 'optional', price: 1 } as const;
    await release(next, 'rm-1 fe-1 rm-2 fe-2');
    expect(await sell('fe-1', 'tea')).to.include({ copies: 2 });
    await release(next, 'rm-3');
    await sell('fe-1', 'tea');
    await expectTotals('tea,101');
  });
});
