/** Defines the update behind `hearsay import`. It is an ordinary forced update, so replicas replay only its writes (rule N21). */

import { z } from 'zod';
import { isPlainObject } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import { IMPORT, type ImportArguments, type ImportResult } from '../../base/import-update.js';
import { type Refusal, refuse } from '../../base/refusal.js';
import { show } from '../../base/text/phrases.js';
import type { Database } from '../../platform/ports/database.js';
import type { Update } from '../contract/contract.js';
import { type Column, columnOf } from '../merged/column.js';
import type { Fields, MergedTable } from '../merged/table.js';
import type { TableWriter } from '../merged/table-writer.js';
import type { MergedTables } from '../merged/tables.js';

const AMOUNT = z.int().optional();

/** Returns the key, the other columns and the counters of a table, each with the schema of an imported value. */
export const importedColumnsOf = ({ name, key, columns, description }: MergedTable): Column[] => [
  ...key,
  ...columns,
  ...description.columns.flatMap((each) =>
    each.kind === 'counter' ? columnOf(name, each, AMOUNT) : [],
  ),
];

export const importUpdateOf = (tables: MergedTables): Update =>
  ({
    about: IMPORT.about,
    ordering: 'forced',
    administrator: true,
    anonymous: true,
    // The tables' own schemas check the rows, and only at the primary.
    args: z.object({ tables: z.array(z.object({ name: z.string(), rows: z.array(z.unknown()) })) }),
    apply(db: Database & TableWriter, args: ImportArguments): ImportResult | Refusal {
      try {
        return addMissingRows(db, tables, args);
      } catch (error) {
        // A wrong row is the sender's mistake, and no fault of the service.
        if (error instanceof WrongRow) return refuse(error.message);
        throw error;
      }
    },
  }) as unknown as Update;

class WrongRow extends Error {}

function addMissingRows(
  db: Database & TableWriter,
  tables: MergedTables,
  args: ImportArguments,
): ImportResult {
  const met = new Set<string>();
  // All reads come first, so that the trial need not run the writes.
  const missing = args.tables.map(({ name, rows }) => {
    const table = tables.get(name);
    if (table === undefined) throw new WrongRow(`the primary's build has no table ${show(name)}`);
    const isMissing = (row: unknown): row is Fields => {
      if (!isPlainObject(row)) throw new WrongRow(`a row must be an object, not ${show(row)}`);
      const key = checking(() => table.keyOf(row));
      const { size } = met;
      return met.add(name + JSON.stringify(key)).size > size && !table.has(db, key);
    };
    return { table, rows: rows.filter(isMissing) };
  });
  for (const { table, rows } of missing) checking(() => addRows(db, table, rows));
  return { added: missing.map(({ rows }) => rows.length) };
}

function checking<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw error instanceof InvariantError ? new WrongRow(error.message) : error;
  }
}

function addRows(db: TableWriter, table: MergedTable, rows: readonly Fields[]): void {
  const { name, key, mayCount } = table;
  for (const fields of rows) {
    const [row, counts] = mayCount ? table.withoutCounts(fields) : [fields, {}];
    // Unlike a put, this never overwrites a row that a cut-off site has created earlier.
    db.ensure(name, row);
    if (Object.values(counts).every((count) => count === 0)) continue;
    db.add(name, Object.fromEntries(key.map((each) => [each.name, row[each.name]])), counts);
  }
}
