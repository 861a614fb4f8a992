import { expect } from 'chai';
import { z } from 'zod';
import { declaredTypeOf } from '../../../src/engine/merged/column-types.js';
import { file } from '../../../src/engine/merged/file.js';
import { mergedTablesOf } from '../../../src/engine/merged/tables.js';
import { answerSql } from '../../../src/engine/guard/read-only-sql.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { cellOfSql } from '../../../src/tools/page/cells.js';
import { readPage } from '../../../src/tools/page/table-pages.js';
import {
  type Filter,
  layoutsIn,
  selectionOf,
  type TableLayout,
} from '../../../src/tools/page/table-statements.js';

describe('a page of a table that is read in slices', () => {
  it('has the rows of a single statement', async () => {
    const db = await openSqlDatabase();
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
        const { rows } = await run(selectionOf(table, [filter], sorting));
        expect(rows).to.have.length(count);
        const page = await readPage(
          run,
          { table, filters: [filter], sorting, offset: 5, limit: 6 },
          17,
        );
        expect(page.rows).to.deep.equal(rows.slice(5, 11));
      }
    }
    db.close();
  });
});

describe('the filters of a table', () => {
  it('ignore the case of any letter, know booleans, and combine', async () => {
    const db = await openSqlDatabase();
    db.exec('CREATE TABLE t (n INTEGER PRIMARY KEY, name TEXT, paid BOOLEAN)');
    const names = ['Özil', 'O\u0308ZIL', 'Ozil', 'Οδυσσεύς', 'É[*]?', 'true', 'IŞIK'];
    for (const [n, name] of names.entries())
      db.run('INSERT INTO t VALUES (?, ?, ?)', [n, name, Number(n === 0)]);
    const table = layoutsIn(answerSql(db, [], {}))[0] as TableLayout;
    const found = (...filters: Filter[]): unknown[] =>
      answerSql(db, [], { sql: selectionOf(table, filters, null, [], 'n') }).rows.flat();
    const anywhere = (text: string): Filter => ({ column: null, test: 'contains', text });
    const expected = {
      özil: [0, 1],
      ΣΕΎΣ: [3],
      'é[*]?': [4],
      'é*': [],
      'ö?': [],
      ışık: [6],
      true: [0, 5],
    };
    for (const [text, keys] of Object.entries(expected))
      expect(found(anywhere(text)), text).to.deep.equal(keys);
    expect(found(anywhere('özil'), { column: 'paid', test: '=', text: 'False' })).to.deep.equal([
      1,
    ]);
    db.close();
  });
});

describe('the cells of a table', () => {
  it('follow the declared type, and never the look of a value', () => {
    const columns = { image: file({ maxBytes: 99 }).nullable(), note: z.string() };
    const tables = mergedTablesOf({ t: { key: { n: z.int() }, columns } }, {});
    const stored = JSON.stringify({ hash: '0', bytes: 12, type: 'image/png', name: 'a\n.png' });
    const textIn = (column: string): string =>
      cellOfSql(stored, declaredTypeOf(tables, 't', column)).text;
    expect(textIn('image')).to.equal('a\\n.png (image/png, 12 bytes)');
    expect(textIn('note')).to.equal(stored);
  });
});
