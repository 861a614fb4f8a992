/** Generates schemas, queries and writes over a few values, which SQLite's affinities and collations often equate. */

import type { Random } from '../../../../src/base/random.js';
import type { SqlValue } from '../../../../src/platform/ports/database.js';

export interface Call {
  readonly sql: string;
  readonly params: readonly SqlValue[];
}

export const TABLES = ['t', 'u'];
const COLUMNS = ['a', 'b', 'c', 'd'];
const TYPES = ['INTEGER', 'INTEGER', 'TEXT', 'TEXT', 'REAL', 'NUMERIC', 'BLOB', ''];
const COLLATIONS = ['', '', '', ' COLLATE NOCASE', ' COLLATE RTRIM'];
const ACTIONS = ['CASCADE', 'CASCADE', 'SET NULL'];
const CONFLICTS = ['', ' OR REPLACE', ' OR REPLACE', ' OR IGNORE', ' OR FAIL'];

const PLAIN_VALUES: readonly SqlValue[] = [1, 2, 3, 'x', 'y'];
const DENSE_VALUES: readonly SqlValue[] = [1, 2, 3, 3, 3, 3, 4, 5, 6, null];
const ODD_VALUES: readonly SqlValue[] = [
  ...[null, null, '1', '2', '1.0', '01', ' 1', 'X', 'X', 'x ', 'x ', 1.5, '1.5', ''],
  ...[2 ** 40, 2 ** 53 + 2, '9007199254740993', 'x\ud800', 'x\0y', Uint8Array.of(1)],
  ...[-1, 10, '\ufb01', '😀', `${'x'.repeat(60)}a`, `${'x'.repeat(60)}b`],
];
const LITERALS = [
  '1',
  '2',
  "'x'",
  "'X'",
  "'1'",
  "''",
  '1.0',
  'NULL',
  '9007199254740993',
  `${2 ** 40}`,
];

export class GeneratedSql {
  readonly #random: Random;
  /** The column lists of each table's key and indexes, which most conditions use. */
  readonly #keys = new Map<string, string[][]>();
  readonly #isDense: boolean;
  readonly #oddOneIn: number;
  #params: SqlValue[] = [];
  readonly schema: string;

  /** Dense tables hold small integers, so that a list has several pages. */
  constructor(random: Random, isDense: boolean) {
    this.#isDense = isDense;
    this.#random = random;
    this.#oddOneIn = isDense ? 20 : random.pick([2, 5, 50]);
    const statements = TABLES.flatMap((table) => this.#tableOf(table));
    if (random.chance(1, 6)) {
      const [event, row] = random.pick([
        ['INSERT', 'new'],
        ['UPDATE', 'new'],
        ['DELETE', 'old'],
      ]);
      const body = `UPDATE u SET ${this.#column()} = ${row}.${this.#column()} WHERE ${this.#key('u')[0]} = ${row}.a`;
      statements.push(`CREATE TRIGGER copy AFTER ${event} ON t BEGIN ${body}; END`);
    }
    this.schema = `PRAGMA foreign_keys = ON; ${statements.join(';\n')}`;
  }

  #tableOf(table: string): string[] {
    const random = this.#random;
    const key = COLUMNS.slice(0, this.#isDense ? 2 : 1 + random.below(2));
    const isStrict = !this.#isDense && random.chance(1, 10);
    const parts = COLUMNS.map((column) => {
      if (this.#isDense) return `${column} INTEGER`;
      const type = random.pick(isStrict ? ['INTEGER', 'TEXT', 'ANY', 'ANY'] : TYPES);
      return `${column} ${type}${random.pick(COLLATIONS)}`;
    });
    if (!isStrict && random.chance(1, 8)) parts.splice(1, 0, 'g AS (c)');
    parts.push(`PRIMARY KEY (${key.join(', ')})`);
    const keys = [key];
    const parentKey = this.#keys.get('t')?.[0] ?? key;
    if (random.chance(1, table === 'u' ? 4 : 20)) {
      const child = ['c', 'd'].slice(0, parentKey.length);
      const actions = `ON DELETE ${random.pick(ACTIONS)} ON UPDATE ${random.pick(ACTIONS)}`;
      parts.push(`FOREIGN KEY (${child.join(', ')}) REFERENCES t ${actions}`);
      keys.push(child);
    }
    for (let count = random.below(3); count > 0; count--)
      keys.push([...new Set([this.#column(), this.#column()].slice(random.below(2)))]);
    this.#keys.set(table, keys);
    const options = [random.chance(3, 4) && 'WITHOUT ROWID', isStrict && 'STRICT'].filter(Boolean);
    const indexes = keys.slice(1).map((columns, n) => {
      const terms = columns.map((column) =>
        random.pick([column, column, `${column} DESC`, `${column}${random.pick(COLLATIONS)}`]),
      );
      if (random.chance(1, 12)) terms.push('lower(d)');
      const where = random.chance(1, 8) ? ` WHERE ${this.#column()} IS NOT NULL` : '';
      return `CREATE ${random.chance(1, 6) ? 'UNIQUE ' : ''}INDEX ${table}${n} ON ${table} (${terms.join(', ')})${where}`;
    });
    return [`CREATE TABLE ${table} (${parts.join(', ')}) ${options.join(', ')}`, ...indexes];
  }

  query(): Call {
    const [one, other] = [this.#table(), this.#table()];
    const where = (): string => this.#where(one, 'p');
    const joined = (): string => this.#joined(other, 'q', 'p');
    const column = (): string => this.#column();
    const lookup = this.#key(other)[0];
    return this.#oneOf([
      () => `SELECT * FROM ${one} p WHERE ${where()}`,
      () => `SELECT * FROM ${one} p WHERE ${where()} ORDER BY ${column()} DESC LIMIT 2`,
      () => `SELECT DISTINCT ${column()} FROM ${one} p WHERE ${where()}`,
      () =>
        `SELECT ${this.#random.pick(['min', 'max', 'count'])}(${column()}) FROM ${one} p WHERE ${where()}`,
      () => `SELECT ${column()}, count(*) FROM ${one} p WHERE ${where()} GROUP BY 1`,
      () => `SELECT p.a AS pa, q.* FROM ${one} p JOIN ${other} q ON ${joined()} WHERE ${where()}`,
      () =>
        `SELECT p.a AS pa, q.* FROM ${one} p CROSS JOIN ${other} q ON ${joined()} WHERE ${where()}`,
      () =>
        `SELECT p.a AS pa, q.* FROM ${one} p ${this.#outer()} ${other} q ON ${joined()} WHERE ${where()}`,
      () =>
        `SELECT r.* FROM ${one} p LEFT JOIN ${other} q ON ${joined()}
         LEFT JOIN ${one} r ON ${this.#joined(one, 'r', 'q')} WHERE ${where()}`,
      () =>
        `SELECT a, (SELECT count(*) FROM ${other} q WHERE ${joined()}) FROM ${one} p WHERE ${where()}`,
      () =>
        `SELECT * FROM ${one} p WHERE ${where()} AND NOT EXISTS (SELECT 1 FROM ${other} q WHERE ${joined()})`,
      () =>
        `SELECT * FROM ${one} p WHERE ${where()} AND EXISTS (SELECT 1 FROM ${other} q WHERE ${joined()})`,
      () =>
        `SELECT * FROM ${one} p WHERE ${where()} AND ${column()} NOT IN (SELECT ${lookup} FROM ${other})`,
      () =>
        `SELECT * FROM ${other} WHERE ${lookup} IN (SELECT ${column()} FROM ${one} p WHERE ${where()})`,
      () =>
        `SELECT * FROM ${other} WHERE ${lookup} IS (SELECT ${column()} FROM ${one} p WHERE ${where()})`,
      () =>
        `SELECT q.* FROM (SELECT * FROM ${one} p WHERE ${where()} ORDER BY ${column()} LIMIT 3) p
         CROSS JOIN ${other} q ON ${joined()}`,
      () =>
        `WITH w AS MATERIALIZED (SELECT * FROM ${one} p WHERE ${where()})
         SELECT q.* FROM w p CROSS JOIN w r CROSS JOIN ${one} q ON q.a = p.a AND q.b = r.b`,
      () =>
        `SELECT q.* FROM (SELECT ${column()} AS v, row_number() OVER (ORDER BY a) FROM ${one} p WHERE ${where()}) p
         CROSS JOIN ${other} q ON q.${lookup} = p.v`,
      () =>
        `SELECT a, c FROM ${one} p WHERE ${where()} ${this.#random.pick(['UNION', 'UNION ALL', 'EXCEPT'])}
         SELECT b, d FROM ${other} q WHERE ${this.#where(other, 'q')} ORDER BY 1`,
      () =>
        `WITH RECURSIVE w(v) AS (SELECT ${this.#value()} UNION SELECT ${column()} FROM w CROSS JOIN ${other} ON ${lookup} = v)
         SELECT * FROM w`,
    ]);
  }

  /** Walks a key or an index in its order, between bounds or up to a limit, with or without a join. */
  page(): Call {
    const random = this.#random;
    const [one, other] = [this.#table(), this.#table()];
    const key = [...new Set([...this.#key(one), 'a', 'b'])];
    const fixed = key.slice(0, random.chance(1, 5) ? 0 : 1);
    const [sorted, next = 'p.d'] = key.slice(fixed.length).map((column) => `p.${column}`);
    const bound = (sign: string): string => {
      const comparison = `${sign}${random.pick(['', '='])}`;
      if (random.chance(1, 2)) return 'true';
      if (random.chance(3, 4)) return `${sorted} ${comparison} ${this.#value()}`;
      return `(${sorted}, ${next}) ${comparison} (${this.#value()}, ${this.#value()})`;
    };
    const where = (): string => {
      const filter = random.chance(1, 4) ? `p.${this.#column()} IS NOT ${this.#value()}` : 'true';
      return [
        ...fixed.map((column) => `p.${column} = ${this.#value()}`),
        bound('>'),
        bound('<'),
        filter,
      ].join(' AND ');
    };
    const order = random.pick([
      '',
      '',
      '',
      ' DESC',
      ' DESC',
      ' DESC',
      ' NULLS LAST',
      ' DESC NULLS FIRST',
      `, p.${this.#column()}`,
    ]);
    const limit = (): string =>
      random.chance(1, 3)
        ? this.#parameter(random.pick([1, 2, -1, '1']))
        : random.pick(['1', '1', '2', '9', '1 OFFSET 1']);
    const rest = (grouping = ''): string =>
      `WHERE ${where()} ${grouping} ORDER BY ${sorted}${order} LIMIT ${limit()}`;
    const shown = random.pick([
      'p.*',
      'p.a, p.b',
      `${sorted}`,
      `p.${this.#column()}`,
      `DISTINCT ${sorted}`,
    ]);
    const joined = this.#joined(other, 'q', 'p');
    const join = `${random.pick(['CROSS JOIN', 'CROSS JOIN', this.#outer()])} ${other} q ON ${joined}`;
    return this.#oneOf([
      () => `SELECT ${shown} FROM ${one} p ${rest()}`,
      () =>
        `SELECT ${shown}, (SELECT group_concat(quote(d)) FROM ${other} q WHERE ${joined}) FROM ${one} p ${rest()}`,
      () => `SELECT ${shown}, q.c AS qc, q.d AS qd FROM ${one} p ${join} ${rest()}`,
      () => `SELECT ${shown}, q.* FROM ${one} p ${join} ${rest()}`,
      () => `SELECT ${sorted}, count(q.d) FROM ${one} p ${join} ${rest('GROUP BY 1')}`,
      () => `SELECT ${shown}, count(*) OVER () FROM ${one} p ${rest()}`,
      () => `SELECT min(${sorted}) FROM ${one} p WHERE ${where()}`,
    ]);
  }

  insert(table = this.#table()): Call {
    return this.#oneOf([
      () => `INSERT${this.#conflict()} INTO ${table} (a, b, c, d) VALUES ${this.#row()}`,
    ]);
  }

  write(): Call {
    const [table, other] = [this.#table(), this.#table()];
    const where = (): string => this.#where(table, table);
    const into = (): string => `INSERT${this.#conflict()} INTO ${table} (a, b, c, d)`;
    const update = (): string => `UPDATE${this.#conflict()} ${table} SET ${this.#column()} =`;
    const column = (): string => this.#column();
    const upsert = (): string =>
      `ON CONFLICT DO UPDATE SET ${column()} = ${this.#random.pick(['excluded.', ''])}${column()}`;
    const source = (): string => `FROM ${other} p WHERE ${this.#where(other, 'p')}`;
    return this.#oneOf([
      () => `${into()} VALUES ${this.#row()}`,
      () => `${into()} VALUES ${this.#row()} RETURNING a`,
      () => `${into()} VALUES ${this.#row()}, ${this.#row()}, ${this.#row()}`,
      () => `${into()} VALUES ${this.#row()} ${upsert()}`,
      () => `${into()} VALUES ${this.#row()}, ${this.#row()} ${upsert()}`,
      () => `${into()} SELECT ${column()}, ${column()}, ${this.#value()}, d ${source()}`,
      () => `${into()} SELECT value, ${this.#value()}, key, 1 FROM json_each(${this.#list()})`,
      () => `${update()} ${this.#value()} WHERE ${where()}`,
      () => `${update()} ${this.#value()}, ${column()} = ${this.#value()} WHERE ${where()}`,
      () => `${update()} ${column()} WHERE ${where()}`,
      () => `${update()} ${column()} % 3 + 1 WHERE ${where()}`,
      () => `${update()} (SELECT ${column()} ${source()}) WHERE ${where()}`,
      () => `${update()} p.${column()} ${source()} AND ${this.#joined(table, table, 'p')}`,
      () => `DELETE FROM ${table} WHERE ${where()}`,
      () => `DELETE FROM ${table} WHERE ${this.#key(table)[0]} IN (SELECT ${column()} ${source()})`,
    ]);
  }

  #oneOf(forms: readonly (() => string)[]): Call {
    this.#params = [];
    return { sql: this.#random.pick(forms)(), params: this.#params };
  }

  /** Fixes leading columns of a key or an index, and may limit the next column. */
  #where(table: string, alias: string): string {
    const random = this.#random;
    const key = random.chance(1, 10) ? [this.#column()] : this.#key(table);
    const terms = key.slice(0, 1 + random.below(key.length)).map((column, index) => {
      const name = `${alias}.${column}`;
      const value = (): string => this.#value();
      if (random.chance(3, index === 0 ? 4 : 6)) return `${name} = ${value()}`;
      return random.pick([
        () => `${name} IS ${value()}`,
        () => `${name} = ${value()}${random.pick(COLLATIONS)}`,
        () => `${name} IN (${value()}, ${value()}, ${value()})`,
        () => `${name} IN (SELECT value FROM json_each(${this.#list()}))`,
        () => `${name} = coalesce(${value()}, ${value()})`,
        () => `${name} = CAST(${value()} AS TEXT)`,
        () => `${name} ${random.pick(['<', '<=', '>', '>='])} ${value()}`,
        () => `${name} BETWEEN ${value()} AND ${value()}`,
        () => `(${name}, ${alias}.b) >= (${value()}, ${value()})`,
        () => `${name} LIKE 'x%'`,
      ])();
    });
    const all = terms.join(' AND ');
    return random.chance(1, 8) ? `(${all} OR ${this.#where(table, alias)})` : all;
  }

  #joined(table: string, alias: string, outer: string): string {
    const random = this.#random;
    const key = this.#key(table);
    const terms = key.slice(0, 1 + random.below(key.length)).map((column) => {
      const other = random.chance(1, 3) ? column : this.#column();
      return `${alias}.${column} ${random.pick(['=', '=', 'IS'])} ${outer}.${other}`;
    });
    return terms.join(' AND ');
  }

  #row(): string {
    return `(${COLUMNS.map(() => this.#value()).join(', ')})`;
  }

  #value(): string {
    const random = this.#random;
    if (random.chance(1, 12)) return random.pick(LITERALS);
    const plain = this.#isDense ? DENSE_VALUES : PLAIN_VALUES;
    return this.#parameter(random.pick(random.chance(1, this.#oddOneIn) ? ODD_VALUES : plain));
  }

  #list(): string {
    return this.#parameter(
      JSON.stringify([1, 2].map(() => this.#random.pick([...PLAIN_VALUES, '1']))),
    );
  }

  #parameter(value: SqlValue): string {
    return `?${this.#params.push(value)}`;
  }

  #key(table: string): string[] {
    return this.#random.pick(this.#keys.get(table) ?? []);
  }

  #table(): string {
    return this.#random.pick(TABLES);
  }

  #column(): string {
    return this.#random.pick(COLUMNS);
  }

  #conflict(): string {
    return this.#random.pick(CONFLICTS);
  }

  #outer(): string {
    return this.#random.pick(['LEFT JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN']);
  }
}
