/** Proposes the statements that turn stored tables into those of a schema. The service's author reviews them. */

import type { Database } from '../../platform/ports/database.js';
import { MERGED_MARK } from '../merged/stored-layout.js';
import { createdTable, textOf } from '../sql/created-tables.js';
import { meaningOf, statementsIn } from '../sql/schema.js';
import { COMMENT, piecesOf, TOKENS } from '../sql/syntax.js';

interface Column {
  readonly name: string;
  /** The canonical form of the name. */
  readonly key: string;
  /** The declaration, with the name. */
  readonly text: string;
  /** The canonical form of what follows the name. */
  readonly type: string;
}

interface Table {
  readonly name: string;
  readonly key: string;
  /** What follows the name in CREATE TABLE. */
  readonly layout: string;
  readonly columns: readonly Column[];
  /** The canonical form of the table's constraints and options. */
  readonly rest: string;
  readonly isMerged: boolean;
}

/** Returns the statements, each on one line. A single name that is replaced by another counts as renamed. Throws if a rename is ambiguous. */
export function proposeMigration(db: Database, schema: string): string[] {
  const stored = db.all<{ sql: string }>(
    "SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL AND tbl_name NOT GLOB 'hearsay_*' AND tbl_name NOT GLOB 'sqlite_*'",
  );
  const there = stored.map(({ sql }) => onOneLine(sql));
  const wanted = statementsIn(schema).map(onOneLine);
  const [before, after] = [there.flatMap(tableOf), wanted.flatMap(tableOf)];
  const [dropped, added] = [without(before, after), without(after, before)];
  const renamed = onlyPair(dropped, added, ({ layout }) => meaningOf(layout));
  const changes = after.flatMap((table) => {
    const old = before.find(({ key }) => key === table.key);
    if (old === undefined || meaningOf(old.layout) === meaningOf(table.layout)) return [];
    const statements = alterations(old, table);
    return [
      { key: table.key, isRebuilt: statements === null, all: statements ?? rebuild(old, table) },
    ];
  });

  const [oldIndexes, newIndexes] = [there.flatMap(indexOf), wanted.flatMap(indexOf)];
  const isRebuilt = (table: string): boolean =>
    changes.some((change) => change.isRebuilt && change.key === table);
  const keptIndexes = oldIndexes.filter(({ table }) => !isRebuilt(table));
  return [
    ...without(oldIndexes, newIndexes).map(({ name }) => `DROP INDEX ${name}`),
    ...(renamed === null
      ? [
          ...dropped.map(({ name }) => `DROP TABLE ${name}`),
          ...added.flatMap(({ name, layout, isMerged }) =>
            isMerged ? [] : [`CREATE TABLE ${name} ${layout}`],
          ),
        ]
      : [`ALTER TABLE ${renamed.from.name} RENAME TO ${renamed.to.name}`]),
    ...changes.flatMap(({ all }) => all),
    ...without(newIndexes, keptIndexes).map(({ text }) => text),
  ];
}

/** Formats statements as one JavaScript string. */
export function migrationLiteral(statements: readonly string[]): string {
  const sql = statements.join('; ');
  return /['\\\p{Control}]/u.test(sql) ? JSON.stringify(sql) : `'${sql}'`;
}

/** Returns a further line for the error, or ''. A rename with a further change looks like a dropped and an added name. */
export const dropWarning = (statements: readonly string[]): string =>
  statements.some((statement) => /^DROP TABLE | DROP COLUMN /.test(statement))
    ? '\n  A dropped column or table loses its data. If you renamed it, use ALTER TABLE … RENAME instead.'
    : '';

/** Returns null if ALTER TABLE cannot make the change. */
function alterations(old: Table, table: Table): string[] | null {
  const alter = `ALTER TABLE ${table.name}`;
  const [dropped, added] = [
    without(old.columns, table.columns),
    without(table.columns, old.columns),
  ];
  const renamed = renamedColumn(old, table);
  if (old.isMerged || table.isMerged) {
    // New columns of a merged table need no SQL.
    return renamed === null
      ? dropped.map(({ name }) => `${alter} DROP COLUMN ${name}`)
      : [`${alter} RENAME COLUMN ${renamed.from.name} TO ${renamed.to.name}`];
  }
  const isAppended = old.columns.every(
    ({ key, type }, at) => key === table.columns[at]?.key && type === table.columns[at].type,
  );
  const canAdd = (column: Column): boolean =>
    !isRequired(column) && !/\b(?:primary|unique|stored)\b|\bdefault \(/.test(column.type);
  if (!isAppended || old.rest !== table.rest || !added.every(canAdd)) return null;
  return added.map(({ text }) => `${alter} ADD COLUMN ${text}`);
}

/** Copies the rows into a new table. A new required column gets 0 or an empty text. */
function rebuild(old: Table, table: Table): string[] {
  const renamed = renamedColumn(old, table);
  const copies = table.columns.flatMap((column) => {
    if (/\bas \(/.test(column.type)) return [];
    const source = column === renamed?.to ? renamed.from : old.columns.find(hasKeyOf(column));
    if (source !== undefined) return [{ to: column.name, from: source.name }];
    const filler = /^(?:int|real|num|bigint|float|double|bool)/.test(column.type) ? '0' : "''";
    return isRequired(column) ? [{ to: column.name, from: filler }] : [];
  });
  const [targets, sources] = [copies.map(({ to }) => to), copies.map(({ from }) => from)];
  const helper = `${table.name.replace(/\W/g, '')}_rebuilt`;
  return [
    `CREATE TABLE ${helper} ${table.layout}`,
    `INSERT INTO ${helper} (${targets.join(', ')}) SELECT ${sources.join(', ')} FROM ${table.name}`,
    `DROP TABLE ${table.name}`,
    `ALTER TABLE ${helper} RENAME TO ${table.name}`,
  ];
}

const isRequired = ({ type }: Column): boolean =>
  /\bnot null\b|\bprimary key\b/.test(type) && !/\bdefault\b/.test(type);

const renamedColumn = ({ columns: before }: Table, { columns: after }: Table) =>
  onlyPair(without(before, after), without(after, before), ({ type }) => type);

/** Returns the one dropped and the one added item, if they differ only in their names. Throws if several may be renamed. */
function onlyPair<Item extends { readonly name: string }>(
  dropped: readonly Item[],
  added: readonly Item[],
  shapeOf: (item: Item) => string,
): { readonly from: Item; readonly to: Item } | null {
  const doubtful = dropped.filter((item) => added.map(shapeOf).includes(shapeOf(item)));
  const [[from], [to]] = [doubtful, added];
  if (from === undefined || to === undefined) return null;
  if (dropped.length === 1 && added.length === 1) return { from, to };
  const names = doubtful.map(({ name }) => name).join(', ');
  throw new Error(
    `hearsay cannot tell whether you have renamed or dropped ${names}: write ALTER TABLE … RENAME to keep the data, or DROP`,
  );
}

interface Keyed {
  readonly key: string;
}

const hasKeyOf = (one: Keyed) => (other: Keyed) => one.key === other.key;

const without = <Item extends Keyed>(items: readonly Item[], others: readonly Keyed[]): Item[] =>
  items.filter((item) => !others.some(hasKeyOf(item)));

/** Replaces comments and white space by single spaces, except within quotes. */
function onOneLine(sql: string): string {
  const tokens = [...sql.matchAll(TOKENS)].filter(([token]) => !COMMENT.test(token));
  const ends = new Set(tokens.map(({ 0: token, index }) => index + token.length));
  return tokens
    .map(({ 0: token, index }) => (ends.has(index) ? token : ` ${token}`))
    .join('')
    .trim();
}

function indexOf(text: string): { name: string; key: string; table: string; text: string }[] {
  const pieces = piecesOf(text);
  if (pieces[1]?.word !== 'unique') return [];
  const on = pieces.findIndex(({ word }) => word === 'on');
  const textAt = (at: number): string => textOf(text, pieces.slice(at, at + 1));
  return [{ name: textAt(on - 1), key: meaningOf(text), table: meaningOf(textAt(on + 1)), text }];
}

function tableOf(text: string): Table[] {
  const table = createdTable(text);
  if (table === null) return [];
  const { name: key, writtenName, layout, constraints, options } = table;
  const columns = table.columns.map((column): Column => {
    const name = textOf(text, column.slice(0, 1));
    const type = meaningOf(textOf(text, column.slice(1)));
    return { name, key: meaningOf(name), text: textOf(text, column), type };
  });
  const rest = meaningOf([...constraints, options].map((each) => textOf(text, each)).join(','));
  const isMerged = layout.includes(MERGED_MARK);
  return [{ name: writtenName, key, layout, columns, rest, isMerged }];
}
