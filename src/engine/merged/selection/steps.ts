/** The statements of a scope as data, and as conditions in SQL (rule A40). A scope's arguments are the parameters `?1`, `?2` and so on. */

import { listOf } from '../stored-layout.js';

/** A condition on one row. Its `sql` is empty if all rows meet it. */
export interface Filter {
  readonly sql: string;
  readonly columns: readonly string[];
  readonly hasArguments: boolean;
}

/** `columns IN (SELECT theirs FROM table WHERE filter)`. */
export interface Link {
  /** The index among the scope's links. */
  readonly id: number;
  readonly columns: readonly string[];
  readonly table: string;
  readonly theirs: readonly string[];
  readonly filter: Filter;
  /** The steps of `table` in earlier statements. */
  readonly sources: readonly Step[];
}

/** `column = :argument`, with the index of that argument. */
export interface Equality {
  readonly column: string;
  readonly argument: number;
}

/** A statement, or one side of its OR. It selects a row if `equalities`, `filter` and all `links` hold. */
export interface Step {
  readonly table: string;
  readonly equalities: readonly Equality[];
  readonly filter: Filter;
  /** The first link leads to the most arguments. */
  readonly links: readonly Link[];
}

export const equalColumnsOf = ({ equalities }: Step): string[] =>
  equalities.map(({ column }) => column);

/** Whether a step selects all rows that meet its equalities. */
export const hasOnlyEqualities = ({ filter, links }: Step): boolean =>
  filter.sql === '' && links.length === 0;

/** Returns the lists of arguments to which a row can lead, by its own columns and through its first link. */
export function routedArgumentsOf({ equalities, links: [link] }: Step): number[][] {
  const own = equalities.map(({ argument }) => argument);
  return (link?.sources.flatMap(routedArgumentsOf) ?? [[]]).map((inherited) =>
    [...new Set([...own, ...inherited])].sort((one, other) => one - other),
  );
}

/** Ignores empty terms. */
export const allOf = (terms: readonly string[]): string =>
  terms.filter(Boolean).join(' AND ') || '1';

/** Nests the terms in halves, because SQLite limits the depth of an expression. */
export function anyOf(terms: readonly string[]): string {
  if (terms.length < 2) return `(${terms[0] ?? '0'})`;
  const half = terms.length >> 1;
  return `(${anyOf(terms.slice(0, half))} OR ${anyOf(terms.slice(half))})`;
}

export const equalTermsOf = ({ equalities }: Step): string[] =>
  equalities.map(({ column, argument }) => `"${column}" = ?${argument + 1}`);

/** SQLite scans a whole table for an OR that has a COLLATE outside a subquery. */
const hasCollation = ({ sql }: Filter): boolean => /\bcollate\b/i.test(sql);

/** Keeps SQLite from choosing an index for the filter. That index would lead through the rows of all users. */
export const unindexed = (filter: Filter): string =>
  filter.sql && `+(${hasCollation(filter) ? 'SELECT ' : ''}${filter.sql})`;

/** Returns the condition for the rows of some steps of one table. It lists all parents, and so suits a search for many rows. */
export function listingConditionOf(steps: readonly Step[], isInOr = steps.length > 1): string {
  const filterOf = (filter: Filter): string =>
    filter.hasArguments && !(isInOr && hasCollation(filter)) ? filter.sql : unindexed(filter);
  const linkTermOf = ({ columns, table, theirs, filter, sources }: Link): string => {
    const where = allOf([listingConditionOf(sources), unindexed(filter)]);
    return `(${listOf(columns)}) IN (SELECT ${listOf(theirs)} FROM main."${table}" WHERE ${where})`;
  };
  return anyOf(
    steps.map((step) =>
      allOf([...equalTermsOf(step), filterOf(step.filter), ...step.links.map(linkTermOf)]),
    ),
  );
}

/** Like `listingConditionOf`, but looks up the parents of each row, and so suits a few rows. The table must have this alias. */
export function probingConditionOf(steps: readonly Step[], alias: string): string {
  function linkTermOf({ id, columns, table, theirs, filter, sources }: Link): string {
    const inner = `hearsay_link_${id}`;
    const joined = theirs.map((column, at) => `${inner}."${column}" = ${alias}."${columns[at]}"`);
    // The plus keeps SQLite from turning the subquery into a join.
    const existsIn = (source: Step): string => {
      const where = allOf([...joined, probingConditionOf([source], inner), unindexed(filter)]);
      return `+EXISTS (SELECT 1 FROM main."${table}" AS ${inner} WHERE ${where})`;
    };
    return anyOf(sources.map(existsIn));
  }
  return anyOf(
    steps.map((step) =>
      allOf([...equalTermsOf(step), unindexed(step.filter), ...step.links.map(linkTermOf)]),
    ),
  );
}
