/**
 * Runs a statement with searches, and lets word indexes spare it most rows (rule A52). An index only names candidates: the rows
 * with one of the typed words, and those for which it cannot vouch. The statement still ranks each candidate.
 */

import { FatalError } from '../../base/errors.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { IndexTables } from '../merged/search/index-tables.js';
import { SEARCHED } from '../merged/search/names.js';
import { foldedWordsOf, termsOf } from '../merged/search/words.js';
import { edited, type Piece, piecesOf } from '../sql/syntax.js';
import { rankBudget } from './rank-function.js';

/** So few candidates are always worth their lookups. */
const FEW_CANDIDATES = 512;
const GROWTH = 4;

/** The longest terms are likely the rarest. */
const TERMS_TRIED = 8;

const KEY_COLUMNS = 'SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk';

interface Search {
  /** The table's name in the statement. */
  readonly source: Piece;
  /** The number of a parameter, or the words themselves. */
  readonly typed: number | string;
  readonly index: IndexTables;
}

type Run<Result> = (sql: string, params: readonly SqlValue[]) => Result;

/** UTF-8 has no byte 255. */
const withPrefix = (parameter: string): string =>
  `term >= ${parameter} AND term < ${parameter} || CAST(x'ff' AS TEXT)`;

export class IndexedSearches {
  readonly #db: Database;
  readonly #sql: string;
  readonly #searches: readonly Search[];

  constructor(db: Database, sql: string) {
    this.#db = db;
    this.#sql = sql;
    this.#searches = this.#searchesIn(piecesOf(sql));
  }

  /**
   * An index has the words of all tenants, so the statement's own conditions may leave fewer rows than the index does. Both ways get
   * a growing number of rows in turn, and the shorter way ends first.
   */
  run<Result>(params: readonly SqlValue[], run: Run<Result>): Result {
    const usable = this.#searches.filter(({ index }) =>
      this.#db.get(`SELECT 1 FROM ${index.rows}`),
    );
    for (let most = FEW_CANDIDATES; ; most *= GROWTH) {
      const chosen = new Map<Search, string>();
      for (const search of usable) {
        const term = this.#rarestTerm(search, params, most);
        if (term !== null) chosen.set(search, term);
      }
      rankBudget.calls = chosen.size === usable.length ? Infinity : most;
      try {
        return run(this.#narrowed([...chosen.keys()], params.length), [
          ...params,
          ...chosen.values(),
        ]);
      } catch (error) {
        if (rankBudget.calls >= 0 || error instanceof FatalError) throw error;
      } finally {
        rankBudget.calls = Infinity;
      }
    }
  }

  #searchesIn(pieces: readonly Piece[]): Search[] {
    return pieces.flatMap((source, at) => {
      const [, alias, , , call] = pieces.slice(at + 1, at + 6);
      const words = call?.inside[0];
      if (alias?.word !== SEARCHED || words === undefined) return this.#searchesIn(source.inside);
      const table = this.#textOf(source).slice(1, -1);
      const keys = this.#db.all<{ name: string }>(KEY_COLUMNS, [table]).map(({ name }) => name);
      const typed = words.word.startsWith('?') ? Number(words.word.slice(1)) : this.#textOf(words);
      return { source, typed, index: new IndexTables(table, keys) };
    });
  }

  #textOf({ start, end }: Piece): string {
    return this.#sql.slice(start, end);
  }

  /** Returns null if each term has `most` candidates or more. */
  #rarestTerm({ typed, index }: Search, params: readonly SqlValue[], most: number): string | null {
    const countOf = (select: string, values: readonly SqlValue[]): number =>
      Number(this.#db.get(`SELECT count(*) AS n FROM (${select} LIMIT ?)`, values)?.['n']);
    const text = typeof typed === 'number' ? String(params[typed - 1]) : typed;
    const terms = foldedWordsOf(text).flatMap(termsOf);
    // No term begins with a space, and a search without words finds nothing.
    if (terms.length === 0) terms.push(' ');
    let fewest = most - countOf(`SELECT 1 FROM ${index.stale}`, [most]);
    fewest -= countOf(index.keysBeyond, [fewest]);
    let rarest: string | null = null;
    for (const term of terms
      .sort((one, other) => other.length - one.length)
      .slice(0, TERMS_TRIED)) {
      const count = countOf(`SELECT 1 FROM ${index.terms} WHERE ${withPrefix('?1')}`, [
        term,
        fewest,
      ]);
      if (count < fewest) [rarest, fewest] = [term, count];
    }
    return rarest;
  }

  /** OFFSET keeps SQLite from merging the subquery into a join, which could repeat it for each row of another table. */
  #narrowed(searches: readonly Search[], parameterCount: number): string {
    const edits = searches.map(({ source, index }, at) => {
      const candidates = `
        SELECT ${index.keys.join()} FROM ${index.rows}
        WHERE id IN (SELECT id FROM ${index.terms} WHERE ${withPrefix(`?${parameterCount + at + 1}`)})
        UNION SELECT * FROM ${index.stale} UNION ${index.keysBeyond}`;
      const text = `(SELECT own.* FROM (${candidates}) AS entry
        CROSS JOIN ${this.#textOf(source)} AS own ON ${index.sameKey('own', 'entry')} LIMIT -1 OFFSET 0)`;
      return { start: source.start, end: source.end, text };
    });
    return edited(this.#sql, edits);
  }
}
