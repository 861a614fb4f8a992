/**
 * The rows and columns that a scope's `tables` select (rule A40). Each statement adds rows, and a subquery reads the rows
 * that earlier statements have added. So a device holds every row on which another row's membership depends.
 */

import { assert, InvariantError } from '../../../base/assert.js';
import { FatalError, thrownText } from '../../../base/errors.js';
import { alternatives, show } from '../../../base/text/phrases.js';
import type { Database } from '../../../platform/ports/database.js';
import type { ScopeDefinition } from '../../contract/contract.js';
import type { Bound } from '../../sql/instants/bounds.js';
import { explain } from '../../sql/program.js';
import type { MergedTables } from '../tables.js';
import { type Draft, StatementFault, StatementReader } from './statement.js';
import type { Filter, Link, Step } from './steps.js';

/** The filters of one entry of `tables`. */
interface Entry {
  readonly filters: readonly Filter[];
  /** Returns a message that names the entry. */
  readonly describe: (fault: string) => string;
}

export class Selection {
  readonly steps: readonly Step[];
  readonly links: readonly Link[];
  /** By table: the columns that a device gets. */
  readonly columns: ReadonlyMap<string, readonly string[]>;
  /** For each argument: whether it is text. Null if it may be text or a number. */
  readonly isText: readonly (boolean | null)[];
  /** The arguments that must be times. */
  readonly bounds: readonly Bound[];
  readonly #entries: Entry[] = [];

  /** Throws InvariantError, which names the wrong entry. */
  constructor(
    scope: string,
    { by, tables }: Pick<ScopeDefinition, 'by' | 'tables'>,
    merged: MergedTables,
  ) {
    const draft: Draft = {
      by,
      steps: [],
      links: [],
      columns: new Map(),
      isText: new Map(),
      bounds: [],
    };
    for (const [at, entry] of tables.entries()) {
      const isName = !/\s/.test(entry);
      if (isName && tables.indexOf(entry) < at) continue;
      const sql = isName ? statementFor(scope, by, entry, merged) : entry;
      const describe = (fault: string): string =>
        `tables[${at}] of the scope ${scope} ${fault}; in SQL: ${sql}`;
      const first = draft.steps.length;
      try {
        new StatementReader(sql, draft, merged).read();
      } catch (error) {
        if (!(error instanceof InvariantError)) throw error;
        const fault = error instanceof StatementFault ? error.message : failureOf(error);
        throw new InvariantError(describe(fault));
      }
      const parts = draft.steps.slice(first).flatMap((step) => [step, ...step.links]);
      const filters = parts.map(({ filter }) => filter).filter((filter) => filter.sql !== '');
      this.#entries.push({ filters, describe });
    }
    const unused = by.find((_, at) => !draft.isText.has(at));
    assert(
      unused === undefined,
      `the scope ${scope} is by ${unused}, but no statement has :${unused}`,
    );
    this.steps = draft.steps;
    this.links = draft.links;
    this.columns = draft.columns;
    this.isText = by.map((_, at) => draft.isText.get(at) ?? null);
    this.bounds = draft.bounds;
  }

  stepsOf(table: string): Step[] {
    return this.steps.filter((step) => step.table === table);
  }

  /** Throws FatalError if SQLite rejects a condition. It needs no table, so it can precede all migrations. */
  expectCompiling(db: Database): void {
    const params = [...this.isText.map(() => null), null];
    for (const { filters, describe } of this.#entries) {
      for (const { sql, columns } of filters) {
        const row = [`?${params.length}`, ...columns.map((name) => `NULL AS "${name}"`)];
        try {
          explain(db, `SELECT 1 FROM (SELECT ${row.join(', ')}) WHERE ${sql}`, params);
        } catch (error) {
          if (!(error instanceof InvariantError)) throw error;
          throw new FatalError(describe(failureOf(error)));
        }
      }
    }
  }
}

const failureOf = (error: unknown): string => `fails: ${thrownText(error).split(', in SQL: ')[0]}`;

/** Returns the statement for which a table's name is short. */
function statementFor(
  scope: string,
  by: readonly string[],
  name: string,
  merged: MergedTables,
): string {
  const columns = merged.get(name)?.description.columns;
  assert(
    columns !== undefined,
    `the scope ${scope} lists ${show(name)}, which is no merged table; ` +
      (merged.size === 0 ? 'declare it in `tables`' : alternatives(name, [...merged.keys()])),
  );
  const lacking = by.find((each) => !columns.some((column) => column.name === each));
  assert(
    lacking === undefined,
    `the scope ${scope} is by ${lacking}, but ${name} has no such column: list it as SELECT * FROM ${name} WHERE …`,
  );
  const terms = by.map((column) => `"${column}" = :${column}`).join(' AND ');
  return `SELECT * FROM "${name}"${terms && ` WHERE ${terms}`}`;
}
