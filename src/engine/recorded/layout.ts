/** Describes which writes a version of a service can store. Signatures carry the description (rule N4). */

/// <reference lib="es2024.string" />

import * as z from 'zod';
import type { SqlValue } from '../../platform/ports/database.js';
import { COUNTER_TYPE, type MergedTable } from '../merged/table.js';
import type { MergedTables } from '../merged/tables.js';
import { RESERVED_PREFIX } from '../sql/schema.js';
import type { LoggedWrite } from './format.js';
import type { Identities } from './identities.js';

const TABLE_LAYOUT = z.object({
  /** The SQL type of each key column. */
  key: z.array(z.string()),
  columns: z.record(z.string(), z.object({ type: z.string(), isNullable: z.boolean() })),
  /** The columns that have no constant default, and cannot be null. */
  required: z.array(z.string()),
  prefixLengths: z.array(z.int()).readonly(),
});

/** All names are identities. */
export const WRITE_LAYOUT = z.object({
  tables: z.record(z.string(), TABLE_LAYOUT),
  dropped: z.array(z.string()),
});

type TableLayout = z.output<typeof TABLE_LAYOUT>;
export type WriteLayout = z.output<typeof WRITE_LAYOUT>;

export function writeLayoutOf(tables: MergedTables, identities: Identities): WriteLayout {
  const layouts = [...tables.values()].map(
    (table) => [identities.ofTable(table.name), layoutOf(table, identities)] as const,
  );
  return { tables: Object.fromEntries(layouts), dropped: identities.dropped };
}

function layoutOf(table: MergedTable, identities: Identities): TableLayout {
  const counters = table.counters.map((name) => ({ name, type: COUNTER_TYPE, isNullable: false }));
  const columns = [...table.columns, ...counters].map(
    ({ name, type, isNullable }) =>
      [identities.ofColumn(table.name, name), { type, isNullable }] as const,
  );
  return {
    key: table.key.map(({ type }) => type),
    columns: Object.fromEntries(columns),
    required: table.columns
      .filter(({ valueIfUnwritten }) => valueIfUnwritten === undefined)
      .map(({ name }) => identities.ofColumn(table.name, name)),
    prefixLengths: table.prefixLengths,
  };
}

/**
 * Names the first part of the writes that a layout cannot store, such as `the column sales.seller`, or returns null.
 * A build that `keepsSpare` also stores what a later version may have added (rule N14).
 */
export function unstorableIn(
  layout: WriteLayout,
  writes: readonly LoggedWrite[],
  keepsSpare: boolean,
): string | null {
  for (const write of writes) {
    const part = unstorablePart(layout, write, keepsSpare);
    if (part !== null) return part;
  }
  return null;
}

const valueIn = (table: string, column: string): string => `this value of ${table}.${column}`;

/** Returns what `unstorableIn` reports for a wrong computed default, which zod does not validate. */
export const computedValuesOf = (tables: MergedTables, identities: Identities): string[] =>
  [...tables.values()].flatMap(({ name, columns }) =>
    columns
      .filter(({ hasComputedDefault }) => hasComputedDefault)
      .map((column) => valueIn(identities.ofTable(name), identities.ofColumn(name, column.name))),
  );

const IDENTITY = /^[a-z][a-z\d_]*'*$/;

/** Each length of a removed prefix adds a term to one SQL statement. */
const SPARE_KEY_LENGTH = 64;

const isScalar = (value: SqlValue): boolean =>
  isOf(typeof value === 'number' ? 'REAL' : 'TEXT', value);

function isSpareValue({ method, values }: LoggedWrite, name: string): boolean {
  const value = values[name] as SqlValue;
  return (
    IDENTITY.test(name) &&
    (method === 'add' ? isOf(COUNTER_TYPE, value) : value === null || isScalar(value))
  );
}

const isSpareRow = (write: LoggedWrite): boolean =>
  IDENTITY.test(write.table) &&
  !RESERVED_PREFIX.test(write.table) &&
  !(write.table in Object.prototype) &&
  (write.key.length > 0 || write.method === 'removeAll') &&
  write.key.length <= SPARE_KEY_LENGTH &&
  write.key.every(isScalar) &&
  Object.keys(write.values).every((name) => isSpareValue(write, name));

const hasCounter = ({ columns }: TableLayout): boolean =>
  Object.values(columns).some(({ type }) => type === COUNTER_TYPE);

function unstorablePart(
  { tables, dropped }: WriteLayout,
  write: LoggedWrite,
  keepsSpare: boolean,
): string | null {
  const { method, table, key, values } = write;
  if (!Object.hasOwn(tables, table))
    return dropped.includes(table) || (keepsSpare && isSpareRow(write))
      ? null
      : `the table ${table}`;
  const layout = tables[table] as TableLayout;
  const isPrefix = keepsSpare
    ? key.length < layout.key.length
    : layout.prefixLengths.includes(key.length);
  const hasLength = method === 'removeAll' ? isPrefix : key.length === layout.key.length;
  if (!hasLength || !key.every((value, at) => isOf(layout.key[at], value)))
    return `${method} by this key of ${table}`;
  for (const name in values) {
    const column = Object.hasOwn(layout.columns, name) ? layout.columns[name] : undefined;
    if (column === undefined) {
      if (dropped.includes(`${table}.${name}`)) continue;
      if (keepsSpare && isSpareValue(write, name) && (method !== 'add' || hasCounter(layout)))
        continue;
      return `the column ${table}.${name}`;
    }
    const value = values[name] as SqlValue;
    const fits = value === null ? column.isNullable : isOf(column.type, value);
    if (!fits || (column.type === COUNTER_TYPE) !== (method === 'add')) return valueIn(table, name);
  }
  if (method !== 'put' && method !== 'ensure') return null;
  const missing = layout.required.find((name) => !Object.hasOwn(values, name));
  return missing === undefined ? null : `a row without ${table}.${missing}`;
}

export function isOf(type: string | undefined, value: SqlValue): boolean {
  if (type === 'REAL') return Number.isFinite(value);
  if (type === 'INTEGER' || type === COUNTER_TYPE) return Number.isSafeInteger(value);
  return typeof value === 'string' && value.isWellFormed();
}
