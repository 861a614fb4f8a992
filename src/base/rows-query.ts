/** The built-in query by which a device follows the rows of a scope (rules A40, A41). */

import type { OperationDescription } from './operation-description.js';

export const ROWS: OperationDescription = {
  name: '!rows',
  kind: 'query',
  about: 'Returns the rows of a scope that a device lacks',
  arguments: [],
  anonymous: true,
  hasCheck: false,
  ordering: null,
  hasLookup: false,
  administrator: false,
};

/** The values of a scope's leading key columns, as SQLite stores them. */
export type ScopePrefix = readonly (string | number)[];

/** A request has these fields, `shape`, which is a digest of the scope's tables, and perhaps `Holdings`. */
export type ScopeName = {
  readonly scope: string;
  readonly prefix: ScopePrefix;
};

/** The ids that a device holds in a range. The range excludes `after`, and includes `through`. */
export type HeldIds = {
  readonly after: string;
  readonly through: string;
  /** The ids in one text, without separators. */
  readonly ids: string;
};

/** Describes the rows that a device holds. Without either field, the answer has the scope's latest changes. */
export type Holdings = {
  readonly sketch?: readonly number[];
  readonly held?: HeldIds;
};

/** A row: its id, the index of its table in the scope, and its values after the prefix. */
export type SentRow = readonly [id: string, table: number, ...values: (string | number | null)[]];

export type RowChanges = {
  /** A list of `SentRow` as JSON. Each row replaces the row with the same key. */
  readonly put: string;
  /** The ids of rows that the scope no longer has. */
  readonly removed: readonly string[];
};

export type ScopeRows = {
  readonly kind: 'rows';
  /** Names all rows of the scope in the answer's state. */
  readonly digest: string;
  readonly count: number;
  /** Absent if the sketch was too small, or the latest changes are too large. */
  readonly changes?: RowChanges;
  /** For `held`: the last id that `changes` covers. */
  readonly through?: string;
};

export type RowsAnswer =
  | ScopeRows
  /** The replica is still reading the scope. Each request continues that work. */
  | { readonly kind: 'preparing' }
  /** The replica's service lacks the scope, or gives it other tables. */
  | { readonly kind: 'foreign' };
