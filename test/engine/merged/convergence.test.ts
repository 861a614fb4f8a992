/** Compares merged tables with their specification: a plain map that gets all writes in stamp order. */

import { expect } from 'chai';
import { z } from 'zod';
import { type Random, SeededRandom } from '../../../src/base/random.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { checkConvergence, type RandomUpdate, simulate } from '../../../src/testing.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import { OpenService } from '../support.js';
import { NOTES, randomOrder, randomWrites, type Row, tasksService, type Write } from './tasks.js';

const FIRST = tasksService();

/** Renames a table, a column and a counter, drops an indexed column, and adds one of each. */
const SECOND = tasksService(
  {
    version: 2,
    migrations: {
      2: `ALTER TABLE tasks RENAME TO cards; ALTER TABLE cards RENAME COLUMN title TO cardName;
          ALTER TABLE cards RENAME likes TO votes; ALTER TABLE cards DROP COLUMN done`,
    },
    tables: {
      cards: {
        key: NOTES.key,
        columns: { colour: z.string().default("it's red"), cardName: z.string() },
        counters: ['views', 'votes'],
      },
      notes: NOTES,
      tags: { key: NOTES.key },
    },
  },
  (write) => {
    const [method, table, key, { title, likes } = {}] = write;
    if (table !== 'tasks') return [write];
    return [
      [method, 'cards', key, (method === 'add' ? { votes: likes } : { cardName: title }) as Row],
    ];
  },
);

function specified(table: string, writes: readonly Write[]): Row[] {
  const rows = new Map<unknown, Row>();
  for (const [method, , key, values] of writes.filter(([, name]) => name === table)) {
    const row = rows.get(key.id);
    const counters = table === 'tasks' ? { likes: row?.likes ?? 0 } : {};
    if (method === 'put' || (method === 'ensure' && row === undefined))
      rows.set(key.id, { ...key, done: false, ...values, ...counters });
    else if (method === 'remove') rows.delete(key.id);
    else if (row === undefined || method === 'ensure') continue;
    else if (method === 'patch') Object.assign(row, values);
    else row.likes = Number(row.likes) + Number(values?.likes);
  }
  return ['a', 'b']
    .flatMap<Row>((id) => rows.get(id) ?? [])
    .map((row) => ({ ...row, done: Number(row.done) }));
}

const stampOf = (number: number): string => String(number).padStart(3, '0');

/** Executes the update at `position` of an order, and forgets as early as is allowed. */
function execute(open: OpenService, updates: Write[][], order: number[], position: number): void {
  const [number = 0, ...later] = order.slice(position);
  open.update('write', { writes: updates[number] }, '', stampOf(number));
  open.service.forget(open.db, stampOf(Math.min(999, ...later)));
}

/** Executes the update at `position` of an order, and checks the state. */
function expectStep(
  open: OpenService,
  updates: Write[][],
  order: number[],
  position: number,
): void {
  execute(open, updates, order, position);
  const arrived = updates.filter((_, number) => order.indexOf(number) <= position).flat();
  expect(FIRST.visibleState(open.db), JSON.stringify({ updates, order, position })).to.deep.equal([
    specified('tasks', arrived),
    specified('notes', arrived),
  ]);
}

function expectForgotten(open: OpenService): void {
  expect(open.db.all('SELECT * FROM hearsay_writes')).to.deep.equal([]);
}

/** Checks the state after every update of an order, and empties the tables. */
function expectSpecified(open: OpenService, updates: Write[][], order: number[]): void {
  for (const position of order.keys()) expectStep(open, updates, order, position);
  expectForgotten(open);
  for (const table of ['tasks', 'notes']) open.db.run(`DELETE FROM ${table}`);
}

/** Returns a function that puts the current rows back. */
function saveRows(db: StateDatabase): () => void {
  const tables = ['tasks', 'notes', 'hearsay_writes'].map((name) => ({
    name,
    // The last column of the side table is generated.
    rows: db
      .all(`SELECT * FROM ${name}`)
      .map((row) => Object.values(row).slice(0, name === 'hearsay_writes' ? -1 : undefined)),
  }));
  return () => {
    for (const { name, rows } of tables) {
      db.run(`DELETE FROM ${name}`);
      for (const row of rows)
        db.run(`INSERT INTO ${name} VALUES (${row.map(() => '?').join()})`, row);
    }
  };
}

function opened(db: StateDatabase): OpenService {
  FIRST.createTables(db);
  db.begin();
  return new OpenService(FIRST, db);
}

const ENGINES = {
  'in memory': openSqlDatabase,
  'in pages': () => openPagedDatabase(new MemoryStore()),
};

describe('merged tables converge', function () {
  this.timeout(300_000);

  it('for every history of four writes to a row, in every order', async () => {
    const open = opened(await openSqlDatabase());
    const key = { id: 'a' };
    const choices = (n: number): Write[][] => [
      ...(['put', 'ensure', 'patch'] as const).map((method) =>
        ['tasks', 'notes'].map((table): Write => [method, table, key, { title: `${method} ${n}` }]),
      ),
      [['add', 'tasks', key, { likes: 10 ** n }]],
      ['tasks', 'notes'].map((table): Write => ['remove', table, key]),
    ];
    const updates: Write[][] = [[], [], [], []];
    // Histories that begin alike execute that beginning only once.
    const tryEach = (done: readonly number[], left: readonly number[]): void => {
      if (left.length === 0) return expectForgotten(open);
      const restore = saveRows(open.db);
      for (const number of left) {
        const later = left.filter((other) => other !== number);
        for (const writes of choices(number)) {
          restore();
          updates[number] = writes;
          expectStep(open, updates, [...done, number, ...later], done.length);
          tryEach([...done, number], later);
        }
      }
    };
    tryEach([], [...updates.keys()]);
    open.db.close();
  });

  for (const [engine, openDatabase] of Object.entries(ENGINES)) {
    it(`for long histories in random orders, ${engine}`, async () => {
      const open = opened(await openDatabase());
      const random = new SeededRandom(1).child(engine);
      for (let round = 0; round < 150; round++) {
        const updates = Array.from({ length: 14 }, () => randomWrites(random));
        expectSpecified(open, updates, randomOrder(random, updates.length));
      }
      open.db.close();
    });

    it(`wherever in its order a replica migrates, ${engine}`, async () => {
      const random = new SeededRandom(2).child(engine);
      for (let round = 0; round < 30; round++) {
        const updates = Array.from({ length: 14 }, () => randomWrites(random));
        const [order, migratesAt] = [randomOrder(random, 14), random.below(14)];
        let open = opened(await openDatabase());
        for (const position of order.keys()) {
          if (position === migratesAt) {
            SECOND.bringForward(open.db);
            open = new OpenService(SECOND, open.db);
          }
          execute(open, updates, order, position);
        }
        const cards = specified('tasks', updates.flat()).map(({ id, title, likes }) => ({
          id,
          colour: "it's red",
          cardName: title,
          views: 0,
          votes: likes,
        }));
        expect(SECOND.visibleState(open.db)).to.deep.equal([
          cards,
          specified('notes', updates.flat()),
          [],
        ]);
        open.db.close();
      }
    });
  }

  it("under the tests for users' services", async () => {
    const makeUpdate = (random: Random): RandomUpdate => ({
      operation: 'write',
      args: { writes: randomWrites(random) },
    });
    await checkConvergence(SECOND, { makeUpdate, earlier: FIRST, histories: 3 });
    expect((await simulate(FIRST, { makeUpdate }, { seeds: 1 })).updates).to.be.greaterThan(0);
  });
});
