/** Lets a statement with `INDEXED BY` run while its declared index still waits for the forced log (rule N7). */

import type { Database } from '../../platform/ports/database.js';
import { nameOf, type Piece, piecesOf } from '../sql/syntax.js';
import { tablesMadeBy } from '../sql/schema.js';

const hintsIn = (pieces: readonly Piece[]): { start: number; index: Piece }[] =>
  pieces.flatMap(({ word, start, inside }, at) => {
    const [by, index] = pieces.slice(at + 1, at + 3);
    return word === 'indexed' && by?.word === 'by' && index ? { start, index } : hintsIn(inside);
  });

/** Removes each hint whose index `schema` declares and the database lacks. */
export function withoutPendingHints(db: Database, sql: string, schema: string): string {
  if (!/indexed/i.test(sql)) return sql;
  const declared = Array.from(tablesMadeBy(schema).indexes.keys(), (meaning) =>
    nameOf(piecesOf(meaning)[2]),
  );
  const isPending = (name: string): boolean =>
    declared.includes(name) &&
    db.get('SELECT 1 FROM sqlite_schema WHERE name = ? COLLATE NOCASE', [name]) === undefined;
  return hintsIn(piecesOf(sql))
    .filter(({ index }) => isPending(nameOf(index)))
    .reduceRight((text, { start, index }) => text.slice(0, start) + text.slice(index.end), sql);
}
