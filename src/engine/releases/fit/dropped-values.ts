/** Lists the drops of declared tables and columns that some data have yet to run (rule N23). */

import type { Database } from '../../../platform/ports/database.js';
import { type NameHistory, nameAcross } from '../../merged/name-history.js';
import { isCellName, SPARE_ROWS, spareNamesIn } from '../../spare/storage.js';
import { catalogOf } from '../../sql/statement-effects.js';
import { isMerged } from '../merged-migration.js';

export interface PendingDrop {
  readonly version: number;
  /** `table` or `table.column`, as the migration names it. */
  readonly name: string;
  /** The identities under which logged writes have its values: the table's, and all that the column has had. */
  readonly identities: { readonly table: string; readonly columns: readonly string[] | null };
  /** Whether values are lost. `logged` is the latest version whose updates follow the data, or 0 if none follow. */
  readonly losesValues: (logged: number) => boolean;
}

/** `written` is the version of the data. Call it before the migration. */
export function pendingDropsIn(db: Database, history: NameHistory, written: number): PendingDrop[] {
  // A conversion keeps the stored name.
  const moves = history.steps.filter(
    (step) => step[0] > written && history.conversionAt(step) === undefined,
  );
  const tables = moves.length === 0 ? [] : [...catalogOf(db).values()];
  return moves.flatMap((step, at) => {
    const [version, table, column, to] = step;
    const earlier = moves.slice(0, at);
    const [tableThen] = nameAcross([table, null], earlier, true) ?? [];
    const stored = tables.find(({ name }) => name.toLowerCase() === tableThen);
    // The migration itself can copy the rows of a table in SQL.
    if (to !== null || (stored !== undefined && !isMerged(stored))) return [];
    const [, columnThen] = nameAcross([table, column], earlier, true) ?? [];
    const cell = stored?.columns.find(({ name }) => name === columnThen);
    const isStored = (column === null ? stored : cell) !== undefined;
    const isSet = cell === undefined ? '1' : `"${cell.name}" IS NOT ${cell.fallback ?? 'NULL'}`;
    const hasValues = isStored
      ? db.get(`SELECT 1 FROM "${stored?.name}" WHERE ${isSet}`) !== undefined
      : hasSpareValues(db, history.droppedBy(step));
    const [tableIdentity = '', columnIdentity] = history.droppedBy(step);
    const columns =
      columnIdentity === undefined
        ? null
        : [
            columnIdentity,
            ...history.conversionsTo(tableIdentity, columnIdentity).map(({ from }) => from),
          ];
    return {
      version,
      identities: { table: tableIdentity, columns },
      name: column === null ? table : `${table}.${column}`,
      losesValues: (logged) => hasValues || logged > (isStored ? 0 : written),
    };
  });
}

/** A build that these data have never run, or have undone, may have written them (rule N14). */
function hasSpareValues(db: Database, [table = '', column]: readonly string[]): boolean {
  const names = spareNamesIn(db).get(table);
  const cell = names?.find((name) => isCellName(name) && name.slice(1) === column);
  if (names === undefined || (column !== undefined && cell === undefined)) return false;
  const rows = `SELECT 1 FROM ${SPARE_ROWS} WHERE table_id = ?`;
  const found =
    cell === undefined
      ? db.get(rows, [table])
      : db.get(`${rows} AND cells ->> ? IS NOT NULL`, [table, `$."${cell}"`]);
  return found !== undefined;
}

/** Names all drops, so that one flag allows them. `drops` is in the order of the versions, and not empty. */
export function unwitnessedText(drops: readonly PendingDrop[], remedy: string): string {
  const names = drops.map(({ name }) => name);
  const version = drops.at(-1)?.version ?? 0;
  return (
    `the migrations up to ${version} would delete the values of ${names.join(', ')}, and these data may lack a backfill that copies them; the data are unchanged: ` +
    `${remedy} the earlier versions in turn, up to version ${version - 1}, and run their backfills, or allow that with --drop ${names.join()}`
  );
}
