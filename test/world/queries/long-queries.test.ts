/** Long queries move to readers, within their bounds (rule A49). */

import { expect } from 'chai';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { HearsayError } from '../../../src/base/errors.js';
import type { BackupClient, Client, QueryOptions, QueryResult } from '../../../src/client/api.js';
import { longQueriesIn } from '../../../src/client/status/long-queries.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { forSeeds, startWorld, type World } from '../world.js';

const ENDLESS = 2 ** 31;
let runs: string[] = [];

const query = {
  about: 'Counts the sales',
  args: z.object({ ms: z.int() }),
  run(db: Database, { ms }: { ms: number }) {
    spend((replica) => {
      runs.push(replica);
      return ms;
    });
    return Number(db.get('SELECT count(*) AS n FROM sales')?.['n']);
  },
};

const shop = (limits = {}) =>
  defineService({
    ...{ name: 'shop', version: 1, limits },
    tables: { sales: { key: { id: z.string() } } },
    queries: { plain: query, report: { ...query, limits: { queryMs: 600_000 } } },
    updates: {
      sell: {
        ...{ about: 'Sells', ordering: 'causal', args: z.object({}) },
        apply: (db, _, { id }) => db.put('sales', { id }),
      },
    },
  });

describe('a long query', () => {
  let world: World;
  let ann: Client;
  afterEach(() => world.close());

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    world = await startWorld({ service: shop(), readers: 'declared', ...init });
    for (const host of world.sites) host.codeTakesTime = true;
    ann = await clientOf('ann');
    await world.until(ann.query('plain', { ms: 0 }, { consistency: 'fresh' }));
    runs = [];
  }

  const clientOf = (user: string) => world.client([], { user, timeoutMs: 60_000 });
  const ask = (operation: string, ms: number, client = ann, options: QueryOptions = {}) =>
    client.query(operation, { ms }, options).then(
      ({ value, guarantee }) => `${JSON.stringify(value)} ${guarantee}`,
      (error: HearsayError) => `${error.code}: ${error.message}`,
    );
  const running = async () => longQueriesIn(await world.until(ann.status()));
  const counted = (operation: string) =>
    world.sites.reduce(
      (sum, { driver }) => sum + (driver?.figures.longQueries.get(operation) ?? 0),
      0,
    );

  async function timeOf(request: Promise<unknown>): Promise<number> {
    const beganMs = world.scheduler.monotonicMs();
    await world.until(request);
    return world.scheduler.monotonicMs() - beganMs;
  }

  it('runs once for nine minutes on one state, while sales go on', async () => {
    await start();
    const till = await clientOf('till');
    await world.until(till.update('sell', {}));
    const answer = ask('report', 540_000, ann, { timeoutMs: 600_000 });
    for (let sale = 0; sale < 3; sale++) {
      await world.run(5000);
      expect(await timeOf(till.update('sell', {}))).to.be.below(100);
    }
    expect((await running()).map(({ operation }) => operation)).to.deep.equal(['report']);
    expect([await world.until(answer), runs.length]).to.deep.equal(['1 fresh', 1]);
  });

  it('may be retried if it has waited for a reader, and then lacks time', async () => {
    await start({ replicas: 1 });
    const [bob, cy] = [await clientOf('bob'), await clientOf('cy')];
    const options = { timeoutMs: 20_000 };
    const answers = [ann, bob, cy].map((client) => ask('report', 12_000, client, options));
    const [first, second, third] = (await world.until(Promise.all(answers))).sort();
    expect([first, second]).to.deep.equal(['0 fresh', '0 fresh']);
    expect(third).to.match(/^TIMEOUT: .*has waited for a reader/);
    const retries = [ann, bob, cy].map((client) => () => ask('report', 12_000, client, options));
    for (const retry of retries) expect(await world.until(retry())).to.equal('0 fresh');
  });

  it('runs at the branch that was asked', async () => {
    await start({ branches: 1 });
    const branch = world.sites.at(-1);
    const clerk = await world.client([branch?.name ?? ''], { user: 'clerk' });
    expect(await world.until(ask('report', 3000, clerk, { consistency: 'fresh' }))).to.equal(
      '0 fresh',
    );
    expect(runs).to.deep.equal([branch?.name]);
  });

  it('sees a sale that its nearest replica lacks', async () => {
    await start({ replicas: 5, frontends: 0, serves: true, tuning: { gossip: 'off' } });
    for (const [index, { name }] of world.replicas.entries()) {
      const client = await world.client([name], { user: name });
      await world.until(ann.update('sell', {}));
      const answer = ask('report', 1000, client, { consistency: 'fresh' });
      expect(await world.until(answer)).to.equal(`${index + 1} fresh`);
    }
  });

  it('begins again at another replica if its replica dies', () =>
    forSeeds([1, 2, 3], async (seed) => {
      if (seed > 1) await world.close();
      await start({ seed, replicas: 5, tuning: { gossip: 'off' } });
      await world.until((await clientOf('till')).update('sell', {}));
      const answer = ask('report', 5000, ann, { consistency: 'fresh' });
      await world.run(1000);
      await world.until(world.crash(runs[0] as string));
      expect([await world.until(answer), new Set(runs).size]).to.deep.equal(['1 fresh', 2]);
    }));

  it('stays fresh at a further replica if the first is busy', () =>
    forSeeds([1, 2, 3], async (seed) => {
      if (seed > 1) await world.close();
      await start({ seed, replicas: 3, tuning: { gossip: 'off' } });
      void ask('report', 50_000);
      await world.run(100);
      await world.until((await clientOf('till')).update('sell', {}));
      expect(await world.until(ask('report', 1000, ann, { consistency: 'fresh' }))).to.equal(
        '1 fresh',
      );
    }));

  it('without a declaration moves after 200 ms, so that sales go on', async () => {
    await start({ replicas: 1 });
    const till = await clientOf('till');
    await world.until(ask('plain', 150));
    expect([runs.length, counted('plain')]).to.deep.equal([1, 0]);
    const answer = ask('plain', 1800);
    await world.run(10);
    expect(await timeOf(till.update('sell', {}))).to.be.below(300);
    expect(await world.until(answer)).to.match(/^\d fresh$/);
    expect([runs.length, counted('plain')]).to.deep.equal([3, 1]);
    expect(await world.until(ask('plain', 2500))).to.match(/^TOO_LARGE: .*2000 ms/);
  });

  it('without a declaration is not stopped in its first run, which may fill a cache', async () => {
    await start({ replicas: 1 });
    await world.until(world.crash('rm-1').then(() => world.startReplica('rm-1')));
    for (const ms of [1500, 10]) expect(await world.until(ask('plain', ms))).to.equal('0 fresh');
    expect([runs.length, counted('plain')]).to.deep.equal([2, 0]);
  });

  it("returns to the thread when it is quick, except for a stopped call's arguments", async () => {
    await start({ replicas: 1 });
    for (const ms of [150, 150]) await world.until(ask('report', ms));
    expect([runs.length, counted('report')]).to.deep.equal([2, 1]);
    expect(await timeOf(ask('report', 3000))).to.be.within(3200, 3300);
    await world.run(700_000);
    expect(await timeOf(ask('report', 3000))).to.be.within(3000, 3100);
    await world.until(ask('report', 150, await clientOf('bob')));
    expect(counted('report')).to.equal(3);
  });

  it("under the service's limit gets 2 s for its first run, and never meets a stopped first run", async () => {
    await start({ replicas: 1, service: shop({ queryMs: 7000 }) });
    await world.until(world.crash('rm-1').then(() => world.startReplica('rm-1')));
    expect(await world.until(ask('plain', 3000))).to.equal('0 fresh');
    for (let call = 0; call < 3; call++) await world.until(ask('plain', 0, await clientOf('bob')));
    expect([runs.length, counted('plain')]).to.deep.equal([5, 4]);
  });

  it('takes one reader for each user, and a replica has two', async () => {
    await start({ replicas: 1 });
    const clients = [ann, ann, await clientOf('bob'), await clientOf('eve')];
    const answers: Promise<string>[] = [];
    for (const client of clients) {
      answers.push(
        ask('report', 30_000, client, { timeoutMs: answers.length % 2 ? 5000 : 60_000 }),
      );
      await world.run(100);
    }
    expect(await world.until(Promise.all(answers))).to.deep.equal([
      '0 fresh',
      'OVERLOADED: rm-1 runs one long query at a time for each user; try again in 1 s',
      '0 fresh',
      'OVERLOADED: rm-1 already runs 2 long queries; try again in 1 s',
    ]);
  });

  it('waits for a reader that is soon free', async () => {
    await start({ replicas: 1 });
    expect(await timeOf(Promise.all([1, 2].map(() => ask('report', 300))))).to.be.within(600, 700);
  });

  it('leads to probation if it overruns', async () => {
    await start({ replicas: 1 });
    expect(await world.until(ask('report', ENDLESS))).to.match(
      /^TOO_LARGE: report ran longer than 5\d{4} ms and was stopped; .* raise timeoutMs$/,
    );
    expect(await world.until(ask('report', 3000))).to.match(/^TOO_LARGE: .*recent overrun/);
    expect(await running()).to.deep.equal([]);
  });

  const departures: Record<string, (client: Client) => Promise<() => unknown>> = {
    async aborts(client) {
      const stopper = new AbortController();
      void ask('report', 50_000, client, { signal: stopper.signal });
      return () => stopper.abort();
    },
    async closes(client) {
      void ask('report', 50_000, client);
      return () => client.close();
    },
    async 'ends its watch'(client) {
      const stopper = new AbortController();
      const answers = client.watchQuery('report', { ms: 50_000 }, { signal: stopper.signal });
      answers.next().catch(() => {});
      return () => stopper.abort();
    },
  };
  for (const [how, begin] of Object.entries(departures)) {
    it(`ends when its caller ${how}`, async () => {
      await start();
      const leave = await begin(await clientOf('bob'));
      await world.run(2000);
      expect(await running()).to.have.length(1);
      void leave();
      await world.run(200);
      expect(await running()).to.deep.equal([]);
    });
  }

  it('is stopped by an administrator, and not repeated', async () => {
    await start();
    const [answer, admin] = [ask('report', 50_000), (await clientOf('root')) as BackupClient];
    await world.run(2000);
    const id = (await running())[0]?.id ?? '';
    expect(await world.until(admin.stopQuery(id))).to.include({ operation: 'report', user: 'ann' });
    expect(await world.until(answer)).to.equal('TOO_LARGE: report was stopped by an administrator');
    expect(runs).to.have.length(1);
    const again = await world.until(
      admin.stopQuery(id).catch((error: HearsayError) => error.message),
    );
    expect(again).to.match(/^no query rm-\d:1 is running/);
  });

  it('stays live, and its watchers share each run', async () => {
    await start({ replicas: 1 });
    const users = await Promise.all(['a', 'b', 'c'].map(clientOf));
    const watches = users.map((client) => client.watchQuery('report', { ms: 12_000 }));
    const next = () =>
      world.until(
        Promise.all(watches.map(async (each) => ((await each.next()).value as QueryResult).value)),
      );
    expect(await next()).to.deep.equal([0, 0, 0]);
    const before = counted('report');
    await world.until(ann.update('sell', {}));
    expect(await next()).to.deep.equal([1, 1, 1]);
    expect(counted('report') - before).to.be.below(3);
    for (const each of watches) void each.return?.();
  });
});
