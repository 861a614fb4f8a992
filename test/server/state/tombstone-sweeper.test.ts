import { expect } from 'chai';
import { TombstoneSweeper } from '../../../src/server/replica/state/tombstone-sweeper.js';
import { kv } from '../../../src/services/kv/kv.js';
import { movies } from '../../../src/services/movies/movies.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';

describe('a sweep of tombstones', () => {
  for (const service of [kv, movies]) {
    it(`reads no whole table of ${service.name}`, async () => {
      const db = await openSqlDatabase();
      service.createTables(db);
      const plans: unknown[] = [];
      db.run = (sql, params) => plans.push(db.get(`EXPLAIN QUERY PLAN ${sql}`, params)?.['detail']);
      service.forget(db, 'stamp');
      db.close();
      expect(plans.join()).to.contain('SEARCH').and.not.to.contain('SCAN');
    });
  }

  it('runs less often, with a warning, if it is slow', () => {
    let nowMs = 0;
    const warnings: string[] = [];
    const sweeper = new TombstoneSweeper({
      service: { forget: () => void (nowMs += 2000) },
      scheduler: { monotonicMs: () => nowMs },
      sink: { say: (_, words) => void warnings.push(words) },
    });
    for (; nowMs < 3_600_000; nowMs += 60_000) sweeper.sweep(0);
    expect(warnings).to.have.length(2);
    expect(warnings[0]).to.contain('for 2000 ms');
  });
});
