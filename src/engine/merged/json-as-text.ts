/** Keeps an update from encoding JSON twice. `db.get` and `db.all` return a JSON column as text, and a write would store that as a string. */

import { assert } from '../../base/assert.js';
import type { SqlRow, SqlValue } from '../../platform/ports/database.js';
import { JSON_TEXT } from './column-kinds.js';
import type { MergedTables } from './tables.js';
import type { MergedWrite } from './write.js';

/** Under another name, a number or boolean could as well be the text of another column. */
const BEGINS_AS_JSON = /^[[{"]/;

/** The JSON texts that one `apply` has read. */
export class ReadJson {
  readonly #tables: MergedTables;
  readonly #cells: (readonly [row: SqlRow, column: string, text: string])[] = [];

  constructor(tables: MergedTables) {
    this.#tables = tables;
  }

  /** `rows` is the result of a statement that reads `tables`. */
  note(tables: readonly string[], rows: SqlRow | SqlRow[] | undefined): void {
    const names: string[] = [];
    for (const table of tables) names.push(...(this.#tables.get(table)?.jsonColumns ?? []));
    if (names.length === 0) return;
    for (const row of [rows ?? []].flat())
      for (const [column, value] of Object.entries(row))
        if (typeof value === 'string' && (names.includes(column) || BEGINS_AS_JSON.test(value)))
          this.#cells.push([row, column, value]);
  }

  /** Throws InvariantError if a write puts one of the texts into a JSON column. */
  expectParsed(writes: readonly MergedWrite[]): void {
    // A typed read decodes its rows in place.
    const undecoded = this.#cells.filter(([row, column, text]) => row[column] === text);
    if (undecoded.length === 0) return;
    const encodedTwice = new Set<unknown>(undecoded.map(([, , text]) => JSON.stringify(text)));
    for (const write of writes)
      for (const [at, { name, type }] of write.table.columns.entries())
        assert(
          type !== JSON_TEXT || !encodedTwice.has(valueIn(write, name, at)),
          `${write.table.name}.${name} would store JSON as a string: db.get and db.all return a JSON column as text, ` +
            'so call JSON.parse, or use a typed read',
        );
  }
}

function valueIn(write: MergedWrite, column: string, at: number): SqlValue | undefined {
  if (write.method === 'patch') return write.changes.find(([name]) => name === column)?.[1];
  return 'values' in write ? write.values[at] : undefined;
}
