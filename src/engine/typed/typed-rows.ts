/** Compiles a typed statement, and decodes its rows to the values that its type promises. */

import { SelectQueryNode } from 'kysely';
import { assert, InvariantError } from '../../base/assert.js';
import { LIMITS } from '../../base/limits.js';
import { shortened } from '../../base/text/phrases.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { runningWriter } from '../sql/running-calls.js';
import type { Caller } from '../sql/statement.js';
import { decodeRow, isMisreading, mayBeBoolean, mixturesIn, type Row } from './decode.js';
import { type Compiled, storedValuesOf } from './dialect.js';
import { type Columns, needsDecoding, type TableColumns } from './encodings.js';
import { adoptTwins, withTwins } from './mixed-paths.js';
import { withNamedBooleans } from './path-values.js';
import { renamingIn } from './plugins.js';
import { resultColumnsOf } from './result-columns.js';

/** The statement guard's database has these members. A wrapper or a test's plain database lacks them. */
export type Guarded = Database & Partial<Caller>;

export type Read = (sql: string, parameters: readonly SqlValue[]) => Row[];

export function corrected(compiled: Compiled): Compiled {
  const { comparedWithNumbers = [], comparesJsonText = false } = compiled;
  if (comparedWithNumbers.length === 0 && !comparesJsonText) return compiled;
  return compiled.recompile?.(compiled.query) ?? compiled;
}

export function typedRows(
  db: Guarded,
  compiled: Compiled,
  tables: TableColumns,
  read: Read,
): Row[] {
  const selected = resultColumnsOf(compiled.query, { tables });
  const renaming = renamingIn(compiled.query, selected, tables);
  if (renaming !== undefined) throw new InvariantError(renaming);
  const { query, twinned } = withTwins(compiled.query, selected);
  const extended = twinned.length === 0 ? undefined : compiled.recompile?.(query);
  const columns =
    extended === undefined
      ? selected
      : resultColumnsOf(query, { tables }).filter(([name]) => !twinned.includes(name));
  warn(db, compiled, mixturesIn(columns));
  const { sql, parameters } = extended ?? compiled;
  const rows = read(sql, storedValuesOf(parameters));
  const [encoded, mistakes] = [encodedAmong(columns), new Set<string>()];
  for (const row of rows) {
    decodeRow(row, encoded, mistakes);
    if (extended !== undefined) adoptTwins(row, twinned);
  }
  const misreading = [...mistakes].find(isMisreading);
  const writer = runningWriter();
  if (writer?.isLogged === true) {
    writer.misreading ??= misreading;
    warn(db, compiled, mistakes);
    return rows;
  }
  if (misreading !== undefined) throw new InvariantError(misreading);
  const doubt = [...mistakes].find(mayBeBoolean);
  if (doubt === undefined) return rows;
  // The numbers are right if a second run, in which no boolean becomes a number, returns them too.
  const named = SelectQueryNode.is(query) && compiled.recompile?.(withNamedBooleans(query, tables));
  assert(named !== false && named !== undefined, doubt);
  const others = read(named.sql, storedValuesOf(named.parameters));
  for (const row of others) decodeRow(row, encoded, mistakes);
  const names = encoded.map(([name]) => name).filter((name) => name in (rows[0] ?? {}));
  const textOf = (all: Row[]): string =>
    JSON.stringify(all.map((row) => names.map((name) => row[name])));
  assert(textOf(rows) === textOf(others), doubt);
  return rows;
}

/** A logged call must replay as it ran, also on a row that may be wrong. */
export const isLoggedCall = (): boolean => runningWriter()?.isLogged === true;

export const encodedAmong = (columns: Columns): Columns =>
  columns.filter(([, encoding]) => encoding.some(needsDecoding));

export function warn(db: Guarded, { sql }: Compiled, mistakes: Iterable<string>): void {
  const caller = runningWriter() ?? db;
  for (const mistake of mistakes)
    caller.db?.onMistake?.(
      `in ${caller.title}, ${mistake}; in SQL: ${shortened(sql, LIMITS.stringLength)}`,
    );
}
