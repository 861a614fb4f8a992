/**
 * Makes the rows that an update selects independent of indexes. SQLite returns rows that ORDER BY leaves tied in the
 * order of the index that it chose. So each SELECT whose order matters gets all its columns as further sort keys.
 * The rewrite follows from the text alone, and is the same at replicas with different indexes.
 */

import { InvariantError } from '../../base/assert.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { LISTING_FUNCTIONS } from './functions.js';
import { explain, type Instruction, storedCursorsOf } from './program.js';
import { callsIn, commonTableAt, hasWord, nameOf, type Piece } from './syntax.js';

/** After these words a subquery is a set of rows. Elsewhere it stands for its first row. */
export const BEFORE_SET: readonly string[] = ['in', 'from', 'join', 'as', 'materialized'];
const BEFORE_SOURCE: readonly string[] = ['from', 'join', ',', '.'];

/** No build of SQLite allows this many columns. */
const NO_COLUMN = 65_535;

/** A SELECT that reads a table, and whose order can show. */
interface Select {
  /** The position in the text at which further sort keys go. */
  readonly at: number;
  readonly hasOrderBy: boolean;
}

type Sized = Select & { readonly columns: number };

export class RowOrder {
  /** An aggregate such as `group_concat` that lists the rows of a table without an ORDER BY of its own. */
  unorderedList: string | undefined;
  readonly #findsAllSources: boolean;
  readonly #db: Database;
  readonly #sql: string;
  readonly #params: readonly SqlValue[];
  /** The service's tables, and the common table expressions that read them. */
  readonly #sources: Set<string>;
  readonly #selects: Sized[] = [];

  /** SQLite must accept the statement. Before edition 3, the rewrite misses a table in parentheses or single quotes. */
  constructor(
    db: Database,
    sql: string,
    pieces: readonly Piece[],
    params: readonly SqlValue[],
    tables: Iterable<string>,
    findsAllSources = false,
  ) {
    this.#findsAllSources = findsAllSources;
    this.#db = db;
    this.#sql = sql;
    this.#params = params;
    this.#sources = new Set([...tables].map((table) => table.toLowerCase()));
    this.#visit(pieces, '');
  }

  get orderedSql(): string {
    return this.#withKeys(this.#selects, 'BINARY');
  }

  /** Whether the rewrite extends an ORDER BY, which may leave rows tied. */
  get mayHaveTies(): boolean {
    return this.#selects.some(({ hasOrderBy }) => hasOrderBy);
  }

  /** Whether a SELECT without ORDER BY can have several rows. */
  isUnordered(program: readonly Instruction[]): boolean {
    const selects = this.#selects.filter(({ hasOrderBy }) => !hasOrderBy);
    if (selects.length === 0) return false;
    // No index delivers this collation, so SQLite sorts unless it proves that there is one row at most.
    const sorting = this.#compile(this.#withKeys(selects, 'RTRIM'));
    return typeof sorting === 'string' || sortsIn(sorting) > sortsIn(program);
  }

  /** Returns a variant's program, or SQLite's error. A variant must not fail an update of edition 1. */
  #compile(sql: string): Instruction[] | string {
    try {
      return explain(this.#db, sql, this.#params);
    } catch (error) {
      if (error instanceof InvariantError) return error.message;
      throw error;
    }
  }

  /** `before` is the word before the group that holds `pieces`. Inner groups come first, in the order of the text. */
  #visit(pieces: readonly Piece[], before: string): void {
    for (const [at, piece] of pieces.entries()) {
      const body = commonTableAt(pieces, at);
      if (body !== undefined && this.#readsTable(body.inside)) this.#sources.add(nameOf(piece));
      if (piece.word === '(') this.#visit(piece.inside, pieces[at - 1]?.word ?? '(');
    }
    const select = selectIn(pieces);
    if (before === 'exists' || !this.#readsTable(select)) return;
    this.unorderedList ??= callsIn(select, ({ inside }) => !hasWord(inside, 'select')).find(
      ({ name, args }) => LISTING_FUNCTIONS.has(name) && !hasWord(args, 'order'),
    )?.name;
    const limit = select.findIndex(({ word }) => word === 'limit');
    if (limit < 0 && BEFORE_SET.includes(before)) return;
    if (hasEqualRows(select)) return;
    const at = select.at(limit < 0 ? -1 : limit - 1)?.end ?? 0;
    const found = { at, hasOrderBy: hasWord(select, 'order') };
    const columns = this.#columnsOf(found);
    if (columns > 0) this.#selects.push({ ...found, columns });
  }

  #readsTable(pieces: readonly Piece[]): boolean {
    const from = pieces.findIndex(({ word }) => word === 'from');
    return pieces.some(
      (piece, at) =>
        from >= 0 &&
        at > from &&
        BEFORE_SOURCE.includes(pieces[at - 1]?.word ?? '') &&
        this.#isSource(piece),
    );
  }

  #isSource(piece: Piece): boolean {
    const { word, inside } = piece;
    if (this.#sources.has(nameOf(piece)) || this.#readsTable(inside)) return true;
    if (!this.#findsAllSources || hasWord(inside, 'select')) return false;
    if (word.startsWith("'")) return this.#sources.has(word.slice(1, -1));
    return inside.some(
      (each, at) => BEFORE_SOURCE.includes(inside[at - 1]?.word ?? 'from') && this.#isSource(each),
    );
  }

  /** Searches the highest column number that SQLite accepts as a sort key. In a SELECT that it skips, it accepts any. */
  #columnsOf(select: Select): number {
    const accepts = (key: number): boolean =>
      typeof this.#compile(withKeys(this.#sql, select, String(key))) !== 'string';
    if (accepts(NO_COLUMN)) return 0;
    let [accepted, rejected] = [0, NO_COLUMN];
    while (rejected - accepted > 1) {
      // Most SELECTs have few columns, so the search grows from 1.
      const key = Math.min(2 * accepted + 1, (accepted + rejected) >> 1);
      if (accepts(key)) accepted = key;
      else rejected = key;
    }
    return accepted;
  }

  #withKeys(selects: readonly Sized[], collation: string): string {
    const lastFirst = selects.toSorted((a, b) => b.at - a.at);
    return lastFirst.reduce((sql, select) => {
      const keys = Array.from(
        { length: select.columns },
        (_, n) => `${n + 1} COLLATE ${collation}`,
      );
      return withKeys(sql, select, keys.join(', '));
    }, this.#sql);
  }
}

const withKeys = (sql: string, { at, hasOrderBy }: Select, keys: string): string =>
  `${sql.slice(0, at)}${hasOrderBy ? ',' : ' ORDER BY'} ${keys} ${sql.slice(at)}`.trimEnd();

/** Returns the SELECT among `pieces`, without the clauses of an INSERT around it. */
export function selectIn(pieces: readonly Piece[]): readonly Piece[] {
  const start = pieces.findIndex(({ word }) => word === 'select');
  if (start < 0) return [];
  const end = pieces.findIndex(
    ({ word }, at) =>
      word === ';' ||
      word === 'returning' ||
      (word === 'on' && pieces[at + 1]?.word === 'conflict'),
  );
  return pieces.slice(start, end < 0 ? undefined : end);
}

/** Recognises `SELECT 1 FROM`, which tests for a row and should stop at the first one. */
const hasEqualRows = (select: readonly Piece[]): boolean =>
  /^select \d+ (?:as \S+ )?from (?!.* select )/.test(select.map(({ word }) => word).join(' '));

/** Counts the instructions that put a row into a sorter or a temporary index. */
function sortsIn(program: readonly Instruction[]): number {
  const stored = storedCursorsOf(program);
  return program.filter(
    ({ opcode, p1 }) => opcode === 'SorterInsert' || (opcode === 'IdxInsert' && !stored.has(p1)),
  ).length;
}
