/** Turns the tables of an SQLite database into declared tables that accept all their rows. It lists each rule or meaning that they lose. */

import { callsIn, piecesOf, RESERVED_PREFIX } from '../../engine/sql/index.js';
import { rowidIn } from '../../imports/rows/names.js';
import type { OldForeignKey, OldSchema, OldTable } from './old-schema.js';
import { refinementsOf } from './planned-checks.js';
import { changeOfMeaning, type PlannedColumn, plannedColumn, typeOf } from './planned-columns.js';

export interface PlannedReference {
  readonly columns: readonly string[];
  readonly table: string;
  readonly onRemove: 'cascade' | 'refuse';
}

export interface PlannedTable {
  readonly old: OldTable;
  readonly name: string;
  readonly key: readonly PlannedColumn[];
  readonly columns: readonly PlannedColumn[];
  readonly unique: (readonly string[])[];
  readonly indexes: (readonly string[])[];
  readonly references: PlannedReference[];
  /** Differences that let no wrong row in. */
  readonly notes: string[];
  /** Rules, values and orders that the declared table lacks. */
  readonly losses: string[];
}

/** SQLite's hidden key of a table, which an import can read like a column. */
const ROW_ID = 'rowid';

export function planTables(schema: OldSchema): readonly PlannedTable[] {
  const oldNames = schema.tables.map(({ name }) => name);
  const names = validNames(oldNames, 'table');
  const tables = schema.tables.map((old, at) => withColumns(old, names[at] ?? ''));
  for (const table of tables) {
    addIndexes(table);
    for (const foreignKey of table.old.foreignKeys) addReference(table, foreignKey, tables, schema);
    addChecks(table);
    for (const { name, sql } of table.old.triggers)
      if (callsIn(piecesOf(sql)).some((call) => call.name === 'raise'))
        table.losses.push(
          `${table.old.name} has the trigger ${name}, which refuses rows: refuse them in your updates`,
        );
  }
  return tables;
}

/** Keeps each name that hearsay allows, and derives a free one from each other name. */
function validNames(oldNames: readonly string[], kind: 'table' | 'column'): string[] {
  const isValid = (name: string): boolean =>
    /^[A-Za-z]\w*$/.test(name) &&
    !(name in Object.prototype) &&
    !(kind === 'table' && RESERVED_PREFIX.test(name));
  const taken = new Set(oldNames.filter(isValid).map((name) => name.toLowerCase()));
  return oldNames.map((old) => {
    if (isValid(old)) return old;
    const letters = old.normalize('NFKD').replaceAll('ß', 'ss').replace(/\p{M}/gu, '');
    const words = letters.match(/[A-Za-z\d]+/g) ?? [];
    const stem = (isValid(words.join('_')) ? words : [kind, ...words]).join('_');
    let name = stem;
    for (let number = 2; taken.has(name.toLowerCase()); number++) name = `${stem}_${number}`;
    taken.add(name.toLowerCase());
    return name;
  });
}

function withColumns(old: OldTable, name: string): PlannedTable {
  const losses: string[] = [];
  const hasKey =
    old.key.length > 0 &&
    old.columns.every(
      (column) =>
        !old.key.includes(column.name) || (typeOf(column) !== null && !column.classes.has('null')),
    );
  const oldNames = old.columns.map((column) => column.name);
  // The space makes the name invalid, so it gets a number if a column has that name.
  const names = validNames([...oldNames, `${ROW_ID} `], 'column');
  const all = old.columns.flatMap((column, at) => {
    const isKey = hasKey && old.key.includes(column.name);
    const refers = old.foreignKeys.some(({ columns }) => columns.includes(column.name));
    const type = typeOf(column, isKey || refers);
    const change =
      type === null
        ? 'has BLOBs that are large, or stand among other values: upload them into a file column'
        : changeOfMeaning(column);
    if (change !== null) losses.push(`${old.name}.${column.name} ${change}`);
    return type === null ? [] : plannedColumn(column, names[at] ?? '', type, isKey);
  });
  const rowId: PlannedColumn = {
    ...{
      old: null,
      oldName: rowidIn(oldNames) ?? ROW_ID,
      name: names.at(-1) ?? '',
      type: 'int',
      refinements: [],
      ending: '',
    },
    notes: [
      `SQLite's rowid, because ${old.key.length === 0 ? 'the table had no primary key' : 'the primary key has nulls or mixed values'}`,
    ],
  };
  const key = hasKey
    ? old.key.flatMap((each) => all.filter(({ oldName }) => oldName === each))
    : [rowId];
  const columns = all.filter((column) => !key.includes(column));
  const table = {
    old,
    name,
    key,
    columns,
    unique: [],
    indexes: [],
    references: [],
    notes: [],
    losses,
  };
  if (!hasKey && old.key.length > 0) addList(table, old.key, true);
  return table;
}

const isSame = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

/** Returns null if one of the columns was left out. */
function columnsOf(
  { key, columns }: PlannedTable,
  oldNames: readonly string[],
): PlannedColumn[] | null {
  const found = oldNames.flatMap(
    (name) => [...columns, ...key].find(({ oldName }) => isSame(oldName, name)) ?? [],
  );
  return found.length === oldNames.length ? found : null;
}

const namesOf = (columns: readonly PlannedColumn[]): string[] => columns.map(({ name }) => name);

function addIndexes(table: PlannedTable): void {
  const { old, notes, losses } = table;
  for (const { columns, isUnique, isKey, collated, sql } of old.indexes) {
    if (columns === null && isUnique)
      losses.push(
        `${old.name} has ${sql}, but \`unique\` takes only whole columns: check that in a forced update`,
      );
    else if (columns === null) notes.push(`Left out: ${sql}`);
    else if (!isKey) addList(table, columns, isUnique);
    if (columns !== null && isUnique)
      for (const term of collated)
        losses.push(
          `${old.name}.${term} is unique, but hearsay compares exactly: store one form, as with z.string().toLowerCase()`,
        );
  }
}

function addChecks({ old, key, columns, losses }: PlannedTable): void {
  for (const check of old.checks) {
    const refinements = refinementsOf(check, old.sql, [...key, ...columns]);
    if (refinements === null)
      losses.push(`${old.name} has ${check.sql}: check that in your updates`);
    for (const { column, condition } of refinements ?? [])
      column.refinements.push(`.refine((value) => ${condition})`);
  }
}

function addList(table: PlannedTable, oldNames: readonly string[], isUnique: boolean): void {
  const columns = columnsOf(table, [...new Set(oldNames)]);
  if (columns === null)
    return void (
      isUnique &&
      table.losses.push(
        `${table.old.name} has a unique index on ${oldNames.join(', ')}, which needs all these columns`,
      )
    );
  const [names, lists] = [namesOf(columns), isUnique ? table.unique : table.indexes];
  if (![namesOf(table.key), ...lists].some((list) => list.join() === names.join()))
    lists.push(names);
}

function addReference(
  child: PlannedTable,
  { columns: own, parent: parentName, parentColumns, onDelete }: OldForeignKey,
  tables: readonly PlannedTable[],
  schema: OldSchema,
): void {
  const title = `the foreign key from ${own.join(', ')} to ${parentName}`;
  const leaveOut = (why: string): void =>
    void child.losses.push(`${child.old.name} has ${title}, but ${why}`);
  const parent = tables.find(({ old }) => isSame(old.name, parentName));
  if (parent === undefined) return leaveOut('that table is missing');
  const targets = parentColumns ?? parent.old.key;
  const oldNames = parent.key.flatMap(
    ({ oldName }) => own[targets.findIndex((name) => isSame(name, oldName))] ?? [],
  );
  if (oldNames.length !== parent.key.length || oldNames.length !== own.length)
    return leaveOut("a reference needs the parent's key");
  const columns = columnsOf(child, oldNames);
  if (columns === null || columns.some(({ type }, at) => type !== parent.key[at]?.type))
    return leaveOut('its columns have other types than that key');
  const orphans = schema.countOrphans(child.old, oldNames, parent.old);
  if (orphans > 0)
    return leaveOut(orphans === 1 ? '1 row lacks its parent' : `${orphans} rows lack their parent`);
  const onRemove = onDelete === 'CASCADE' ? 'cascade' : 'refuse';
  child.references.push({ columns: namesOf(columns), table: parent.name, onRemove });
  if (onDelete.startsWith('SET'))
    child.notes.push(`Left out: ON DELETE ${onDelete} of ${title}. Such a removal is refused.`);
}
