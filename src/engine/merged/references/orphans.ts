/** Finds the rows whose parent is missing (rule N20). */

import type { Database, SqlValue } from '../../../platform/ports/database.js';
import type { Reference, RowKey } from '../table.js';

/** Brackets quote the names, so that a shell can put the statement in double quotes. */
const ofChild = (names: readonly string[]): string => names.map((name) => `c.[${name}]`).join(', ');

const keyNamesOf = ({ child }: Reference): string[] => child.key.map(({ name }) => name);

function fromOrphans({ child, parent, columns }: Reference, index = ''): string {
  const filled = columns.map((name) => `c.[${name}] IS NOT NULL`).join(' AND ');
  const joined = columns
    .map((name, at) => `p.[${parent.key[at]?.name}] = c.[${name}]`)
    .join(' AND ');
  return `FROM [${child.name}] c ${index}WHERE ${filled} AND NOT EXISTS (SELECT 1 FROM [${parent.name}] p WHERE ${joined})`;
}

const fromOrphansByKey = (reference: Reference): string =>
  fromOrphans(reference, `${reference.child.byKey} `);

export const orphansSqlOf = (reference: Reference): string => `SELECT * ${fromOrphans(reference)}`;

/** Compares the child's key with the parameters. */
function keyIs(reference: Reference, operator: string): string {
  const keys = keyNamesOf(reference);
  return `AND (${ofChild(keys)}) ${operator} (${keys.map(() => '?').join(', ')})`;
}

export const isOrphan = (db: Database, reference: Reference, key: RowKey): boolean =>
  db.get(`SELECT 1 ${fromOrphansByKey(reference)} ${keyIs(reference, '=')}`, key) !== undefined;

/** Describes the first orphan and counts the others, or returns null. It reads the whole table at once. */
export function describeOrphans(db: Database, reference: Reference): string | null {
  const { child, parent, columns } = reference;
  const names = [...new Set([...keyNamesOf(reference), ...columns])];
  const first = db.get(`SELECT ${ofChild(names)} ${fromOrphans(reference)}`);
  if (first === undefined) return null;
  const count = Number(db.get(`SELECT count(*) AS n ${fromOrphans(reference)}`)?.['n']);
  const others = count === 1 ? '' : `, as do ${count - 1} further rows`;
  return `the row ${JSON.stringify(first)} of ${child.name} refers to a missing row of ${parent.name}${others}`;
}

const SLICE_ROWS = 5000;

/** Counts the orphans. It yields after each slice, and the rows may change in between. */
export function* countOrphans(db: Database, reference: Reference): Generator<undefined, number> {
  const keys = ofChild(keyNamesOf(reference));
  const bound = (operator: string, key: RowKey): string =>
    key.length === 0 ? '' : keyIs(reference, operator);
  let count = 0;
  for (let after: SqlValue[] = []; ; yield) {
    const rest = `SELECT ${keys} FROM [${reference.child.name}] c WHERE 1 ${bound('>', after)}`;
    const last: SqlValue[] = Object.values(
      db.get(`${rest} ORDER BY ${keys} LIMIT 1 OFFSET ${SLICE_ROWS}`, after) ?? {},
    );
    const slice = `SELECT count(*) AS n ${fromOrphansByKey(reference)} ${bound('>', after)} ${bound('<=', last)}`;
    count += Number(db.get(slice, [...after, ...last])?.['n']);
    if (last.length === 0) return count;
    after = last;
  }
}
