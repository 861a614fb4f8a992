import { expect } from 'chai';
import { answerSql } from '../../../src/engine/sql/read-only-sql.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { readPage } from '../../../src/tools/page/table-pages.js';
import {
  type Filter,
  layoutsIn,
  selectionOf,
  type TableLayout,
} from '../../../src/tools/page/table-statements.js';

describe('a page of a table that is read in slices', () => {
  it('has the rows of a single statement', async () => {
    const db = await openSqlDatabase({ edition: 2 });
    db.exec(
      'CREATE TABLE t ("order" TEXT, n INT, "a ""b" INT, PRIMARY KEY ("order", n)) WITHOUT ROWID',
    );
    for (let n = -20; n < 40; n++)
      db.run('INSERT INTO t VALUES (?, ?, ?)', [`o'${n % 3}`, n, n % 7 || null]);
    const run = async (sql: string) => answerSql(db, ['SELECT * FROM t'], { sql });
    const table = layoutsIn(answerSql(db, [], {}))[0] as TableLayout;
    const filters: [Filter, count: number][] = [
      [{ column: null, test: 'contains', text: '' }, 60],
      [{ column: null, test: 'contains', text: "'0" }, 20],
      [{ column: null, test: 'contains', text: '_' }, 0],
      [{ column: 'a "b', test: '=', text: 'NULL' }, 8],
    ];
    const sortings = table.columns.flatMap((column) =>
      [true, false].map((isDescending) => ({ column, isDescending })),
    );
    for (const [filter, count] of filters) {
      for (const sorting of [null, ...sortings]) {
        const { rows } = await run(selectionOf(table, filter, sorting));
        expect(rows).to.have.length(count);
        const page = await readPage(run, { table, filter, sorting, offset: 5, limit: 6 }, 17);
        expect(page.rows).to.deep.equal(rows.slice(5, 11));
      }
    }
    db.close();
  });
});
