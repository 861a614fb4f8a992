/** Copies the rows that have one value in one column, such as a tenant's rows, into a new database. */

import type { ByteSource } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { quoted, RESERVED_PREFIX } from '../../engine/sql/index.js';
import { openScratchDatabase } from '../../engine/sqlite/index.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { inDatabase, tablesIn } from '../cli/backups.js';
import type { DiskTransfer } from '../cli/transfer.js';

export interface Selection {
  readonly column: string;
  readonly value: string;
}

export interface SelectedRows {
  /** Has every table of the service, and is readable until the transfer ends. */
  readonly database: ByteSource;
  readonly lines: readonly string[];
}

/** Throws HearsayError INVALID if no row is selected, because a typo must not pass for an empty tenant. */
export async function selectRows(
  image: ByteSource,
  selection: Selection,
  transfer: DiskTransfer,
): Promise<SelectedRows> {
  const { database: copy, release } = await openScratchDatabase(transfer.folder);
  transfer.onEnd(release);
  try {
    const lines = await inDatabase(image, transfer.progressOf('selecting'), (state) =>
      copyTables(state, copy, selection),
    );
    return { database: copy.fileView(), lines };
  } finally {
    copy.close();
  }
}

const columnsOf = (state: StateDatabase, table: string): string[] =>
  state
    .all<{ name: string }>('SELECT name FROM pragma_table_info(?)', [table])
    .map(({ name }) => name);

function copyTables(state: StateDatabase, copy: StateDatabase, selection: Selection): string[] {
  const { column, value } = selection;
  const tables = tablesIn(state).filter((name) => !RESERVED_PREFIX.test(name));
  const selectable = tables.filter((table) =>
    columnsOf(state, table).some((name) => name.toLowerCase() === column.toLowerCase()),
  );
  if (selectable.length === 0) {
    const choice = alternatives(column, [...new Set(tables.flatMap((t) => columnsOf(state, t)))]);
    throw new HearsayError('INVALID', `no table has a column ${show(column)}; ${choice}`);
  }
  copy.begin();
  for (const table of tables)
    copy.exec(String(state.get('SELECT sql FROM sqlite_schema WHERE name = ?', [table])?.['sql']));
  const counts = selectable.map((table) => copyRows(state, copy, table, selection));
  if (counts.every((count) => count === 0))
    throw new HearsayError('INVALID', `no row has ${column} ${show(value)}: check that value`);
  const others = tables.filter((table) => !selectable.includes(table));
  return [
    `rows ${selectable.map((table, at) => `${table} ${counts[at]}`).join(', ')}`,
    ...(others.length === 0 ? [] : [`left empty, for lack of ${column}: ${others.join(', ')}`]),
  ];
}

/** SQLite converts the value by the column's type, and an integer beyond 2^53 back from its text. */
function copyRows(
  state: StateDatabase,
  copy: StateDatabase,
  table: string,
  { column, value }: Selection,
): number {
  const names = columnsOf(state, table).map(quoted);
  const select = `SELECT ${names.join()} FROM ${quoted(table)} WHERE ${quoted(column)} = '${value.replaceAll("'", "''")}'`;
  const insert = `INSERT INTO ${quoted(table)} (${names.join()}) VALUES (${names.map(() => '?').join()})`;
  let count = 0;
  for (const row of state.walkExactly(select))
    count += copy.run(
      insert,
      row.map((each) => (typeof each === 'bigint' ? String(each) : each)),
    );
  return count;
}
