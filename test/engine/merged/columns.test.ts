/** Changed defaults (rule N19), columns of JSON, and rows that a read has returned. */

import { expect } from 'chai';
import { z } from 'zod';
import type { TableDefinition } from '../../../src/engine/contract/table-definition.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { withKysely } from '../../../src/kysely.js';
import { type Db, OneReplica, serviceOf } from '../references/one-replica.js';

const key = { id: z.int() };
const books = (value: z.ZodType | null, more: Partial<TableDefinition> = {}, version = 1) =>
  serviceOf({ books: { key, columns: value ? { value } : {}, ...more } }, version);

describe('a column', () => {
  let database: SqlDatabase;
  before(async () => void (database = await openSqlDatabase()));
  after(() => database.close());

  const CHANGES: [before: z.ZodType, after: z.ZodType, given: unknown, rows: string][] = [
    [z.int().default(14), z.int().default(21), undefined, '1:14 2:21'],
    [z.boolean().default(false), z.boolean().default(true), undefined, '1:0 2:1'],
    [z.string().min(9).default("it's"), z.string().min(9).default('b'), undefined, "1:it's 2:b"],
    [z.array(z.int()).default([1]), z.array(z.int()).default([]), undefined, '1:[1] 2:[]'],
    [z.int().optional(), z.int().nullable().default(3), undefined, '1:null 2:3'],
    [z.int(), z.int().default(3), 7, '1:7 2:3'],
  ];

  for (const [first, second, value, rows] of CHANGES) {
    it(`changes its default with the entry that the refusal prints: ${rows}`, () => {
      const replica = new OneReplica(database, books(first));
      replica.causal((db) => db.put('books', { id: 1, value }));
      let entry = '';
      try {
        replica.start(books(second));
      } catch (error) {
        [, entry = ''] = /`firstDefaults: \{ value: (.*?) \}`/.exec(String(error)) ?? [];
      }
      const firstDefaults = {
        value: entry === 'undefined' ? undefined : (JSON.parse(entry) as unknown),
      };
      replica.start(books(second, { firstDefaults }));
      replica.causal((db) => db.put('books', { id: 2 }));
      expect(replica.rows('books')).to.equal(rows);
      replica.start(books(first));
      expect(replica.rows('books')).to.equal(rows);
    });
  }

  it('is added as required, or with a computed default, if older rows have a first default', () => {
    for (const schema of [z.int(), z.int().default(() => Date.now())]) {
      const replica = new OneReplica(database, books(null));
      replica.causal((db) => db.put('books', { id: 1 }));
      expect(() => replica.start(books(schema, {}, 2))).to.throw('`firstDefaults: { value: … }`');
      for (let start = 1; start <= 2; start++)
        replica.start(books(schema, { firstDefaults: { value: 0 } }, 2));
      replica.causal((db) => db.put('books', { id: 2, value: 5 }));
      expect(replica.rows('books')).to.equal('1:0 2:5');
    }
  });

  it('must still allow its first default', () => {
    expect(() => books(z.int().default(1), { firstDefaults: { value: null } })).to.throw(
      'add .nullable()',
    );
    expect(() => books(z.int(), { firstDefaults: { value: '1' } })).to.throw('must still allow');
    expect(() => books(z.enum(['a']), { firstDefaults: { value: 'b' } })).to.throw(
      'must still allow',
    );
    expect(() => books(z.int(), { firstDefaults: { id: 1 } })).to.throw('not among its `columns`');
  });

  it('names a schema for a date, and for any JSON', () => {
    expect(() => books(z.date().optional())).to.throw('z.iso.date()');
    expect(() => books(z.unknown())).to.throw('z.json()');
  });

  it('takes back each row that a typed read has returned', () => {
    const tree = z.object({
      title: z.string(),
      get parts() {
        return z.array(tree);
      },
    });
    const columns = {
      any: z.json(),
      mixed: z.union([z.string(), z.array(z.string())]).optional(),
      outline: tree.nullable().default(null),
      note: z.string().optional(),
      code: z.string().min(3).default(''),
      done: z.boolean().default(false),
    };
    const { tables, kysely, all } = withKysely({
      tables: { books: { key, columns, counters: ['likes'] } },
    });
    const replica = new OneReplica(database, serviceOf(tables));
    const values = ['text', '[1]', '5', 5, true, null, [1, 'a'], { a: { b: null } }];
    const outline = { title: 'a', parts: [{ title: 'b', parts: [] }] };
    replica.causal((db) => {
      for (const [id, any] of values.entries()) db.put('books', { id, any });
      db.patch('books', { id: 0 }, { mixed: '["a"]', outline });
      db.patch('books', { id: 1 }, { mixed: ['a'] });
      db.add('books', { id: 1 }, { likes: 3 });
    });
    const read = (db: object) =>
      all(db as SqlDatabase, kysely.selectFrom('books').selectAll().orderBy('id'));
    const before = read(database);
    expect(before.map(({ any }) => any)).to.deep.equal(values);
    expect(before.slice(0, 2).map(({ mixed }) => mixed)).to.deep.equal(['["a"]', ['a']]);
    const [result] = replica.forced((db) => {
      for (const row of read(db))
        for (const id of [row.id, row.id + 100]) db.put('books', { ...row, id });
    });
    expect(result?.kind).to.equal('value');
    expect(read(database)).to.deep.equal([
      ...before,
      ...before.map((row) => ({ ...row, id: row.id + 100 })),
    ]);
  });

  it('fails a forced update that writes back the JSON text of a plain read', () => {
    const outcomeOf = (
      schema: z.ZodType,
      value: unknown,
      write: (db: Db, text: string) => void,
      name = 'value',
    ) => {
      const replica = new OneReplica(database, books(schema));
      replica.causal((db) => db.put('books', { id: 1, value }));
      const [result] = replica.forced((db) =>
        write(db, String(db.get(`SELECT value AS ${name} FROM books`)?.[name])),
      );
      return result?.kind === 'refused' ? result.message : 'done';
    };
    const put = (db: Db, value: unknown) => db.put('books', { id: 2, value });
    const patch = (db: Db, value: unknown) => db.patch('books', { id: 1 }, { value });
    const mixed = z.union([z.string(), z.array(z.string())]);
    const ERROR = 'books.value would store JSON as a string';
    for (const value of [{ a: 1 }, 'word', 5]) {
      expect(outcomeOf(z.json(), value, put)).to.include(ERROR);
      expect(outcomeOf(z.json(), value, (db, text) => put(db, JSON.parse(text)))).to.equal('done');
    }
    expect(outcomeOf(mixed, ['a'], patch, 'other')).to.include(ERROR);
    expect(outcomeOf(z.json(), { a: 1 }, (db) => put(db, '{"b":2}'))).to.equal('done');
    expect(outcomeOf(z.string(), '"[1]"', put)).to.equal('done');
  });

  it('rejects null in a logged call, as earlier releases have, and a counter in a causal put', () => {
    const replica = new OneReplica(database, books(z.int().optional(), { counters: ['likes'] }));
    expect(replica.call((db) => db.put('books', { id: 1, value: null })).error).to.include(
      'cannot be null',
    );
    expect(() => replica.causal((db) => db.put('books', { id: 1, likes: 1 }))).to.throw(
      'takes { id, value }',
    );
  });
});
