/** Forced tables with references end like SQLite's own deferred foreign keys, on random schemas and updates (rule N20). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import type { TableDefinition } from '../../../src/engine/contract/table-definition.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { type Db, OneReplica, serviceOf } from './one-replica.js';

const KEYS = ['a', 'b', 'c'];
const VALUES = ['x', 'y'];
const kept = { key: { id: z.int() } };

interface Table {
  readonly name: string;
  readonly keys: readonly string[];
  readonly references: NonNullable<TableDefinition['references']>;
}

const drawnTable = fc.record({
  length: fc.integer({ min: 1, max: 3 }),
  references: fc.array(
    fc.record({ to: fc.nat(), shared: fc.nat(3), cascades: fc.nat(3).map((n) => n > 0) }),
    { maxLength: 2 },
  ),
});

/** A reference takes some leading columns of the key, and then the other columns. It may form a tree or a cycle. */
const schemas = fc.array(drawnTable, { minLength: 2, maxLength: 4 }).map((drawn) =>
  drawn.map(
    ({ length, references }, at): Table => ({
      name: `t${at}`,
      keys: KEYS.slice(0, length),
      references: references.map(({ to, shared, cascades }) => {
        const wanted = drawn[to % drawn.length]?.length ?? 0;
        const fromKey = Math.max(Math.min(shared, length, wanted), wanted - VALUES.length);
        return {
          columns: [...KEYS.slice(0, fromKey), ...VALUES].slice(0, wanted),
          table: `t${to % drawn.length}`,
          onRemove: cascades ? 'cascade' : 'refuse',
        };
      }),
    }),
  ),
);

const part = fc.nat(1);
const writes = fc.record({
  method: fc.constantFrom('put', 'put', 'put', 'put', 'ensure', 'patch', 'remove', 'removeAll'),
  table: fc.nat(3),
  key: fc.tuple(part, part, part),
  values: fc.tuple(fc.option(part, { freq: 3 }), fc.option(part, { freq: 3 })),
});
type Write = typeof writes extends fc.Arbitrary<infer Drawn> ? Drawn : never;

const fieldsOf = (names: readonly string[], values: readonly unknown[]): object =>
  Object.fromEntries(names.map((name, at) => [name, values[at]]));

class Oracle {
  readonly #db: SqlDatabase;

  constructor(db: SqlDatabase, tables: readonly Table[]) {
    this.#db = db;
    db.load(new Uint8Array());
    db.commit();
    for (const { name, keys, references } of tables) {
      const clauses = references.map(
        ({ columns, table, onRemove }) =>
          `, FOREIGN KEY (${columns.join()}) REFERENCES ${table} ${onRemove === 'cascade' ? 'ON DELETE CASCADE' : ''} DEFERRABLE INITIALLY DEFERRED`,
      );
      db.exec(
        `CREATE TABLE ${name} (${[...keys, ...VALUES].join()}, PRIMARY KEY (${keys.join()})${clauses.join('')})`,
      );
    }
    db.commit();
    db.exec('PRAGMA foreign_keys = ON');
  }

  get #isSound(): boolean {
    return this.#db.get('SELECT 1 FROM pragma_foreign_key_check') === undefined;
  }

  /** Returns whether the update succeeds, or null if it removes rows while a parent is missing. Only hearsay cascades from a missing row. */
  run(tables: readonly Table[], update: readonly Write[]): boolean | null {
    const db = this.#db;
    let outcome: boolean | null = true;
    db.exec('SAVEPOINT one');
    for (const { method, table, key, values } of update) {
      const { name, keys } = tables[table % tables.length] as Table;
      const used = method === 'removeAll' ? keys.slice(0, -1) : keys;
      const where = `WHERE ${['1', ...used.map((column, at) => `${column} = ${key[at]}`)].join(' AND ')}`;
      const [row, set] = [
        [...key.slice(0, keys.length), ...values].map(String).join(),
        `SET x = ${values[0]}, y = ${values[1]}`,
      ];
      if (method === 'put')
        db.exec(`INSERT INTO ${name} VALUES (${row}) ON CONFLICT DO UPDATE ${set}`);
      else if (method === 'ensure')
        db.exec(`INSERT INTO ${name} VALUES (${row}) ON CONFLICT DO NOTHING`);
      else if (method === 'patch') db.exec(`UPDATE ${name} ${set} ${where}`);
      else if (!this.#isSound) outcome = null;
      else {
        db.exec(`DELETE FROM ${name} ${where}`);
        // hearsay refuses a removal at once.
        if (!this.#isSound) outcome = false;
      }
      if (outcome !== true) break;
    }
    outcome &&= this.#isSound;
    db.exec(`${outcome === true ? '' : 'ROLLBACK TO one; '}RELEASE one`);
    return outcome;
  }
}

describe('forced tables with references', function () {
  this.timeout(300_000);

  it("accept the updates that SQLite's foreign keys accept, and end with the same rows", async () => {
    const [own, other] = [await openSqlDatabase(), await openSqlDatabase()];
    const seen = { done: 0, missingParent: 0, usedParent: 0, cascades: 0 };
    const updates = fc.array(fc.array(writes, { minLength: 1, maxLength: 4 }), {
      minLength: 40,
      maxLength: 60,
    });
    const property = fc.property(schemas, updates, fc.boolean(), (tables, drawn, isPlain) => {
      const definitions = tables.map(({ name, keys, references }): [string, TableDefinition] => [
        name,
        {
          ordering: 'forced',
          key: fieldsOf(
            keys,
            keys.map(() => z.int()),
          ) as TableDefinition['key'],
          columns: { x: z.int().nullable(), y: z.int().nullable() },
          removeBy: [keys.slice(0, -1)],
          references,
        },
      ]);
      const service = serviceOf({ kept, ...Object.fromEntries(definitions) }, isPlain ? 1 : 2);
      // The tables of a later version merge their writes.
      const replica = new OneReplica(own, isPlain ? service : serviceOf({ kept }));
      if (!isPlain) replica.start(service);
      const oracle = new Oracle(other, tables);
      const count = (): number =>
        tables.reduce((sum, { name }) => sum + other.all(`SELECT 1 FROM ${name}`).length, 0);
      const judged = drawn.flatMap((update) => {
        const before = count();
        const isDone = oracle.run(tables, update);
        if (update.length === 1 && update[0]?.method === 'remove' && count() < before - 1)
          seen.cascades++;
        return isDone === null ? [] : { update, isDone };
      });
      const results = replica.forced(
        ...judged.map(({ update }) => (db: Db) => {
          for (const { method, table, key, values } of update) {
            const { name, keys } = tables[table % tables.length] as Table;
            const [whole, set] = [fieldsOf(keys, key), fieldsOf(VALUES, values)];
            if (method === 'patch') db.patch(name, whole, set, { ifMissing: 'skip' });
            else if (method === 'remove') db.remove(name, whole);
            else if (method === 'removeAll') db.removeAll(name, fieldsOf(keys.slice(0, -1), key));
            else db[method](name, { ...whole, ...set });
          }
        }),
      );
      expect(results.map(({ kind }) => kind === 'value')).to.deep.equal(
        judged.map(({ isDone }) => isDone),
      );
      for (const result of results) {
        if (result.kind === 'value') seen.done++;
        else if ('issues' in result) seen.missingParent++;
        else if (expect(result).to.have.property('message').that.includes('still refer'))
          seen.usedParent++;
      }
      for (const { name } of tables) {
        const all = `SELECT * FROM ${name} ORDER BY 1, 2, 3`;
        expect(own.all(all)).to.deep.equal(other.all(all));
      }
    });
    await fc.assert(property, { numRuns: 60, endOnFailure: true });
    for (const database of [own, other]) database.close();
    expect(Math.min(...Object.values(seen)), JSON.stringify(seen)).to.be.above(5);
  });
});
