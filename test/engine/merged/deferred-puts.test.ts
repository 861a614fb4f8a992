/** Puts that wait in memory give the same rows as puts that run at once (rule A48). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import type { SessionId } from '../../../src/base/ids.js';
import { Engine } from '../../../src/engine/engine.js';
import { recordCall } from '../../../src/engine/execution/record-call.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { bodyFrom } from '../../../src/wire/digest.js';

const METHODS = ['put', 'ensure', 'patch', 'remove', 'removeAll'] as const;
type Method = (typeof METHODS)[number];

const service = defineService({
  name: 'notes',
  tables: {
    notes: { key: { list: z.int(), id: z.int() }, columns: { at: z.int() }, removeBy: [['list']] },
  },
  queries: {},
  updates: {
    write: {
      ordering: 'causal',
      args: z.object({ method: z.enum(METHODS), list: z.int(), id: z.int(), at: z.int() }),
      apply(db, { method, list, id, at }) {
        if (method === 'removeAll') db.removeAll('notes', { list });
        else if (method === 'remove') db.remove('notes', { list, id });
        else if (method === 'patch') db.patch('notes', { list, id }, { at });
        else db[method]('notes', { list, id, at });
      },
    },
  },
});

let calls = 0;

/** The row gets its write time as its value. */
function bodyOf(method: Method, id: number, at: number) {
  const stamp = { physicalMs: at, logical: 0 };
  const call = { session: 'ann' as SessionId, n: ++calls, stamp, operation: 'write', user: 'ann' };
  const args = { method, list: id % 3, id, at };
  return bodyFrom(call, args, recordCall(service.recording, call, args).writes);
}

const rowsOf = (db: SqlDatabase) => db.all('SELECT id, at FROM notes ORDER BY id');

describe('deferred puts', () => {
  const opened: SqlDatabase[] = [];
  afterEach(() => opened.splice(0).forEach((db) => db.close()));

  async function open(options?: Parameters<typeof openSqlDatabase>[0]) {
    const database = await openSqlDatabase(options);
    opened.push(database);
    service.createTables(database);
    const engine = new Engine({ service, database });
    const write = (...given: Parameters<typeof bodyOf>) => engine.apply(bodyOf(...given));
    return { database, engine, write };
  }

  it('meet earlier and later writes as single puts do', async () => {
    const [id, at] = [fc.nat(40), fc.integer({ min: 1, max: 300 })];
    const round = fc.tuple(
      fc.array(fc.tuple(fc.constantFrom(...METHODS), id, at), { maxLength: 2 }),
      fc.array(fc.tuple(fc.constant('put' as const), id, fc.nat(20)), {
        minLength: 30,
        maxLength: 60,
      }),
      at,
    );
    await fc.assert(
      fc.property(fc.array(round, { minLength: 2, maxLength: 4 }), async (rounds) => {
        const [bulk, single] = [await open(), await open()];
        Object.defineProperty(single.database, 'mayDefer', { value: false });
        for (const [others, puts, from] of rounds) {
          const bodies = [
            ...others.map((write) => bodyOf(...write)),
            ...puts.map(([method, row, after]) => bodyOf(method, row, from + after)),
          ];
          for (const { engine } of [bulk, single]) for (const body of bodies) engine.apply(body);
          expect(rowsOf(bulk.database)).to.deep.equal(rowsOf(single.database));
        }
      }),
      { numRuns: 30, seed: 1 },
    );
  });

  it('share their statements', async () => {
    const { database, write } = await open();
    write('put', 0, 1);
    let statements = 0;
    database.onParameters = () => statements++;
    for (let at = 1; at <= 640; at++) write('put', at % 64, at);
    expect(statements).to.equal(0);
    expect(rowsOf(database)).to.have.length(64).and.deep.include({ id: 0, at: 640 });
    expect(statements).to.be.below(20);
    statements = 0;
    for (let id = 0; id < 64; id++) write('put', id, 700);
    rowsOf(database);
    expect(statements, 'for overwrites').to.equal(4 + 1);
  });

  const USES: Record<string, (db: SqlDatabase) => unknown> = {
    'an update that fails': (db) =>
      expect(() =>
        db.atomically(() => {
          db.run('DELETE FROM notes');
          throw new Error('wrong');
        }),
      ).to.throw('wrong'),
    'a trial': (db) => db.inTrial(() => db.run('DELETE FROM notes')),
    'an export and its load': (db) => db.load(db.export()),
    'a copy': (db) => {
      const copy = db.copy();
      expect(rowsOf(copy)).to.have.length(1);
      copy.close();
    },
    'a watch, which follows none of their reads': (db) => {
      const read = new Set<string>();
      db.tracking.recordReads(read, () => db.get('SELECT 1'));
      expect([...read]).to.deep.equal([]);
    },
  };

  for (const [name, use] of Object.entries(USES)) {
    it(`precede ${name}`, async () => {
      const { database, write } = await open();
      write('put', 1, 5);
      use(database);
      expect(rowsOf(database)).to.deep.equal([{ id: 1, at: 5 }]);
    });
  }

  const NOTES = 'SELECT count(*) AS count FROM hearsay_writes';
  const fromFile = async (bytes: Uint8Array) => {
    const { database } = await open();
    database.load(bytes);
    return database.get(NOTES);
  };
  const READERS: Record<string, (db: SqlDatabase) => unknown> = {
    'a statement that names them': (db) => db.get(NOTES),
    'a walk': (db) => ({ count: [...db.walk(NOTES)][0]?.[0] }),
    'an export': (db) => fromFile(db.export()),
    'a view of the file': (db) => {
      const view = db.fileView();
      return fromFile(view.subarray(0, view.length));
    },
  };

  for (const [name, read] of Object.entries(READERS)) {
    it(`have all their entries for ${name}`, async () => {
      const { database, write } = await open();
      for (let id = 0; id < 40; id++) write('put', id, 5);
      rowsOf(database);
      expect(await read(database)).to.deep.equal({ count: 40 });
    });
  }

  it('have all their entries in a saved state on pages, also if they are very many', async () => {
    const store = new MemoryStore();
    const database = await openPagedDatabase(store);
    service.createTables(database);
    const engine = new Engine({ service, database });
    for (let id = 0; id < 18_000; id++) engine.apply(bodyOf('put', id, 5));
    await database.kept?.freeze()(new Uint8Array(1));
    const restarted = await openPagedDatabase(store.again());
    expect(restarted.get(NOTES)).to.deep.equal({ count: 18_000 });
    for (const each of [database, restarted]) each.close();
  }).timeout(20_000);

  it('do not reach data that replace theirs', async () => {
    const { database, write } = await open();
    const empty = database.export();
    write('put', 1, 5);
    database.load(empty);
    expect(rowsOf(database)).to.deep.equal([]);
  });

  it('follow the repeated transaction after an interruption', async () => {
    const { database, write } = await open({ isInterruptible: true });
    await (database.recovery ?? expect.fail()).prepare();
    write('ensure', 1, 4);
    write('patch', 1, 5);
    write('put', 1, 6);
    database.recovery?.recover();
    expect(rowsOf(database)).to.deep.equal([{ id: 1, at: 6 }]);
  });
});
