/** Finds the forced tables in which a migration changes rows under their former names. A build of the other side would misread those rows. */

import type { Database } from '../../../platform/ports/database.js';
import type { MigrationStatement } from '../../../wire/forced-migration.js';
import { catalogOf } from '../../sql/statement-effects.js';
import { nameOf, type Piece, piecesOf } from '../../sql/syntax.js';
import { targetOf } from './targets.js';

export const statementsOf = (all: readonly MigrationStatement[], version: number): string[] =>
  all.flatMap(([of, , sql]) => (of === version ? [sql] : []));

/** Returns `table`, or `table.column` if only that column changes, in lower case. `db` has the tables before the statements. To fill a new table or column changes nothing. */
export function changedTables(db: Database, statements: readonly string[]): string[] {
  const before = new Map(
    [...catalogOf(db).values()].map(({ name, columns }) => [
      name.toLowerCase(),
      columns.map((column) => column.name.toLowerCase()),
    ]),
  );
  const steps = statements.map((sql) => ({ ...targetOf(sql), pieces: piecesOf(sql) }));
  return steps.flatMap(({ verb, table = '', pieces }, at) => {
    if (verb !== 'other' || pieces[0]?.word === 'alter') return [];
    let [name, assigned] = [table, assignedIn(pieces)];
    for (const later of steps.slice(at + 1)) {
      if (later.table !== name || later.pieces[0]?.word !== 'alter') continue;
      name = later.renamedTo ?? name;
      const [from, to, column] = later.pieces.slice(-3).map(nameOf);
      if (to === 'to') assigned = assigned?.map((each) => (each === from ? String(column) : each));
    }
    const columns = before.get(name);
    if (columns === undefined) return [];
    return assigned?.flatMap((each) => (columns.includes(each) ? `${name}.${each}` : [])) ?? name;
  });
}

/** Returns the columns that an UPDATE sets, or undefined for another statement. */
function assignedIn(pieces: readonly Piece[]): string[] | undefined {
  if (pieces.find(({ word }) => VERB.test(word))?.word !== 'update') return undefined;
  return pieces.flatMap((piece, at) => {
    const isTarget =
      ['set', ','].includes(pieces[at - 1]?.word ?? '') && pieces[at + 1]?.word === '=';
    return isTarget ? (piece.word === '(' ? piece.inside : [piece]).map(nameOf) : [];
  });
}

const VERB = /^(?:insert|replace|update|delete)$/;
