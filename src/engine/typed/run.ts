/**
 * Runs a typed statement on a service's database. In `apply` and `seed`, a statement keeps the SQL, rows and errors of
 * release 0.3.0, because logs and imports must give the same state in every release. A wrong result gets a warning there.
 */

import type { Compilable } from 'kysely';
import { assert, InvariantError } from '../../base/assert.js';
import { thrownText } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { orElse } from '../../base/or-else.js';
import { shortened } from '../../base/text/phrases.js';
import { differingArgument } from '../../base/json/same-values.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { runningWriter } from '../sql/running-writer.js';
import type { Caller } from '../sql/statement.js';
import {
  decodeRow,
  decodeRowAsReleased,
  isOpaqueText,
  mixturesIn,
  ONE_TYPE,
  type Row,
} from './decode.js';
import { type Compiled, storedValuesOf } from './dialect.js';
import { type Columns, hasKind, needsDecoding, type TableColumns } from './encodings.js';
import { adoptTwins, withTwins } from './mixed-paths.js';
import { pluginsMayChange, renamingIn, SKIPPED_PLUGIN, skipsPlugin } from './plugins.js';
import { resultColumnsOf } from './result-columns.js';

/** The statement guard's database has these members. A wrapper or a test's plain database lacks them. */
type Guarded = Database & Partial<Caller>;

type Read = (sql: string, parameters: readonly SqlValue[]) => Row[];

const runsAsReleased = (): boolean => runningWriter() !== undefined;

export function changeRows(db: Guarded, statement: Compilable): number {
  const { sql, parameters } = compile(db, statement);
  return db.run(sql, storedValuesOf(parameters));
}

export function readRows(
  db: Guarded,
  statement: Compilable,
  tables: TableColumns,
  read: Read,
): Row[] {
  const compiled = compile(db, statement);
  if (skipsPlugin(compiled.query)) warn(db, compiled, [SKIPPED_PLUGIN]);
  return (runsAsReleased() ? releasedRows : typedRows)(db, compiled, tables, read);
}

function compile(db: Guarded, statement: Compilable): Compiled {
  assert(
    typeof db?.all === 'function' && typeof statement?.compile === 'function',
    'pass the database and a statement of Kysely, as in all(db, kysely.selectFrom(…).select(…))',
  );
  const compiled: Compiled = statement.compile();
  const { comparedWithNumbers = [], comparesJsonText = false } = compiled;
  if (comparedWithNumbers.length === 0 && !comparesJsonText) return compiled;
  if (!runsAsReleased()) return compiled.recompile?.(compiled.query) ?? compiled;
  if (hasKind(comparedWithNumbers, 'text'))
    warn(db, compiled, ['the numbers after "in" match no text: pass them as text']);
  if (comparesJsonText)
    warn(db, compiled, ['a path with -> gives JSON text here, and not its value: use ->>']);
  return compiled;
}

function typedRows(db: Guarded, compiled: Compiled, tables: TableColumns, read: Read): Row[] {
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
  // A rule or check must not decide on a row that may be wrong.
  if (db.decides === true) {
    assert(!pluginsMayChange(compiled.query, rows), SKIPPED_PLUGIN);
    const opaque = [...mistakes].find(isOpaqueText);
    if (opaque !== undefined) throw new InvariantError(opaque);
  }
  warn(db, compiled, mistakes);
  return rows;
}

function releasedRows(db: Guarded, compiled: Compiled, tables: TableColumns, read: Read): Row[] {
  const { query, sql, parameters } = compiled;
  const released = encodedAmong(resultColumnsOf(query, { tables, asReleased: true }));
  const rows = read(sql, storedValuesOf(parameters));
  // The search for mistakes must never fail an update.
  const mistakes = orElse(() => {
    const columns = resultColumnsOf(query, { tables });
    const mistake =
      renamingIn(query, columns, tables) ??
      mixturesIn(columns)[0] ??
      wrongValueIn(rows, encodedAmong(columns), released);
    return mistake === undefined ? [] : [mistake];
  }, []);
  warn(db, compiled, mistakes);
  for (const row of rows) decodeRowAsReleased(row, released);
  return rows;
}

/** Comparing all rows would double the time of an update that reads many. */
const ROWS_COMPARED = 16;

function wrongValueIn(
  rows: readonly Row[],
  columns: Columns,
  released: Columns,
): string | undefined {
  for (const row of rows.slice(0, ROWS_COMPARED)) {
    const [right, given] = [{ ...row }, { ...row }];
    decodeRowAsReleased(given, released);
    const mistakes = new Set<string>();
    try {
      decodeRow(right, columns, mistakes);
    } catch (error) {
      return thrownText(error);
    }
    const opaque = [...mistakes].find(isOpaqueText);
    if (opaque !== undefined) return opaque;
    const name = differingArgument(right, given);
    if (name !== undefined) return `apply and seed decode the column ${name} wrongly: ${ONE_TYPE}`;
  }
  return undefined;
}

const encodedAmong = (columns: Columns): Columns =>
  columns.filter(([, encoding]) => encoding.some(needsDecoding));

function warn(db: Guarded, { sql }: Compiled, mistakes: Iterable<string>): void {
  const caller = runningWriter() ?? db;
  for (const mistake of mistakes)
    caller.db?.onMistake?.(
      `in ${caller.title}, ${mistake}; in SQL: ${shortened(sql, LIMITS.stringLength)}`,
    );
}
