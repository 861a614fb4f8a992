import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { SqlValue, StateDatabase } from '../../src/platform/ports/database.js';
import {
  DATE_FUNCTIONS,
  UNPORTABLE_FUNCTIONS,
  UNSETTLED_FUNCTIONS,
} from '../../src/engine/sql/functions.js';
import { type Build, BUILDS, callsOf, openBuild } from './sql-bench.js';

const VALUES = [
  ...['NULL', '0', '-1', '12', '0.1', '-2.5', '1e308', '5e-324', '9223372036854775807'],
  ...["''", "'abc'", "' 12x'", "'é%'", "x'00ff'", "'2026-03-01 12:00'", "'%.20g'"],
  ...[`'{"a":[1,2.50]}'`, "'$.a'"],
];
const FEW = ['NULL', '2', '0.1', "'abc'", `'{"a":[1,2.50]}'`, "'$.a'"];

/** These would build a value as long as their largest argument. */
const ALLOCATING = ['zeroblob', 'replicate', 'padl', 'padr', 'padc'];

const COLUMNS = ['a', 'b', 'c'];

const PAIRS = VALUES.flatMap((head) => FEW.map((tail) => [head, tail]));
/** The lists of 0, 1, 2 and 3 arguments. */
const ARGUMENTS = [
  [[]],
  VALUES.map((value) => [value]),
  PAIRS,
  PAIRS.slice(-36).flatMap((head) => FEW.map((tail) => [...head, tail])),
];

/** Stores the arguments in a table, so that each call is compiled only once. */
async function openWithArguments(build: Build): Promise<StateDatabase> {
  const db = await openBuild(build);
  db.exec('CREATE TABLE args (count, n, a, b, c, PRIMARY KEY (count, n)) WITHOUT ROWID');
  const rows = ARGUMENTS.flatMap((lists, count) =>
    lists.map(
      (list, n) => `(${count}, ${n}, ${COLUMNS.map((_, at) => list[at] ?? 'NULL').join()})`,
    ),
  );
  db.exec(`INSERT INTO args VALUES ${rows.join()}`);
  return db;
}

function outcomeOf(db: StateDatabase, sql: string, n: number): unknown {
  try {
    return JSON.stringify(db.all(sql, [n]));
  } catch (error) {
    return String(error);
  }
}

describe('the two builds of SQLite', () => {
  it('compute alike, except for the listed functions', async () => {
    const [memory, pages] = [await openWithArguments('memory'), await openWithArguments('pages')];
    const calls = new Map(
      [...callsOf(memory), ...callsOf(pages)].map((call) => [`${call.name} ${call.count}`, call]),
    );
    const differing = new Set<string>();
    for (const { name, count, over } of calls.values()) {
      if (UNSETTLED_FUNCTIONS.has(name) || UNPORTABLE_FUNCTIONS.has(name)) continue;
      const args = ALLOCATING.includes(name) ? '3' : COLUMNS.slice(0, count).join();
      const sql = `SELECT typeof(v), quote(v), v FROM (SELECT "${name}"(${args}) ${over} AS v
          FROM args, (VALUES (1), (2)) WHERE count = ${count} AND n = ?)`;
      for (const n of ARGUMENTS[count]?.keys() ?? []) {
        if (outcomeOf(memory, sql, n) !== outcomeOf(pages, sql, n)) differing.add(name);
      }
    }
    expect([...differing]).to.eql([]);
    expect([...calls.keys()]).to.include.members([...DATE_FUNCTIONS].map((name) => `${name} 2`));
    memory.close();
    pages.close();
  }).timeout(90_000);

  for (const build of BUILDS) {
    describe(`with the state in ${build}`, () => {
      let db: StateDatabase;
      before(async () => {
        db = await openBuild(build);
      });
      after(() => db.close());

      const valueOf = (expression: string, ...params: SqlValue[]) =>
        db.atomically(() => db.get(`SELECT ${expression} AS value`, params)?.['value']);
      const most = LIMITS.patternWildcards;
      const text = 'a'.repeat(24_000);

      it('binds a bigint of any size as TEXT, as logged updates did', () => {
        for (const value of [5n, 2n ** 70n])
          expect(valueOf('quote(?)', value as never)).to.equal(`'${value}'`);
      });

      it('counts parameters of any form and number', () => {
        for (const mark of ['?', ':a', '@a', '$a', '#a']) expect(valueOf(mark, 7)).to.equal(7);
        for (const count of [1, 15, 16, 17, 18, 19, 21, 22, 23, 100, 32_766]) {
          const params = Array.from({ length: count }, (_, at) => at + 1);
          expect(db.get(`SELECT ?${count} AS n`, params)).to.deep.equal({ n: count });
          expect(() => db.get(`SELECT ?${count} AS n`, params.slice(1))).to.throw(/parameter/);
        }
      });

      it('binds every byte of long texts, also of two in one statement', () => {
        for (const unit of ['a', '\0', 'é', '東', '😀']) {
          // A MiB holds 349,525 characters of three bytes.
          for (const count of [30_000, 349_524, 349_525]) {
            const texts = ['一', '二'].map((last) => unit.repeat(count) + last);
            const hex = Buffer.from(texts.join('')).toString('hex').toUpperCase();
            expect(valueOf('hex(?) || hex(?)', ...texts) === hex, `${count} of ${unit}`).to.equal(
              true,
            );
          }
        }
      });

      it('refuses a pattern that would overflow the stack', () => {
        for (const [match, unit] of [
          ['? LIKE ?', '%a'],
          ["? LIKE ? ESCAPE '!'", '%!a'],
          ['? GLOB ?', '*a'],
          ['? GLOB ?', '*[a]'],
        ] as const) {
          expect(valueOf(match, text.slice(0, most + 1), unit.repeat(most))).to.equal(1);
          for (const count of [most + 1, 12_000]) {
            expect(() => valueOf(match, text, unit.repeat(count))).to.throw(
              'more than 1000 wildcards',
            );
          }
        }
      });

      it('matches long patterns that need little stack', () => {
        expect(valueOf('? LIKE ?', text, `%${text}%`)).to.equal(1);
        expect(valueOf('? LIKE ?', text, '_'.repeat(24_000))).to.equal(1);
        expect(valueOf('? LIKE ?', text, '%'.repeat(24_000))).to.equal(1);
        expect(valueOf('?1 LIKE ?1', '*a'.repeat(12_000))).to.equal(1);
        expect(valueOf('? LIKE ?', 'short', '%a'.repeat(12_000))).to.equal(0);
      });

      it('still searches a prefix with an index', () => {
        db.exec('CREATE TABLE names (name TEXT PRIMARY KEY) WITHOUT ROWID');
        const plan = db.get("EXPLAIN QUERY PLAN SELECT * FROM names WHERE name GLOB 'a*'");
        expect(plan?.['detail']).to.match(/^SEARCH/);
      });

      it('refuses JSON and paths that are too deep', () => {
        const depth = 20_000;
        // Objects in SQLite's binary format, each with the key "a". No parser has limited their depth.
        const nested = Buffer.alloc(depth * 7 + 1);
        for (let level = 0; level < depth; level++) {
          nested.set([0xec, 0, 0, 0, 0, 0x17, 0x61], level * 7);
          nested.writeUInt32BE((depth - level - 1) * 7 + 3, level * 7 + 1);
        }
        const path = `$${'.a'.repeat(depth)}`;
        expect(() => valueOf('json(?)', '['.repeat(depth))).to.throw('malformed JSON');
        expect(() => valueOf("json_set('{}', ?, 1)", path)).to.throw('too deep');
        expect(() => valueOf('json_extract(?, ?)', nested, path)).to.throw('too deep');
        for (const call of ['json(?1)', 'json_pretty(?1)', 'json_patch(?1, ?1)']) {
          expect(() => valueOf(call, nested)).to.throw('too deep');
        }
        const deepest = `${'{"a":'.repeat(999)}1${'}'.repeat(999)}`;
        expect(valueOf('json_patch(?1, ?1)', deepest)).to.equal(deepest);
      });
    });
  }
});
