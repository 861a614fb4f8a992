/** How `apply` of editions 1 and 2 has run SQL. A call that failed then must fail again, with the same words. */

import { assert } from '../../base/assert.js';
import type { Ordering } from '../../engine/contract/contract.js';
import type { GuardHooks, LentDatabase } from '../../engine/guard/index.js';
import {
  callsIn,
  DATE_FUNCTIONS,
  explain,
  functionOf,
  piecesOf,
  RowOrder,
  UNPORTABLE_FUNCTIONS,
} from '../../engine/sql/index.js';
import type { SqlValue, StatementDatabase } from '../../platform/ports/database.js';

export type OldEdition = 1 | 2;

class WithoutWrappedSources extends RowOrder {
  protected override wrapsSource(): boolean {
    return false;
  }
}

export const GUARD_HOOKS: Readonly<Record<OldEdition, GuardHooks>> = {
  // Powers stay the machine's own.
  1: { allowedFunctions: UNPORTABLE_FUNCTIONS, onDatabase() {} },
  2: { Order: WithoutWrappedSources },
};

/** The functions that edition 1 had only in memory, or only on pages. */
export const MEMORY_ONLY_FUNCTIONS: readonly string[] = [
  ...'atn2 cot coth square mode stdev variance lower_quartile upper_quartile charindex'.split(' '),
  ...'difference leftstr rightstr padc padl padr proper replicate reverse strfilter'.split(' '),
];
export const PAGES_ONLY_FUNCTIONS: readonly string[] = [
  ...'median percentile percentile_cont percentile_disc sqlite_offset unknown'.split(' '),
  ...'fts5_locale fts5_insttoken fts5_source_id rtreedepth rtreenode'.split(' '),
];

/** In edition 1, a state in memory has its own versions of these functions, or only one kind of state has them. */
const DEPENDS_ON_STATE: ReadonlySet<string> = new Set([
  ...'acos acosh asin asinh atan atan2 atanh cos cosh sin sinh tan tanh degrees radians'.split(' '),
  ...'ceil floor sign exp log log10 power sqrt'.split(' '),
  ...MEMORY_ONLY_FUNCTIONS,
  ...PAGES_ONLY_FUNCTIONS,
  ...UNPORTABLE_FUNCTIONS,
]);

/** What the calls have done so far. */
export interface Observations {
  /** The causal updates that have run SQL. */
  readonly usingSql: Set<string>;
  /** The called functions whose results depend on where the state is. */
  readonly functions: Set<string>;
}

const MERGING = ['put', 'ensure', 'patch', 'add', 'remove', 'removeAll'] as const;
const STATEMENTS = ['all', 'get', 'arrays', 'run'] as const;

type Method = (...given: never[]) => unknown;

/** Returns the `db` that a function of this edition gets. In edition 1, a statement runs as it is written, once the guard has seen its tables. */
export function oldDatabase(
  edition: OldEdition,
  lent: LentDatabase,
  operation: string,
  ordering: Ordering | null,
  { usingSql, functions }: Observations,
): LentDatabase {
  const methodOf = (owner: object, name: string): Method =>
    (Reflect.get(owner, name) as Method).bind(owner);
  const running =
    (name: string) =>
    (sql: string, params: readonly SqlValue[] = []): unknown => {
      if (ordering === 'causal') usingSql.add(operation);
      if (edition === 1) expectAllowed(lent, sql, params, functions);
      return Reflect.apply(methodOf(edition === 1 ? lent.db : lent, name), null, [sql, params]);
    };
  const refuseMerging = (): void =>
    assert(
      false,
      `${operation} cannot write a merged table here: for a forced update, declare \`edition: 2\`, and the table must be in \`tables\``,
    );
  return Object.fromEntries([
    ...STATEMENTS.map((name) => [name, running(name)]),
    ...MERGING.map((name) => [
      name,
      edition === 1 && ordering === 'forced' ? refuseMerging : methodOf(lent, name),
    ]),
    ['walk', methodOf(lent, 'walk')],
  ]) as LentDatabase;
}

const allowedIn = new WeakMap<StatementDatabase, Set<string>>();

function expectAllowed(
  lent: LentDatabase,
  sql: string,
  params: readonly SqlValue[],
  functions: Set<string>,
): void {
  const allowed = allowedIn.get(lent.db) ?? new Set();
  if (!allowed.has(sql))
    for (const { name } of callsIn(piecesOf(sql)))
      if (DEPENDS_ON_STATE.has(name)) functions.add(name);
  // Today's guard refuses some kinds of values.
  const nulls = Array.from(params, () => null);
  lent.analyse(sql, nulls);
  if (allowed.has(sql)) return;
  const newer = explain(lent.db, sql, nulls).find(
    (step) => step.opcode === 'VOpen' || DATE_FUNCTIONS.has(functionOf(step)),
  );
  assert(
    newer === undefined,
    `${lent.title} calls ${(newer && functionOf(newer)) || 'a table-valued function'}, which edition 1 allows only in queries and checks: declare \`edition: 2\`; in SQL: ${sql}`,
  );
  allowedIn.set(lent.db, allowed.add(sql));
}
