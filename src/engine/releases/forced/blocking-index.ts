/**
 * Finds the indexes that must go before a migration's first statement (rule N7). A wrong answer costs only time, because a
 * failed migration runs again without indexes.
 */

import type { MigrationStatement } from '../../../wire/forced-migration.js';
import { meaningOf, tokensOf } from '../../sql/schema.js';
import { targetOf } from './targets.js';

const DROPS_COLUMN = /^alter table .+ drop (?:column )?(\S+)$/;

/** Whether a statement takes the name of this index, or drops one of its columns, while the index still exists. */
export function blocksMigration(
  indexSql: string,
  statements: readonly MigrationStatement[],
): boolean {
  const own = targetOf(indexSql);
  const words = tokensOf(meaningOf(indexSql));
  let { table: owner } = own;
  for (const [, , sql] of statements) {
    const { verb, table, index, renamedTo } = targetOf(sql);
    if (verb === 'drop' && (index === own.index || table === owner)) return false;
    if ((verb === 'create' ? (index ?? table) : renamedTo) === own.index) return true;
    if (table !== owner) continue;
    const [, column] = DROPS_COLUMN.exec(meaningOf(sql)) ?? [];
    if (column !== undefined && words.includes(column)) return true;
    owner = renamedTo ?? owner;
  }
  return false;
}
