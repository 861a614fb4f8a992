/** All merged tables of a service, and the methods by which its updates write them. */

import { assert, InvariantError } from '../../base/assert.js';
import type { Database, StatementDatabase } from '../../platform/ports/database.js';
import type { Schema } from '../contract/contract.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { tablesMadeBy } from '../sql/schema.js';
import type { TableDefinitions } from './definition.js';
import { removePrefix, tryRemovePrefix } from './prefix.js';
import { MergedRow } from './row.js';
import { type Fields, MergedTable, NEEDS_ORDER } from './table.js';
import type { WriteSchedule } from './write-schedule.js';

export type MergedTables = ReadonlyMap<string, MergedTable>;

/** Throws InvariantError for a malformed table, or if the hand-written `schema` constrains a merged table. */
export function mergedTablesOf(definitions: TableDefinitions, schema: Schema): MergedTables {
  const statements = tablesMadeBy(`${schema.causal ?? ''}\n;${schema.forced ?? ''}`).tables;
  const tables = new Map<string, MergedTable>();
  for (const [name, definition] of Object.entries(definitions)) {
    tables.set(name, new MergedTable(name, definition));
    const constraint = new RegExp(`(?:^create unique index \\S+ on| references) ${name} `, 'i');
    assert(
      !statements.some((statement) => constraint.test(statement)),
      `the merged table ${name} cannot have a unique index or be the parent of a foreign key: ${NEEDS_ORDER}`,
    );
  }
  return tables;
}

/** What a writer learns from the database behind its guarded statements. */
type Owner = Pick<StatementDatabase, 'onMergedWrite' | 'isMeasuring'>;

/** Implements the methods of MergedDatabase for one update. Each validates all its input before it writes. */
export class TableWriter {
  readonly #tables: MergedTables;
  readonly #db: Database;
  readonly #schedule: WriteSchedule;
  readonly #owner: Owner;

  constructor(tables: MergedTables, db: Database, schedule: WriteSchedule, owner: Owner) {
    this.#tables = tables;
    this.#db = db;
    this.#schedule = schedule;
    this.#owner = owner;
  }

  put(name: string, row: Fields): void {
    this.#writeRow('put', name, row);
  }

  ensure(name: string, row: Fields): void {
    this.#writeRow('ensure', name, row);
  }

  patch(name: string, key: Fields, changes: Fields): void {
    const table = this.#table(name);
    const values = table.changesOf(changes);
    const row = this.#row(table, key);
    this.#schedule.add((stamp) => row.patch(stamp, values));
  }

  add(name: string, key: Fields, amounts: Fields): void {
    const table = this.#table(name);
    const values = table.amountsOf(amounts);
    const row = this.#row(table, key);
    this.#schedule.add((stamp) => row.add(stamp, values));
  }

  remove(name: string, key: Fields): void {
    const row = this.#row(this.#table(name), key);
    this.#schedule.add((stamp) => row.remove(stamp));
  }

  removeAll(name: string, fields: Fields): void {
    const table = this.#table(name);
    const prefix = table.prefixOf(fields);
    this.#owner.onMergedWrite?.(table.name, table.fieldsOf(prefix));
    const remove = this.#owner.isMeasuring === true ? tryRemovePrefix : removePrefix;
    this.#schedule.add((stamp) => remove(this.#db, table, prefix, stamp));
  }

  #writeRow(method: 'put' | 'ensure', name: string, fields: Fields): void {
    const table = this.#table(name);
    table.expectFields(method, fields);
    const values = table.columns.map((column) => column.parse(fields[column.name]));
    const row = this.#rowToWrite(table, fields);
    this.#schedule.add((stamp) => row[method](stamp, values));
  }

  #table(name: string): MergedTable {
    const table = this.#tables.get(name);
    if (table !== undefined) return table;
    const choice = alternatives(name, [...this.#tables.keys()]);
    throw new InvariantError(`there is no merged table ${show(name)}; ${choice}`);
  }

  #row(table: MergedTable, key: Fields): MergedRow {
    table.expectFields('key', key);
    return this.#rowToWrite(table, key);
  }

  #rowToWrite(table: MergedTable, fields: Fields): MergedRow {
    const key = table.keyOf(fields);
    this.#owner.onMergedWrite?.(table.name, table.fieldsOf(key));
    return new MergedRow(this.#db, table, key);
  }
}
