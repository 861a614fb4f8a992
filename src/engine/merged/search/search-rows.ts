/** Implements `db.search` by a statement. */

import { isPlainObject } from '../../../base/any-realm.js';
import { assert } from '../../../base/assert.js';
import { alternatives, show } from '../../../base/text/phrases.js';
import type { Database, SqlValue } from '../../../platform/ports/database.js';
import type { SearchOptions } from '../../contract/service-database.js';
import { listOf } from '../stored-layout.js';
import type { MergedTables } from '../tables.js';
import { SEARCH_RANK } from './names.js';
import { searchedTable } from './statement.js';

const NO_LIMIT = -1;

export function searchRows<Row>(
  db: Pick<Database, 'all'>,
  tables: MergedTables,
  name: string,
  words: string,
  options: SearchOptions = {},
): Row[] {
  const table = searchedTable(tables.values(), name);
  const { where = {}, limit, ...unknown } = options;
  assert(
    isPlainObject(options) && isPlainObject(where) && Object.keys(unknown).length === 0,
    `db.search takes { where: { COLUMN: VALUE }, limit }, not ${show(options)}`,
  );
  assert(
    limit === undefined || (Number.isSafeInteger(limit) && limit >= 0),
    `the limit of db.search is a whole number from 0, not ${show(limit)}`,
  );
  const columns = table.description.columns.map((column) => column.name);
  const params: SqlValue[] = [words];
  const terms = Object.entries(where).map(([column, value]) => {
    assert(
      columns.includes(column),
      `\`where\` of db.search names ${show(column)}, which ${table.name} lacks here; ${alternatives(column, columns)}`,
    );
    if (value === null) return `"${column}" IS NULL`;
    // Skipping an undefined value would return the rows of all tenants.
    assert(
      ['string', 'number', 'boolean'].includes(typeof value),
      `\`where\` of db.search compares ${column} with a text, number, boolean or null, not ${show(value)}`,
    );
    params.push(typeof value === 'boolean' ? Number(value) : value);
    return `"${column}" = ?`;
  });
  const condition = terms.length === 0 ? '' : ` WHERE ${terms.join(' AND ')}`;
  const order = `${SEARCH_RANK}, ${listOf(table.key.map((column) => column.name))}`;
  const rows = db.all(
    `SELECT * FROM search("${table.name}", ?)${condition} ORDER BY ${order} LIMIT ?`,
    [...params, limit ?? NO_LIMIT],
  );
  for (const row of rows) delete row[SEARCH_RANK];
  return rows as Row[];
}
