/** Front ends run a service's scheduled work (rule N25). */

import { expect } from 'chai';
import { z } from 'zod';
import { HearsayError } from '../../../src/base/errors.js';
import { JOB_STEP, JOBS_CLAIM, JOBS_DUE } from '../../../src/base/jobs.js';
import { LIMITS } from '../../../src/base/limits.js';
import { changeJobs, listJobs } from '../../../src/client/admin/jobs.js';
import type { ClientOf } from '../../../src/client/api.js';
import { warningsOf } from '../../../src/client/status/warnings.js';
import { nextRunMs } from '../../../src/engine/jobs/cron.js';
import { defineService, inputOfService, type JobsOf } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { startWorld, type World } from '../world.js';
import { club } from './club.js';

const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no failure',
    (error: Error) =>
      error instanceof HearsayError ? `${error.code} ${error.message}` : error.message,
  );

describe('scheduled work', function () {
  this.timeout(60_000);
  let world: World;
  let ann: ReturnType<World['newClient']>['client'];
  let mail: JobsOf<typeof club>['mail'];
  let runners: string[];

  async function open(code = true): Promise<void> {
    runners = [];
    world = await startWorld({
      service: club,
      trace: true,
      keepHistoryMs: 3_600_000,
      jobsOf: ({ name }) => {
        const jobs: JobsOf<typeof club> = {
          mail: (...call) => (runners.push(name), mail(...call)),
        };
        return code ? jobs : {};
      },
    });
    ({ client: ann } = world.newClient([], { user: 'ann' }));
  }
  const plan = (args: Record<string, unknown> = {}) => world.until(ann.update('plan', args));
  const members = async () => (await world.until(ann.query('members'))).value;
  const jobs = () => world.until(listJobs(ann, "name = 'mail'"));
  const findings = async () =>
    warningsOf(await world.until(ann.status())).flatMap((each) => each.findings);

  describe('in a cluster', () => {
    afterEach(() => world.close());

    it('runs a job as its user, and shows its update in the feed', async () => {
      await open();
      const seen: unknown[] = [];
      mail = async ({ to }, { user, query, finish, update }) => {
        const count: number = await query('count');
        seen.push(user, count, await finish('mailed', { to }));
        // @ts-expect-error -- a job calls only internal updates
        seen.push(await failureOf(update('plan')));
      };
      await plan({ options: { afterMs: 5000 } });
      await world.run(4800);
      expect(seen).to.deep.equal([]);
      await world.run(500);
      expect(seen).to.deep.equal([
        'ann',
        0,
        3,
        'INVALID the job has ended: make `finish` its last request',
      ]);
      expect(await members()).to.deep.equal([{ to: 'bob', by: 'ann', mails: 1 }]);
      const changes = await world.until(Array.fromAsync(ann.changes()));
      expect(changes.map(({ operation, user, keys }) => [operation, user, keys])).to.deep.equal([
        ['plan', 'ann', []],
        ['mailed', 'ann', [{ table: 'members', key: { to: 'bob' } }]],
      ]);
    });

    it('lets no client send an internal or built-in operation', async () => {
      await open();
      const typed = ann as unknown as ClientOf<typeof club>;
      // @ts-expect-error -- a client lacks the internal updates
      expect(await world.until(failureOf(typed.update('mailed', { to: 'x' })))).to.match(
        /^INVALID club has no update/,
      );
      // @ts-expect-error -- and the internal queries
      expect(await world.until(failureOf(typed.query('count')))).to.match(
        /^INVALID club has no query/,
      );
      for (const request of [ann.update(JOB_STEP), ann.update(JOBS_CLAIM), ann.query(JOBS_DUE)].map(
        failureOf,
      ))
        expect(await world.until(request)).to.match(/^UNAUTHORIZED only a front end/);
    });

    it('refuses a wrong call with its whole update', async () => {
      await open();
      const wrong: [Record<string, unknown>, RegExp][] = [
        [{ name: 'mial' }, /no job or internal update "mial".*mail/],
        [{ args: { to: 1 } }, /to must be/],
        [{ args: { to: 'ä'.repeat(LIMITS.jobArgumentBytes / 2) } }, /store the data in a row/],
        [{ count: LIMITS.jobsPerUpdate + 1 }, /may schedule 1000 jobs/],
        [{ options: { key: 'k', cron: '* * * * * *' } }, /at most once a minute/],
        [{ options: { key: 'k', cron: '61 * * * *' } }, /the cron "61 .* is wrong/],
        [{ options: { key: 'k', cron: '0 0 30 2 *' } }, /never comes/],
        [{ options: { key: 'k', cron: '@daily', zone: 'Mars' } }, /must name a time zone/],
        [{ options: { cron: '@daily' } }, /needs a `key`/],
        [{ options: { key: '' } }, /1 to 500 characters/],
        [{ options: { atMs: '2030-01-01' } }, /`atMs` must be a number/],
        [{ options: { afterMs: null } }, /`afterMs` must be a number/],
        [{ options: { atMs: 1, afterMs: 1 } }, /only one of/],
        [{ options: { after: 1 } }, /no option "after".*afterMs/],
      ];
      for (const [args, message] of wrong) expect(await failureOf(plan(args))).to.match(message);
      expect((await jobs()).counts).to.deep.equal([]);
    });

    it('lets one front end claim, keeps the concurrency, and then sends nothing', async () => {
      await open();
      let [running, most] = [0, 0];
      mail = async () => {
        most = Math.max(most, ++running);
        await world.pause(400);
        running--;
      };
      await plan({ count: 30 });
      await world.run(6000);
      expect([runners.length, most, new Set(runners.slice(6)).size]).to.deep.equal([30, 3, 1]);
      const requests = (): number =>
        world.events.filter(({ event }) => event.includes('!job')).length;
      const before = requests();
      await world.run(30_000);
      expect([before > 30, requests()]).to.deep.equal([true, before]);

      world.crashFrontend(runners.at(-1) as string);
      await plan();
      await world.run(2500);
      expect(runners.length).to.equal(31);
    });

    it('stops a replaced job, and runs its replacement', async () => {
      await open();
      const ends: string[] = [];
      mail = async ({ to }, { signal, finish }) => {
        if (to === 'bob') await new Promise((resolve) => signal.addEventListener('abort', resolve));
        ends.push(await failureOf(finish('mailed', { to })));
      };
      await plan({ options: { key: 'k' } });
      await world.run(LIMITS.jobLeaseMs + 1000);
      await plan({ args: { to: 'eve' }, options: { key: 'k' } });
      await plan({ args: { to: 'max' }, options: { key: 'other', afterMs: 1000 } });
      await world.until(ann.update('cancel', { key: 'other' }));
      await world.run(6000);
      expect(ends).to.deep.equal([
        'no failure',
        'REFUSED this job was cancelled, replaced, or given to another front end',
      ]);
      expect(await members()).to.deep.equal([{ to: 'eve', by: 'ann', mails: 1 }]);
    });

    it('lists a failed run of a cron, retries it with its key, and goes on', async () => {
      await open();
      const keys: string[] = [];
      mail = (_, { idempotencyKey }) => {
        if (keys.push(idempotencyKey) <= 2) throw new Error('the provider is down');
      };
      await plan({ options: { key: 'k', cron: '* * * * *' } });
      await plan({ name: 'mailed', args: { to: 'bug' } });
      await world.until(world.becomes('two attempts', 70_000, () => keys.length === 2, 100));
      await world.run(1000);
      expect(await findings()).to.deep.equal([
        'failed jobs: 1 of mail, 1 of mailed; "hearsay jobs" lists them',
      ]);
      const { errors } = await world.until(listJobs(ann, '1'));
      expect(errors.map(({ error }) => error).join()).to.match(
        /mailed.* a bug.*,the provider is down/,
      );
      expect(await world.until(changeJobs(ann, 'retry', "name = 'mail'"))).to.equal(1);
      await world.run(62_000);
      expect(keys.map((key) => key === keys[0])).to.deep.equal([true, true, true, false]);
    });

    it('reports the jobs that no front end runs', async () => {
      await open(false);
      await plan({ count: 100 });
      await world.run(LIMITS.jobOverdueMs + 1000);
      expect(await findings()).to.deep.equal(['overdue jobs: mail for 1 min']);
      expect(await world.until(changeJobs(ann, 'cancel', "name = 'mail'"))).to.equal(100);
      expect(await findings()).to.deep.equal([]);
    });
  });

  it("runs what a shop's own update and a logged call have scheduled", async () => {
    const args = z.object({ shop: z.string() });
    const service = defineService({
      name: 'shops',
      tables: {
        sales: { ordering: 'forced', home: 'shop', key: args.shape },
        reports: { key: args.shape },
      },
      queries: {
        reports: {
          args: z.object({}),
          run: (db) => db.all('SELECT shop FROM reports ORDER BY shop'),
        },
      },
      updates: {
        sell: {
          ordering: 'forced',
          home: 'shop',
          args,
          apply(db, sale) {
            db.put('sales', sale);
            db.schedule('report', sale, { key: sale.shop });
          },
        },
        call: {
          ordering: 'causal',
          logs: 'call',
          args,
          apply: (db, sale) => db.schedule('report', sale, { key: sale.shop }),
        },
        report: {
          internal: true,
          ordering: 'forced',
          args,
          apply: (db, sale) => db.put('reports', sale),
        },
      },
    });
    world = await startWorld({ service, replicas: 1, frontends: 1, branches: 1 });
    await world.run(5000);
    const till = await world.client(['br-1'], { user: 'ann' });
    await world.until(till.update('sell', { shop: 'br-1' }));
    await world.until(till.update('call', { shop: 'web' }));
    await world.run(5000);
    expect((await world.until(till.query('reports'))).value).to.deep.equal([
      { shop: 'br-1' },
      { shop: 'web' },
    ]);
    await world.close();
  });

  it('runs a daily cron once on each day of a clock change', () => {
    const runs = (from: string): string[] => {
      let atMs = Date.parse(from);
      return [1, 2, 3].map(() =>
        new Date((atMs = nextRunMs('30 2 * * *', 'Europe/Berlin', atMs)))
          .toISOString()
          .slice(8, 16),
      );
    };
    expect(runs('2027-03-27T00:00Z')).to.deep.equal(['27T01:30', '28T01:00', '29T00:30']);
    expect(runs('2027-10-30T00:00Z')).to.deep.equal(['30T00:30', '31T00:30', '01T01:30']);
  });

  it('refuses a wrong declaration', () => {
    const args = z.object({});
    const internal = { internal: true, ordering: 'forced', args, apply() {} };
    const wrong: [object, RegExp][] = [
      [{ jobs: { mail: { args, run() {} } } }, /file of --jobs/],
      [{ jobs: { mail: { args, attempts: 0 } } }, /attempts of mail must be/],
      [{ jobs: { mail: { args } }, updates: { mail: internal } }, /both a job and an update/],
      [{ updates: { purge: { ...internal, check() {} } } }, /cannot have `check`/],
      [{ updates: { purge: { ...internal, internal: 'yes' } } }, /true or false/],
      [{ updates: { purge: { ...internal, internal: false, attempts: 1 } } }, /purge is neither/],
      [
        { schedules: { daily: { cron: '@daily', run: 'purge' } } },
        /schedule daily is wrong.*internal: true/,
      ],
    ];
    for (const [fields, message] of wrong)
      expect(() =>
        defineService({
          name: 'x',
          tables: { t: { key: { id: z.int() } } },
          queries: {},
          updates: {},
          ...fields,
        }),
      ).to.throw(message);
  });

  it('names the version that the first job needs', async () => {
    const plain = defineService({
      name: 'x',
      tables: { t: { key: { id: z.int() } } },
      queries: {},
      updates: {},
    });
    const db = await openSqlDatabase();
    plain.createTables(db);
    expect(() => defineService({ ...inputOfService(plain), jobs: {} }).bringForward(db)).to.throw(
      /requires `version: 2`\n {2}wanted: the table hearsayJobs, which the first job/,
    );
    db.close();
  });
});
