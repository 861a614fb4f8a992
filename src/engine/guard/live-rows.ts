/**
 * Hides tombstones from an administrator's SQL. Only the service knows which rows of a hand-written table are deleted,
 * and its visible state leaves them out. So a common table expression with the same condition shadows each such table.
 */

import { quoted } from '../sql/schema.js';
import {
  commonTableAt,
  hasWord,
  nameOf,
  type Piece,
  piecesOf,
  prependCommonTables,
} from '../sql/syntax.js';

/** A statement of the visible state that reads one table. */
interface Selection {
  /** In lower case. */
  readonly table: string;
  /** The table with its alias. */
  readonly source: string;
  readonly condition: string | null;
}

/** With these words, the condition alone does not decide which rows are visible. */
const COMPOSING_WORDS = ['union', 'intersect', 'except', 'having', 'limit', 'filter'];

export class LiveRows {
  /** The common table expressions, by the table's name in lower case. */
  readonly #shadows = new Map<string, string>();
  readonly #known = new Set<string>();

  constructor(visibleState: readonly string[], tables: readonly string[]) {
    const selections = visibleState.flatMap((statement) => selectionOf(statement) ?? []);
    for (const name of tables) {
      const table = name.toLowerCase();
      const own = selections.filter((selection) => selection.table === table);
      const [first] = own;
      if (first === undefined) continue;
      if (own.every(({ condition }) => condition !== null)) {
        if (own.some(({ source }) => source !== first.source)) continue;
        const condition = own.map((each) => `(${each.condition})`).join(' OR ');
        // The condition must read the stored rows, also in its subqueries.
        const stored = tables.map((each) => shadow(each, `SELECT * FROM main.${quoted(each)}`));
        const live = `WITH ${stored.join(', ')} SELECT * FROM main.${first.source} WHERE ${condition}`;
        this.#shadows.set(table, shadow(name, live));
      }
      this.#known.add(table);
    }
  }

  /** Whether the visible state shows which rows of the table are live. */
  isKnown(table: string): boolean {
    return this.#known.has(table.toLowerCase());
  }

  /** Returns a statement that reads only live rows. `sql` must begin with its first keyword. */
  restrict(sql: string): string {
    const pieces = piecesOf(sql);
    const hasWith = pieces[0]?.word === 'with';
    const ownNames = pieces.filter((_, at) => hasWith && commonTableAt(pieces, at)).map(nameOf);
    const lowerCase = sql.toLowerCase();
    const shadows = [...this.#shadows]
      .filter(([table]) => lowerCase.includes(table) && !ownNames.includes(table))
      .map(([, expression]) => expression);
    return prependCommonTables(sql, shadows);
  }
}

/** SQLite merges an expression that is not materialized into the statement, so indexes still apply. */
const shadow = (table: string, select: string): string =>
  `${quoted(table)} AS NOT MATERIALIZED (${select})`;

/** Parses `SELECT … FROM table [[AS] alias] [WHERE …] [GROUP BY …] ORDER BY …`. Returns null for any other form. */
function selectionOf(statement: string): Selection | null {
  const pieces = piecesOf(statement);
  if (pieces[0]?.word !== 'select' || COMPOSING_WORDS.some((word) => hasWord(pieces, word)))
    return null;
  const from = pieces.findIndex(
    ({ word }, at) => word === 'from' && pieces[at - 1]?.word !== 'distinct',
  );
  const end = pieces.findIndex(({ word }) => word === 'group' || word === 'order');
  const clauses = pieces.slice(from + 1, end);
  const where = clauses.findIndex(({ word }) => word === 'where');
  const source = where < 0 ? clauses : clauses.slice(0, where);
  if (from < 0 || !/^\w+(?: (?:as )?\w+)?$/.test(source.map(nameOf).join(' '))) return null;
  const textOf = (part: readonly Piece[]): string =>
    statement.slice(part[0]?.start, part.at(-1)?.end);
  return {
    table: nameOf(source[0]),
    source: textOf(source),
    condition: where < 0 ? null : textOf(clauses.slice(where + 1)),
  };
}
