/** Every place where a replica runs a service's code, with the mistakes that an author can make there. */

import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { z } from 'zod';
import { HearsayError } from '../../../src/base/errors.js';
import { ServiceState } from '../../../src/server/replica/state/service-state.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { refuse } from '../../../src/base/refusal.js';
import type { ApplyContext } from '../../../src/engine/contract/contract.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { stampTextFrom } from '../../../src/timestamp/stamp.js';
import { DISCARD, RETRY } from '../../../src/wire/failed-updates.js';
import type { Arguments, Query, Update } from '../../../src/wire/messages.js';
import { schemaOf } from '../../docs/wire-schemas.js';

const TIME_MS = 1_800_000_000_000;

/** The body of every function of the service. Each test sets it. */
let code: (db: Database, context: ApplyContext) => unknown;
let forgottenBefore: string;

const run = (db: Database, _args?: unknown, context?: unknown) =>
  code(db, context as ApplyContext) as never;
const args = z.object({
  url: z
    .string()
    .refine((text) => new URL(text).host !== '')
    .optional(),
  list: z
    .string()
    .transform((text) => text.split(','))
    .optional(),
});
const service = defineService({
  name: 'sample',
  version: 1,
  schema: {
    causal: 'CREATE TABLE causal (text TEXT PRIMARY KEY) WITHOUT ROWID',
    forced: 'CREATE TABLE forced (text TEXT PRIMARY KEY) WITHOUT ROWID',
  },
  visibleState: ['SELECT json(text) FROM causal ORDER BY text'],
  forget(db, before) {
    forgottenBefore = before;
    run(db);
  },
  queries: { ask: { about: 'Asks', args, run } },
  updates: {
    causal: { about: 'Writes', ordering: 'causal', logs: 'call', args, check: run, apply: run },
    forced: { about: 'Writes', ordering: 'forced', args, apply: run },
  },
});

function raise(thrown: unknown): never {
  throw thrown;
}

const THROWS: Readonly<Record<string, (db: Database) => unknown>> = {
  'calls random() in SQL': (db) => db.get('SELECT random()'),
  'reads a table of the other kind': (db) => db.get('SELECT * FROM causal, forced'),
  'throws a value without a text': () => raise(Object.create(null)),
  'throws a huge message': () => raise(new Error('x'.repeat(2e6))),
  'throws a refusal': () => raise(refuse('no')),
  'is async and throws': async () => raise(new Error('late')),
  'writes after an await': async (db) =>
    db.run('INSERT INTO causal VALUES (?)', [await Promise.resolve('late')]),
};

const BAD_RESULTS: Readonly<Record<string, () => unknown>> = {
  'returns a bigint': () => 1n,
  'returns the key __proto__': (): unknown => JSON.parse('{"__proto__": 1}'),
  'returns 129 nested lists': (): unknown => JSON.parse('['.repeat(129) + ']'.repeat(129)),
};

describe('a replica with a mistaken service', () => {
  let database: SqlDatabase;
  let state: ServiceState;
  let logged: string[];

  beforeEach(async () => {
    database = await openSqlDatabase();
    service.createTables(database);
    logged = [];
    state = new ServiceState(service, database, {
      tellFault: (operation) => logged.push(operation),
    });
  });
  afterEach(() => state.close());

  const bodyOf = (operation: string, given: Arguments = {}, n = 1) =>
    state.engine.judge({
      operation,
      args: given,
      user: 'ann',
      session: 'session-1',
      n,
      stamp: { physicalMs: TIME_MS, logical: 0 },
    } as Update);
  const read = (operation: string, precondition: object | null = null) =>
    state.read({ operation, args: {}, user: 'ann', precondition } as Query);
  const rows = () => database.all('SELECT * FROM causal UNION ALL SELECT * FROM forced');
  const writesThen = (table: string, next: (db: Database) => unknown): void => {
    code = (db) => {
      db.run(`INSERT INTO ${table} VALUES ('written')`);
      return next(db);
    };
  };
  const expectSendableRefusal = (result: object): void => {
    expect(result).to.include({ kind: 'refused' });
    schemaOf('result').parse(Object.values(result));
  };

  for (const [what, mistake] of Object.entries(THROWS)) {
    it(`rolls back and keeps a causal update that ${what}`, async () => {
      writesThen('causal', mistake);
      state.apply(bodyOf('causal'));
      await setImmediate();
      expect([rows(), state.failedCount, logged]).to.deep.equal([[], 1, ['causal']]);
    });
  }

  for (const [what, mistake] of Object.entries({
    ...THROWS,
    ...BAD_RESULTS,
    'returns too much': () => 'x'.repeat(1e6),
  })) {
    it(`rolls back and refuses a forced update that ${what}`, () => {
      writesThen('forced', mistake);
      expectSendableRefusal(state.execute(bodyOf('forced')));
      expect(rows()).to.deep.equal([]);
    });
  }

  for (const [what, mistake] of Object.entries({
    ...BAD_RESULTS,
    rejects: async () => raise(new Error('late')),
  })) {
    it(`fails only the request if a query or check ${what}`, () => {
      code = mistake;
      expect(() => read('ask')).to.throw(HearsayError);
      expect(() => read('causal', {})).to.throw(HearsayError);
    });
  }

  it('sends refusals whose message is huge or no text', () => {
    for (const message of ['x'.repeat(1e6), 404, undefined]) {
      code = () => refuse(message as string);
      for (const result of [state.execute(bodyOf('forced')), read('ask'), read('causal', {})])
        expectSendableRefusal(result);
    }
  });

  it('accepts a causal apply that is async without waiting for anything', () => {
    writesThen('causal', async () => {});
    state.apply(bodyOf('causal'));
    expect(rows()).to.have.lengthOf(1);
  });

  it('lets no update fail for the number of SQL texts that this process has seen', () => {
    code = (db, { id }) => db.run(`INSERT INTO forced VALUES ('${id}')`);
    for (let n = 1; n <= 1010; n++) state.execute(bodyOf('forced', {}, n));
    expect(rows()).to.have.lengthOf(1010);
  });

  it('retries a failed update at its write time, with the same random numbers', () => {
    const seen: number[][] = [];
    code = () => raise(seen.push([Date.now(), Math.random()]));
    state.apply(bodyOf('causal'));
    state.execute(bodyOf(RETRY.name, { id: 'session-1:1' }, 2));
    expect(seen[0]?.[0]).to.equal(TIME_MS);
    expect(seen[1]).to.deep.equal(seen[0]);
  });

  it('rejects arguments on which the schema throws, or which peers could not parse', () => {
    expect(() => bodyOf('causal', { url: 'x' })).to.throw(HearsayError, 'Invalid URL');
    expect(() => bodyOf('causal', { list: 'a,b' })).to.throw(
      HearsayError,
      'move the transform into apply',
    );
  });

  it('can be asked for its figures after it has closed', () => {
    state.close();
    expect(state.failedCount).to.equal(0);
  });

  it('rolls back a forget that throws', () => {
    writesThen('causal', raise);
    state.forget(TIME_MS);
    expect([rows(), logged]).to.deep.equal([[], ['forget']]);
  });

  it('keeps tombstones for a failed update until it is discarded, and its error until the horizon', () => {
    code = () => refuse('no');
    state.apply(bodyOf('causal'));
    state.forget(TIME_MS + 1);
    expect(forgottenBefore).to.contain(stampTextFrom(TIME_MS));
    state.execute(bodyOf(DISCARD.name, { id: 'session-1:1' }, 2));
    expect(state.failed.errorOf(bodyOf('causal'))).to.equal('no');
    state.forget(TIME_MS + 1);
    expect(forgottenBefore).to.equal(stampTextFrom(TIME_MS + 1));
    expect(state.failed.errorOf(bodyOf('causal'))).to.equal(undefined);
  });

  it('has no hash while visibleState fails', () => {
    writesThen('causal', () => {});
    state.apply(bodyOf('causal'));
    state.readForHash(() => false);
    expect([state.hash, logged]).to.deep.equal([null, ['visibleState']]);
  });

  it('gives apply a time and random numbers that follow from the update alone', () => {
    code = (_, { timeMs, random }) => [timeMs, random(), random()];
    const first = state.execute(bodyOf('forced'));
    // Stored logs replay with these values, so no release may change them.
    expect(first).to.deep.equal({
      kind: 'value',
      value: [TIME_MS, 0.3226707340120962, 0.35385838190423136],
    });
    expect(state.execute(bodyOf('forced'))).to.deep.equal(first);
    expect(state.execute(bodyOf('forced', {}, 2))).not.to.deep.equal(first);
  });
});
