/**
 * Makes V8 optimize SQLite's interpreter, which takes a tenth of a second. V8 would otherwise start that work at about the
 * fiftieth update, in all replicas at once, and delay the requests of replicas that share their cores.
 */

import { loadSqlJsModule } from './sql-js-module.js';

const LONG_STATEMENT = `WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 2000)
  SELECT count(*) FROM numbers`;

export async function warmUpSqlite(): Promise<void> {
  // All instances share their machine code, and this instance is garbage afterwards.
  const { Database } = await loadSqlJsModule();
  const database = new Database();
  database.exec(LONG_STATEMENT);
  database.close();
}
