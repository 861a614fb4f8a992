/** The built-in update behind `hearsay import`: its description, its arguments and its result (rule N21). */

import type { OperationDescription } from './operation-description.js';

/** A service with declared tables has this update, but lists it nowhere. */
export const IMPORT: OperationDescription = {
  name: '!import',
  kind: 'update',
  about: 'Adds the rows whose keys are missing, for administrators',
  arguments: [
    { name: 'tables', reads: 'json', type: 'a list of { name, rows }', required: true, about: '' },
  ],
  anonymous: true,
  hasCheck: false,
  ordering: 'forced',
  hasLookup: false,
  administrator: true,
};

export type ImportArguments = {
  /** A row is what `db.ensure` takes, and may also have its counters. */
  readonly tables: readonly { readonly name: string; readonly rows: readonly unknown[] }[];
};

/** The number of added rows for each entry of `tables`. */
export type ImportResult = { readonly added: readonly number[] };
