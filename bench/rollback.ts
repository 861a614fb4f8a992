/**
 * What a release and its rollback cost a start, by the number of rows (bench/README.md).
 *
 *     node dist/bench/rollback.js [ROWS…]
 */

import { z } from 'zod';
import { defineService, type Service } from '../src/engine/service/define.js';
import { openSqlDatabase } from '../src/engine/sqlite/sql-database.js';

const SIZES = [100_000, 1_000_000];
const TURNS = 3;

const key = { id: z.string() };

/** Version 2 adds a column and a table. */
const till = (isLater: boolean): Service =>
  defineService({
    ...{ name: 'till', version: isLater ? 2 : 1, migrations: isLater ? { 2: '' } : {} },
    tables: {
      sales: { key, columns: { cents: z.int(), ...(isLater && { tax: z.int().default(0) }) } },
      ...(isLater && { cards: { key, columns: { points: z.int() } } }),
    },
    queries: {},
    updates: {},
  });

function cpuMsOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

/** Every sale has a value in the new column, and every tenth sale a row in the new table. */
async function measure(rows: number): Promise<readonly [backMs: number, forwardMs: number]> {
  const [earlier, later, db] = [till(false), till(true), await openSqlDatabase()];
  earlier.createTables(db);
  later.bringForward(db);
  db.exec(`
    INSERT INTO sales WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})
      SELECT 'sale-' || i, i, 19 FROM n;
    INSERT INTO cards SELECT id, cents FROM sales WHERE cents % 10 = 0`);
  const times = [
    cpuMsOf(() => earlier.bringForward(db)),
    cpuMsOf(() => later.bringForward(db)),
  ] as const;
  const kept = db.get('SELECT total(tax = 19) + (SELECT count(*) FROM cards) AS n FROM sales')?.[
    'n'
  ];
  if (kept !== rows + Math.floor(rows / 10)) throw new Error('the rollback has lost values');
  db.close();
  return times;
}

const given = process.argv.slice(2).map(Number);
for (let turn = 0; turn < TURNS; turn++) {
  for (const rows of given.length === 0 ? SIZES : given) {
    const [back, forward] = (await measure(rows)).map((ms) => ms.toFixed(0));
    process.stdout.write(`${rows} rows: ${back} ms back, ${forward} ms forward again\n`);
  }
}
