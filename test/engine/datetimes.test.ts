/** Declared datetimes sort and filter by their instant, and keep their spelling. */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import type { SessionId } from '../../src/base/ids.js';
import { LIMITS } from '../../src/base/limits.js';
import { Engine } from '../../src/engine/engine.js';
import { answerSql } from '../../src/engine/guard/read-only-sql.js';
import { defineService } from '../../src/engine/service/define.js';
import { BY_INSTANT } from '../../src/engine/sql/instants/names.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { bodyFrom } from '../../src/wire/digest.js';
import { openService, sourceOf } from './support.js';

const ZONED = z.iso.datetime({ offset: true });
const UTC = z.iso.datetime({ precision: 3 });
const args = z.object({
  sql: z.string(),
  params: z.array(z.union([z.string(), z.number()])).default([]),
});
const HALF = '🍵'.slice(0, 1);

const service = defineService({
  name: 'visits',
  tables: {
    visits: {
      key: { id: z.int() },
      columns: { room: z.string(), at: ZONED, until: ZONED.optional(), note: z.string() },
      indexes: [['room', 'at']],
    },
    trips: {
      key: { id: z.int() },
      columns: {
        leg: z.object({ start: z.object({ at: ZONED.nullable() }), note: z.string() }),
      },
    },
    alarms: { key: { id: z.int() }, columns: { times: z.array(ZONED) } },
    offers: {
      key: { id: z.int() },
      columns: {
        ends: z.union([ZONED, z.literal('never')]),
        starts: z.union([ZONED, z.iso.date()]),
      },
    },
    readings: { key: { sensor: z.int(), at: UTC } },
    texts: { key: { id: z.int() }, columns: { at: z.string() }, indexes: [['at']] },
  },
  schema: { forced: 'CREATE TABLE names (name TEXT PRIMARY KEY) WITHOUT ROWID' },
  queries: { all: { args, run: (db, { sql, params }) => db.all(sql, params) } },
  updates: {
    read: { ordering: 'forced', args, apply: (db, { sql, params }) => db.all(sql, params) },
    put: {
      ordering: 'forced',
      args: z.object({ table: z.enum(['visits', 'trips', 'alarms']), row: z.looseObject({}) }),
      apply: (db, { table, row }) => db.put(table, row as never),
    },
    name: {
      ordering: 'forced',
      args: z.object({}),
      apply(db) {
        db.run(`INSERT INTO names VALUES (?), ('b${HALF}')`, [`a${HALF}`]);
        return db.all('SELECT hex(name) AS bytes FROM names WHERE name = ?', [`a${HALF}`]);
      },
    },
  },
});

/** In the order of time, which is not that of the texts. */
const TIMES = [
  '2026-02-04T00:30:00+14:00',
  '2026-02-03T20:00:00+09:00',
  '2026-02-03T11:00:00.5Z',
  '2026-02-03T11:00:00.52Z',
  '2026-02-02T23:30:00-12:00',
] as const;
const THIRD = '2026-02-03T12:00:00.500+01:00';

const IDS: readonly (readonly [sql: string, ids: string, ...params: (string | number)[]])[] = [
  ['SELECT id FROM visits ORDER BY at', '1,2,3,4,5'],
  ['SELECT id FROM main.visits v ORDER BY v."AT" DESC LIMIT 2', '5,4'],
  ['SELECT * FROM visits ORDER BY 3', '1,2,3,4,5'],
  ['SELECT id, at FROM visits ORDER BY 2', '1,2,3,4,5'],
  ['SELECT id FROM visits WHERE at >= ? ORDER BY id', '3,4,5', THIRD],
  ['SELECT id FROM visits WHERE ? = at', '3', THIRD],
  ["SELECT id FROM visits INDEXED BY hearsay_visits_0 WHERE room = 'b' AND at = ?", '3', THIRD],
  ['SELECT id FROM visits WHERE at IN (SELECT value FROM json_each(?))', '3', `["${THIRD}"]`],
  ['SELECT v.id FROM json_each(?) j, visits v WHERE j.value = v.at', '3', `["${THIRD}"]`],
  [
    'SELECT id FROM visits WHERE at BETWEEN ? AND ? ORDER BY id',
    '1,2',
    '2026-02-03',
    '2026-02-03 11:00',
  ],
  ['SELECT id FROM visits WHERE (at, id) < (?, 9) ORDER BY id', '1,2,3', THIRD],
  ['SELECT id FROM visits WHERE nullif(coalesce(until, at), 0) > ? ORDER BY id', '4,5', THIRD],
  ['SELECT id FROM visits ORDER BY CASE WHEN until IS NULL THEN at ELSE until END', '1,2,3,4,5'],
  ['SELECT min(id) AS id FROM visits GROUP BY room ORDER BY max(at) DESC', '5,3,1'],
  [
    'SELECT id FROM visits WHERE (SELECT min(at) FROM visits) = ? AND id = 1',
    '1',
    '2026-02-03T10:30Z',
  ],
  [
    'SELECT id, (SELECT at FROM visits w WHERE w.id = v.id) last FROM visits v ORDER BY last',
    '1,2,3,4,5',
  ],
  [
    'SELECT id FROM (SELECT id, max(at) latest FROM visits GROUP BY id) ORDER BY ifnull(latest, 0)',
    '1,2,3,4,5',
  ],
  [
    'WITH c(id, t) AS (SELECT id, at FROM visits) SELECT id FROM c ORDER BY ifnull(t, 0)',
    '1,2,3,4,5',
  ],
  ['WITH c AS MATERIALIZED (SELECT * FROM visits) SELECT id FROM c ORDER BY at', '1,2,3,4,5'],
  [
    'SELECT id, at FROM visits WHERE id < 3 UNION ALL SELECT id, at FROM visits WHERE id > 3 ORDER BY at',
    '1,2,4,5',
  ],
  ['SELECT row_number() OVER (ORDER BY at) AS id FROM visits ORDER BY visits.id', '1,2,3,4,5'],
  ['SELECT id FROM visits JOIN readings USING (at)', '3'],
  ['SELECT sensor AS id FROM readings WHERE at = ?', '7', THIRD],
  ["SELECT id FROM trips ORDER BY leg ->> '$.start.at'", '1,2,3,4,5'],
  ["SELECT id FROM trips WHERE leg -> 'start' ->> 'at' >= ? ORDER BY id", '3,4,5', THIRD],
  ['SELECT id FROM trips WHERE ? = json_extract(leg, ?)', '3', THIRD, '$.start.at'],
  ["SELECT id FROM (SELECT id, leg ->> '$.start.at' AS t FROM trips) ORDER BY t", '1,2,3,4,5'],
  ['SELECT id FROM alarms ORDER BY times ->> 0', '1,2,3,4,5'],
  ['SELECT a.id FROM alarms a, json_each(times) t WHERE t.value > ? ORDER BY 1', '4,5', THIRD],
  ['SELECT id FROM alarms ORDER BY (SELECT min(value) FROM json_each(times))', '1,2,3,4,5'],
  // A bound may have any usual spelling of a time.
  ['SELECT id FROM visits WHERE at = ?', '2', '2026-02-03T06:00:00-05:00[America/New_York]'],
  ['SELECT id FROM visits WHERE at = ?', '2', '2026-02-03T12:00:00+0100'],
  ["SELECT id FROM visits WHERE at = '2026-02-03 12:00+01'", '2'],
  ["SELECT id FROM visits WHERE at >= ? || 'T11' AND id < 3", '2', '2026-02-03'],
  ['SELECT id FROM offers WHERE ends = ?', '1', '2026-03-01'],
  ["SELECT id FROM offers WHERE ends <= '2026-03'", '1'],
  ["SELECT id FROM offers WHERE ends IN (SELECT date(?, '+1 day'))", '1', '2026-02-28'],
  ["SELECT id FROM offers WHERE ends = '2026-02-28T24:00:00Z'", '1'],
  ['SELECT id FROM visits WHERE at > ? AND at > ? AND id = 1', '1', '', 0],
  ["SELECT id FROM visits WHERE coalesce(until, '9999') > at AND id = 1", '1'],
  // The schema allows further texts.
  ['SELECT id FROM offers WHERE ends = ?', '2', 'never'],
  ["SELECT id FROM offers WHERE starts = '2026-02-01' ORDER BY id", '1,2'],
  // A date function writes a datetime if it keeps the date and the time.
  [
    "SELECT id FROM visits WHERE datetime(at) BETWEEN '2026-02-03 11:30:00' AND '2026-02-03 24:00:00'",
    '5',
  ],
  ["SELECT id FROM visits WHERE datetime(at, '+1 hour') < '2026-02-03T13:00:00+01:00'", '1'],
  [
    "SELECT id FROM visits WHERE strftime('%Y-%m-%dT%H:%M:%SZ', at) < '2026-02-03T12:00+01:00'",
    '1',
  ],
  // Any part of a union makes its column a datetime.
  [
    `SELECT id FROM (SELECT 0 id, '2026-02-03T11:15:00Z' at UNION ALL SELECT id, at FROM visits) ORDER BY at`,
    '1,2,3,4,0,5',
  ],
  [
    'SELECT 0 id, ? at UNION SELECT id, at FROM visits ORDER BY at',
    '1,2,3,4,0,5',
    '2026-02-03T12:15+01:00[Europe/Rome]',
  ],
  ['SELECT id FROM visits WHERE ? IN (until, at)', '3', THIRD],
  // These are no declared datetimes.
  ["SELECT id FROM visits WHERE strftime('%H:%M', at) BETWEEN '11:30' AND '24:00'", '5'],
  ["SELECT id FROM visits WHERE CASE WHEN at > '2026' THEN room COLLATE NOCASE END = 'C'", '5'],
  ["SELECT id FROM visits ORDER BY iif(at > '2026', note, '')", '5,4,3,2,1'],
  [
    "SELECT id FROM visits WHERE unixepoch(at) > ? AND at COLLATE BINARY <> 'soon'",
    '5',
    1_770_117_000,
  ],
  ["SELECT id FROM trips WHERE leg ->> 'note' > 'a' OR leg ->> ? = 'a' OR id = 1", '1', 'note'],
  ["SELECT id FROM trips ORDER BY leg ->> 'note'", '5,4,3,2,1'],
  ['SELECT id FROM visits ORDER BY note', '5,4,3,2,1'],
  ['SELECT t.id FROM texts t JOIN visits v USING (id) ORDER BY t.at', '5,4,3,2,1'],
  ['SELECT id FROM visits ORDER BY at COLLATE BINARY', '5,4,3,2,1'],
];

const NUMBER = 'which is no time: pass new Date(ms).toISOString()';
const TEXT = 'which is no time: write a time such as';

const FAILURES: readonly (readonly [
  sql: string,
  message: string,
  ...params: (string | number)[],
])[] = [
  [
    'SELECT id FROM visits WHERE at > ?',
    `1770117000000 in parameter 1, ${NUMBER}`,
    1_770_117_000_000,
  ],
  ['SELECT id FROM visits WHERE id = ? AND 2026 < at', `2026, ${NUMBER}`, 99],
  [
    "SELECT id FROM trips WHERE id = ? AND leg ->> '$.start.at' < ?",
    `in parameter 2, ${NUMBER}`,
    99,
    1,
  ],
  ['SELECT max(at) > :since FROM visits WHERE id = :id', `in parameter 1, ${NUMBER}`, 1, 99],
  ['SELECT id FROM visits WHERE coalesce(until, ?) > at', NUMBER, 1],
  ['SELECT max(at, ?) FROM visits', NUMBER, 1],
  ['SELECT id FROM visits WHERE at > unixepoch(?)', `a number, ${NUMBER}`, '2026-02-03'],
  [
    'SELECT id FROM visits WHERE at IN (SELECT value FROM json_each(?))',
    `a number, ${NUMBER}`,
    '[1]',
  ],
  ['SELECT id FROM visits WHERE at > room', `another value, ${TEXT}`],
  ['SELECT id FROM visits WHERE at > ?', TEXT, new Date(0).toUTCString()],
  ['SELECT id FROM visits WHERE at > ?', TEXT, '2026-02-03T10:00:00[Europe/Rome]'],
  ["SELECT id FROM visits WHERE at BETWEEN '2026-02-01' AND '2026-02-31'", TEXT],
  ["SELECT id FROM offers WHERE ends = 'sometime'", TEXT],
  [
    "SELECT 1 WHERE (SELECT at, id FROM visits) = (SELECT '2026', 1)",
    'compare each column by itself',
  ],
];

describe('a declared datetime', () => {
  let db: SqlDatabase;
  before(async () => {
    db = await openSqlDatabase();
    service.createTables(db);
    for (const [index, at] of TIMES.entries()) {
      const [id, room] = [index + 1, 'aabbc'.charAt(index)];
      db.run('INSERT INTO visits VALUES (?, ?, ?, NULL, ?)', [id, room, at, at]);
      db.run('INSERT INTO texts VALUES (?, ?)', [id, at]);
      db.run('INSERT INTO trips VALUES (?, ?)', [id, JSON.stringify({ start: { at }, note: at })]);
      db.run('INSERT INTO alarms VALUES (?, ?)', [id, JSON.stringify([at])]);
    }
    db.run(`INSERT INTO offers VALUES
      (1, '2026-03-01T01:00:00+01:00', '2026-02-01'), (2, 'never', '2026-02-01T00:00:00Z')`);
    db.run("INSERT INTO readings VALUES (7, '2026-02-03T11:00:00.500Z')");
  });
  after(() => db.close());

  const all = (sql: string, ...params: (string | number)[]) =>
    service.query(db, 'all', { sql, params }, 'ann') as { id: number }[];
  const admin = (sql: string) => answerSql(db, service.visibleStatements, { sql }, service).rows;

  let n = 0;
  function force(operation: string, given: object): unknown {
    const engine = new Engine({ service, database: db });
    const stamp = { physicalMs: ++n, logical: 0 };
    const id = { session: 'session-1' as SessionId, n, operation, user: 'ann', stamp };
    const body = { ...bodyFrom(id, { ...given }), trial: { isAfterRead: true } };
    const [tried] = engine.tryForced([body], stamp, () => false);
    if (tried === undefined || !('decision' in tried)) return expect.fail(JSON.stringify(tried));
    const result = engine.applyForced({ ...body, decision: tried.decision });
    return result.kind === 'value' ? result.value : expect.fail(result.message);
  }

  for (const [sql, ids, ...params] of IDS)
    it(`is compared rightly in ${sql} ${params.join()}`, () => {
      expect(
        all(sql, ...params)
          .map(({ id }) => id)
          .join(),
      ).to.equal(ids);
    });

  for (const [sql, message, ...params] of FAILURES)
    it(`is compared with no other value in ${sql} ${params.join()}`, () => {
      expect(() => all(sql, ...params)).to.throw(message);
    });

  it("is compared with no number in a forced update, or in an administrator's SQL", () => {
    expect(() =>
      force('read', { sql: 'SELECT id FROM visits WHERE at > ?', params: [1] }),
    ).to.throw(NUMBER);
    expect(() => admin('SELECT id FROM visits WHERE at > 1')).to.throw(NUMBER);
    expect(() => admin('SELECT id FROM visits WHERE at > id')).to.throw(NUMBER);
  });

  it('is compared so in the statements of a seed', async () => {
    const seeded = defineService({
      name: 'seeded',
      tables: { visits: { key: { id: z.int() }, columns: { at: ZONED } } },
      schema: { forced: 'CREATE TABLE late (id INTEGER PRIMARY KEY, n INTEGER) WITHOUT ROWID' },
      seed(seeding) {
        for (const [id, at] of TIMES.entries()) seeding.put('visits', { id, at });
        seeding.run('INSERT INTO late (id) SELECT id FROM visits WHERE at >= ?', [THIRD]);
        seeding.run('UPDATE late SET n = at = ? FROM visits v WHERE v.id = late.id', [THIRD]);
        seeding.run('DELETE FROM late WHERE id = (SELECT id FROM visits ORDER BY at DESC)');
      },
      queries: {},
      updates: {},
    });
    const open = await openService(seeded, sourceOf({}));
    expect(open.db.all('SELECT * FROM late').map(Object.values)).to.deep.equal([
      [2, 1],
      [3, 0],
    ]);
  });

  it('is refused beyond its limit, also inside an object or a list', () => {
    const at = `2026-02-03T11:00:00.${'0'.repeat(LIMITS.datetimeLength - 20)}Z`;
    const rows = {
      'visits.at': { room: '', at, note: '' },
      'trips.leg': { leg: { start: { at }, note: '' } },
      'alarms.times': { times: [THIRD, at] },
    };
    for (const [column, row] of Object.entries(rows))
      expect(() => force('put', { table: column.split('.')[0], row: { id: 9, ...row } })).to.throw(
        `${column} has a datetime of more than 64 characters`,
      );
    const leg = { start: { at: at.replace('0Z', 'Z') }, note: at };
    force('put', { table: 'trips', row: { id: 9, leg } });
    expect(db.run('DELETE FROM trips WHERE id = 9')).to.equal(1);
  });

  it('keeps its spelling, and each result keeps its name', () => {
    expect(
      all('SELECT id IS DISTINCT FROM 1 AS later, at FROM visits ORDER BY at')[0],
    ).to.deep.equal({ later: 0, at: TIMES[0] });
    const sql =
      'SELECT v.AT, (at), max( at ), min(at) first, count(DISTINCT at) FROM visits v WHERE id < 3';
    expect(Object.keys(all(sql)[0] ?? {})).to.deep.equal(Object.keys(db.get(sql) ?? {}));
    expect(all('SELECT at FROM visits ORDER BY at')).to.deep.equal(TIMES.map((at) => ({ at })));
    expect(all('SELECT min(at), max(at) FROM visits')).to.deep.equal([
      { 'min(at)': TIMES[0], 'max(at)': TIMES[4] },
    ]);
  });

  it("is compared so in a forced update, and in an administrator's SQL", () => {
    const sql = `SELECT id FROM visits WHERE at > '${THIRD}' ORDER BY at`;
    expect(force('read', { sql, params: [] })).to.deep.equal([{ id: 4 }, { id: 5 }]);
    expect(admin(sql)).to.deep.equal([[4], [5]]);
  });

  it('is searched and sorted by a declared index, or by the key', () => {
    for (const [sql, range] of [
      ["* FROM visits WHERE room = 'a' AND at >= '2026' ORDER BY at LIMIT 1", 'room=? AND at>?'],
      [
        "* FROM visits WHERE room = 'a' AND (at, id) < ('2026', 1) ORDER BY at DESC, id DESC",
        'room=? AND (at,id)<(?,?)',
      ],
      ["at FROM readings WHERE sensor = 1 AND at < '2026' ORDER BY at DESC", 'sensor=? AND at<?'],
      ["max(at) FROM visits WHERE room = 'a'", 'room=?'],
    ]) {
      const [[step] = [], ...others] = admin(`EXPLAIN QUERY PLAN SELECT ${sql}`);
      expect(step).to.include('INDEX hearsay_').and.include(`(${range})`);
      expect(others, sql).to.deep.equal([]);
    }
  });

  it('gets its index in data that have an index of the text', () => {
    const hash = service.stateHash(db);
    db.exec(
      'DROP INDEX hearsay_visits_0; CREATE INDEX hearsay_visits_0 ON "visits" ("room", "at")',
    );
    expect(all("SELECT id FROM visits WHERE room = 'a' ORDER BY at")).to.deep.equal([
      { id: 1 },
      { id: 2 },
    ]);
    expect(service.stateHash(db)).to.equal(hash);
    service.bringForward(db);
    expect(
      admin("SELECT sql FROM sqlite_schema WHERE name = 'hearsay_visits_0'")[0]?.[0],
    ).to.include(BY_INSTANT);
  });

  it('is a key only with one spelling', () => {
    const withKey = (at: z.ZodType<string>) => () =>
      defineService({ name: 'keys', tables: { slots: { key: { at } } }, queries: {}, updates: {} });
    const local = z.iso.datetime({ precision: 0, local: true });
    for (const at of [
      z.iso.datetime(),
      ZONED,
      local,
      z.iso.datetime({ precision: 0, offset: true }),
    ])
      expect(withKey(at)).to.throw('slots.at allows several spellings');
    for (const at of [
      UTC,
      z.iso.date(),
      ZONED.transform((text) => new Date(text).toISOString()).pipe(UTC),
    ])
      expect(withKey(at)).to.not.throw();
  });

  it('has the order of its instant in any year, zone and precision', async () => {
    const DAY_MS = 86_400_000;
    const spelt = (ms: number, minutes: number, zeros: number): string => {
      const local = new Date(ms + minutes * 60_000).toISOString().slice(0, -1);
      const offset = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
      const digits = zeros === 0 ? local.replace(/\.?0*$/, '') : local + '0'.repeat(zeros - 1);
      return digits + (minutes === 0 ? 'Z' : (minutes < 0 ? '-' : '+') + offset);
    };
    const signOf = (one: string, other: string) =>
      db.get(`SELECT (?1${BY_INSTANT} > ?2) - (?1${BY_INSTANT} < ?2) AS sign`, [one, other])?.[
        'sign'
      ];
    const time = fc.tuple(
      fc.constantFrom(0, 0, 1, 500, -1000, 1_800_000, -1_800_000, DAY_MS),
      fc.oneof(fc.constant(0), fc.integer({ min: -1439, max: 1439 })),
      fc.nat(3),
    );
    const year = fc.oneof(fc.constantFrom(1900, 2000, 2100), fc.integer({ min: 100, max: 9998 }));
    const property = fc.property(
      year,
      fc.nat(11),
      time,
      time,
      (y, month, [a, ...one], [b, ...other]) => {
        const ms = Date.UTC(y, month);
        expect(signOf(spelt(ms + a, ...one), spelt(ms + b, ...other))).to.equal(Math.sign(a - b));
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 3000 });
    expect(signOf('9999-12-31T23:59:59-05:00', '9999-12-31T23:59:59Z')).to.equal(1);
    expect(signOf('0000-01-01T00:00:00+05:00', '0000-01-01T00:00:00Z')).to.equal(-1);
    expect(signOf('2026-02-30T00:00:00Z', '2026-02-30T00:00:00.0Z')).to.equal(1);
  });

  it('stores U+FFFD for half an emoji in a forced update, and finds that row', () => {
    expect(force('name', {})).to.deep.equal([{ bytes: '61EFBFBD' }]);
    expect(db.all('SELECT hex(name) AS bytes FROM names')).to.deep.equal([
      { bytes: '61EFBFBD' },
      { bytes: '62EFBFBD' },
    ]);
  });
});
