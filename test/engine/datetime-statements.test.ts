/** A statement over times in many spellings returns what plain SQLite returns for the same times in one spelling. */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { SqlRow } from '../../src/platform/ports/database.js';

const ZONED = z.iso.datetime({ offset: true });

const service = defineService({
  name: 'visits',
  tables: {
    visits: {
      key: { id: z.int() },
      columns: {
        name: z.string(),
        note: z.string(),
        at: ZONED,
        until: ZONED.optional(),
        leg: z.object({ at: ZONED, stops: z.array(ZONED) }),
      },
      indexes: [['at'], ['name', 'until']],
    },
  },
  schema: { forced: 'CREATE TABLE names (name TEXT COLLATE NOCASE PRIMARY KEY) WITHOUT ROWID' },
  queries: {
    all: {
      args: z.object({ sql: z.string(), params: z.array(z.string()) }),
      run: (db, { sql, params }) => db.all(sql, params),
    },
  },
  updates: {},
});

const HOUR_MS = 3_600_000;
/** Few instants, so that many are equal. Some are a midnight in UTC. */
const INSTANTS = [0, 1, 12, 23.5, 24, 24.0001, 48].map(
  (hours) => Date.UTC(2026, 1, 28) + Math.round(hours * HOUR_MS),
);
const ZONES = ['UTC', 'Asia/Tokyo', 'America/New_York', 'Asia/Kolkata'];

const normalised = (ms: number): string => new Date(ms).toISOString();
const zoned = (ms: number, n: number): Temporal.ZonedDateTime =>
  Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(ZONES[n % ZONES.length] as string);
const stored = (ms: number, n: number): string => zoned(ms, n).toString({ timeZoneName: 'never' });

const BOUND_SPELLINGS: readonly ((ms: number, n: number) => string)[] = [
  stored,
  (ms, n) => zoned(ms, n).toString(),
  (ms, n) => stored(ms, n).replace(/:(\d\d)$/, '$1'),
  (ms, n) => stored(ms, n).replace('T', ' ').replace(/:00$/, ''),
  (ms) => normalised(ms).replace('T00:00:00.000Z', '').replace(/-01$/, ''),
  (ms) => normalised(ms).replace('02T00:00:00.000Z', '01 24:00'),
];

/** Each `spelt` text in a result, with its instant. */
const NORMALISED = new Map(
  INSTANTS.flatMap((ms) =>
    BOUND_SPELLINGS.flatMap((spell) =>
      ZONES.map((_, n) => [spell(ms, n), normalised(ms)] as const),
    ),
  ),
);

const PARAMETERS = 3;

/** Joins texts and random parts. */
const sql = (texts: TemplateStringsArray, ...parts: fc.Arbitrary<string>[]): fc.Arbitrary<string> =>
  fc.tuple(...parts).map((values) => String.raw(texts, ...values));
const words = (list: string): fc.Arbitrary<string> => fc.constantFrom(...list.split('|'));

const bound = words('?1|?2|?3|{1}|{2}');
const operator = words('=|<|<=|>|>=|<>|IS|IS NOT DISTINCT FROM');

/** `time` always has a declared datetime among its alternatives. `v` is the row of the outer SELECT. */
const { time, operand, text, condition } = fc.letrec<
  Record<'time' | 'operand' | 'text' | 'condition', string>
>((tie) => {
  const [time, operand, text, condition] = [
    tie('time'),
    tie('operand'),
    tie('text'),
    tie('condition'),
  ];
  const nested = { maxDepth: 2, depthIdentifier: 'sql' };
  return {
    time: fc.oneof(
      nested,
      words("v.at|v.until|(v.at)|v.leg ->> 'at'|json_extract(v.leg, '$.stops[1]')"),
      sql`coalesce(${time}, ${operand})`,
      sql`${words('min|max|nullif')}(${time}, ${operand})`,
      sql`iif(${condition}, ${operand}, ${time})`,
      sql`CASE WHEN ${condition} THEN ${time} ELSE ${operand} END`,
      sql`(SELECT ${words('min|max')}(w.until) FROM visits w WHERE w.at ${operator} ${operand})`,
      sql`(SELECT max(value) FROM json_each(v.leg, '$.stops'))`,
    ),
    operand: fc.oneof(bound, time),
    text: fc.oneof(
      nested,
      words('v.name|v.note'),
      sql`CASE WHEN ${condition} THEN ${text} END`,
      sql`iif(${condition}, v.name COLLATE NOCASE, 'b')`,
    ),
    condition: fc.oneof(
      nested,
      sql`${time} ${operator} ${operand}`,
      sql`${operand} ${operator} ${time}`,
      sql`${time} ${words('|NOT')} BETWEEN ${operand} AND ${operand}`,
      sql`${bound} BETWEEN ${time} AND ${time}`,
      sql`${operand} ${words('|NOT')} IN (${operand}, ${time})`,
      sql`${time} IN (SELECT ${bound} UNION ALL VALUES (${bound}))`,
      sql`${time} IN (SELECT value FROM json_each(json_array(${bound}, ${bound})))`,
      sql`${bound} IN (SELECT until FROM visits w WHERE w.id > v.id)`,
      sql`(${time}, v.id) ${operator} (${operand}, 6)`,
      sql`(v.name, ${bound}) IN (SELECT name, at FROM visits)`,
      sql`(SELECT at, id FROM visits WHERE id = v.id + 1) ${operator} (${operand}, 6)`,
      sql`(${operand}, 6) ${operator} (SELECT at, id FROM visits WHERE id = v.id + 1)`,
      sql`(v.until, 6) ${operator} (SELECT ${bound}, v.id)`,
      sql`(SELECT v.at, v.id) IN (VALUES (${operand}, 6), (${bound}, 3))`,
      sql`(v.at, v.id) IN ((${operand}, 6), (${bound}, 3))`,
      sql`CASE ${operand} WHEN ${time} THEN 1 ELSE 0 END`,
      sql`${text} ${operator} ${text}`,
      sql`EXISTS (SELECT 1 FROM names n WHERE ${text} = n.name)`,
      sql`(${condition} ${words('AND|OR|AND NOT')} ${condition})`,
    ),
  };
});

const key = fc.oneof(time, time, text);
const compound = words('UNION|UNION ALL|EXCEPT|INTERSECT');
const lines = fc.oneof(
  sql`SELECT ${bound} AS t ${compound} SELECT ${time} FROM visits v`,
  sql`SELECT ${time} AS t FROM visits v ${compound} SELECT ${operand} FROM visits v WHERE ${condition}`,
  sql`SELECT DISTINCT ${time} t FROM visits v`,
  sql`SELECT DISTINCT * FROM (SELECT ${time} t FROM visits v)`,
);

const statement = fc.oneof(
  sql`SELECT id FROM visits v WHERE ${condition} ORDER BY id`,
  sql`SELECT id FROM visits v ORDER BY ${key} ${words('|DESC')}, id`,
  sql`SELECT id, ${key} AS k FROM visits v ORDER BY ${words('k|2')}, id`,
  sql`SELECT min(id), count(*) FROM visits v GROUP BY ${key} ORDER BY 1`,
  sql`SELECT max(${time}) AS last, count(DISTINCT ${key}) AS n FROM visits v`,
  sql`SELECT rank() OVER (PARTITION BY ${key} ORDER BY ${time}) AS n FROM visits v ORDER BY id`,
  sql`SELECT group_concat(id ORDER BY ${time}, id) AS ids FROM visits v`,
  sql`SELECT count(*) FROM (SELECT ${time} AS at FROM visits v) JOIN visits USING (at)`,
  sql`${lines} ORDER BY t`,
  sql`WITH lines AS (${lines}) SELECT t FROM lines WHERE t ${operator} ${bound} ORDER BY t DESC`,
  sql`SELECT id FROM (SELECT id, ${key} AS k FROM visits v) ORDER BY k, id`,
);

/** These must keep their rows and the names of their columns. */
const UNUSUAL = [
  'SELECT +at, (at), v.AT, max( at ), at>until, at IS TRUE, at NOT NULL, at ISNULL FROM visits v GROUP BY id',
  "SELECT DISTINCT at, until 'end', 1.5e-1, .5, x'00' = x'00', CAST(at AS TEXT) > until FROM main.visits ORDER BY 1, 2",
  'SELECT DISTINCT * FROM visits a NATURAL LEFT OUTER JOIN visits b ORDER BY id',
  'SELECT DISTINCT b.* FROM (visits a CROSS JOIN visits AS b NOT INDEXED USING (at, id)) ORDER BY b.id',
  'SELECT * FROM (SELECT a.id, b.id, b.at FROM visits a, visits b WHERE a.id = 1) UNION SELECT 1, 2, at FROM visits ORDER BY at, 1, 2',
  'SELECT max(at) FROM visits UNION SELECT min(v.at) FROM visits v ORDER BY max(at) DESC',
  'SELECT name, note FROM visits UNION SELECT name, v.at FROM visits v ORDER BY name, v.at COLLATE BINARY',
  'SELECT id AS window, at AS left, max(at) over FROM visits WHERE window > 2 AND left >= at GROUP BY 1',
  'SELECT lag(at, 1, at) OVER w < at, count(*) FILTER (WHERE at = until) OVER w FROM visits WINDOW w AS (ORDER BY at, id ROWS 1 PRECEDING)',
  "SELECT id FROM visits WHERE at LIKE '2026-%' ESCAPE '!' AND NOT name NOT GLOB '*' AND id << 1 >= -~1 ORDER BY id",
  'WITH days(day) AS (VALUES ({1})) SELECT id FROM visits WHERE at IN days OR (id, at) NOT IN (VALUES (1, {2})) ORDER BY id',
  `WITH RECURSIVE steps(t) AS (SELECT {1} UNION SELECT (SELECT min(at) FROM late WHERE at > t) FROM steps WHERE t < {3}),
     late AS MATERIALIZED (SELECT * FROM visits WHERE at >= {2}) SELECT count(t) FROM steps`,
  'WITH visits AS (SELECT note AS at FROM main.visits) SELECT at FROM visits ORDER BY at LIMIT 2 OFFSET 1;',
  "SELECT id FROM visits v WHERE EXISTS (SELECT 1 FROM (SELECT 5 AS at) WHERE at > 1 AND v.at > {1}) AND leg ->> '$.at' IS NOT NULL ORDER BY id",
];

describe('a statement over datetimes', () => {
  let spelt: SqlDatabase;
  let plain: SqlDatabase;

  async function filled(spell: (ms: number, n: number) => string): Promise<SqlDatabase> {
    const db = await openSqlDatabase();
    service.createTables(db);
    const timeAt = (n: number): string => spell(INSTANTS[n % INSTANTS.length] as number, n);
    for (let id = 0; id < 12; id++) {
      const leg = JSON.stringify({ at: timeAt(id * 2), stops: [timeAt(id + 1), timeAt(id * 5)] });
      const note = `2026-01-01T${10 + (id % 3)}:00:00+0${id % 4}:00`;
      const row = [
        id,
        'aAbB'.charAt(id % 4),
        note,
        timeAt(id),
        id % 5 ? timeAt(id * 3) : null,
        leg,
      ];
      db.run('INSERT INTO visits VALUES (?, ?, ?, ?, ?, ?)', row);
    }
    db.run("INSERT INTO names VALUES ('a')");
    return db;
  }

  before(async () => {
    spelt = await filled(stored);
    plain = await filled(normalised);
  });
  after(() => [spelt, plain].forEach((db) => db.close()));

  /** `{1}` stands for the first bound as a literal. */
  function expectSameRows(template: string, bounds: readonly string[]): void {
    const count = Math.max(0, ...Array.from(template.matchAll(/\?(\d)/g), ([, n]) => Number(n)));
    const callWith = (texts: readonly string[]) => ({
      sql: template.replace(/\{(\d)\}/g, (_, n) => `'${texts[Number(n) - 1]}'`),
      params: texts.slice(0, count),
    });
    const rowsOf = (rows: unknown): unknown[] =>
      (rows as SqlRow[]).map((row) =>
        Object.entries(row).flatMap(([name, value]) =>
          name === 'leg' ? [] : [name, NORMALISED.get(String(value)) ?? value],
        ),
      );
    const wanted = callWith(bounds.map((each) => NORMALISED.get(each) as string));
    expect(rowsOf(service.query(spelt, 'all', callWith(bounds), 'ann')), template).to.deep.equal(
      rowsOf(plain.all(wanted.sql, wanted.params)),
    );
  }

  it('returns the rows of a table of normalised times', async function () {
    this.timeout(60_000);
    const bounds = fc.array(fc.constantFrom(...NORMALISED.keys()), {
      minLength: PARAMETERS,
      maxLength: PARAMETERS,
    });
    await fc.assert(fc.property(statement, bounds, expectSameRows), { numRuns: 600 });
  });

  for (const template of UNUSUAL)
    it(`keeps the meaning of ${template}`, () =>
      expectSameRows(template, ['2026-02-28', '2026-02-28 21:00:00+09', '2026-03-01 24:00']));
});
