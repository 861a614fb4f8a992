/** The built-in update behind `hearsay import`: its description, its arguments and its result (rule N21). */

import type { OperationDescription } from './operation-description.js';

/** A service with declared tables has this update, but lists it nowhere. */
export const IMPORT: OperationDescription = {
  name: '!import',
  kind: 'update',
  about: 'Adds missing rows, or corrects existing rows, for administrators',
  arguments: [
    { name: 'tables', reads: 'json', type: 'a list of { name, rows }', required: true, about: '' },
  ],
  anonymous: true,
  hasCheck: false,
  ordering: 'forced',
  hasLookup: false,
  administrator: true,
};

/** For some lists of rows, by their digests, how many of their rows an import has passed. */
export type ImportProgress = Readonly<Record<string, number>>;

export type ImportEntry = { readonly name: string } & (
  | /** Rows to add. A row is what `db.ensure` takes, and may also have its counters. */
  { readonly rows: readonly unknown[] }
  /** Rows to add, with their values as SQLite stores them. */
  | { readonly stored: readonly unknown[]; readonly mayLackParents?: boolean }
  /** Stored values for existing rows. With `offset`, each text continues that many characters of the present text. */
  | {
      readonly changes: readonly unknown[];
      readonly mayLackParents?: boolean;
      readonly offset?: number;
    }
);

export type ImportArguments = {
  readonly tables: readonly ImportEntry[];
  readonly done?: ImportProgress;
};

/** `added` has the number of written rows for each entry of `tables`. */
export type ImportResult = { readonly added: readonly number[]; readonly done?: ImportProgress };
