/** Finds the rows that the conversions of a start have harmed (rule N22). */

import { show } from '../../../base/text/phrases.js';
import type { Database } from '../../../platform/ports/database.js';
import { type LostValue, takeConverted } from '../../merged/lost-values.js';
import { defaultAsSql, listOf } from '../../merged/stored-layout.js';
import type { MergedTable } from '../../merged/table.js';
import { formsIn, type TableForms } from './declarations.js';
import { keyText, rowsNamed } from './declared-tables.js';

/**
 * Describes each harm once. Call it after the logs have run, because they may correct a row. An earlier start has judged the
 * columns in `reviewed`.
 */
export function* harmsOfConversions(
  db: Database,
  version: number,
  reviewed: TableForms = {},
): Generator<string> {
  const isNew = ({ table, column }: Pick<LostValue, 'table' | 'column'>): boolean => {
    const identity = table.columns.find(({ name }) => name === column)?.identity;
    return !formsIn(reviewed, table.description.identity)?.some(({ name }) => name === identity);
  };
  const { columns = [], lost = [] } = takeConverted(db) ?? {};
  for (const each of lost.filter(isNew)) {
    const { table, column, key, old } = each;
    if (isUncorrected(db, each))
      yield `a migration cannot convert ${show(old)} of ${table.name}.${column} in the row ${keyText(table.fieldsOf(key))}`;
  }
  // Data without an earlier start are a backup, whose cluster may have run the conversion and then retired a value.
  const judgesSkipped = Object.keys(reviewed).length > 0;
  for (const { table, column } of columns.filter(isNew)) {
    const { conversions = [] } = table.columns.find(({ name }) => name === column) ?? {};
    const own = conversions.at(-1)?.version;
    if (own === version) yield* misfitsOf(db, table, column);
    else if (judgesSkipped)
      for (const misfit of misfitsOf(db, table, column))
        yield `${misfit} (if version ${own} allows that, start it first)`;
  }
}

function isUncorrected(db: Database, { table, column, key, value }: LostValue): boolean {
  const terms = [...table.key.map(({ name }) => name), column].map((name) => `"${name}" IS ?`);
  const sql = `SELECT 1 FROM "${table.name}" WHERE ${terms.join(' AND ')}`;
  return db.get(sql, [...key, value]) !== undefined;
}

function* misfitsOf(
  db: Database,
  { name: table, description, columns, unique }: MergedTable,
  column: string,
): Generator<string> {
  const { choices = null } = columns.find(({ name }) => name === column) ?? {};
  const gives = `a migration gives ${table}.${column}`;
  const unlisted =
    choices &&
    rowsNamed(db, description, `"${column}" NOT IN (${choices.map(defaultAsSql).join()})`);
  if (unlisted) yield `${gives} a value that its schema rejects, in ${unlisted}`;
  for (const list of unique.filter((each) => each.includes(column)).map(listOf)) {
    const repeated = `(${list}) IN (SELECT ${list} FROM "${table}" GROUP BY ${list} HAVING count(*) > 1)`;
    const rows = rowsNamed(db, description, repeated);
    if (rows !== null) yield `${gives} equal values despite \`unique\`, in ${rows}`;
  }
}
