/**
 * Counts the rows and bytes that statements add to the tables, with temporary triggers. The number of pages would not
 * do: most small inserts need no new page, and some deletes split one.
 */

import type { Database, Growth } from '../../platform/ports/database.js';
import { PREFIX_TOMBSTONE, RECENT_WRITES } from '../merged/recent-writes.js';
import type { SqlConnection } from './sql-connection.js';
import { isWordIndexTable } from '../merged/search/index-tables.js';

const COUNT = 'hearsay_count_growth';
const COUNT_PREFIX = 'hearsay_count_prefix';

const COLUMNS = `
  SELECT tables.name AS tableName, json_group_array(columns.name) AS columnNames
  FROM pragma_table_list AS tables, pragma_table_info(tables.name) AS columns
  WHERE tables.schema = 'main' AND tables.type = 'table' AND tables.name NOT GLOB 'sqlite_*'
  GROUP BY tables.name`;

export class GrowthMeter {
  readonly #connection: SqlConnection;
  readonly #triggers: string[] = [];
  #rows = 0;
  #bytes = 0;
  #deletedRows = 0;
  #prefixBytes = 0;

  /** Installs the triggers. No transaction may be open, since a rollback would remove them. */
  constructor(connection: SqlConnection, database: Database) {
    this.#connection = connection;
    connection.create_function(COUNT, (rows, bytes) => {
      this.#rows += rows;
      this.#bytes += bytes;
      if (rows < 0) this.#deletedRows++;
    });
    connection.create_function(COUNT_PREFIX, (_rows, bytes) => void (this.#prefixBytes += bytes));
    const tables = database.all<{ tableName: string; columnNames: string }>(COLUMNS);
    for (const { tableName, columnNames } of tables) {
      // The note of a removed row must not count as growth.
      if (isWordIndexTable(tableName)) continue;
      const columns = JSON.parse(columnNames) as string[];
      const [added, removed] = [sizeOf('new', columns), sizeOf('old', columns)];
      const newRow = `${COUNT}(1, ${added})`;
      const newEntry = `iif(new.kind = '${PREFIX_TOMBSTONE}', ${COUNT_PREFIX}(1, ${added}), ${newRow})`;
      this.#call('INSERT', tableName, tableName === RECENT_WRITES ? newEntry : newRow);
      this.#call('UPDATE', tableName, `${COUNT}(0, ${added} - ${removed})`);
      this.#call('DELETE', tableName, `${COUNT}(-1, -${removed})`);
    }
    // Otherwise REPLACE deletes rows without firing triggers.
    connection.exec('PRAGMA recursive_triggers = ON');
  }

  measure(work: () => void): Growth {
    this.#rows = 0;
    this.#bytes = 0;
    this.#deletedRows = 0;
    this.#prefixBytes = 0;
    work();
    const growth = { rows: this.#rows, bytes: this.#bytes, deletedRows: this.#deletedRows };
    return this.#prefixBytes === 0 ? growth : { ...growth, prefixBytes: this.#prefixBytes };
  }

  /** Removes the triggers. No transaction may be open. */
  remove(): void {
    const drops = this.#triggers.map((name) => `DROP TRIGGER temp.${name};`);
    this.#connection.exec(`${drops.join('')} PRAGMA recursive_triggers = OFF`);
  }

  #call(event: string, table: string, counter: string): void {
    const name = `hearsay_growth_${this.#triggers.length}`;
    this.#connection.exec(
      `CREATE TEMP TRIGGER ${name} AFTER ${event} ON main.${quoted(table)}
       BEGIN SELECT ${counter}; END`,
    );
    this.#triggers.push(name);
  }
}

/** SQL for the size of a row. All numbers count alike, so that a counter does not grow. */
function sizeOf(row: 'old' | 'new', columns: readonly string[]): string {
  const sizes = columns.map((column) => {
    const value = `${row}.${quoted(column)}`;
    return `iif(typeof(${value}) IN ('text', 'blob'), octet_length(${value}), 0) + 1`;
  });
  return `(${sizes.join(' + ')})`;
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
