/** Creates and drops the indexes that affect only speed. A changed index needs no new version of the service. */

import type { StateDatabase } from '../../platform/ports/database.js';
import { quoted, type TableFilter, tablesIn, type TablesMade } from '../sql/schema.js';

export function renewIndexes(
  db: StateDatabase,
  wanted: TablesMade['indexes'],
  isIncluded?: TableFilter,
): void {
  const there = tablesIn(db, isIncluded).indexes;
  for (const meaning of there.keys()) {
    const [, , name = ''] = meaning.split(' ');
    // The canonical form has no quotes around a plain name, which may be a keyword.
    if (!wanted.has(meaning)) db.exec(`DROP INDEX ${name.replace(/^\w+$/, quoted)}`);
  }
  for (const [meaning, statement] of wanted) if (!there.has(meaning)) db.exec(statement);
}
