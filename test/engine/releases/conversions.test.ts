/** A migration converts a column, for stored rows and late writes alike (rule N22). */

import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import { takeConverted } from '../../../src/engine/merged/lost-values.js';
import { harmsOfConversions } from '../../../src/engine/releases/fit/converted-rows.js';
import type { Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { bodyOf, build, Replica, type Write } from '../spare/builds.js';

const key = { id: z.int() };
const tillOf = (value: z.ZodType, ...migrations: string[]): Service =>
  build({ t: { key, columns: { v: value } } }, ...migrations);
const convert = (clauses: string): string => `ALTER TABLE t CONVERT v ${clauses}`;

describe('a conversion', () => {
  let [stored, late] = [] as unknown as [StateDatabase, StateDatabase];
  before(async () => ([stored, late] = [await openSqlDatabase(), await openSqlDatabase()]));
  afterEach(() => [stored, late].forEach((db) => takeConverted(db)));
  after(() => [stored, late].forEach((db) => db.close()));

  /** Returns the converted values, which must be equal whether the writes precede the release or follow it. */
  function converted(from: z.ZodType, to: z.ZodType, clauses: string, values: unknown[]) {
    const [earlier, later] = [tillOf(from), tillOf(to, clauses.split('; ').map(convert).join(';'))];
    const bodies = values.map((v, id) => bodyOf(earlier, id + 1, ['put', 't', { id, v }]));
    const [one, other] = [new Replica(stored, earlier), new Replica(late, earlier).start(later)];
    for (const body of bodies) for (const { engine } of [one, other]) engine.apply(body);
    expect(one.start(later).rows).to.deep.equal(other.rows);
    const harms = [...harmsOfConversions(stored, 2)];
    expect(other.engine.failed.count).to.equal(harms.length);
    return { values: stored.all('SELECT v FROM t').map(({ v }) => v), lost: harms.length };
  }

  const [text, int, real] = [z.string(), z.int(), z.number()];
  const CASES: [string, z.ZodType, z.ZodType, string, unknown[], unknown[], number][] = [
    [
      'a unit',
      real,
      int,
      'FROM REAL TO INTEGER USING round(v * 100) ELSE 0',
      [19.99, 3],
      [1999, 300],
      0,
    ],
    ['a widening', int, real, 'FROM INTEGER TO REAL ELSE 0', [3, -7], [3, -7], 0],
    ['a whole REAL', real, real, 'FROM REAL TO REAL USING v / 2 ELSE 0', [3], [1.5], 0],
    ['a fraction', real, int, 'FROM REAL TO INTEGER ELSE -1', [2, 2.5], [2, -1], 1],
    ['a number to text', real, text, "FROM REAL TO TEXT ELSE ''", [3, 0.1], ['3', '0.1'], 0],
    [
      'too many digits',
      int,
      int,
      'FROM INTEGER TO INTEGER USING v * 1000 ELSE 0',
      [2 ** 50, 1],
      [0, 1000],
      1,
    ],
    [
      'numerals',
      text,
      real.nullable(),
      'FROM TEXT TO REAL',
      ['12.50', '12,50', '12 €', '', '007', '1e3', '9007199254740993'],
      [12.5, ...Array<null>(6).fill(null)],
      6,
    ],
    [
      'a text in two steps',
      text,
      int,
      "FROM TEXT TO REAL USING replace(v, ',', '.'); FROM REAL TO INTEGER USING round(v * 100) ELSE 0",
      ['12,50', '1.000,50'],
      [1250, 0],
      1,
    ],
    [
      'a required column',
      text.optional(),
      text,
      "FROM TEXT TO TEXT ELSE 'none'",
      ['a', undefined],
      ['a', 'none'],
      1,
    ],
    [
      'a filled null',
      text.optional(),
      text,
      "FROM TEXT TO TEXT USING ifnull(v, '-') ELSE ''",
      [undefined],
      ['-'],
      0,
    ],
    [
      'a cleared value',
      text,
      text.nullable(),
      "FROM TEXT TO TEXT USING nullif(v, '')",
      ['', 'a'],
      [null, 'a'],
      0,
    ],
    [
      'an enum with its default',
      z.enum(['open', 'paid']).default('open'),
      z.enum(['due', 'paid']).default('paid'),
      "FROM TEXT DEFAULT 'open' TO TEXT USING CASE v WHEN 'open' THEN 'due' ELSE v END ELSE 'due'",
      [undefined, 'paid'],
      ['due', 'paid'],
      0,
    ],
    [
      'a text to a list',
      text,
      z.array(text),
      "FROM TEXT TO JSON USING json_array(v) ELSE '[]'",
      ['a"'],
      ['["a\\""]'],
      0,
    ],
    [
      'broken JSON',
      text,
      int,
      "FROM TEXT TO INTEGER USING v ->> 'n' ELSE 0",
      ['{"n":4}', '{'],
      [4, 0],
      1,
    ],
  ];
  const [optional, date] = [text.nullable(), 'FROM TEXT TO TEXT USING'];
  CASES.push(
    [
      'a failure inside nullif',
      text,
      optional,
      `${date} nullif(date(v), '')`,
      ['31.12.2025'],
      [null],
      1,
    ],
    [
      'a failure around nullif',
      text,
      optional,
      `${date} date(nullif(v, ''))`,
      ['31.12.2025'],
      [null],
      1,
    ],
    [
      'a text that reads the clock',
      text,
      optional,
      `${date} date(v)`,
      ['now', '2025-12-31'],
      [null, '2025-12-31'],
      1,
    ],
  );
  for (const [what, from, to, clauses, given, values, lost] of CASES)
    it(`converts ${what}`, () => {
      expect(converted(from, to, clauses, given)).to.deep.equal({ values, lost });
    });

  for (const [clauses, cause] of [
    ['FROM TEXT TO INTEGER USING v * 100 ELSE 0', "'12,50' as 12"],
    ['FROM TEXT TO INTEGER USING round(trim(v)) ELSE 0', "'12,50' as 12"],
    ['FROM TEXT TO INTEGER USING -v ELSE 0', "'12,50' as 12"],
    ["FROM JSON TO INTEGER USING (v ->> 'n') + 1 ELSE 0", "'12,50' as 12"],
    ['FROM TEXT TO INTEGER USING iif(v, 1, 0) ELSE 0', "'12,50' as 12"],
    ['FROM TEXT TO INTEGER USING CASE WHEN v THEN 1 END ELSE 0', "'12,50' as 12"],
    ['FROM TEXT TO INTEGER USING CAST(v AS INTEGER) ELSE 0', 'cannot have CAST'],
    ['FROM REAL TO INTEGER USING (SELECT 1) ELSE 0', 'cannot have select'],
    ['FROM REAL TO INTEGER USING random() ELSE 0', 'cannot have random'],
    ['FROM REAL TO INTEGER USING "w" ELSE 0', 'cannot have "w"'],
    ['FROM REAL TO INTEGER', 'end the statement with ELSE'],
    ["FROM REAL TO INTEGER ELSE 'none'", 'an ELSE that its schema rejects'],
    ["FROM REAL TO TEXT ELSE ''", 'write TO INTEGER'],
    ['TO INTEGER', 'write ALTER TABLE table CONVERT column FROM type'],
  ] as const)
    it(`refuses ${clauses}`, () => expect(() => tillOf(int, convert(clauses))).to.throw(cause));

  it('accepts a position in a text, and a comparison', () => {
    const using = "iif(instr(v, '-') > 0 AND v <> '-', substr(v, instr(v, '-') + 1), v)";
    const clauses = `FROM TEXT TO INTEGER USING ${using} ELSE 0`;
    expect(converted(text, int, clauses, ['a-12', '3']).values).to.deep.equal([12, 3]);
  });

  it('refuses a key, and a misspelt column', () => {
    const of = (name: string) => `ALTER TABLE t CONVERT ${name} FROM INTEGER TO INTEGER ELSE 0`;
    expect(() => tillOf(int, of('id'))).to.throw('a key, counter, file or reference');
    expect(() => tillOf(int, of('w'))).to.throw('converts t.w, which `tables` lacks');
  });

  it('lets a later version retire the value after ELSE', () => {
    const renaming = convert("FROM TEXT TO TEXT ELSE 'due'");
    expect(() => tillOf(z.enum(['paid']), renaming)).to.throw('an ELSE that its schema rejects');
    expect(tillOf(z.enum(['paid']), renaming, '').version).to.equal(3);
  });

  it('prints the statement that a change of type lacks', () => {
    const replica = new Replica(stored, tillOf(int.default(5)));
    const statement = convert('FROM INTEGER DEFAULT 5 TO REAL ELSE 5');
    expect(() => replica.start(tillOf(real.default(5), ''))).to.throw(`"${statement}"`);
    expect(() => replica.start(tillOf(real, convert('FROM INTEGER TO REAL ELSE 0')))).to.throw(
      'write FROM INTEGER DEFAULT 5',
    );
    replica.start(tillOf(real.default(5), statement));
  });

  /** Returns the harms of a release over stored rows, and the failed list of a replica that gets the same writes late. */
  function judged(from: z.ZodType, to: z.ZodType, statement: string, values: unknown[]) {
    const earlier = tillOf(from);
    const later = tillOf(to, statement);
    const replica = new Replica(stored, earlier);
    const released = new Replica(late, earlier).start(later);
    for (const [id, v] of values.entries())
      for (const { engine } of [replica, released])
        engine.apply(bodyOf(earlier, id + 1, ['put', 't', { id, v }]));
    expect(replica.start(later).rows).to.deep.equal(released.rows);
    const forms = earlier.declaredTables.declarations.tables;
    return {
      values: stored.all('SELECT v FROM t').map(({ v }) => v),
      harms: [...harmsOfConversions(stored, 2, { forms })],
      listed:
        released.engine.failed.count === 0
          ? []
          : late.all('SELECT error FROM hearsay_failed_updates').map(({ error }) => error),
    };
  }

  const AS_TEXT = 'FROM TEXT TO TEXT USING lower(v)';
  for (const [what, schema, clauses, good, bad] of [
    ['an enum', z.enum(['due']), `${AS_TEXT} ELSE 'due'`, 'DUE', 'held'],
    ['a format', z.email().nullable(), AS_TEXT, 'A@example.com', 'ann'],
    ['a date', z.iso.date().nullable(), AS_TEXT, '2026-02-28', '2026-02-30'],
    ['a length', text.max(2), `${AS_TEXT} ELSE ''`, 'AB', 'abc'],
    ['a refinement', text.refine((v) => v !== 'b'), `${AS_TEXT} ELSE ''`, 'a', 'b'],
    ['a range', int.min(1).max(5), 'FROM TEXT TO INTEGER ELSE 1', '5', '6'],
    ['a boolean', z.boolean(), 'FROM TEXT TO INTEGER ELSE false', '1', '2'],
    ['the items of a list', z.array(int), "FROM TEXT TO JSON ELSE '[]'", '[1]', '["1"]'],
    [
      "a pipe's output",
      text.transform(Number).pipe(int.max(5)),
      'FROM TEXT TO INTEGER ELSE 0',
      '5',
      '6',
    ],
  ] as const)
    it(`reports a stored value outside ${what}, and lists a late one`, () => {
      const { harms, listed } = judged(text, schema, convert(clauses), [good, bad, bad]);
      expect(harms.join('\n')).to.match(/^.*schema rejects, .* in the row \{"id":1\} and 1 more$/);
      expect(listed).to.have.length(2);
      expect(listed[0]).to.include(
        `put t [1] ${JSON.stringify({ v: bad })} (correct the row: v has got`,
      );
    });

  for (const [what, schema, clauses, value] of [
    ['a default that its schema rejects', z.email().default(''), `${AS_TEXT} ELSE ''`, ''],
    [
      'a rule that reads the clock',
      int.refine((ms) => ms > Date.now()),
      'FROM TEXT TO INTEGER ELSE 0',
      '5',
    ],
    [
      'the output of a field',
      z.object({ n: text.transform(Number).pipe(int) }),
      `FROM TEXT TO JSON ELSE '{"n":0}'`,
      '{"n":1}',
    ],
  ] as const)
    it(`accepts ${what}`, () => {
      expect(judged(text, schema, convert(clauses), [value])).to.deep.include({
        harms: [],
        listed: [],
      });
    });

  it('reports an ELSE that the schema rejects, even without rows', () => {
    expect(judged(text, z.email(), convert(`${AS_TEXT} ELSE ''`), []).harms).to.deep.equal([
      'a migration would give t.v its ELSE "", which its schema rejects (Invalid email address)',
    ]);
  });

  function printedFor(from: z.ZodType, to: z.ZodType): string {
    try {
      new Replica(stored, tillOf(from)).start(tillOf(to, ''));
    } catch (error) {
      return /"(ALTER TABLE .*)"/.exec(String(error))?.[1] ?? String(error);
    }
    throw new Error('the start needs no statement');
  }

  for (const [precision, datetime] of [
    [null, '2026-02-03T10:00:00.000Z'],
    [-1, '2026-02-03T10:00Z'],
    [0, '2026-02-03T10:00:00Z'],
    [6, '2026-02-03T10:00:00.000000Z'],
  ] as const)
    it(`prints a statement that reads only seconds as a datetime of precision ${precision}`, () => {
      const to = z.iso.datetime({ precision });
      const given = [1_770_112_800, 1_770_112_800_000, 20_260_203];
      const { values, harms } = judged(int, to, printedFor(int, to), given);
      expect(values[0]).to.equal(datetime);
      expect(harms.map((harm) => /cannot convert (\d+)/.exec(harm)?.[1])).to.deep.equal(
        given.slice(1).map(String),
      );
    });

  it('prints a statement that gives a late value outside the enum the value after ELSE', () => {
    const to = z.enum(['due', "won't"]);
    const { values, listed } = judged(optional, to, printedFor(optional, to), ["won't", 'held']);
    expect(values).to.deep.equal(["won't", 'due']);
    expect(listed.join()).to.match(/put t \[1\] \{"v":"held"\}$/);
  });

  it('prints an ELSE that the column accepts, or asks for one', () => {
    expect(printedFor(real, int.positive())).to.match(/ELSE 1$/);
    expect(printedFor(optional, z.iso.date())).to.match(/ELSE '1970-01-01'$/);
    expect(printedFor(optional, z.email())).to.match(/ELSE …$/);
  });

  it('reads true and false as 1 and 0', () => {
    const clauses = "FROM INTEGER DEFAULT TRUE TO TEXT USING iif(v, 'on', 'off') ELSE 'off'";
    const { values } = converted(z.boolean().default(true), text, clauses, [undefined, false]);
    expect(values).to.deep.equal(['on', 'off']);
    expect(
      converted(text, z.boolean(), 'FROM TEXT TO INTEGER ELSE false', ['x']).values,
    ).to.deep.equal([0]);
  });

  for (const [open, close] of [
    ['trim(', ')'],
    ["CASE v WHEN 'b' THEN 'c' ELSE ", ' END'],
  ] as const)
    it(`converts with many levels of ${open}…, and names its limit`, () => {
      const nested = (depth: number) =>
        `FROM TEXT TO TEXT USING ${open.repeat(depth)}v${close.repeat(depth)} ELSE ''`;
      expect(converted(text, text, nested(200), ['a']).values).to.deep.equal(['a']);
      expect(() => tillOf(text, convert(nested(20_000)))).to.throw(
        'USING of t.v has more than 1000 levels',
      );
    });

  it("names the cause if an expression exceeds SQLite's depth", () => {
    const chain = convert(`FROM INTEGER TO INTEGER USING v${' + 1'.repeat(1001)} ELSE 0`);
    expect(() => new Replica(stored, tillOf(int)).start(tillOf(int, chain))).to.throw(
      'USING of t.v is nested too deeply',
    );
  });

  it('refuses a wrong expression without any row, and an edit of a statement that has run', () => {
    const using = (sql: string) =>
      tillOf(int, convert(`FROM INTEGER TO INTEGER USING ${sql} ELSE 0`));
    const replica = new Replica(stored, tillOf(int));
    expect(() => replica.start(using('id'))).to.throw('no such column: id');
    expect(() => replica.start(using('v * 10')).start(using('v * 100'))).to.throw('converts t.v');
  });

  it('reports a value outside the enum, and a duplicate', () => {
    const tableOf = (v: z.ZodType) => ({
      t: { key, columns: { v }, ordering: 'forced' as const, unique: [['v']] },
    });
    const earlier = build({ t: { key, columns: { v: text } } });
    const replica = new Replica(stored, earlier);
    for (const [id, v] of ['A', 'a', 'B'].entries())
      replica.engine.apply(bodyOf(earlier, id + 1, ['put', 't', { id, v }]));
    replica.start(
      build(tableOf(z.enum(['a'])), convert("FROM TEXT TO TEXT USING lower(v) ELSE 'a'")),
    );
    expect([...harmsOfConversions(stored, 2)]).to.deep.equal([
      'a migration gives t.v a value that its schema rejects, "b" (Invalid input: expected "a"), in the row {"id":2}',
      'a migration gives t.v equal values despite `unique`, in the rows {"id":0}, {"id":1}',
    ]);
  });

  it('reports two spellings of one instant as a duplicate', () => {
    const earlier = build({ t: { key, columns: { v: text } } });
    const replica = new Replica(stored, earlier);
    for (const [id, v] of ['2026-03-01 09:00:00Z', '2026-03-01 10:00:00+01:00'].entries())
      replica.engine.apply(bodyOf(earlier, id + 1, ['put', 't', { id, v }]));
    const v = z.iso.datetime({ offset: true });
    replica.start(
      build(
        { t: { key, columns: { v }, ordering: 'forced', unique: [['v']] } },
        convert("FROM TEXT TO TEXT USING replace(v, ' ', 'T') ELSE '1970-01-01T00:00:00Z'"),
      ),
    );
    expect([...harmsOfConversions(stored, 2)].join()).to.include('equal values despite `unique`');
  });

  describe('in any order of writes and releases', () => {
    // Version 2 adds the tip and a table. Versions 3 and 4 convert both, and version 4 renames the price.
    const tablesOf = (price: object, tip?: z.ZodType) => ({
      plain: { key, columns: { ...price, ...(tip && { tip }) } },
      counted: { key, columns: { ...price, ...(tip && { tip }) }, counters: ['sold'] },
      ...(tip && { added: { key, columns: { ...price, tip } } }),
    });
    const forAll = (sql: (table: string) => string) =>
      ['plain', 'counted', 'added'].map(sql).join(';');
    const MIGRATIONS = [
      '',
      forAll(
        (
          t,
        ) => `ALTER TABLE ${t} CONVERT price FROM REAL DEFAULT 1 TO INTEGER USING round(price * 100) ELSE 0;
          ALTER TABLE ${t} CONVERT tip FROM REAL DEFAULT 0.5 TO INTEGER USING round(tip * 100) ELSE 0`,
      ),
      forAll(
        (
          t,
        ) => `ALTER TABLE ${t} CONVERT price FROM INTEGER DEFAULT 7 TO INTEGER USING price * 10 ELSE 0;
          ALTER TABLE ${t} RENAME COLUMN price TO mills`,
      ),
    ];
    const BUILDS = [
      tablesOf({ price: real.default(1) }),
      tablesOf({ price: real.default(1) }, real.default(0.5)),
      tablesOf({ price: int.default(7) }, int.default(0)),
      tablesOf({ mills: int.default(3) }, int.default(0)),
    ].map((tables, at) => build(tables, ...MIGRATIONS.slice(0, at)));
    /** What each build's numbers and defaults mean in the last build. */
    const MEANINGS = [
      { name: 'price', factor: 1000, price: 1000, tipFactor: 0, tip: 50 },
      { name: 'price', factor: 1000, price: 1000, tipFactor: 100, tip: 50 },
      { name: 'price', factor: 10, price: 70, tipFactor: 1, tip: 0 },
      { name: 'mills', factor: 1, price: 3, tipFactor: 1, tip: 0 },
    ] as const;

    const small = (max: number) => fc.noBias(fc.nat(max));
    const aValue = fc.constantFrom(undefined, 0, 1, 3, 7);
    const aStep = fc.record({
      method: fc.constantFrom('put', 'ensure', 'ensure', 'patch', 'patch', 'remove'),
      author: small(3),
      price: aValue,
      tip: aValue,
      restart: small(7),
      rank: small(99),
    });
    type Step = typeof aStep extends fc.Arbitrary<infer Value> ? Value : never;

    function writesOf({ method, author, price, tip }: Step): Write[] {
      const cells = { [MEANINGS[author as 0].name]: price, ...(author > 0 && { tip }) };
      return ['plain', 'counted', ...(author > 0 ? ['added'] : [])].map((table) =>
        method === 'remove'
          ? [method, table, { id: 1 }]
          : method === 'patch'
            ? [method, table, { id: 1 }, JSON.parse(JSON.stringify(cells)) as object]
            : [method, table, JSON.parse(JSON.stringify({ id: 1, ...cells })) as object],
      );
    }

    /** The row after these steps, in the order of their write times. */
    function rowAfter(steps: readonly Step[]): object[] {
      let row: { mills: number; tip: number } | null = null;
      for (const { method, author, price, tip: given } of steps) {
        const meaning = MEANINGS[author as 0];
        const mills = price === undefined ? undefined : price * meaning.factor;
        const tip = given === undefined || author === 0 ? undefined : given * meaning.tipFactor;
        if (method === 'remove') row = null;
        else if (method === 'put' || (method === 'ensure' && row === null))
          row = { mills: mills ?? meaning.price, tip: tip ?? meaning.tip };
        else if (method === 'patch' && row !== null)
          row = {
            mills: mills ?? (row as { mills: number }).mills,
            tip: tip ?? (row as { tip: number }).tip,
          };
      }
      return row === null ? [] : [row];
    }

    it('gives the rows of a model', async function () {
      this.timeout(60_000);
      const property = fc.property(fc.array(aStep, { minLength: 3, maxLength: 9 }), (steps) => {
        const replica = new Replica(stored, BUILDS[0] as Service);
        let running = 0;
        for (const [n, step] of [...steps.entries()].sort(([, a], [, b]) => a.rank - b.rank)) {
          // Only the first two builds can store the writes of a later build.
          const next = Math.max(
            running,
            step.restart > 3 ? 0 : step.restart,
            step.author > 1 ? step.author : 0,
          );
          if (next > running) replica.start(BUILDS[(running = next)] as Service);
          replica.engine.apply(bodyOf(BUILDS[step.author] as Service, n + 1, ...writesOf(step)));
        }
        replica.start(BUILDS[3] as Service);
        const rowsOf = (table: string) => stored.all(`SELECT mills, tip FROM ${table}`);
        expect([
          rowsOf('plain'),
          rowsOf('counted'),
          rowsOf('added'),
          replica.engine.failed.count,
        ]).to.deep.equal([
          rowAfter(steps),
          rowAfter(steps),
          rowAfter(steps.filter(({ author }) => author > 0)),
          0,
        ]);
      });
      await fc.assert(property, { seed: 1, numRuns: Number(process.env['RUNS'] ?? 25) });
    });
  });
});
