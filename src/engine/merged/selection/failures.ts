/** Keeps the values of foreign rows out of errors. A scope's conditions meet such rows, and SQLite may quote a value (rule A43). */

import { FatalError, HearsayError } from '../../../base/errors.js';

/** Whether a statement has failed, and the database is still usable. */
export const isStatementError = (error: unknown): error is Error =>
  error instanceof Error && !(error instanceof FatalError) && error.message.includes(', in SQL: ');

/** Runs a statement with a scope's conditions on a table. Its error ends before any value. */
export function hidingValues<Result>(table: string, select: () => Result): Result {
  try {
    return select();
  } catch (error) {
    if (!isStatementError(error)) throw error;
    const [cause] = /^[\w ]*\w/.exec(error.message) ?? [];
    throw new HearsayError(
      'INVALID',
      `a scope's condition fails for a row of ${table}, with "${cause}": correct the condition or the row`,
    );
  }
}
