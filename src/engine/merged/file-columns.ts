/** Finds the files that a service's rows name. */

import { assert } from '../../base/assert.js';
import type { Claims } from '../../base/claims.js';
import { digestOf } from '../../base/digest.js';
import { HearsayError } from '../../base/errors.js';
import { FILE_HASH, type FileGrant, type FileReference } from '../../base/file-reference.js';
import { jsonIn } from '../../base/or-else.js';
import { alternatives, show } from '../../base/text/phrases.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { Scope } from './scope.js';
import { listOf } from './table.js';
import type { MergedTables } from './tables.js';

const PAGE_ROWS = 250;

export interface FileColumn {
  readonly scope: Scope;
  readonly table: string;
  readonly column: string;
}

interface Scopes {
  readonly byName: ReadonlyMap<string, Scope>;
  admit(
    db: Database,
    scope: Scope,
    prefix: readonly SqlValue[],
    user: string,
    claims?: Claims,
  ): void;
}

export const fileColumnsOf = (scopes: Pick<Scopes, 'byName'> | undefined): FileColumn[] =>
  [...(scopes?.byName.values() ?? [])].flatMap((scope) =>
    scope.tables.flatMap(({ table }) =>
      table.columns.flatMap(({ isFile, name }) =>
        isFile ? { scope, table: table.name, column: name } : [],
      ),
    ),
  );

/** Throws InvariantError unless exactly one `allow` guards each file column. */
export function checkFileColumns(
  tables: MergedTables,
  byName: Scopes['byName'],
  edition: number,
): void {
  for (const table of tables.values()) {
    if (!table.columns.some(({ isFile }) => isFile)) continue;
    assert(edition >= 3, `${table.name} has a file column, so the service needs \`edition: 3\``);
    const scopes = [...byName.values()].filter((scope) =>
      scope.tables.some((each) => each.table === table),
    );
    assert(
      scopes.length === 1,
      `${table.name} has a file column, so list it in exactly one scope, whose \`allow\` then guards its files`,
    );
  }
}

/** Returns null for a value that the column held before it became a file column. */
function grantOf(scope: Scope, [stored, ...prefix]: readonly SqlValue[]): FileGrant | null {
  const reference = Object(jsonIn(String(stored))) as FileReference;
  const { hash, bytes } = reference;
  if (!FILE_HASH.test(hash) || !Number.isSafeInteger(bytes) || bytes < 0) return null;
  return Object.assign(reference, {
    id: `${hash}-${digestOf(JSON.stringify([scope.name, prefix]))}-${bytes}`,
  });
}

function rowNaming(
  db: Database,
  { scope, table, column }: FileColumn,
  { hash, bytes }: { readonly hash: string; readonly bytes?: unknown },
  prefix: readonly SqlValue[],
): SqlValue[] | undefined {
  const start = `{"hash":"${hash}",${typeof bytes === 'number' ? `"bytes":${bytes},` : ''}`;
  // The plus makes SQLite use the column's index, and not read the whole scope.
  const terms = prefix.map((_, at) => ` AND +"${scope.by[at]}" = ?`).join('');
  const row = db.get(
    `SELECT ${listOf([column, ...scope.by])} FROM "${table}" WHERE "${column}" > ? AND "${column}" < ?${terms} LIMIT 1`,
    [start, `${start}~`, ...prefix],
  );
  return row && Object.values(row);
}

/** Answers the query `!file`. Throws HearsayError UNAUTHORIZED if the caller may not hold the scope. */
export function answerFile(
  scopes: Scopes | undefined,
  db: Database,
  { args, user }: { readonly args: Readonly<Record<string, unknown>>; readonly user: string },
  claims: Claims | undefined,
): FileGrant | null {
  const { scope: name, key, hash, bytes } = args;
  const all = fileColumnsOf(scopes);
  const columns = all.filter(({ scope }) => scope.name === name);
  const scope = columns[0]?.scope;
  if (scopes === undefined || scope === undefined) {
    const choice = alternatives(String(name), [...new Set(all.map((each) => each.scope.name))]);
    throw new HearsayError('INVALID', `no scope ${show(name)} has a file column; ${choice}`);
  }
  if (typeof hash !== 'string' || !FILE_HASH.test(hash))
    throw new HearsayError(
      'INVALID',
      `a file's hash is its SHA-256 in lower-case hex, not ${show(hash)}`,
    );
  const prefix = scope.prefixOf(
    scope.by.map((each): unknown => Reflect.get(Object(key) as object, each)),
  );
  scopes.admit(db, scope, prefix, user, claims);
  for (const column of columns) {
    const row = rowNaming(db, column, { hash, bytes }, prefix);
    if (row !== undefined) return grantOf(scope, row);
  }
  return null;
}

export const isHashNamed = (db: Database, columns: readonly FileColumn[], hash: string): boolean =>
  columns.some((column) => rowNaming(db, column, { hash }, []) !== undefined);

/** Yields the ids of all named files in pages. The state may change between two pages. */
export function* namedFiles(db: Database, columns: readonly FileColumn[]): Generator<string[]> {
  for (const { scope, table, column } of columns) {
    const names = [column, ...scope.by];
    const sql = `SELECT ${listOf(names)} FROM "${table}" WHERE (${listOf(names)}) > (${names.map(() => '?').join()})
      ORDER BY ${listOf(names)} LIMIT ${PAGE_ROWS}`;
    for (let after: SqlValue[] | undefined = names.map(() => ''); after !== undefined; ) {
      const rows: SqlValue[][] = db.all(sql, after).map((row) => Object.values(row));
      yield rows.flatMap((row) => grantOf(scope, row)?.id ?? []);
      after = rows[PAGE_ROWS - 1];
    }
  }
}
