/** A service whose local queries cover each SQL function, kind of value and error. A page can import this file. */

import { z } from 'zod';
import type * as hearsay from '../../src/index.js';
import type { Store } from '../../src/offline/api.js';
import type { Database, SqlValue } from '../../src/platform/ports/database.js';

/** These differ between a page and a server. */
type Package = Pick<typeof hearsay, 'defineService' | 'refuse' | 'rowsAsArrays'>;

export type Call = readonly [operation: string, args: Readonly<Record<string, unknown>>];

const FEW = [null, 2, 0.1, 'abc', '{"a":[1,2.50]}', '$.a'];
const MANY = [...FEW, 0, -1, 100, -2.5, 1999.5, '', ' 12x', 'é%', '2026-03-01 12:00', '%.20g'];
const EXTREME = [1e308, 5e-324, 2 ** 40, 'now', Uint8Array.of(0, 255)];

const argumentsOf = (count: number, firsts: readonly SqlValue[]): SqlValue[][] =>
  count === 0
    ? [[]]
    : firsts.flatMap((first) => argumentsOf(count - 1, FEW).map((rest) => [first, ...rest]));

const TEXTS = ['', '\ufeffa', 'a\0b', '"\\ud800\n', 'é東😀', '\ufffd', '007'];

/** Each is bound as a parameter, and returned as an answer. */
const VALUES: Readonly<Record<string, unknown>> = {
  ...Object.fromEntries(TEXTS.map((text) => [JSON.stringify(text), text])),
  ...Object.fromEntries(
    [null, undefined, true, 19.99, 2 ** 31 - 1, 2 ** 31, -(2 ** 53), 2 ** 63, NaN, Infinity].map(
      (value) => [String(value), value],
    ),
  ),
  '-0': -0,
  'half a character': 'a\ud83d',
  bigint: 5n,
  'long bigint': 2n ** 70n,
  bytes: Uint8Array.of(0, 255),
  'no bytes': new Uint8Array(0),
  list: [1, 2],
  'undefined item': [undefined],
  'undefined field': { absent: undefined, present: 1 },
  Date: new Date(0),
  Map: new Map([[1, 2]]),
  Set: new Set([1]),
  function: Math.abs,
  promise: Promise.resolve(1),
};

const OWN = "FROM items WHERE shop = 's'";

const STATEMENTS = [
  'SELECT floor(100 * 19.995) / 100 AS price, log(100) AS log',
  "SELECT median(column1) AS median, stdev(column1) AS stdev, reverse('ab') AS reverse FROM (VALUES (1), (3), (5))",
  `SELECT id, text, hex(text), price, typeof(price), time / 1000, flag, tags ${OWN} ORDER BY id`,
  `SELECT id ${OWN} AND seen > '2026-02-03T09:30:00+01:00' ORDER BY seen`,
  `SELECT sum(price), avg(time), group_concat(id ORDER BY id DESC) ${OWN}`,
  `SELECT id, rank() OVER (ORDER BY flag) ${OWN} ORDER BY price, id LIMIT 3`,
  "SELECT value FROM items, json_each(tags) WHERE shop = 's' ORDER BY items.id, key",
  ...['json_tree', 'jsonb_each', 'jsonb_tree'].map(
    (name) => `SELECT fullkey, atom FROM ${name}('[1,[2]]')`,
  ),
  `SELECT sold ${OWN} AND id = 0`,
  `SELECT CAST(sold AS TEXT) ${OWN} AND id = 0`,
  `SELECT 1 ${OWN} AND id = -1`,
  `SELECT "missing" ${OWN}`,
  `SELECT missing ${OWN}`,
  'WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < 3) SELECT i FROM n',
  "SELECT 'a' = 'A' COLLATE NOCASE, 'é' LIKE 'É', 7 / 2, 1 / 0, CAST(x'ff61' AS TEXT)",
  ...['SELECT 1 AS a, 2 AS a', 'SELECT 2 AS "2", 1 AS "1"', 'SELECT 1 AS __proto__'],
  ...['SELECT 1e999', "SELECT x'00'", 'SELECT 9223372036854775807', 'SELECT abs(-1 << 63)'],
  ...['/* before */ VALUES (1); -- after', 'SELECT 1; SELECT 2', '', 'SELEC 1', 'SELECT ('],
  ...['SELECT ?', 'SELECT missing()', "SELECT json('{')", "SELECT 'a' REGEXP 'a'"],
  ...['SELECT CURRENT_DATE', 'SELECT date()', "SELECT time(0, 'unixepoch', 'localtime')"],
  ...['SELECT name FROM sqlite_schema', 'SELECT * FROM pragma_cache_size', 'PRAGMA cache_size'],
  ...['COMMIT', `DELETE ${OWN}`, `WITH a AS (SELECT 1) DELETE ${OWN}`],
];

type Run = (db: Database, used: Package) => unknown;

const READERS: Readonly<Record<string, (sql: string) => Run>> = {
  all: (sql) => (db) => db.all(sql),
  get: (sql) => (db) => db.get(sql) ?? null,
  arrays: (sql) => (db, used) => used.rowsAsArrays(db, sql),
  walk: (sql) => (db) => [...(db.walk?.(sql) ?? [])],
};

const LONG = '東'.repeat(350_000);

const CASES = new Map<string, Run>([
  ...Object.entries(READERS).flatMap(([name, read]) =>
    STATEMENTS.map((sql): [string, Run] => [`${name} ${sql}`, read(sql)]),
  ),
  ...Object.entries(VALUES).flatMap(([name, value]): [string, Run][] => [
    [`binds ${name}`, (db) => db.get('SELECT typeof(?1), hex(?1), ?1 / 2', [value as SqlValue])],
    [`selects ${name}`, (db) => db.get('SELECT ?', [value as SqlValue])],
    [`returns ${name}`, () => value],
  ]),
  ['long text', (db) => db.get('SELECT ? AS text', [LONG])?.['text'] === LONG],
  ['surplus parameter', (db) => db.all('SELECT ?', [1, 2])],
  ['omitted parameter', (db) => [[1], []].map((params) => db.all('SELECT ?', params))],
  ['named parameters', (db) => db.all('SELECT :a', { ':a': 1 } as never)],
  ['deep pattern', (db) => db.get('SELECT ? LIKE ?', ['a'.repeat(2000), '%a'.repeat(1001)])],
  ['unused long integer', (db) => db.all(`SELECT sold ${OWN}`).length],
  ['run', (db) => db.run('SELECT 1')],
  ['caught write', (db) => caught(() => db.run(`DELETE ${OWN}`))],
  ['refusal', (_db, { refuse }) => refuse('no \ud83d')],
  ['nested refusal', (_db, { refuse }) => [refuse('no')]],
]);

export const CASE_CALLS = [...CASES.keys()].map((name): Call => ['run', { name }]);

function caught(work: () => unknown): unknown {
  try {
    return work();
  } catch (error) {
    return (error as Error).message;
  }
}

const [about, shop] = ['A test', z.string().default('s')];

export const corpusOf = (used: Package): hearsay.Service =>
  used.defineService({
    name: 'corpus',
    version: 1,
    tables: {
      items: {
        key: { shop: z.string(), id: z.int() },
        columns: {
          text: z.string(),
          price: z.number().nullable(),
          time: z.int(),
          seen: z.iso.datetime({ offset: true }),
          flag: z.boolean(),
          tags: z.array(z.string()),
        },
        counters: ['sold'],
        indexes: [['price']],
      },
    },
    seed(db) {
      for (const [id, text] of TEXTS.entries()) {
        const price = [19.99, 2, 2 ** 40, 1e21][id] ?? null;
        db.put('items', {
          shop: 's',
          id,
          text,
          price,
          time: 2 ** 40 + id,
          seen: `2026-02-03T12:00:00+0${id % 6}:00`,
          flag: id > 2,
          tags: [text],
        });
      }
      for (const sold of [Number.MAX_SAFE_INTEGER, 2])
        db.add('items', { shop: 's', id: 0 }, { sold });
    },
    scopes: {
      oneShop: { by: ['shop'], tables: ['items'], queries: ['run', 'call'], allow: () => true },
    },
    queries: {
      run: {
        about,
        args: z.object({ shop, name: z.string() }),
        run: (db, { name }) => CASES.get(name)?.(db, used) as null,
      },
      call: {
        about,
        args: z.object({ shop, name: z.string(), count: z.int(), over: z.string() }),
        run(db, { name, count, over }) {
          // SQLite takes only a constant as a likelihood.
          const marks = name === 'likelihood' ? '? + ?, 0.5' : Array(count).fill('?').join();
          const sql = `SELECT quote("${name}"(${marks}) ${over}) AS v FROM (VALUES (1), (2))`;
          // Only a replica limits the memory of a query.
          const extreme = name === 'zeroblob' ? [] : EXTREME;
          const firsts = [[], [...MANY, ...extreme], MANY][count] ?? FEW.slice(3, 5);
          return argumentsOf(count, firsts).map(
            (params) => caught(() => db.get(sql, params)?.['v']) as string,
          );
        },
      },
    },
    updates: {},
  });

export const errorText = ({ code, message }: hearsay.HearsayError): string => `${code}: ${message}`;

/** Waits for the scope's rows, and returns the answer or error of each call as text. */
export async function localOutcomes(store: Store, calls: readonly Call[]): Promise<string[]> {
  await new Promise((resolve, reject) =>
    store
      .query('run', { name: 'returns true' })
      .subscribe(({ value, error }) => (error ? reject(error) : value && resolve(value))),
  );
  return calls.map(([operation, args]) => {
    const { value, error } = store.query(operation, args).get();
    return error === null ? JSON.stringify(value) : errorText(error);
  });
}
