/**
 * Makes a statement compare declared datetimes by their instant, and only with times. The stored tables name no collation,
 * because any SQLite must be able to read them. So each comparison and sort of a datetime gets the collation in the statement's text.
 */

import { InvariantError } from '../../base/assert.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { Bound } from './instants/bounds.js';
import { identifierOf, isParameter } from './instants/expression.js';
import { readStatement, unquoted } from './instants/query.js';
import { Rewrite } from './instants/rewrite.js';
import { type Column, type DatetimeShape, typeOfShape } from './instants/values.js';
import { explain } from './program.js';
import { split, type Term } from './select-clauses.js';
import { type Piece, piecesOf } from './syntax.js';

/** A table with at least one declared datetime. */
export interface DatetimeTable {
  readonly name: string;
  /** The columns that are or hold a datetime. */
  readonly shapes: ReadonlyMap<string, DatetimeShape>;
}

export interface ComparingInstants {
  readonly sql: string;
  readonly bounds: readonly Bound[];
}

const CONSTRAINT = /^(?:constraint|primary|unique|check|foreign)$/;

/**
 * Keeps `sql` if it compares no datetime, or if SQLite rejects it. The names of its result columns stay. Throws
 * InvariantError if it compares a datetime with a literal that is no time.
 */
export function comparingInstants(
  db: Database,
  sql: string,
  params: readonly SqlValue[],
  tables: readonly DatetimeTable[],
  hides?: (table: string, column: string) => boolean,
): ComparingInstants {
  const pieces = tables.length === 0 ? [] : piecesOf(sql);
  const words = wordsIn(pieces);
  const names = new Set(words.map(identifierOf));
  if (!tables.some(({ name }) => names.has(name.toLowerCase())) || !compiles(db, sql, params))
    return { sql, bounds: [] };
  const rewrite = new Rewrite(sql);
  const parameters = numbersOf(words.filter(isParameter), sql);
  readStatement(pieces, {
    rewrite,
    parameterOf: (piece) => parameters.get(piece) as number,
    resolve: () => undefined,
    tables: (name) =>
      storedColumnsOf(db, name, tables).filter((column) => hides?.(name, column.name) !== true),
  });
  return { sql: rewrite.sql, bounds: rewrite.bounds };
}

function compiles(db: Database, sql: string, params: readonly SqlValue[]): boolean {
  try {
    explain(db, sql, params);
    return true;
  } catch (error) {
    if (error instanceof InvariantError) return false;
    throw error;
  }
}

const wordsIn = (pieces: Term): Piece[] =>
  pieces.flatMap((piece) => (piece.word === '(' ? wordsIn(piece.inside) : piece));

/** Numbers parameters as SQLite does. */
export function numbersOf(parameters: Term, sql: string): Map<Piece, number> {
  const byName = new Map<string, number>();
  let highest = 0;
  return new Map(
    parameters.map((piece) => {
      const name = sql.slice(piece.start, piece.end);
      const number = /^\?\d/.test(name) ? Number(name.slice(1)) : (byName.get(name) ?? highest + 1);
      if (name !== '?') byName.set(name, number);
      highest = Math.max(highest, number);
      return [piece, number];
    }),
  );
}

/** Reads the columns from CREATE TABLE, because no pragma shows their collations. */
function storedColumnsOf(db: Database, table: string, tables: readonly DatetimeTable[]): Column[] {
  const { sql = '' } =
    db.get<{ sql: string }>(
      "SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE",
      [table],
    ) ?? {};
  const shapes = tables.find(({ name }) => name.toLowerCase() === table)?.shapes;
  const textOf = ({ start, end }: Piece): string => sql.slice(start, end);
  return split(piecesOf(sql).find(({ word }) => word === '(')?.inside ?? [], [','])
    .filter(([first]) => !CONSTRAINT.test(first?.word ?? ''))
    .map((declaration) => {
      const name = unquoted(textOf(declaration[0] as Piece));
      const collation = declaration.find((_, at) => declaration[at - 1]?.word === 'collate');
      const implicitCollation = collation ? textOf(collation) : 'BINARY';
      return { name, type: { ...typeOfShape(shapes?.get(name.toLowerCase())), implicitCollation } };
    });
}
