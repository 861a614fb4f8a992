/** Typed statements. The compiler checks each `@ts-expect-error`, and that each expected value has the type of its row. */

import { expect } from 'chai';
import { sql } from 'kysely';
import { jsonArrayFrom, jsonBuildObject, jsonObjectFrom } from 'kysely/helpers/sqlite';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { type RowOf, withKysely } from '../../src/kysely.js';
import type { Json } from '../../src/engine/contract/contract.js';
import { sameType } from './same-type.js';

const id = z.string();
const { tables, schema, kysely, all, get, run } = withKysely({
  tables: {
    lists: { key: { id }, columns: { tags: z.string() }, counters: ['done'] },
    tasks: {
      key: { id },
      columns: {
        list: id,
        done: z.boolean().default(false),
        tags: z.array(z.string()),
        size: z.enum(['small', 'large']).optional(),
        alarm: z.object({ loud: z.boolean(), at: z.string(), days: z.array(z.int()) }).nullable(),
      },
    },
  },
  schema: {
    causal: `create table if not exists marks(id varchar(9) primary key,weight real)without rowid`,
    forced: `
      -- A list's members; one row (at most) for each.
      CREATE TABLE members (
        list        TEXT,
        "userName"  TEXT, /* it's unique, too */
        admin       BOOLEAN NOT  NULL DEFAULT 0,
        [rights]    JSON CHECK (rights IS NOT NULL OR (admin IN (0, 1))),
        \`check\`   TEXT DEFAULT 'a, b); -- not null',
        price       DECIMAL(10, 2),
        twice       INT AS (price * 2),
        photo       BLOB,
        CONSTRAINT one PRIMARY KEY (list, "userName" DESC), UNIQUE(photo)
      ) WITHOUT ROWID;
      CREATE INDEX by_user ON members (userName);`,
  },
});

const ALARM = { loud: true, at: '7', days: [1, 2] };
const tasks = kysely.selectFrom('tasks');
const tea = tasks.where('tasks.id', '=', 'tea');

const service = defineService({
  ...{ name: 'typed', version: 1, tables, schema },
  queries: {
    some: {
      about: 'Tasks by their ids',
      args: z.object({ ids: z.array(id) }),
      run: (db, { ids }) => all(db, tasks.select('done').where('id', 'in', ids)),
    },
  },
  updates: {
    fill: {
      about: 'Add the rows of the tests',
      ordering: 'forced',
      args: z.object({}),
      apply(db) {
        db.put('lists', { id: 'home', tags: '["text"]' });
        db.add('lists', { id: 'home' }, { done: 1 });
        db.put('tasks', { id: 'tea', list: 'home', done: true, tags: ['hot'], alarm: ALARM });
        db.put('tasks', { id: 'jam', list: 'gone', tags: [], alarm: null });
        const ann = { list: 'home', userName: 'ann', admin: true, rights: ['invite'] };
        run(db, kysely.insertInto('members').values(ann));
        return all(db, kysely.selectFrom('members').select('admin').where('list', 'in', ['home']));
      },
    },
  },
});

const expectRows = <Rows>(actual: Rows, expected: NoInfer<Rows>): void =>
  void expect(actual).to.deep.equal(expected);

sameType<
  RowOf<typeof kysely, 'tasks'>,
  {
    id: string;
    list: string;
    done: boolean;
    tags: string[];
    size: 'small' | 'large' | null;
    alarm: typeof ALARM | null;
  }
>(true);
sameType<RowOf<typeof kysely, 'lists'>, { id: string; tags: string; done: number }>(true);
sameType<RowOf<typeof kysely, 'marks'>, { id: string; weight: number | null }>(true);
sameType<
  RowOf<typeof kysely, 'members'>,
  {
    list: string;
    userName: string;
    admin: boolean;
    rights: Json[] | { [key: string]: Json } | null;
    check: string | null;
    price: number | null;
    twice: number | null;
    photo: Uint8Array | null;
  }
>(true);

// @ts-expect-error a misspelt table
kysely.selectFrom('task');
// @ts-expect-error a misspelt column of a forced table
kysely.selectFrom('members').select('username');
// @ts-expect-error a column of a table that is not joined
tasks.select('admin');
// @ts-expect-error a number for a boolean
tasks.where('done', '=', 1);
// @ts-expect-error a value outside of the enum
tasks.where('size', '=', 'huge');
// @ts-expect-error a row without its whole key
kysely.insertInto('members').values({ list: 'home' });
// @ts-expect-error text for a number
kysely.updateTable('members').set({ price: '1' });
// @ts-expect-error SQL that writes a merged table
kysely.updateTable('tasks').set('done', true);

describe('withKysely', () => {
  let db: SqlDatabase;

  beforeEach(async () => {
    db = await openSqlDatabase();
    service.createTables(db);
    const stamp = '000000000001';
    const decision = service.applyForced(db, 'fill', {}, { user: 'ann', id: 's:1', stamp });
    expect(decision).to.deep.equal({ kind: 'value', value: [{ admin: true }] });
  });

  afterEach(() => db.close());

  it('decodes whole rows', () => {
    expectRows(all(db, tasks.selectAll().orderBy('id')), [
      { id: 'jam', list: 'gone', done: false, tags: [], size: null, alarm: null },
      { id: 'tea', list: 'home', done: true, tags: ['hot'], size: null, alarm: ALARM },
    ]);
    expect(get(db, tea.selectAll().where('done', '=', false))).to.equal(undefined);
  });

  it('decodes a join by the origin of each column, whatever its name', () => {
    const joined = kysely
      .selectFrom('tasks as t')
      .innerJoin('lists', 'lists.id', 't.list')
      .leftJoin('members', 'members.list', 't.list')
      .select(['t.done as tags', 'lists.done', 'lists.tags as alarm', 'admin']);
    const rows = all(db, joined.where('t.done', '=', true));
    sameType<typeof rows, { tags: boolean; done: number; alarm: string; admin: boolean | null }[]>(
      true,
    );
    expectRows(rows, [{ tags: true, done: 1, alarm: '["text"]', admin: true }]);
  });

  it('follows columns through subqueries, common tables and unions', () => {
    const inner = tea.select(['done as a', 'tags as b']);
    const expected = [{ a: true, b: ['hot'] }];
    expectRows(all(db, kysely.selectFrom(inner.as('lists')).selectAll('lists')), expected);
    expectRows(
      all(
        db,
        kysely
          .with('own(a, b)', () => inner)
          .selectFrom('own')
          .selectAll(),
      ),
      expected,
    );
    const none = kysely.selectNoFrom(sql<boolean | null>`null`.as('done'));
    expectRows(all(db, none.unionAll(tea.select('done'))), [{ done: null }, { done: true }]);
  });

  it('decodes the expressions that keep a type, and no others', () => {
    const statement = tea.select((eb) => [
      eb.fn.coalesce('alarm', eb.val(null)).as('first'),
      eb.fn.sum<number>('done').as('done'),
      eb.case().when('done', '=', true).then(eb.ref('tags')).end().as('chosen'),
      eb.selectFrom('lists').select('lists.done').as('inner'),
      eb.selectFrom('members').select('done').as('outer'),
      eb.exists(eb.selectFrom('marks').selectAll()).as('marked'),
      eb('list', '=', 'home').as('home'),
      sql.lit(false).as('literal'),
      eb.ref('alarm', '->>').key('loud').as('loud'),
      eb.ref('alarm', '->>$').key('days').as('days'),
      eb.ref('alarm', '->>').key('at').as('at'),
      eb.ref('tags', '->').at(0).as('tag'),
    ]);
    expectRows(get(db, statement), {
      ...{ first: ALARM, done: 1, chosen: ['hot'], inner: 1, outer: true, marked: false },
      ...{ home: true, literal: false, tag: 'hot', ...ALARM },
    });
  });

  it('decodes nested rows', () => {
    const member = jsonObjectFrom(kysely.selectFrom('members').select('admin')).as('member');
    const built = tea.select((eb) =>
      jsonBuildObject({ at: eb.ref('alarm', '->').key('at'), done: eb.ref('done') }).as('built'),
    );
    const nested = jsonArrayFrom(built.select(['done', 'tags', member])).as('tasks');
    expectRows(get(db, kysely.selectNoFrom(nested))?.tasks, [
      { done: true, tags: ['hot'], member: { admin: true }, built: { at: '7', done: true } },
    ]);
  });

  it('encodes written values, and decodes RETURNING', () => {
    const changes = { admin: false, rights: { invite: true } };
    const update = kysely.updateTable('members').set(changes);
    expectRows(all(db, update.returning(['admin', 'rights'])), [changes]);
    expect(run(db, kysely.updateTable('members').set('check', '🍵'.slice(0, 1)))).to.equal(1);
    expect(db.get('SELECT hex("check") AS bytes FROM members')).to.deep.equal({ bytes: 'EFBFBD' });
  });

  it('compares a list with a JSON column as one value', () => {
    const ids = tasks.select('id').orderBy('id');
    expectRows(all(db, ids.where('tags', '=', ['hot'])), [{ id: 'tea' }]);
    expectRows(all(db, ids.where('tags', '<>', ['hot'])), [{ id: 'jam' }]);
    expectRows(all(db, ids.where('tags', '=', [])), [{ id: 'jam' }]);
  });

  it('gives each inserted row the defaults of the columns that it omits', () => {
    const forced = `CREATE TABLE "Notes" (id INTEGER PRIMARY KEY, a TEXT DEFAULT 'it''s, (', "B" REAL DEFAULT -1.5e-1 NOT NULL,
      c INTEGER DEFAULT(1 + 2)NOT NULL, d BOOLEAN default TRUE, e TEXT DEFAULT Draft, f TEXT DEFAULT "it's",
      g INTEGER REFERENCES Notes ON DELETE SET DEFAULT, h INTEGER DEFAULT 0x10) WITHOUT ROWID`;
    db.exec(forced);
    const notes = withKysely({ schema: { forced } }).kysely.insertInto('Notes');
    const full = { id: 2, a: '', B: 0, c: 0, d: false, e: '', f: '', g: 1, h: 0 };
    run(db, notes.values({ id: 1 }));
    run(db, notes.values([full, { id: 3, a: undefined }]));
    const [alone, , amongOthers] = db.all('SELECT * FROM Notes ORDER BY id');
    expect(amongOthers).to.deep.equal({ ...alone, id: 3 });
  });

  it('accepts no rows, changes that are all undefined, and an offset without a limit', () => {
    const before = db.all('SELECT * FROM members');
    const insert = kysely.insertInto('members');
    const unchanged = { price: undefined };
    const upsert = insert.onConflict((conflict) => conflict.doUpdateSet(unchanged));
    expect(run(db, insert.values([]))).to.equal(0);
    expect(all(db, upsert.values([]).returning('list'))).to.deep.equal([]);
    expect(run(db, upsert.values({ list: 'home', userName: 'ann', rights: [] }))).to.equal(1);
    const update = kysely.updateTable('members').set(unchanged);
    expectRows(all(db, update.returning('admin')), [{ admin: true }]);
    expect(db.all('SELECT * FROM members')).to.deep.equal(before);
    expectRows(all(db, tasks.select('id').orderBy('id').offset(1)), [{ id: 'tea' }]);
  });

  it('takes lists of any length, and of more lengths than a query may have statements', () => {
    const ids = ['tea', ...Array.from({ length: 40_000 }, (_, n) => `task ${n}`)];
    const some = (length: number): Json =>
      service.query(db, 'some', { ids: ids.slice(0, length) }, 'ann');
    expect(some(0)).to.deep.equal([]);
    for (let length = 1; length <= 1001; length++) expect(some(length)).to.have.length(1);
    expect(some(ids.length)).to.deep.equal([{ done: true }]);
  });

  it('rejects a misspelt column without the compiler too', () => {
    // @ts-expect-error a misspelt column
    const statement = tasks.select('id').where('visibleTo', '<>', 'private');
    expect(() => all(db, statement)).to.throw('no such column: visibleTo');
  });

  it('names other mistakes', async () => {
    const joined = tasks.innerJoin('lists', 'lists.id', 'list').selectAll();
    expect(() => all(db, joined)).to.throw('two columns named id');
    db.run("UPDATE tasks SET tags = 'hot'");
    expect(() => get(db, tea.select('tags'))).to.throw('tags is declared as JSON, but holds "hot"');
    // @ts-expect-error no database
    expect(() => all(joined)).to.throw('as in all(db, ');
    // @ts-expect-error the tables without their field
    expect(() => withKysely(tables)).to.throw('pass { tables }');
    expect(await joined.execute().catch(String)).to.contain('write all(db, statement)');
  });
});
