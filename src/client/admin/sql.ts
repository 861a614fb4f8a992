/** Runs an administrator's SQL, and shows the cells of its answer as text. The command and the page share this. */

import { HearsayError } from '../../base/errors.js';
import { printable } from '../../base/text/printable.js';
import { SQL, type SqlAnswer, type SqlCell } from '../../base/sql-query.js';
import { lacksSql } from '../../compat/wording.js';
import type { PageClient } from '../api.js';

const STALE = 'too few replicas answered, so the rows may lack acknowledged updates';

/** Lists the tables if there is no statement. Rejects with HearsayError. */
export async function runSql(client: Pick<PageClient, 'query'>, sql?: string): Promise<SqlAnswer> {
  try {
    const { value, guarantee } = await client.query(SQL.name, sql === undefined ? {} : { sql });
    const answer = value as SqlAnswer;
    return guarantee === 'fresh' ? answer : { ...answer, warnings: [...answer.warnings, STALE] };
  } catch (error) {
    if (!(error instanceof HearsayError && lacksSql(error))) throw error;
    const message = 'this front end is too old to run SQL: upgrade it, or connect to another';
    throw new HearsayError('VERSION', message);
  }
}

/** Text that would be invisible, or would look like NULL, a BLOB or quoted text. */
const MISLEADING = /^$|^\s|\s$|^NULL$|^x?'/;

/** Returns a cell for people to read, on one line and without control characters. */
export function cellText(cell: SqlCell): string {
  if (cell === null) return 'NULL';
  if (typeof cell === 'number') return String(cell);
  if (typeof cell === 'string')
    return printable(MISLEADING.test(cell) ? `'${cell.replaceAll("'", "''")}'` : cell);
  if ('blob' in cell) return printable(`x'${cell.blob}'`);
  return printable('integer' in cell ? cell.integer : cell.real);
}

export const isNumeric = (cell: SqlCell): boolean =>
  typeof cell === 'object' ? cell !== null && !('blob' in cell) : typeof cell === 'number';
