import { expect } from 'chai';
import { RoundedIntegers } from '../../src/engine/execution/rounded-integers.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';

describe('an integer beyond 2^53', () => {
  it('fails a query only if it reaches the answer rounded, and is logged elsewhere', async () => {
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
    const walked = () => [...db.walk('SELECT 1234567890123456789')] as number[][];
    expect(() => rounded.exactAnswerOf(walked)).to.throw('CAST');
    walked();
    expect(warnings).to.have.length(0);
    rows();
    expect(warnings).to.have.length(1);
    db.close();
  });
});
