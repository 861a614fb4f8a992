/** The limits that a service declares, and a cluster whose members differ in them. */

import { expect } from 'chai';
import { z } from 'zod';
import { spend } from '../../../lab/sim/hosts/simulated-watchdog.js';
import type { HearsayError } from '../../../src/base/errors.js';
import { STANDARD_LIMITS } from '../../../src/base/service-limits.js';
import type { Client } from '../../../src/client/api.js';
import { OVERRAN } from '../../../src/compat/stored-errors.js';
import type { Schemas, ServiceInput } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { signatureOf } from '../../../src/server/shared/signatures/signature.js';
import { World } from '../world.js';

const args = z.object({ ms: z.int() });
let runs: string[] = [];
let slowdown = 1;

function work(ms: number): null {
  spend((replica) => {
    runs.push(replica);
    return slowdown * ms;
  });
  return null;
}

const query = { about: 'Works', args, run: (_: Database, { ms }: { ms: number }) => work(ms) };
const update = {
  about: 'Works, and notes how long',
  ordering: 'causal' as const,
  logs: 'call' as const,
  args,
  apply(db: Database, { ms }: { ms: number }) {
    work(ms);
    db.run('INSERT INTO done VALUES (?)', [ms]);
  },
};

const serviceWith = (fields: Partial<ServiceInput<Schemas, Schemas>> = {}): Service =>
  defineService({
    name: 'jobs',
    version: 1,
    schema: { causal: 'CREATE TABLE done (ms INTEGER PRIMARY KEY) WITHOUT ROWID' },
    queries: { ask: query },
    updates: { write: update },
    ...fields,
  });

describe('the limits of a service', () => {
  describe('in its definition', () => {
    it('come from the operation, then the service, then the defaults', () => {
      const service = serviceWith({
        limits: { queryMs: 500 },
        updates: { write: { ...update, limits: { applyMs: 30_000 } } },
      });
      expect(service.limitsOf('ask')).to.deep.equal({ ...STANDARD_LIMITS, queryMs: 500 });
      expect(service.limitsOf('write')).to.include({ queryMs: 500, applyMs: 30_000 });
      expect(service.limitsOf('forget').applyMs).to.equal(8000);
      expect(service.limitsOf('!retry').applyMs).to.equal(30_000);
    });

    const MISTAKES: Readonly<Record<string, object>> = {
      'limits of jobs must be an object': { limits: 5000 },
      'jobs has no limit "queryMS"; did you mean queryMs': { limits: { queryMS: 5000 } },
      'limits.applyMs of jobs must be a whole number from 1000 to 600000': {
        limits: { applyMs: 8 },
      },
      'limits.queryMs of jobs must be a whole number': { limits: { queryMs: Infinity } },
      'limits.queryBytes of jobs must be a whole number': { limits: { queryBytes: '1GiB' } },
      'ask has no limit "applyMs"': { queries: { ask: { ...query, limits: { applyMs: 500 } } } },
    };
    for (const [error, fields] of Object.entries(MISTAKES))
      it(`are refused with: ${error}`, () => expect(() => serviceWith(fields)).to.throw(error));

    it('draw a warning if a query would outlast the connections', () => {
      expect(serviceWith({ limits: { queryMs: 8000 } }).warnings).to.deep.equal([]);
      expect(serviceWith({ limits: { queryMs: 8001 } }).warnings.join()).to.contain('drop their');
    });

    it('change the signature only if applyMs differs', () => {
      const digestWith = (limits: object) => signatureOf(serviceWith({ limits })).digest;
      expect(digestWith({ queryMs: 5000, applyMs: 8000 })).to.equal(digestWith({}));
      expect(digestWith({ applyMs: 9000 })).not.to.equal(digestWith({}));
    });
  });

  describe('in a cluster', () => {
    let world: World;
    let client: Client;

    async function start(service: Service, replicas = 3, frontends = 1) {
      runs = [];
      slowdown = 1;
      world = new World({ seed: 1, service, replicas, frontends });
      await world.start();
      for (const replica of world.replicas) replica.codeTakesTime = true;
      client = await world.client([], { user: 'ann', timeoutMs: 60_000 });
    }
    afterEach(() => world.close());

    const outcomeOf = (request: Promise<unknown>) =>
      world.until(
        request.then(
          () => 'done',
          (error: HearsayError) => `${error.code}: ${error.message}`,
        ),
      );
    const ask = (ms: number, timeoutMs = 60_000, operation = 'ask') =>
      outcomeOf(client.query(operation, { ms }, { timeoutMs }));
    const write = (ms: number, operation = 'write') => outcomeOf(client.update(operation, { ms }));

    async function restart(name: string, service: Service) {
      await world.until(world.crash(name));
      world.replica(name).service = service;
      await world.until(world.startReplica(name));
      await world.run(5000);
    }

    async function expectEverywhere(done: readonly number[], failed: number) {
      const errorsIn = (db: Database) =>
        db.get("SELECT 1 FROM sqlite_schema WHERE name = 'hearsay_failed_updates'") === undefined
          ? []
          : db.all('SELECT error FROM hearsay_failed_updates').map(({ error }) => error);
      const states = () =>
        world.replicas.map(({ database }) => ({
          done: database?.all('SELECT ms FROM done').map(({ ms }) => ms) ?? [],
          errors: database === null ? [] : errorsIn(database),
        }));
      const isBehind = () =>
        states().some((state) => state.done.length + state.errors.length < done.length + failed);
      for (let second = 0; second < 300 && isBehind(); second++) await world.run(1000);
      expect(world.halted).to.deep.equal([]);
      const errors = Array.from({ length: failed }, () => OVERRAN);
      for (const state of states()) expect(state).to.deep.equal({ done, errors });
    }

    it('give one query more time at one front end, and keep a third replica free meanwhile', async () => {
      const report = { ...query, limits: { queryMs: 6000 } };
      await start(serviceWith({ queries: { ask: query, report } }), 3, 2);
      const answered = client.query('report', { ms: 5000 }, { timeoutMs: 10_000 });
      await world.run(4500);
      expect(runs).to.have.length(2);
      expect(await outcomeOf(answered)).to.equal('done');
      await world.run(10_000);
      expect(await ask(5000)).to.match(/^TOO_LARGE: ask ran longer than 2000 ms.*limits.queryMs$/);
    });

    it('give one update more time, and its check too', async () => {
      const bulk = {
        ...update,
        limits: { applyMs: 15_000, queryMs: 4000 },
        check: () => void work(3000),
      };
      await start(serviceWith({ updates: { write: update, bulk } }));
      expect(await write(12_000, 'bulk')).to.equal('done');
      await world.run(30_000);
      expect(await write(11_000)).to.match(/^REFUSED: .* exceeded the limit of time or memory/);
      await expectEverywhere([12_000], 1);
    });

    it('are raised only once every member has the higher limit', async () => {
      const raised = serviceWith({ limits: { applyMs: 120_000 } });
      await start(serviceWith());
      await restart('rm-1', raised);
      await write(100_000);
      await expectEverywhere([], 1);
      for (const name of ['rm-2', 'rm-3']) await restart(name, raised);
      await write(90_000);
      await expectEverywhere([90_000], 1);
    });

    it('do not fail a logged update in a replay after they were lowered', async () => {
      await start(serviceWith(), 1);
      expect(await write(900)).to.equal('done');
      slowdown = 2;
      const lowered = serviceWith({ limits: { applyMs: 1000 } });
      for (let count = 0; count < 2; count++) await restart('rm-1', lowered);
      expect(await write(800)).to.match(/^REFUSED/);
      await expectEverywhere([900], 1);
    });
  });
});
