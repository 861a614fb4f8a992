/** The statements with which a replica reads one table of a scope (rule A41). Their first parameters are the scope's arguments. */

import { getOrAdd } from '../../base/collections/get-or-add.js';
import type { ScopeTable } from '../merged/selection/scope-table.js';
import {
  allOf,
  equalColumnsOf,
  equalTermsOf,
  type Link,
  listingConditionOf,
  type Step,
  unindexed,
} from '../merged/selection/steps.js';
import { exactly, valueNamer } from '../merged/sent-layout.js';
import { listOf } from '../merged/stored-layout.js';

/** Reads the rows of a search in the order of their keys. Both texts end with the number of rows. */
export interface Paging {
  /** Takes the link's values. */
  readonly first: string;
  /** Also takes the values of the previous page's last key at `positions`. */
  readonly next: string;
  readonly positions: readonly number[];
}

export class RowStatements {
  readonly scoped: ScopeTable;
  /** A row has the table's index, the sent columns, these columns, and then whether it meets each of `parts`. */
  readonly steering: readonly string[];
  readonly parts: readonly (Step | Link)[];
  readonly nameValues: ReturnType<typeof valueNamer>;
  /** Takes the sent key. */
  readonly one: string;
  /** Both take a limit. */
  readonly count: string;
  readonly sample: string;
  readonly #select: string;
  readonly #argumentCount: number;
  readonly #pagings = new Map<Step | Link, Paging>();

  constructor(scoped: ScopeTable, tableIndex: number, argumentCount: number) {
    const { table, columns, layout, steps, feeds, prefixLength } = scoped;
    const isJudged = !scoped.isByPrefix || feeds.length > 0;
    this.scoped = scoped;
    this.steering = isJudged ? scoped.steering : [];
    this.parts = isJudged ? [...steps, ...feeds] : [];
    this.nameValues = valueNamer(layout, ['', ...columns]);
    this.#argumentCount = argumentCount;
    const results = [
      String(tableIndex),
      ...columns.map((column) => exactly(layout, column)),
      ...this.steering.map((column) => `"${column}"`),
      ...this.parts.map(
        (part) =>
          `iif(${allOf([...('links' in part ? equalTermsOf(part) : []), part.filter.sql])}, 1, 0)`,
      ),
    ];
    this.#select = `SELECT ${results.join(', ')} FROM "${table.name}"`;
    const byKey = table.key.map(
      ({ name }, at) => `"${name}" = ?${at + 1 + (prefixLength > 0 ? 0 : argumentCount)}`,
    );
    this.one = `${this.#select} WHERE ${allOf(byKey)}`;
    const limited = `WHERE ${listingConditionOf(steps)} LIMIT +?${argumentCount + 1}`;
    this.count = `SELECT count(*) AS count FROM (SELECT 1 FROM "${table.name}" ${limited})`;
    this.sample = `${this.#select} ${limited}`;
  }

  pagingOf(step: Step, link: Link | null): Paging {
    return getOrAdd(this.#pagings, link ?? step, () => {
      const { keys } = this.scoped;
      const linked = link?.columns ?? [];
      const given = [...equalColumnsOf(step), ...linked];
      const rest = keys.filter((column) => !given.includes(column));
      const textWith = (passed: readonly string[]): string => {
        let count = this.#argumentCount;
        const terms = [...equalTermsOf(step), ...linked.map((name) => `"${name}" = ?${++count}`)];
        if (passed.length > 0)
          terms.push(`(${listOf(passed)}) > (${passed.map(() => `?${++count}`).join(', ')})`);
        const order = rest.length === 0 ? '' : `ORDER BY ${listOf(rest)}`;
        return `${this.#select} WHERE ${allOf([...terms, unindexed(step.filter)])} ${order} LIMIT +?${count + 1}`;
      };
      const positions = rest.map((column) => 1 + keys.indexOf(column));
      return { first: textWith([]), next: textWith(rest), positions };
    });
  }
}
