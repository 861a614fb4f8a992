/** All merged tables of a service, and the methods by which its updates write them. */

import { assert, InvariantError } from '../../base/assert.js';
import type { Schema } from '../contract/contract.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { tablesMadeBy } from '../sql/schema.js';
import type { EditOptions, TableDefinitions } from './definition.js';
import { NEEDS_ORDER } from './definition-check.js';
import { describeTable } from './description.js';
import { NameHistory } from './name-history.js';
import { type Fields, MergedTable, type RowKey } from './table.js';
import type { MergedWrite } from './write.js';

export type MergedTables = ReadonlyMap<string, MergedTable>;

/** Throws InvariantError for a malformed table, or if the hand-written `schema` constrains a merged table. */
export function mergedTablesOf(
  definitions: TableDefinitions,
  schema: Schema,
  history = new NameHistory(),
): MergedTables {
  const statements = tablesMadeBy(`${schema.causal ?? ''}\n;${schema.forced ?? ''}`).tables;
  const tables = new Map<string, MergedTable>();
  for (const [name, definition] of Object.entries(definitions)) {
    const description = describeTable(name, definition, history);
    tables.set(name, new MergedTable(description, { ...definition.key, ...definition.columns }));
    const constraint = new RegExp(`(?:^create unique index \\S+ on| references) ${name} `, 'i');
    assert(
      !statements.some((statement) => constraint.test(statement)),
      `the merged table ${name} cannot have a unique index or be the parent of a foreign key: ${NEEDS_ORDER}`,
    );
  }
  return tables;
}

/** Implements the methods of MergedDatabase for one update. Each validates all its input, and passes one write on. */
export class TableWriter {
  readonly #tables: MergedTables;
  readonly #onWrite: (write: MergedWrite) => void;

  constructor(tables: MergedTables, onWrite: (write: MergedWrite) => void) {
    this.#tables = tables;
    this.#onWrite = onWrite;
  }

  put(name: string, row: Fields): void {
    this.#writeRow('put', name, row);
  }

  ensure(name: string, row: Fields): void {
    this.#writeRow('ensure', name, row);
  }

  patch(name: string, key: Fields, given: Fields, options?: EditOptions): void {
    const table = this.#table(name);
    const changes = table.changesOf(given);
    this.#onWrite({
      method: 'patch',
      table,
      key: wholeKeyOf(table, key),
      changes,
      ifMissing: options?.ifMissing,
    });
  }

  add(name: string, key: Fields, amounts: Fields, options?: EditOptions): void {
    const table = this.#table(name);
    const changes = table.amountsOf(amounts);
    this.#onWrite({
      method: 'add',
      table,
      key: wholeKeyOf(table, key),
      changes,
      ifMissing: options?.ifMissing,
    });
  }

  remove(name: string, key: Fields): void {
    const table = this.#table(name);
    this.#onWrite({ method: 'remove', table, key: wholeKeyOf(table, key) });
  }

  removeAll(name: string, fields: Fields): void {
    const table = this.#table(name);
    this.#onWrite({ method: 'removeAll', table, key: table.prefixOf(fields) });
  }

  #writeRow(method: 'put' | 'ensure', name: string, fields: Fields): void {
    const table = this.#table(name);
    table.expectFields(method, fields);
    const values = table.columns.map((column) => column.parse(fields[column.name]));
    this.#onWrite({ method, table, key: table.keyOf(fields), values });
  }

  #table(name: string): MergedTable {
    const table = this.#tables.get(name);
    if (table !== undefined) return table;
    const choice = alternatives(name, [...this.#tables.keys()]);
    throw new InvariantError(`there is no merged table ${show(name)}; ${choice}`);
  }
}

function wholeKeyOf(table: MergedTable, key: Fields): RowKey {
  table.expectFields('key', key);
  return table.keyOf(key);
}
