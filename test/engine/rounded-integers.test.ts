import { expect } from 'chai';
import { RoundedIntegers } from '../../src/engine/contract/rounded-integers.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';

describe('an integer beyond 2^53', () => {
  it('fails a query that passes it on rounded, fails any decision, and is logged elsewhere', async () => {
    const db = await openSqlDatabase();
    const warnings: string[] = [];
    const rounded = new RoundedIntegers(db, (message) => warnings.push(message));
    const rows = () =>
      db.all<{ id: number; text: string }>(
        'SELECT id, CAST(id AS TEXT) AS text FROM (SELECT -1234567890123456789 AS id)',
      );
    expect(() => rounded.exactAnswerOf(rows)).to.throw('CAST(id AS TEXT)');
    expect(() => rounded.exactAnswerOf(() => rows().map(({ id }) => `no. ${id}`))).to.throw('CAST');
    expect(rounded.exactAnswerOf(() => rows().map(({ text }) => text))).to.deep.equal([
      '-1234567890123456789',
    ]);
    const valueOf =
      (sql: string, ...params: number[]) =>
      () =>
        Object.values(db.get<Record<string, number>>(sql, params) ?? {});
    // A number equals 2^60, but is printed as 1152921504606847000.
    for (const sql of ['SELECT 1 << 60', 'SELECT -(1 << 62)'])
      expect(() => rounded.exactAnswerOf(valueOf(sql))).to.throw('CAST');
    expect(rounded.exactAnswerOf(valueOf('SELECT 1000000000000000000'))).to.deep.equal([1e18]);
    const lookUp = () => valueOf('SELECT ? = 1', ...rows().map(({ id }) => id))();
    expect(() => rounded.exactAnswerOf(lookUp)).to.throw('CAST');
    expect(() => rounded.withoutRounding(() => rows().map(({ id }) => id % 2))).to.throw('CAST');
    const walked = () => [...db.walk('SELECT 1234567890123456789')] as number[][];
    expect(() => rounded.exactAnswerOf(walked)).to.throw('CAST');
    walked();
    expect(warnings).to.have.length(0);
    rows();
    expect(warnings).to.have.length(1);
    db.close();
  });
});
