/** Reads CREATE TABLE. Stored hashes depend on which columns and keys it finds (all-rows.ts). */

import type { Schema } from '../contract/contract.js';
import { meaningOf, statementsIn } from './schema.js';
import { type Piece, piecesOf } from './syntax.js';

/** A column's name, type and constraints, or one constraint of a table. */
export type Declaration = readonly Piece[];

export interface CreatedTable {
  /** The positions of all pieces refer to this text. */
  readonly statement: string;
  /** The canonical form of the name. */
  readonly name: string;
  readonly writtenName: string;
  /** What follows the name. */
  readonly layout: string;
  readonly columns: readonly Declaration[];
  readonly constraints: readonly Declaration[];
  /** What follows the parentheses, such as WITHOUT ROWID. */
  readonly options: readonly Piece[];
}

const CONSTRAINT = /^(?:constraint|primary|unique|check|foreign)$/;

export const createdTablesOf = ({ causal = '', forced = '' }: Schema): CreatedTable[] =>
  statementsIn(`${causal}\n;${forced}`).flatMap((statement) => createdTable(statement) ?? []);

/** Returns null for any other statement. */
export function createdTable(statement: string): CreatedTable | null {
  const pieces = piecesOf(statement);
  const at = pieces.findIndex(({ word }) => word === '(');
  const [name, list] = [pieces[at - 1], pieces[at]];
  if (pieces[1]?.word !== 'table' || name === undefined || list === undefined) return null;
  const writtenName = textOf(statement, [name]);
  const declarations = splitAtCommas(list.inside);
  const isConstraint = ([first]: Declaration): boolean => CONSTRAINT.test(first?.word ?? '');
  return {
    statement,
    name: meaningOf(writtenName),
    writtenName,
    layout: statement.slice(list.start),
    columns: declarations.filter((declaration) => !isConstraint(declaration)),
    constraints: declarations.filter(isConstraint),
    options: pieces.slice(at + 1),
  };
}

export function splitAtCommas(pieces: readonly Piece[]): Piece[][] {
  const items: Piece[][] = [[]];
  for (const piece of pieces) {
    if (piece.word === ',') items.push([]);
    else items.at(-1)?.push(piece);
  }
  return items;
}

/** Returns consecutive pieces as they were written. */
export const textOf = (statement: string, pieces: readonly Piece[]): string =>
  statement.slice(pieces[0]?.start ?? 0, pieces.at(-1)?.end ?? 0);
