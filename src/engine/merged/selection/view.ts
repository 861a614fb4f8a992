/**
 * Lets a statement see only the rows and columns of some scopes, as row-level security does (rule A43). A common table
 * expression takes the place of each table. Replicas and devices share this code.
 */

import { HearsayError } from '../../../base/errors.js';
import { prependCommonTables } from '../../sql/syntax.js';
import type { Scope } from '../scope.js';
import { listOf } from '../stored-layout.js';
import type { MergedTable } from '../table.js';
import { lastNumberIn, preparedFor, shifted } from './named-tables.js';
import { anyOf, listingConditionOf, probingConditionOf, type Step } from './steps.js';

const STATEMENTS_KEPT = 1000;

/**
 * `merged` lets SQLite merge the conditions with the statement. `fenced` selects the scopes' rows first. `hollow` reads no
 * table, and so shows whether the statement reads one by another way.
 */
export type Form = 'merged' | 'fenced' | 'hollow';

export interface Restricted {
  readonly sql: string;
  /** Where the scopes' arguments go among the parameters. Null if the statement names no table of the view. */
  readonly argumentsAt: 'start' | 'end' | null;
}

/** The steps of one table in one scope. */
interface Held {
  readonly steps: readonly Step[];
  /** The number of arguments before those of this scope. */
  readonly offset: number;
}

const aliasOf = (table: string): string => `hearsay_own_${table}`;

const columnNamesOf = ({ description }: MergedTable): string[] =>
  description.columns.map(({ name }) => name);

/** The tables of a list of scopes. It serves all values of their arguments. */
export class ScopeView {
  /** With only the selected columns. */
  readonly tables = new Map<string, MergedTable>();
  readonly hasLinks: boolean;
  readonly #held = new Map<string, Held[]>();
  readonly #argumentCount: number = 0;
  readonly #fastest = new Map<string, Restricted>();

  /** The tables of `empty` have no rows. Throws HearsayError INVALID if two held scopes select different columns of a table. */
  constructor(held: readonly Scope[], empty: readonly Scope[]) {
    for (const scope of held) {
      for (const { table, steps } of scope.tables) {
        if (
          String(columnNamesOf(this.tables.get(table.name) ?? table)) !==
          String(columnNamesOf(table))
        )
          throw new HearsayError(
            'INVALID',
            `the scope ${scope.name} selects other columns of ${table.name} than another scope of this query: select the same columns, or use two queries`,
          );
        const all = this.#held.get(table.name) ?? [];
        all.push({ steps, offset: this.#argumentCount });
        this.#held.set(table.name, all);
        this.tables.set(table.name, table);
      }
      this.#argumentCount += scope.by.length;
    }
    for (const { table } of empty.flatMap(({ tables }) => tables))
      if (!this.tables.has(table.name)) this.tables.set(table.name, table);
    this.hasLinks = held.some(({ selection }) => selection.links.length > 0);
  }

  /** Ignores case. A table outside the view hides nothing. */
  hides(table: string, column: string): boolean {
    const own = [...this.tables.values()].find(({ name }) => name.toLowerCase() === table);
    return own !== undefined && !columnNamesOf(own).includes(column);
  }

  /** Returns the tables whose rows decide which rows of this table are visible. */
  parentsOf(table: string): string[] {
    const above = ({ links }: Step): string[] =>
      links.flatMap((link) => [link.table, ...link.sources.flatMap(above)]);
    return this.#stepsOf(table).flatMap(above);
  }

  /** Returns the merged form. A table whose rows the statement looks up by a key does not list all their parents. */
  fastest(sql: string, planOf: (restricted: Restricted) => readonly string[]): Restricted {
    const known = this.#fastest.get(sql);
    if (known !== undefined) return known;
    let probed = [...this.tables.keys()].filter((table) => this.parentsOf(table).length > 0);
    for (;;) {
      const restricted = this.restrict(sql, 'merged', probed);
      const plan = probed.length === 0 || restricted.argumentsAt === null ? [] : planOf(restricted);
      const narrow = probed.filter((table) => plan.every((line) => this.#isNarrow(table, line)));
      if (narrow.length === probed.length) {
        if (this.#fastest.size >= STATEMENTS_KEPT) this.#fastest.clear();
        this.#fastest.set(sql, restricted);
        return restricted;
      }
      probed = narrow;
    }
  }

  restrict(written: string, form: Form, probed: readonly string[] = []): Restricted {
    const { sql, tables } = preparedFor(written, [...this.tables.keys()]);
    if (tables.size === 0) return { sql, argumentsAt: null };
    // SQLite names a result by its text, so the statement's own parameters keep their text if they can.
    const last = lastNumberIn(sql);
    const count = this.#argumentCount;
    const expressions = Array.from(tables, ([name, table]) => {
      const select = this.#selectOf(table, form, probed.includes(table), last ?? 0);
      return `"${name}" AS ${form === 'merged' ? 'NOT ' : ''}MATERIALIZED (${select})`;
    });
    // The statement must take all arguments, and a plain `?` gets the number after the highest so far.
    if (count > 0) expressions.unshift(`hearsay_arguments AS (SELECT ?${(last ?? 0) + count})`);
    return last === null
      ? { sql: prependCommonTables(shifted(sql, count), expressions), argumentsAt: 'start' }
      : { sql: prependCommonTables(sql, expressions), argumentsAt: 'end' };
  }

  #stepsOf(table: string): Step[] {
    return [...new Set(this.#held.get(table)?.flatMap(({ steps }) => steps))];
  }

  #selectOf(table: string, form: Form, isProbed: boolean, parameters: number): string {
    const columns = columnNamesOf(this.tables.get(table) as MergedTable);
    const held = form === 'hollow' ? undefined : this.#held.get(table);
    if (held === undefined) {
      const nulls = columns.map((name) => `NULL AS "${name}"`).join(', ');
      return `SELECT ${nulls}${form === 'hollow' ? '' : ' WHERE 0'}`;
    }
    const alias = `"${aliasOf(table)}"`;
    const conditions = held.map(({ steps, offset }) =>
      shifted(
        isProbed
          ? probingConditionOf(steps, alias)
          : listingConditionOf(steps, steps.length * held.length > 1),
        parameters + offset,
      ),
    );
    return `SELECT ${listOf(columns)} FROM main."${table}" AS ${alias} WHERE ${anyOf(conditions)}`;
  }

  /** Whether a line of a query plan reads no more of a table than one row, or the children of one parent. */
  #isNarrow(table: string, line: string): boolean {
    if (!line.split(' ').includes(aliasOf(table))) return true;
    const [, terms = ''] = /^SEARCH \S+ USING (?!AUTOMATIC)[^(]*\((.*)\)/.exec(line) ?? [];
    const equal = terms.split(' AND ');
    const { key, unique } = this.tables.get(table) as MergedTable;
    const linked = this.#stepsOf(table).flatMap(({ links: [link] }) =>
      link ? [link.columns] : [],
    );
    return [key.map(({ name }) => name), ...unique, ...linked].some((columns) =>
      columns.every((column) => equal.includes(`${column}=?`)),
    );
  }
}
