/** Finds a row at which a migration's statement breaks a constraint. SQLite names only the constraint. */

import { shortened } from '../../../base/text/phrases.js';
import { orElse } from '../../../base/or-else.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import { quoted } from '../../sql/schema.js';
import { split, upTo } from '../../sql/select-clauses.js';
import { columnsOf } from '../../sql/statement-effects.js';
import { type Piece, piecesOf } from '../../sql/syntax.js';
import { targetOf } from './targets.js';

const SHOWN_LENGTH = 500;

/** Returns the row as JSON, or null. This writes, so the caller must roll back. */
export function offendingRow(db: StateDatabase, statement: string): string | null {
  const { table = '', index } = targetOf(statement);
  const find = index === undefined ? lastWritten : duplicateIn;
  const row = orElse(() => find(db, table, statement), undefined);
  return row === undefined ? null : shortened(JSON.stringify(row), SHOWN_LENGTH);
}

function duplicateIn(db: StateDatabase, table: string, statement: string): unknown {
  const textOf = (term: readonly Piece[]): string =>
    statement.slice(term[0]?.start, term.at(-1)?.end);
  const pieces = piecesOf(statement);
  const at = pieces.findIndex(({ word }) => word === '(');
  const terms = split(pieces[at]?.inside ?? [], [',']).map((term) =>
    textOf(upTo(term, ['asc', 'desc'])),
  );
  const partial = pieces.slice(at + 2);
  const conditions = terms.map((term) => `(${term}) IS NOT NULL`);
  if (partial.length > 0) conditions.push(`(${textOf(partial)})`);
  return db.get(
    `SELECT * FROM ${quoted(table)} WHERE ${conditions.join(' AND ')} GROUP BY ${terms.join()} HAVING count(*) > 1`,
  );
}

/** Repeats an INSERT or UPDATE with OR FAIL, which keeps what a trigger has noted of the last row. */
function lastWritten(db: StateDatabase, table: string, statement: string): unknown {
  const pieces = piecesOf(statement);
  const verb = pieces.find(({ word }) => word === 'insert' || word === 'update');
  if (verb === undefined) return undefined;
  const columns = columnsOf(db, table).map(({ name }) => quoted(name));
  // The savepoint begins a transaction if `OR ROLLBACK` has ended the caller's.
  db.exec(`SAVEPOINT search; CREATE TEMP TABLE hearsay_last (${columns.join()});
    CREATE TEMP TRIGGER hearsay_noting BEFORE ${verb.word} ON ${quoted(table)} BEGIN
      DELETE FROM hearsay_last; INSERT INTO hearsay_last VALUES (${columns.map((name) => `NEW.${name}`).join()});
    END`);
  orElse(
    () => db.exec(`${statement.slice(0, verb.end)} OR FAIL${statement.slice(verb.end)}`),
    undefined,
  );
  return db.get('SELECT * FROM hearsay_last');
}
