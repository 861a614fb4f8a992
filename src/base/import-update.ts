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
  /** In causal tables, also writes the given values of new rows, and equal values. So they win over an absent site's earlier edits. */
  readonly overwrites?: true;
  /** The homes whose rows later updates will write. The primary declines this update if it would decline one of those. */
  readonly homes?: ImportedHomes;
};

export type ImportedHomes = {
  /** The table's identity (rule N4). */
  readonly table: string;
  readonly names: readonly string[];
  /** The names that the user has confirmed, although they resemble a branch's name. */
  readonly confirmed: readonly string[];
};

export type ImportResult = {
  /** The number of written rows for each entry of `tables`. */
  readonly added: readonly number[];
  readonly done?: ImportProgress;
  /** Repeats that argument, which release 0.9.0 ignores. */
  readonly overwrites?: true;
};
