/** Rolls the declared tables back to an earlier build, whose unknown tables and columns become spare values (rule N15). */

import { assert } from '../../../base/assert.js';
import type { SqlValue, StateDatabase } from '../../../platform/ports/database.js';
import { changesOf } from '../fit/compare.js';
import { isMerged, REBUILT, replaceByRebuilt } from '../merged-migration.js';
import { kindOfType } from '../../merged/column-kinds.js';
import { RECENT_WRITES } from '../../merged/recent-writes.js';
import { listOf, prefixLengthsIn } from '../../merged/stored-layout.js';
import type { MergedTable } from '../../merged/table.js';
import type { MergedTables } from '../../merged/tables.js';
import type { NameHistory } from '../../merged/name-history.js';
import {
  catalogOf,
  columnsOf,
  type StoredColumn,
  type StoredTable,
} from '../../sql/statement-effects.js';
import { PAGE_ROWS, PREFIX, SpareRows, WHOLE_TABLE, writesNameOf } from '../../spare/storage.js';
import { defaultOf, noteUndoneNames, spareNameOf, undoneNamesIn } from './undone-names.js';

/** Runs in the caller's transaction. Throws InvariantError unless the stored tables only add to the declared tables. */
export function hideSurplus(db: StateDatabase, tables: MergedTables, history: NameHistory): void {
  const declared = new Map([...tables.values()].map((table) => [table.name.toLowerCase(), table]));
  for (const stored of [...catalogOf(db).values()].filter(isMerged)) {
    const own = declared.get(stored.name.toLowerCase());
    declared.delete(stored.name.toLowerCase());
    if (own === undefined) hideTable(db, history, stored);
    else hideColumns(db, history, stored, own);
  }
  assert(declared.size === 0, `the data lack the table ${[...declared.keys()].join(', ')}`);
}

function hideTable(db: StateDatabase, history: NameHistory, stored: StoredTable): void {
  const { name, columns, sql } = stored;
  const identity = history.identityOf(name);
  const rows = new SpareRows(db, identity);
  if (isUsed(db, stored)) {
    rows.addName(WHOLE_TABLE);
    for (const length of prefixLengthsIn(sql)) rows.addName(`${PREFIX}${length}`);
    const hasCreations = columns.some(({ type }) => kindOfType(type).needsCreation);
    noteUndoneNames(db, { ...undoneNamesIn(db), [identity + WHOLE_TABLE]: hasCreations });
    moveValues(
      db,
      history,
      stored,
      columns.filter(({ keyPosition }) => keyPosition === 0),
      true,
    );
  }
  // A spare table remembers when each row was created, so each put needs its stamp in the key.
  db.run(
    `UPDATE ${RECENT_WRITES} SET stamp_key = value, value = NULL WHERE table_name = ? AND stamp_key = ''`,
    [name],
  );
  db.run(`UPDATE ${RECENT_WRITES} SET table_name = ? WHERE table_name = ?`, [
    writesNameOf(identity),
    name,
  ]);
  db.exec(`DROP TABLE "${name}"`);
}

function hideColumns(
  db: StateDatabase,
  history: NameHistory,
  stored: StoredTable,
  own: MergedTable,
): void {
  db.exec(`CREATE TABLE ${REBUILT} ${own.layout}`);
  const kept = columnsOf(db, REBUILT);
  const changes = changesOf(stored.columns, kept);
  const surplus = changes.flatMap(({ kind, before }) => (kind === 'missing' ? before : []));
  const other =
    changes.find(({ kind }) => kind !== 'missing')?.after ??
    surplus.find(({ keyPosition }) => keyPosition > 0);
  assert(other === undefined, `the data declare ${own.name}.${other?.name} otherwise`);
  if (stored.sql.endsWith(own.layout)) return db.exec(`DROP TABLE ${REBUILT}`);
  if (isUsed(db, stored)) {
    for (const length of prefixLengthsIn(stored.sql).filter(
      (each) => !own.prefixLengths.includes(each),
    ))
      new SpareRows(db, history.identityOf(own.name)).addName(`${PREFIX}${length}`);
    if (surplus.length > 0) moveValues(db, history, stored, surplus, false);
  }
  replaceByRebuilt(db, own.name, kept);
}

const isUsed = (db: StateDatabase, { name }: StoredTable): boolean =>
  db.get(`SELECT 1 FROM "${name}" UNION ALL SELECT 1 FROM ${RECENT_WRITES} WHERE table_name = ?`, [
    name,
  ]) !== undefined;

/** Copies the values that differ from their defaults, and renames their recent writes. A column without either leaves no name. */
function moveValues(
  db: StateDatabase,
  history: NameHistory,
  stored: StoredTable,
  columns: readonly StoredColumn[],
  isWhole: boolean,
): void {
  const identity = history.identityOf(stored.name);
  const [rows, undone, used] = [new SpareRows(db, identity), undoneNamesIn(db), new Set<string>()];
  const names = columns.map((column) => {
    const name = spareNameOf(history, stored.name, column);
    const rename = `UPDATE ${RECENT_WRITES} SET column_name = ? WHERE table_name = ? AND column_name = ?`;
    if (db.run(rename, [name, stored.name, column.name]) > 0) used.add(name);
    undone[identity + name] = defaultOf(column);
    return name;
  });
  for (const [key, values] of rowsOf(db, stored, columns, isWhole)) {
    // The row may have spare values of a still later build.
    const cells = rows.get(key) ?? {};
    for (const [at, name] of names.entries()) {
      if (values[2 * at] === 0) continue;
      cells[name] = values[2 * at + 1] as SqlValue;
      used.add(name);
    }
    rows.set(key, cells, !isWhole);
  }
  for (const name of used) rows.addName(name);
  noteUndoneNames(db, undone);
}

/** Yields each key with two values for each column: whether it differs from its default, and its value. */
function* rowsOf(
  db: StateDatabase,
  { name, columns: all }: StoredTable,
  columns: readonly StoredColumn[],
  isWhole: boolean,
): Generator<[key: SqlValue[], values: SqlValue[]]> {
  const keys = all
    .filter(({ keyPosition }) => keyPosition > 0)
    .sort((one, other) => one.keyPosition - other.keyPosition)
    .map((column) => column.name);
  const isSet = columns.map((column) => `"${column.name}" IS NOT ${defaultOf(column)}`);
  const selected = columns.flatMap((column, at) => [
    `${isSet[at]} AS "is ${at}"`,
    kindOfType(column.type).isWide ? `CAST("${column.name}" AS TEXT)` : `"${column.name}"`,
  ]);
  const wanted = `SELECT ${[listOf(keys), ...selected].join(', ')} FROM "${name}" WHERE (${isWhole ? 1 : isSet.join(' OR ')})`;
  for (let after: SqlValue[] | undefined = []; after !== undefined;) {
    const later: string =
      after.length === 0 ? '' : `AND (${listOf(keys)}) > (${keys.map(() => '?').join()})`;
    const page: SqlValue[][] = db
      .all(`${wanted} ${later} ORDER BY ${listOf(keys)} LIMIT ${PAGE_ROWS}`, after)
      .map((row) => Object.values(row));
    for (const row of page) yield [row.slice(0, keys.length), row.slice(keys.length)];
    after = page[PAGE_ROWS - 1]?.slice(0, keys.length);
  }
}
