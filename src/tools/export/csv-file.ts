/** Streams the result of a query as CSV, because the text may not fit into memory. */

import { csvLine } from '../../imports/cells/text.js';
import type { StateDatabase } from '../../platform/ports/database.js';

/** Characters that are written at once. */
const PIECE_LENGTH = 1_000_000;

export function* asCsv(
  database: StateDatabase,
  sql: string,
  form: { readonly keepsCodes: boolean },
): Generator<Uint8Array, void, undefined> {
  // The join yields a row with the column names without running the query.
  const [first = {}] = database.all(
    `SELECT rows.* FROM (SELECT 1) LEFT JOIN (SELECT * FROM (${sql}) LIMIT 0) rows`,
  );
  let text = csvLine(Object.keys(first));
  for (const row of database.walkExactly(sql)) {
    text += csvLine(row, form);
    if (text.length < PIECE_LENGTH) continue;
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(text);
}
