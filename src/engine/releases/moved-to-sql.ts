/** Explains a migration that fails because its author has moved a table from `tables` to `schema.forced`, usually for a unique column. */

import { FatalError } from '../../base/errors.js';
import type { Database } from '../../platform/ports/database.js';
import { MERGED_MARK } from '../merged/stored-layout.js';
import type { MergedTables } from '../merged/tables.js';

const MERGED_NAMES = "SELECT name FROM sqlite_schema WHERE type = 'table' AND instr(sql, ?)";

/** Runs `migrate`, and adds the remedy to its error. `inSql` are the tables of `schema.forced`. */
export function explainingMoves(
  db: Database,
  merged: MergedTables,
  inSql: readonly string[],
  migrate: () => void,
): void {
  if (inSql.length === 0) return migrate();
  const gone = db
    .all<{ name: string }>(MERGED_NAMES, [MERGED_MARK])
    .map(({ name }) => name)
    .filter((name) => !merged.has(name));
  try {
    migrate();
  } catch (cause) {
    if (!(cause instanceof FatalError)) throw cause;
    const moved = gone.find(
      (name) => inSql.includes(name) || cause.message.includes(`no such table: ${name},`),
    );
    if (moved === undefined) throw cause;
    throw new FatalError(
      `${cause.message}\n  No migration can move the rows of ${moved} to \`schema.forced\`: keep it in \`tables\`, ` +
        "and give it `ordering: 'forced'` and `unique`.",
      { cause },
    );
  }
}
