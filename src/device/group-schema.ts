/** The tables of a device's database. They have exactly the page's columns, whatever the cluster has (rule A44). */

import { digestOf } from '../base/digest.js';
import type { ScopeLayout } from '../base/rows/rows-query.js';
import {
  type DatetimeTable,
  datetimeTablesOf,
  indexesOf,
  KINDS,
  listOf,
  type MergedTable,
  type Scope,
  type ScopeTable,
} from '../engine/for-devices.js';

/** Keeps the values for which the page has no column or table, because another build may need them. */
export const UNKNOWN_VALUES = 'hearsay_unknown';

/** Describes an image, so that a page with another schema can read its rows. */
export interface ImageSchema {
  readonly sqlDigest: string;
  readonly scopes: Readonly<Record<string, ScopeLayout['tables']>>;
}

export class GroupSchema {
  readonly tables = new Map<string, MergedTable>();
  /** Without the columns of the scopes, which name the held rows by their text. */
  readonly datetimeTables: DatetimeTable[] = [];
  readonly sql: string;
  /** An `ImageSchema` as JSON. */
  readonly text: string;

  /** The tables of `unheld` stay empty. They let a query run if its list of some scope is empty. */
  constructor(held: readonly Scope[], unheld: readonly Scope[]) {
    const statements = [
      `CREATE TABLE ${UNKNOWN_VALUES} (key TEXT PRIMARY KEY, fields TEXT NOT NULL) WITHOUT ROWID`,
    ];
    for (const { by, tables } of [...narrowestFirst(held), ...narrowestFirst(unheld)])
      for (const scoped of tables.filter(({ table }) => !this.tables.has(table.name))) {
        this.tables.set(scoped.table.name, scoped.table);
        this.datetimeTables.push(...datetimeTablesOf([scoped.table], by));
        statements.push(...statementsOf(scoped, by));
      }
    this.sql = statements.join(';\n');
    const scopes = Object.fromEntries(held.map(({ name, layout }) => [name, layout.tables]));
    this.text = JSON.stringify({ sqlDigest: digestOf(this.sql), scopes } satisfies ImageSchema);
  }
}

const narrowestFirst = (scopes: readonly Scope[]): Scope[] =>
  scopes.toSorted((one, other) => other.by.length - one.by.length);

/**
 * Each index begins with the scope's columns, so that every plan shows which scope a statement reads (rule A43). No column
 * is NOT NULL, because another version may allow null or lack the column.
 */
function statementsOf({ table, layout }: ScopeTable, by: readonly string[]): string[] {
  const { name, columns } = table.description;
  const declarations = [
    ...columns.map((column) => `"${column.name}" ${KINDS[column.kind].typeOnDevice(column.type)}`),
    `PRIMARY KEY (${listOf(Object.keys(layout.key))})`,
  ];
  return [
    `CREATE TABLE "${name}" (${declarations.join(', ')}) WITHOUT ROWID`,
    ...indexesOf(table.description, by),
  ];
}
