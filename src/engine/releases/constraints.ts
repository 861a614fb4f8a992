/** Finds the constraints that a migration has added to hand-written tables. */

import type { Database } from '../../platform/ports/database.js';
import { isMerged } from './merged-migration.js';
import { meaningOf, tokensOf } from '../sql/schema.js';
import { catalogOf, type StoredTable } from '../sql/statement-effects.js';

interface ConstrainedTable extends StoredTable {
  readonly root: string;
  readonly constraints: readonly string[];
}

const KEYS = `
  SELECT 'UNIQUE ( ' || (SELECT group_concat(lower(ifnull(name, '…')) || iif(coll = 'BINARY', '', ' ' || lower(coll)), ' , ')
      FROM pragma_index_xinfo(list.name) WHERE key) || ' )' || iif(partial, ' WHERE …', '') AS text
    FROM pragma_index_list(?1) AS list WHERE "unique"
  UNION ALL SELECT 'FOREIGN KEY ( ' || lower("from") || ' )' FROM pragma_foreign_key_list(?1)`;

/** A key that is the row id has no index, and is not listed as required. */
const ROW_ID = `SELECT lower(name) AS name FROM pragma_table_info(?1)
  WHERE pk AND NOT EXISTS (SELECT 1 FROM pragma_index_list(?1) WHERE origin = 'pk')`;

export const constraintsIn = (db: Database): ConstrainedTable[] =>
  [...catalogOf(db)]
    .filter(([, table]) => !isMerged(table) && !/^(?:hearsay|sqlite)_/.test(table.name))
    .map(([root, table]) => {
      const keys = db.all<{ text: string }>(KEYS, [table.name]).map(({ text }) => text);
      const rowId = db.get<{ name: string }>(ROW_ID, [table.name])?.name;
      if (rowId !== undefined) keys.push(`UNIQUE ( ${rowId} )`);
      const columns = table.columns.map((column) =>
        column.name === rowId ? { ...column, isNotNull: 1 } : column,
      );
      return { ...table, columns, root, constraints: [...keys, ...checksIn(table.sql)] };
    });

/** No pragma lists the checks. */
function checksIn(sql: string): string[] {
  const tokens = tokensOf(meaningOf(sql));
  return tokens.flatMap((token, start) => {
    if (token !== 'check' || tokens[start + 1] !== '(') return [];
    const rest = tokens.slice(start + 1);
    let depth = 0;
    const end = rest.findIndex(
      (each) => (depth += Number(each === '(') - Number(each === ')')) === 0,
    );
    return `CHECK ${rest.slice(0, end + 1).join(' ')}`;
  });
}

/** Describes each new constraint of a table that existed before. */
export function addedConstraints(
  before: readonly ConstrainedTable[],
  after: readonly ConstrainedTable[],
): string[] {
  return after.flatMap((table) => {
    // A rename keeps the root page, but a new table may also get the page of a dropped table.
    const old =
      before.find(({ name }) => name.toLowerCase() === table.name.toLowerCase()) ??
      before.find(
        (each) => each.root === table.root && each.columns.every(({ name }) => has(table, name)),
      );
    const added = old === undefined ? [] : addedTo(table, old);
    return added.map((text) => `${text.replace(/(?<=\() | (?=[),])/g, '')} on ${table.name}`);
  });
}

const has = ({ columns }: StoredTable, column: string): boolean =>
  columns.some(({ name }) => name === column);

function addedTo(table: ConstrainedTable, old: ConstrainedTable): string[] {
  const withoutRenamed = (text: string): string =>
    text.replace(/\S+/g, (word) => (has(old, word) === has(table, word) ? word : '?'));
  const known = old.constraints.map(withoutRenamed);
  const added = table.constraints.filter((text) => {
    const index = known.indexOf(withoutRenamed(text));
    if (index >= 0) known.splice(index, 1);
    return index < 0;
  });
  const required = table.columns.filter(({ name, isNotNull }) =>
    old.columns.some((column) => column.name === name && column.isNotNull < isNotNull),
  );
  return [...added, ...required.map(({ name }) => `NOT NULL (${name})`)];
}
