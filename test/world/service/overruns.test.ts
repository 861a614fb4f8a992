/** Service code that exceeds its limits: runaway queries (rule A25), and the verdict on an update (rule A26). */

import { expect } from 'chai';
import type { HearsayError } from '../../../src/base/errors.js';
import { z } from 'zod';
import { fillHeap, spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { BackupClient } from '../../../src/client/api.js';
import { listFailed, resolveFailed } from '../../../src/client/admin/failed-updates.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { defineService } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

const ENDLESS = Number.POSITIVE_INFINITY;
const SLOW = 5 * LIMITS.applyMs;

/** The time that a job takes at a replica. Each test sets it. */
let costOf: (job: string, replica: string, db: Database) => number;
let runs: string[];

function work(db: Database, job: string) {
  spend((replica) => {
    runs.push(`${job} ${replica}`);
    return costOf(job, replica, db);
  });
  return null;
}

const fillsHeapAt = (name: string) => (_: string, replica: string) => {
  if (replica === name) fillHeap();
  return 0;
};

const args = z.object({ job: z.string() });
const update = <Ordering extends 'causal' | 'forced'>(ordering: Ordering) => ({
  about: 'Records a job',
  ordering,
  args,
  apply(db: Database, { job }: { job: string }) {
    db.run(`INSERT INTO ${ordering} VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1`, [job]);
    return work(db, job);
  },
});

const JOBS = defineService({
  name: 'jobs',
  version: 1,
  schema: {
    causal: 'CREATE TABLE causal (job TEXT PRIMARY KEY, n INTEGER) WITHOUT ROWID',
    forced: 'CREATE TABLE forced (job TEXT PRIMARY KEY, n INTEGER) WITHOUT ROWID',
  },
  queries: { ask: { about: 'Works', args, run: (db, { job }) => work(db, job) } },
  updates: {
    causal: { ...update('causal'), logs: 'call' },
    forced: update('forced'),
    checked: { ...update('causal'), logs: 'call', check: (db, { job }) => void work(db, job) },
  },
});

describe('service code that overruns', () => {
  let world: World;
  let client: BackupClient;

  async function start(replicas = 3, seed = 1) {
    world = new World({ seed, service: JOBS, replicas, frontends: 1 });
    await world.start();
    client = (await world.client([], { user: 'ann', timeoutMs: 60_000 })) as BackupClient;
  }

  beforeEach(() => {
    runs = [];
    costOf = (job) => (job.startsWith('endless') ? ENDLESS : 0);
  });
  afterEach(() => world.close());

  const outcomeOf = (request: Promise<unknown>) =>
    world.until(
      request.then(
        () => 'done',
        (error: HearsayError) => `${error.code}: ${error.message}`,
      ),
    );
  const send = (operation: string, job: string) => outcomeOf(client.update(operation, { job }));
  const ask = (job: string, asking = client) => outcomeOf(asking.query('ask', { job }));
  const failed = async () => (await world.until(listFailed(client))).updates;

  async function expectEverywhere(rows: readonly string[]) {
    await world.run(5000);
    expect(world.halted).to.deep.equal([]);
    for (const { name, database, driver } of world.replicas) {
      const held = database?.all('SELECT * FROM causal UNION ALL SELECT * FROM forced');
      expect(
        held?.map(({ job, n }) => `${job} ${n}`),
        name,
      ).to.deep.equal(rows);
      expect(driver?.waitsFor, name).to.equal(null);
    }
  }

  async function restartAll() {
    for (const { name } of world.replicas) await world.until(world.crash(name));
    for (const { name } of world.replicas) await world.until(world.startReplica(name));
  }

  describe('in a query', () => {
    beforeEach(() => start());

    it('answers the other queries of its group, and runs each once at a replica', async () => {
      const outcomes = await world.until(
        Promise.allSettled(['a', 'endless', 'b'].map((job) => client.query('ask', { job }))),
      );
      expect(outcomes.map(({ status }) => status)).to.deep.equal([
        'fulfilled',
        'rejected',
        'fulfilled',
      ]);
      expect(runs).to.have.length(3);
    });

    it('fails that query at its executor, by name', async () => {
      expect(await ask('endless')).to.match(/^TOO_LARGE: ask ran longer than 2000 ms/);
      await world.run(5000);
      expect(runs).to.have.length(1);
      expect(world.said.join('\n')).to.contain(`ask ran longer than ${LIMITS.queryMs} ms`);
      const stopped = world.replicas.map(({ driver }) =>
        driver?.figures.stoppedOperations.get('ask'),
      );
      expect(stopped).to.have.members([1, 0, 0]);
    });

    it('refuses an update whose check it is', async () => {
      expect(await send('checked', 'endless')).to.match(/^TOO_LARGE: the check of checked ran/);
      await expectEverywhere([]);
    });

    it('gives a caller who repeats it little time, and still answers other calls', async () => {
      costOf = (job) => ({ endless: ENDLESS, long: 1000 })[job] ?? 0;
      const bob = (await world.client([], { user: 'bob' })) as BackupClient;
      await ask('endless');
      for (let call = 0; call < 20; call++) expect(await ask('endless')).to.match(/^TOO_LARGE/);
      expect(runs).to.have.length(1);
      expect([await ask('quick'), await ask('long', bob)]).to.deep.equal(['done', 'done']);
      await world.run(1500);
      expect(await ask('endless')).to.contain(
        `than ${LIMITS.probationQueryMs} ms, its limit after`,
      );
      await world.run(15_000);
      expect(await ask('long')).to.equal('done');
    });

    it('does not run it again for each new argument of that caller', async () => {
      for (let call = 0; call < 20; call++) await ask(`endless ${call}`);
      expect(runs.length).to.be.at.most(4);
    });

    it('names the wait to a caller whose other calls suffer from the overrun', async () => {
      costOf = (job) => ({ endless: ENDLESS, long: 1000 })[job] ?? 0;
      await ask('endless');
      const [, seconds] = /for the full 2000 ms, retry in (\d+) s$/.exec(await ask('long')) ?? [];
      expect(await ask('quick')).to.match(/^TOO_LARGE: this call did not run, .*; retry in 1 s$/);
      await world.run(1000);
      expect(await ask('quick')).to.equal('done');
      await world.run(1000 * (Number(seconds) - 1));
      expect(await ask('long')).to.equal('done');
    });

    it('answers again as soon as the cause is gone', async () => {
      await ask('endless');
      costOf = () => 0;
      await world.run(1500);
      expect(await ask('endless')).to.equal('done');
    });
  });

  for (const ordering of ['causal', 'forced']) {
    describe(`in a ${ordering} update`, () => {
      for (const replicas of [1, 3]) {
        it(`fails it at ${replicas} replicas, and a replay does not run it`, async () => {
          await start(replicas);
          expect(await send(ordering, 'endless')).to.match(/^REFUSED: .*exceeded the limit/);
          expect(await send(ordering, 'next')).to.equal('done');
          await expectEverywhere(['next 1']);
          costOf = () => 0;
          await restartAll();
          await expectEverywhere(['next 1']);
        });
      }

      it('fails it while a member is down, which agrees on its return', async () => {
        await start();
        await world.until(world.crash('rm-3'));
        expect(await send(ordering, 'endless')).to.match(/^REFUSED/);
        await world.until(world.startReplica('rm-3'));
        await expectEverywhere([]);
      });
    });
  }

  for (const slow of ['a', 'c', 'e']) {
    it(`executes decisions that are ready together once each, if ${slow} is slow at one replica`, async () => {
      await start();
      const database =
        world.replicas.find(({ driver }) => driver?.report(false).role === 'backup')?.database ??
        expect.fail();
      const run = database.run.bind(database);
      let attempts = 0;
      database.run = (sql, params) => {
        const changes = run(sql, params);
        if (params?.[0] === slow) spend(() => (attempts++, SLOW));
        return changes;
      };
      const jobs = ['a', 'b', 'c', 'd', 'e'];
      const clients = await Promise.all(jobs.map(() => world.client([], { user: 'ann' })));
      await world.until(
        Promise.all(clients.map((each, at) => each.update('forced', { job: jobs[at] }))),
      );
      await world.run(60_000);
      await expectEverywhere(jobs.map((job) => `${job} 1`));
      expect(attempts).to.be.above(1);
    });
  }

  describe('in a logged call', () => {
    for (const slow of [['rm-1'], ['rm-2'], ['rm-1', 'rm-2'], ['rm-2', 'rm-3']]) {
      it(`executes it everywhere if only ${slow.join(' and ')} are slow`, async () => {
        await start();
        costOf = (_, replica) => (slow.includes(replica) ? SLOW : 0);
        expect(await send('causal', 'job')).to.equal('done');
        await expectEverywhere(['job 1']);
        await restartAll();
        await expectEverywhere(['job 1']);
        expect(await failed()).to.deep.equal([]);
      });
    }

    it('executes it everywhere if it fills the heap of only one replica', async () => {
      await start();
      costOf = fillsHeapAt('rm-1');
      expect(await send('causal', 'job')).to.equal('done');
      await expectEverywhere(['job 1']);
      expect(world.said.join('\n')).to.contain('filled the memory of Node.js');
    });

    it('does not fail it at a slow replica that is alone', async () => {
      await start();
      await world.until(world.crash('rm-3'));
      costOf = (_, replica) => (replica === 'rm-3' ? SLOW : 0);
      await send('causal', 'job');
      await world.until(world.startReplica('rm-3'));
      while (!runs.includes('job rm-3')) await world.run(1);
      for (const name of ['rm-1', 'rm-2']) await world.until(world.crash(name));
      await world.run(120_000);
      expect(world.replica('rm-3').driver?.waitsFor).to.contain('(causal), whose apply has');
      await restartAll();
      await expectEverywhere(['job 1']);
    });

    it('keeps it if only its replay fills the heap', async () => {
      await start(1);
      expect(await send('causal', 'job')).to.equal('done');
      costOf = fillsHeapAt('rm-1');
      await restartAll();
      await expectEverywhere(['job 1']);
      expect(await ask('later')).to.match(/^TOO_LARGE: ask filled the memory/);
    });
  });

  it('refuses a forwarded update whose trial overruns at the quota, and keeps the connection', async () => {
    world = new World({
      seed: 1,
      service: JOBS,
      replicas: 3,
      frontends: 1,
      tuning: { quotaBytes: 1 },
    });
    await world.start();
    client = (await world.client([], { user: 'ann' })) as BackupClient;
    const primary = world.replicas.find(({ driver }) => driver?.figures.isPrimary)?.name ?? '';
    world.network.cut('fe-1', primary, { breakAfterMs: 0 });
    await world.run(100);
    costOf = (_, replica) => (replica === primary ? ENDLESS : 0);
    expect(await send('forced', 'job')).to.match(/^REFUSED: forced of .* exceeded the limit/);
  });

  /** Starts one slow member and a fast learner. */
  async function startWithLearner() {
    await start(1);
    costOf = (_, replica) => (replica === 'rm-1' ? SLOW : 0);
    const learner = world.addReplica();
    await world.until(learner.start());
    while (learner.driver === null) await world.run(1);
    // Its slow disk keeps it a learner.
    learner.diskSpeed = { leastMs: 1000, spreadMs: 1 };
    await world.run(50);
    return learner;
  }

  it('does not fail an update that a learner has executed', async () => {
    const learner = await startWithLearner();
    expect(await send('causal', 'job')).to.equal('done');
    learner.setNormalSpeed();
    await expectEverywhere(['job 1']);
  });

  it('waits for a learner that has executed the update while the member restarts', async () => {
    const learner = await startWithLearner();
    client.update('causal', { job: 'job' }).catch(() => {});
    while (!runs.includes('job rm-2')) await world.run(1);
    await world.until(world.crash('rm-1'));
    await world.until(world.startReplica('rm-1'));
    learner.setNormalSpeed();
    await world.run(2 * SLOW);
    await expectEverywhere(['job 1']);
  });

  it('fails endless updates at which different replicas are stuck', async () => {
    await start(5);
    const clients = [];
    for (let count = 0; count < 6; count++)
      clients.push(await world.client([], { user: 'ann', timeoutMs: 60_000 }));
    const calls = clients.map((each, job) =>
      each.update('causal', { job: `endless ${job}` }).catch((error: HearsayError) => error.code),
    );
    expect(await world.until(Promise.all(calls))).to.deep.equal(Array(6).fill('REFUSED'));
    await expectEverywhere([]);
  });

  for (const seed of [1, 2, 3, 4, 5, 6])
    it(`continues after two updates that end only if the other has not run, seed ${seed}`, async () => {
      await start(2, seed);
      costOf = (_, __, db) => (db.all('SELECT * FROM causal').length > 1 ? ENDLESS : 0);
      for (const [job, name] of ['rm-1', 'rm-2'].entries()) {
        for (const each of ['rm-1', 'rm-2']) await world.until(world.crash(each));
        await world.until(world.startReplica(name));
        const alone = await world.client([], { user: 'ann' });
        await world.until(alone.update('causal', { job: `move ${job}` }));
      }
      await world.until(world.startReplica('rm-1'));
      await world.run(30_000);
      expect(world.replicas.map(({ driver }) => driver?.waitsFor)).to.deep.equal([null, null]);
      expect(await failed()).to.have.length(2);
    });

  it('lets an operator retry the failed update, in vain or after a fix', async () => {
    await start();
    await send('causal', 'endless');
    const ids = (await failed()).map(({ id }) => id);
    const retry = () => world.until(resolveFailed(client, 'retry', ids, (ms) => world.pause(ms)));
    expect((await retry()).updates).to.have.length(1);
    costOf = () => 0;
    expect((await retry()).updates).to.deep.equal([]);
    await restartAll();
    await expectEverywhere(['endless 1']);
  });

  it('takes no snapshot and answers no query while the state lacks an update', async () => {
    await start();
    await world.until(world.crash('rm-3'));
    const pending = client.update('causal', { job: 'endless' }).catch(() => {});
    await world.run(3000);
    const reader = await world.client([], { user: 'bob', timeoutMs: 2000 });
    expect(await ask('quick', reader as BackupClient)).to.contain("waits for the members' verdict");
    for (const name of ['rm-1', 'rm-2']) await world.until(world.replica(name).shutDown());
    for (const { name } of world.replicas) await world.until(world.startReplica(name));
    await world.until(pending);
    await expectEverywhere([]);
    expect((await failed())[0]?.replicas).to.have.length(3);
  });
});
