/** The mistakes of a first service. Each gets advice, and a service that follows the advice works. */

import { expect } from 'chai';
import { z } from 'zod';
import { thrownText } from '../../src/base/errors.js';
import { asShown } from '../../src/compat/stored-errors.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { fieldsOf } from '../../src/engine/contract/field-names.js';
import { services } from '../../src/services/registry.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';

const [id, args] = [z.string(), z.object({})];
const books = { key: { id }, columns: { title: id.default('') } };
const list = { args, run: () => null };
const add = { ordering: 'causal', args, apply() {} };
const allow = (): boolean => true;

const library = (fields: object): Service =>
  defineService({
    name: 'library',
    tables: { books },
    queries: { list },
    updates: { add },
    ...fields,
  } as never);

/** Returns the error or the warnings of a start on the data of `earlier`, and of one call of `add`. */
async function complaintsOf(fields: object, earlier = fields): Promise<string> {
  const databases = [];
  try {
    const [old, service] = [library(earlier), library(fields)];
    const [stored, db] = [await openSqlDatabase(), await openSqlDatabase()];
    databases.push(stored, db);
    old.createTables(stored);
    db.load(stored.export());
    service.bringForward(db);
    const context = { user: 'ann', id: 's:1', stamp: '1' };
    if (service.recording.covers('add')) service.recording.record('add', {}, context);
    else if (service.orderingOf('add') === 'forced') service.applyForced(db, 'add', {}, context);
    else service.apply(db, 'add', {}, context);
    return service.warnings.join('\n');
  } catch (error) {
    return asShown(thrownText(error));
  } finally {
    for (const db of databases) db.close();
  }
}

// @ts-expect-error -- the list lacks a field of its type
fieldsOf<{ x: 1; y?: 1 }>()(['x']);

describe('an unknown field of a definition', () => {
  const lookup = { found: args, look: allow, lock: allow };
  const cases: [fields: object, complaint: string][] = [
    [{ verison: 3 }, '`verison` is unknown: did you mean version?'],
    [{ schema: { forcd: '' } }, '`schema.forcd` is unknown: did you mean forced?'],
    [{ scopes: { by: [], tables: ['books'] } }, 'write scopes: { NAME'],
    [{ queries: { list: { ...list, check: allow } } }, '`list.check` would never run'],
    [
      { queries: { list: { ...list, administrator: true } } },
      '`list.administrator` would never run',
    ],
    [{ queries: { list: { ...list, lookup } } }, 'belongs to a causal update or a forced update'],
    [{ updates: { add: { ...add, chek: allow } } }, 'did you mean check?'],
    [{ updates: { add: { ...add, adminOnly: true } } }, 'did you mean administrator?'],
    [{ updates: { add: { ...add, lookup } } }, '`add.lookup.lock` is unknown: did you mean look?'],
    [{ updates: undefined, mutations: { add } }, '`mutations` is unknown: did you mean updates?'],
    [{ tables: { books: { ...books, index: [] } } }, 'did you mean indexes?'],
    [{ scopes: { all: { by: [], alow: allow } } }, 'did you mean allow?'],
  ];
  for (const [fields, complaint] of cases)
    it(`stops the start with: ${complaint}`, () =>
      void expect(() => library(fields)).to.throw(complaint));

  it('stops the start if a scope has only its guard, or an instance of a class has a guard', () => {
    expect(() => library({ scopes: { all: { queries: ['list'], allow } } })).to.throw(
      'needs the lists',
    );
    class List {
      readonly args = args;
      readonly table = 'books';
      run(): string {
        return this.table;
      }
    }
    expect(library({ queries: { list: new List() } }).warnings).to.deep.equal([]);
    const guarded = Object.assign(new List(), { administrator: true });
    expect(() => library({ queries: { list: guarded } })).to.throw('would never run');
  });

  it('is no mistake if it is undefined or a symbol', () => {
    const queries = { list: { ...list, check: undefined, [Symbol('tag')]: 1 } };
    expect(library({ queries }).warnings).to.deep.equal([]);
  });

  it('is in no built-in service', () => {
    for (const { warnings } of services.values()) expect(warnings).to.deep.equal([]);
  });
});

describe('the advice about a definition', () => {
  const scopes = { all: { by: [], tables: ['books'], queries: ['list'], allow } };
  const running = (sql: string, more: object = {}) => ({
    updates: { add: { ...add, ...more, apply: (db: { run(sql: string): number }) => db.run(sql) } },
  });
  const loans = (rest = ''): string =>
    `CREATE TABLE loans (id INTEGER PRIMARY KEY${rest}) WITHOUT ROWID`;
  const dated = "INSERT INTO loans VALUES (unixepoch('2030-01-01'))";
  const chained = { causal: loans(', next INTEGER REFERENCES loans') };
  const asSql = 'CREATE TABLE books (id TEXT PRIMARY KEY, title TEXT UNIQUE) WITHOUT ROWID';
  const unique = { tables: { books: { ...books, ordering: 'forced', unique: [['title']] } } };

  const cases: [mistake: object, advice: string, followed: object, earlier?: object][] = [
    [{ edition: 2 }, 'first run "hearsay upgrade" with this file; then remove that line', {}],
    [{ edition: 1 }, 'declares `edition: 1`: if it has data', {}],
    [{ edition: 3 }, 'declares `edition: 3`: remove that line', {}],
    [{ tables: undefined }, 'declare `tables`', {}],
    [{ tables: undefined, schema: asSql }, 'declare each table in `tables`', {}],
    [
      { tables: undefined, schema: { forced: asSql }, scopes },
      'declare it in `tables`',
      { scopes },
    ],
    [
      { schema: { causal: loans() }, ...running(dated) },
      "`logs: 'call'`",
      { schema: { causal: loans() }, ...running(dated, { logs: 'call' }) },
    ],
    [
      { schema: { forced: 'CREATE TABLE loans (id INTEGER PRIMARY KEY AUTOINCREMENT)' } },
      'SELECT coalesce(max(id), 0) + 1',
      {
        schema: { forced: loans() },
        ...running('INSERT INTO loans SELECT coalesce(max(id), 0) + 1 FROM loans', {
          ordering: 'forced',
        }),
      },
    ],
    [
      { schema: chained },
      'if data exist already, set `foreignKeys: false`',
      { schema: chained, foreignKeys: false },
    ],
    [
      { version: 2, tables: { books: { ...books, counters: ['likes'] } } },
      'ALTER TABLE books COUNT likes',
      {
        version: 2,
        migrations: { 2: 'ALTER TABLE books COUNT likes' },
        tables: { books: { ...books, counters: ['likes'] } },
      },
      {},
    ],
    [
      { tables: { books: { ...books, columns: { title: id.default('none') } } } },
      '`firstDefaults: { title: "" }`',
      {
        tables: {
          books: {
            ...books,
            columns: { title: id.default('none') },
            firstDefaults: { title: '' },
          },
        },
      },
      {},
    ],
    [{ tables: { books: { ...books, unique: [['title']] } } }, "`ordering: 'forced'`", unique, {}],
    [{ tables: undefined, schema: { forced: asSql } }, 'keep it in `tables`', unique, {}],
    [
      {
        tables: undefined,
        schema: { forced: asSql },
        version: 2,
        migrations: {
          2: `${asSql.replace('books', 'copy')}; INSERT INTO copy SELECT * FROM books; DROP TABLE books; ALTER TABLE copy RENAME TO books`,
        },
      },
      'keep it in `tables`',
      unique,
      {},
    ],
    [
      {
        tables: undefined,
        schema: { forced: asSql.replace('books', 'copy') },
        version: 2,
        migrations: {
          2: `${asSql.replace('books', 'copy')}; INSERT INTO copy SELECT * FROM books; DROP TABLE books`,
        },
      },
      'keep it in `tables`',
      unique,
      {},
    ],
  ];
  for (const [mistake, advice, followed, earlier] of cases) {
    it(`leads to a working service: ${advice}`, async () => {
      expect(await complaintsOf(mistake, earlier)).to.include(advice);
      expect(await complaintsOf(followed, earlier)).to.equal('');
    });
  }
});
