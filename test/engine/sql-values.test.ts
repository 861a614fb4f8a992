import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { SqlValue, StateDatabase } from '../../src/platform/ports/database.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';

describe('the values that SQLite gets', () => {
  let db: StateDatabase;
  before(async () => {
    db = await openSqlDatabase();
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
        expect(valueOf('hex(?) || hex(?)', ...texts) === hex, `${count} of ${unit}`).to.equal(true);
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
        expect(() => valueOf(match, text, unit.repeat(count))).to.throw('more than 1000 wildcards');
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
