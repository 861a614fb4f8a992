/** Defines the update behind `hearsay import`. It is an ordinary forced update, so replicas replay only its writes (rule N21). */

import { z } from 'zod';
import { isPlainObject } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import {
  IMPORT,
  type ImportArguments,
  type ImportEntry,
  type ImportProgress,
  type ImportResult,
} from '../../base/import-update.js';
import { LIMITS } from '../../base/limits.js';
import { type Refusal, refuse } from '../../base/refusal.js';
import { show } from '../../base/text/phrases.js';
import type { Database, SqlValue, StateDatabase } from '../../platform/ports/database.js';
import type { Update } from '../contract/contract.js';
import { type Column, columnOf } from '../merged/column.js';
import { isOfType } from '../merged/column-kinds.js';
import { OldWrites } from '../merged/old-writes.js';
import { listOf } from '../merged/stored-layout.js';
import type { Fields, MergedTable, RowKey } from '../merged/table.js';
import { TableWriter } from '../merged/table-writer.js';
import type { MergedTables } from '../merged/tables.js';
import { type MergedWrite, widened } from '../merged/write.js';
import { readNote, writeNote } from '../sql/schema-notes.js';

export const IMPORTS_NOTE = 'hearsay_imports';

const AMOUNT = z.int().optional();

/** Returns the key, the other columns and the counters of a table, each with the schema of an imported value. */
export const importedColumnsOf = ({ name, key, columns, description }: MergedTable): Column[] => [
  ...key,
  ...columns,
  ...description.columns.flatMap((each) =>
    each.kind === 'counter' ? columnOf(name, each, AMOUNT) : [],
  ),
];

const ROWS = z.array(z.unknown());
const NAMES = z.array(z.string());
const STORED = { name: z.string(), mayLackParents: z.boolean().optional() };

// The rows are checked only at the primary.
const ARGUMENTS = z.object({
  tables: z.array(
    z.union([
      z.object({ name: z.string(), rows: ROWS }),
      z.object({ ...STORED, stored: ROWS }),
      z.object({ ...STORED, changes: ROWS, offset: z.int().min(0).optional() }),
    ]),
  ),
  done: z.record(z.string().max(64), z.number()).optional(),
  overwrites: z.literal(true).optional(),
  homes: z.object({ table: z.string(), names: NAMES, confirmed: NAMES }).optional(),
});

export const importUpdateOf = (tables: MergedTables): Update =>
  ({
    about: IMPORT.about,
    ordering: 'forced',
    administrator: true,
    anonymous: true,
    args: ARGUMENTS,
    apply(db: Database & TableWriter, args: ImportArguments): ImportResult | Refusal {
      try {
        return runImport(db, tables, args, (write) => TableWriter.pass(db, write));
      } catch (error) {
        // A wrong row is the sender's mistake, and no fault of the service.
        if (error instanceof WrongRow) return refuse(error.message);
        throw error;
      }
    },
  }) as unknown as Update;

class WrongRow extends Error {}

export function runImport(
  db: Database,
  tables: MergedTables,
  args: ImportArguments,
  onWrite: (write: MergedWrite) => void,
): ImportResult {
  const met = new Set<string>();
  // All reads come first, so that the trial need not run the writes.
  const planned = args.tables.map((entry) => {
    const table = tables.get(entry.name);
    if (table === undefined)
      throw new WrongRow(`the primary's build has no table ${show(entry.name)}`);
    const overwrites = args.overwrites === true && !table.isForced;
    const writesOf = (row: unknown): MergedWrite[] => {
      if (!isPlainObject(row)) throw new WrongRow(`a row must be an object, not ${show(row)}`);
      const key = checking(() => keyIn(table, row, !('rows' in entry)));
      const { size } = met;
      if (
        met.add(entry.name + JSON.stringify(key)).size === size ||
        table.has(db, key) !== 'changes' in entry
      )
        return [];
      if ('changes' in entry)
        return correctionOf(db, table, key, row, { offset: entry.offset, overwrites });
      return checking(() => creationOf(table, row, { isStored: 'stored' in entry, overwrites }));
    };
    const mayLackParents = 'mayLackParents' in entry && entry.mayLackParents;
    const rows = rowsIn(entry)
      .map(writesOf)
      .filter(({ length }) => length > 0);
    if (mayLackParents) for (const write of rows.flat()) Object.assign(write, { mayLackParents });
    return rows;
  });
  for (const write of planned.flat(2)) onWrite(write);
  const { done, overwrites } = args;
  return {
    added: planned.map(({ length }) => length),
    ...(done && { done }),
    ...(overwrites && { overwrites }),
  };
}

/** Gives the new rows that no recent write has met the time `oldMs`, and moves their writes to the end. None may have run yet. */
export function backdate(db: Database, writes: MergedWrite[], oldMs: number): void {
  const rows = new OldWrites(db, oldMs);
  const [recent, old]: [MergedWrite[], MergedWrite[]] = [[], []];
  for (const write of writes) {
    const isOld =
      write.method === 'ensure'
        ? write.table.isPlainIn?.(db) !== true && rows.isUntouched(widened(db, write))
        : // The first counts of a row share the key of its `ensure`.
          write.key === old.at(-1)?.key;
    if (isOld) old.push(Object.assign(write, { oldMs }));
    else recent.push(write);
  }
  writes.splice(0, writes.length, ...recent, ...old);
}

const rowsIn = (entry: ImportEntry): readonly unknown[] =>
  'rows' in entry ? entry.rows : 'stored' in entry ? entry.stored : entry.changes;

function checking<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw error instanceof InvariantError ? new WrongRow(error.message) : error;
  }
}

/** Whether a column can hold a value as it is, whatever its schema says today. */
export const isStorable = ({ type, isNullable }: Column, value: unknown): value is SqlValue =>
  value === null ? isNullable : isOfType(type, value as SqlValue);

function storedIn(table: MergedTable, column: Column, row: Fields): SqlValue {
  const value = row[column.name];
  if (isStorable(column, value)) return value;
  throw new WrongRow(`${table.name}.${column.name} cannot store ${show(value)}`);
}

const keyIn = (table: MergedTable, row: Fields, isStored: boolean): RowKey =>
  isStored ? table.key.map((column) => storedIn(table, column, row)) : table.keyOf(row);

/** Returns the writes that add a row. If a cut-off site has created that row earlier, only `overwrites` changes the given columns there. */
export function creationOf(
  table: MergedTable,
  fields: Fields,
  { isStored, overwrites }: Record<'isStored' | 'overwrites', boolean>,
): MergedWrite[] {
  const [row, counts] = table.counters.length > 0 ? table.withoutCounts(fields) : [fields, {}];
  table.expectFields('ensure', row);
  const values = table.columns.map((column) =>
    isStored ? storedIn(table, column, row) : column.parseRead(row[column.name]),
  );
  const key = keyIn(table, row, isStored);
  const amounts = table.amountsOf(counts).filter(([, amount]) => amount !== 0);
  const changes = new Map<string, SqlValue>();
  const stored: Record<string, SqlValue> = {};
  for (const [at, { name }] of overwrites ? table.columns.entries() : []) {
    stored[name] = values[at] as SqlValue;
    if (name in row) changes.set(name, stored[name]);
  }
  return [
    { method: 'ensure', table, key, values },
    ...editsOf(table, key, changes, stored, amounts),
  ];
}

/** Writes what differs, or with `overwrites` all given columns. An addition makes up a counter's difference, so concurrent additions still count. */
function correctionOf(
  db: Database,
  table: MergedTable,
  key: RowKey,
  fields: Fields,
  { offset, overwrites }: { readonly offset: number | undefined; readonly overwrites: boolean },
): MergedWrite[] {
  const [row, counts] = table.withoutCounts(fields);
  checking(() => table.expectFields('put', row));
  const terms = table.key.map(({ name }) => `"${name}" = ?`).join(' AND ');
  const names = [...table.key, ...table.columns].map(({ name }) => name);
  const present = db.get(`SELECT ${listOf(names)} FROM "${table.name}" WHERE ${terms}`, key) ?? {};
  const changes = new Map<string, SqlValue>();
  for (const column of table.columns) {
    if (!(column.name in row)) continue;
    const [given, before] = [storedIn(table, column, row), present[column.name]];
    if (offset !== undefined && String(before).length < offset)
      throw new WrongRow(
        `${table.name}.${column.name} has changed during the import of a long text`,
      );
    const value = offset === undefined ? given : String(before).slice(0, offset) + String(given);
    if (overwrites || value !== before) changes.set(column.name, value);
  }
  const amounts = checking(() => table.amountsOf(counts))
    .map(([name, count]) => [name, count - Number(table.count(db, key, name))] as const)
    .filter(([, difference]) => difference !== 0);
  return editsOf(table, key, changes, present, amounts);
}

/** Returns a patch and an addition, unless they are empty. `present` has the row's other values. */
function editsOf(
  table: MergedTable,
  key: RowKey,
  changes: Map<string, SqlValue>,
  present: Readonly<Record<string, SqlValue>>,
  amounts: readonly (readonly [string, number])[],
): MergedWrite[] {
  // A patch sets a reference as a whole (rule N20).
  for (const { columns } of table.references.filter((each) =>
    each.columns.some((name) => changes.has(name)),
  ))
    for (const { name } of table.columns)
      if (columns.includes(name) && !changes.has(name)) changes.set(name, present[name] ?? null);
  return [
    ...(changes.size === 0
      ? []
      : [{ method: 'patch', table, key, changes: [...changes] } as const]),
    ...(amounts.length === 0 ? [] : [{ method: 'add', table, key, changes: amounts } as const]),
  ];
}

/** Remembers how far the latest imports have got. Only a repeated import reads that, so a replica may lack it. */
export function noteProgress(db: StateDatabase, { done = {} }: ImportResult): void {
  if (Object.keys(done).length === 0) return;
  const known = new Map(Object.entries((readNote(db, IMPORTS_NOTE) ?? {}) as ImportProgress));
  for (const [id, count] of Object.entries(done)) {
    const most = Math.max(count, known.get(id) ?? 0);
    known.delete(id);
    known.set(id, most);
  }
  writeNote(db, IMPORTS_NOTE, Object.fromEntries([...known].slice(-LIMITS.importsRemembered)));
}
