/** Finds the rows that the conversions of a start have harmed (rule N22). */

import { show } from '../../../base/text/phrases.js';
import type { SqlValue, StateDatabase } from '../../../platform/ports/database.js';
import type { Column } from '../../merged/column.js';
import { whyNotFit } from '../../merged/column-fit.js';
import type { Conversion } from '../../merged/conversion.js';
import { collatedListOf, datetimesOf } from '../../merged/datetime-columns.js';
import { type LostValue, takeConverted } from '../../merged/lost-values.js';
import { listOf } from '../../merged/stored-layout.js';
import type { MergedTable } from '../../merged/table.js';
import { formsIn, type TableForms } from './declarations.js';
import { keyText, rowsNamed } from './declared-tables.js';

/** What the cluster of these data has judged already. */
export interface Judged {
  /** The columns of an earlier start. */
  readonly forms?: TableForms;
  /** A version that the cluster has run. */
  readonly version?: number;
}

type Converted = Pick<LostValue, 'table' | 'column'>;

const columnOf = ({ table, column }: Converted): Column =>
  table.columns.find(({ name }) => name === column) as Column;

const lastConversionOf = ({ conversions }: Column): Conversion => conversions.at(-1) as Conversion;

/** Describes each harm once. Call it after the logs have run, because they may correct a row. */
export function* harmsOfConversions(
  db: StateDatabase,
  version: number,
  { forms = {}, version: ran = 0 }: Judged = {},
): Generator<string> {
  const isNew = (converted: Converted): boolean => {
    const column = columnOf(converted);
    const earlier = formsIn(forms, converted.table.description.identity) ?? [];
    return (
      lastConversionOf(column).version > ran &&
      !earlier.some(({ name }) => name === column.identity)
    );
  };
  const { columns = [], lost = [] } = takeConverted(db) ?? {};
  for (const each of lost.filter(isNew)) {
    const { table, column, key, old } = each;
    if (isUncorrected(db, each))
      yield `a migration cannot convert ${show(old)} of ${table.name}.${column} in the row ${keyText(table.fieldsOf(key))}`;
  }
  // Data without an earlier start are a backup, whose cluster may have run the conversion and then retired a value.
  const hasEarlierStart = Object.keys(forms).length > 0;
  for (const converted of columns.filter(isNew)) {
    const { table } = converted;
    const column = columnOf(converted);
    const own = lastConversionOf(column).version;
    if (own === version) {
      yield* misfitsOf(db, table, column);
      if (hasEarlierStart) yield* misfitOfFallback(table, column);
    } else if (hasEarlierStart)
      for (const misfit of misfitsOf(db, table, column))
        yield `${misfit} (if version ${own} allows that, start it first)`;
  }
}

function isUncorrected(db: StateDatabase, { table, column, key, value }: LostValue): boolean {
  const terms = [...table.key.map(({ name }) => name), column].map((name) => `"${name}" IS ?`);
  const sql = `SELECT 1 FROM "${table.name}" WHERE ${terms.join(' AND ')}`;
  return db.get(sql, [...key, value]) !== undefined;
}

/** The definition cannot refuse this, because data may have run the statement, which then must not change. */
function* misfitOfFallback(table: MergedTable, column: Column): Generator<string> {
  const { fallback } = lastConversionOf(column);
  const reason = whyNotFit(column, fallback);
  if (reason !== null)
    yield `a migration would give ${table.name}.${column.name} its ELSE ${show(fallback)}, which its schema rejects (${reason})`;
}

function* misfitsOf(db: StateDatabase, table: MergedTable, column: Column): Generator<string> {
  const { name, description, unique } = table;
  const gives = `a migration gives ${name}.${column.name}`;
  const rejected = rejectedRowsOf(db, table, column);
  if (rejected !== null) yield `${gives} a value that its schema rejects, ${rejected}`;
  for (const names of unique.filter((each) => each.includes(column.name))) {
    const list = collatedListOf(names, datetimesOf(description));
    const repeated = `(${list}) IN (SELECT ${list} FROM "${name}" GROUP BY ${list} HAVING count(*) > 1)`;
    const rows = rowsNamed(db, description, repeated);
    if (rows !== null) yield `${gives} equal values despite \`unique\`, in ${rows}`;
  }
}

/** Describes the first row whose value the schema rejects, and counts the others. Returns null if all rows fit. */
function rejectedRowsOf(db: StateDatabase, table: MergedTable, column: Column): string | null {
  const selected = listOf([column, ...table.key].map(({ name }) => name));
  let first: string | null = null;
  let further = 0;
  for (const row of db.walkExactly(`SELECT ${selected} FROM "${table.name}"`)) {
    const [value = null, ...key] = row as SqlValue[];
    const reason = whyNotFit(column, value);
    if (reason === null) continue;
    if (first !== null) further++;
    first ??= `${show(value)} (${reason}), in the row ${keyText(table.fieldsOf(key))}`;
  }
  return further === 0 ? first : `${first} and ${further} more`;
}
