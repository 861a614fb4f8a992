/** Reads a migration's `COUNT`, which gives a counter to a table that began without counters (rule N26). */

import { assert } from '../../base/assert.js';
import { meaningOf, wordsOf } from '../sql/schema.js';

export const countStatementOf = (table: string, counter: string): string =>
  `ALTER TABLE ${table} COUNT ${counter}`;

export const isCount = (statement: string): boolean =>
  /^alter table \S+ count /.test(`${meaningOf(statement)} `);

/** Returns both names in lower case. Throws InvariantError for a malformed statement. */
export function parseCount(statement: string): [table: string, counter: string] {
  const [, , table = '', , counter, ...rest] = wordsOf(statement);
  assert(
    counter !== undefined && rest.length === 0,
    `write ${countStatementOf('table', 'counter')} once for each counter, not: ${statement}`,
  );
  return [table.toLowerCase(), counter.toLowerCase()];
}
