/** The built-in query behind `hearsay sql`: its description and its answer. */

import { LIMITS } from './limits.js';
import type { OperationDescription } from './operation-description.js';

/** Every service has this query. Without a statement, the answer has the columns `table`, `key` and `columns`. */
export const SQL: OperationDescription = {
  name: '!sql',
  kind: 'query',
  about: 'Runs one read-only statement, or lists the tables, for administrators',
  arguments: [{ name: 'sql', reads: 'string', type: 'one SELECT', required: false, about: '' }],
  anonymous: true,
  hasCheck: false,
  ordering: null,
  hasLookup: false,
  administrator: true,
};

/** Returns the time that a statement asks for in place of the service's `queryMs`, if that time is valid. */
export function statementMsOf({ queryMs }: Readonly<Record<string, unknown>>): number | undefined {
  const isValid = typeof queryMs === 'number' && Number.isInteger(queryMs);
  return isValid && queryMs >= STATEMENT_MS.least && queryMs <= STATEMENT_MS.most
    ? queryMs
    : undefined;
}

export const STATEMENT_MS = { least: 100, most: LIMITS.queryTimeoutMs } as const;

/** A value that JSON cannot hold is an object: an integer beyond 2^53, an infinite REAL, or a BLOB in hex. */
export type SqlCell =
  | null
  | number
  | string
  | { readonly integer: string }
  | { readonly real: string }
  | { readonly blob: string };

/** The `columns` of `table` hold the `key` of a row in `parent`. */
export type SqlReference = Readonly<
  Record<'table' | 'parent', string> &
    Record<'columns' | 'key', readonly string[]> & { cascades?: true }
>;

export type SqlAnswer = {
  /** Names may repeat. */
  readonly columns: readonly string[];
  readonly rows: readonly (readonly SqlCell[])[];
  /** Further rows exceeded the limits of an answer. */
  readonly truncated: boolean;
  readonly warnings: readonly string[];
  /** In the list of tables: the types of each table's columns. */
  readonly types?: readonly (readonly string[])[];
  /** In the list of tables, if any table declares a reference. */
  readonly references?: readonly SqlReference[];
  /** Replaces the rows for the argument `onlyRewrite`: the checked statement, extended to hide deleted rows. */
  readonly rewritten?: string;
};

/** Writes a text as a literal of SQL. */
export const sqlText = (text: string): string => `'${text.replaceAll("'", "''")}'`;
