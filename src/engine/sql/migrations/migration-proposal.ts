/** Proposes the statements that turn stored tables into those of a schema. The service's author reviews them. */

import type { Database } from '../../../platform/ports/database.js';
import { MERGED_MARK } from '../../merged/table.js';
import { meaningOf, statementsIn } from '../schema.js';

const QUOTED = String.raw`'(?:[^']|'')*'|"(?:[^"]|"")*"|\x60[^\x60]*\x60|\[[^\]]*\]`;
const QUOTED_OR_SPACE = new RegExp(String.raw`(${QUOTED})|(?:\s|--[^\n]*|/\*[^]*?\*/)+`, 'g');
const PUNCTUATION = new RegExp(`${QUOTED}|[(),]`, 'g');
const NAME = String.raw`${QUOTED}|[^\s(]+`;
const FIRST_NAME = new RegExp(`^(?:${NAME})`);
const TABLE = new RegExp(`^CREATE TABLE (?:IF NOT EXISTS )?(${NAME}) ?(\\(.*)`, 'is');
const INDEX = new RegExp(`^CREATE UNIQUE INDEX (?:IF NOT EXISTS )?(${NAME}) ON (${NAME})`, 'i');
const CONSTRAINT = /^(?:constraint|primary|unique|check|foreign)\b/i;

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

/** Returns the statements, each on one line. A single name that is replaced by another counts as renamed. */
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

/** Returns the one dropped and the one added item, if they differ only in their names. */
function onlyPair<Item>(
  [from, ...moreDropped]: readonly Item[],
  [to, ...moreAdded]: readonly Item[],
  shapeOf: (item: Item) => string,
): { readonly from: Item; readonly to: Item } | null {
  if (from === undefined || to === undefined || moreDropped.length + moreAdded.length > 0)
    return null;
  return shapeOf(from) === shapeOf(to) ? { from, to } : null;
}

interface Keyed {
  readonly key: string;
}

const hasKeyOf = (one: Keyed) => (other: Keyed) => one.key === other.key;

const without = <Item extends Keyed>(items: readonly Item[], others: readonly Keyed[]): Item[] =>
  items.filter((item) => !others.some(hasKeyOf(item)));

const onOneLine = (sql: string): string =>
  sql.replace(QUOTED_OR_SPACE, (_, quoted?: string) => quoted ?? ' ').trim();

function indexOf(text: string): { name: string; key: string; table: string; text: string }[] {
  const [, name, table = ''] = INDEX.exec(text) ?? [];
  return name === undefined ? [] : [{ name, key: meaningOf(text), table: meaningOf(table), text }];
}

function tableOf(text: string): Table[] {
  const [, name, layout = ''] = TABLE.exec(text) ?? [];
  if (name === undefined) return [];
  const { items, options } = split(layout);
  const columns = items
    .filter((item) => !CONSTRAINT.test(item))
    .map((item): Column => {
      const [column = ''] = FIRST_NAME.exec(item) ?? [];
      const type = meaningOf(item.slice(column.length));
      return { name: column, key: meaningOf(column), text: item, type };
    });
  const rest = meaningOf([...items.slice(columns.length), options].join(','));
  const isMerged = layout.includes(MERGED_MARK);
  return [{ name, key: meaningOf(name), layout, columns, rest, isMerged }];
}

/** Splits `(a, b (c, d)) options` at the outer commas. */
function split(layout: string): { readonly items: string[]; readonly options: string } {
  const items: string[] = [];
  let [depth, begin] = [0, 1];
  for (const { 0: token, index } of layout.matchAll(PUNCTUATION)) {
    if (token === '(') depth++;
    else if (token === ')') depth--;
    if (depth > 0 && !(depth === 1 && token === ',')) continue;
    items.push(layout.slice(begin, index).trim());
    begin = index + 1;
    if (depth === 0) break;
  }
  return { items, options: layout.slice(begin) };
}
