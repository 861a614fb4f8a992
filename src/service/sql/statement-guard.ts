/**
 * Rejects SQL that could make replicas diverge. EXPLAIN shows which tables a statement opens and which functions
 * it calls.
 * - Queries and checks may read all of the service's tables, and `seed` may write them.
 * - `apply` may touch only tables of its own kind, since replicas interleave causal and forced updates
 * differently.
 * - `apply` may not use SQL on a merged table, not even to read: replicas would see different rows.
 * - No statement may touch the driver's tables, which share the database.
 * - No statement may use time, randomness or connection counters, and `apply` may not create hidden row ids.
 *
 * Each statement is analysed once per kind of access. After that it costs one set lookup.
 */

import { assert, InvariantError } from '../../base/assert.js';
import { FatalError, thrownText } from '../../base/errors.js';
import type { Database, SqlRow, SqlValue } from '../../ports/database.js';
import type { Ordering } from '../contract.js';
import { RECENT_WRITES } from '../merged/recent-writes.js';
import type { Fields } from '../merged/table.js';
import { type MergedTables, TableWriter } from '../merged/tables.js';
import type { ServiceTables } from './schema.js';

/** What the function that is being run may do. `merge` is for the statements behind `db.put` and its siblings. */
export type Access = 'read' | 'apply-causal' | 'apply-forced' | 'seed' | 'merge';

interface AccessRule {
  readonly writes: boolean;
  /** Whose tables it may touch; null: all. */
  readonly owner: Ordering | null;
}

const RULES: Readonly<Record<Access, AccessRule>> = {
  read: { writes: false, owner: null },
  'apply-causal': { writes: true, owner: 'causal' },
  'apply-forced': { writes: true, owner: 'forced' },
  seed: { writes: true, owner: null },
  merge: { writes: true, owner: 'causal' },
};

/** What to do about a statement of an update that touches a table of the other kind. */
const WAYS_OUT: Readonly<Record<Ordering, string>> = {
  causal:
    'replicas execute causal updates at different places among forced ones: make the update forced too, or keep what it needs in a causal table',
  forced:
    'replicas execute forced updates with different causal ones applied: pass what it needs as an argument, or keep it in a forced table',
};

/** An operation with more distinct statements than this must be pasting values into SQL. */
const STATEMENTS_MAX = 1000;

const READING_VERBS = ['SELECT', 'WITH', 'VALUES'];
const WRITING_VERBS = [...READING_VERBS, 'INSERT', 'UPDATE', 'DELETE', 'REPLACE'];

/** Functions whose answer is not settled by their arguments and the service's tables. */
const FORBIDDEN_FUNCTIONS: ReadonlySet<string> = new Set([
  ...['random', 'randomblob', 'changes', 'total_changes', 'last_insert_rowid', 'load_extension'],
  ...['current_date', 'current_time', 'current_timestamp'],
  ...['date', 'time', 'datetime', 'julianday', 'unixepoch', 'strftime', 'timediff'],
]);

const LEADING_COMMENTS = /^(?:\s+|--[^\n]*(?:\n|$)|\/\*[\s\S]*?\*\/)*/;

/** One row of EXPLAIN (https://sqlite.org/opcode.html). */
type Instruction = {
  readonly opcode: string;
  readonly p1: number;
  readonly p2: number;
  readonly p3: number;
  readonly p4: string | null;
};

export class StatementGuard {
  readonly #service: string;
  readonly #tables: ServiceTables;
  readonly #merged: MergedTables;
  readonly #allowed: Readonly<Record<Access, Set<string>>> = {
    read: new Set(),
    'apply-causal': new Set(),
    'apply-forced': new Set(),
    seed: new Set(),
    merge: new Set(),
  };
  /** How many texts of `#allowed` each operation has added. */
  readonly #added = new Map<string, number>();
  readonly #guarded = new WeakMap<Database, Readonly<Record<Access, GuardedDatabase>>>();

  constructor(service: string, tables: ServiceTables, merged: MergedTables = new Map()) {
    this.#merged = merged;
    this.#service = service;
    this.#tables = tables;
  }

  /** The database as a function of `operation` may use it, until the next call for the same access. */
  open(db: Database, access: Access, operation: string): Required<Database> {
    return this.#open(db, access, operation);
  }

  /**
   * Like `open`, but only while `use` runs. A write after an `await` would belong to no update. With a `stamp`, `use`
   * may write merged tables.
   */
  lend<Result>(
    db: Database,
    access: Access,
    operation: string,
    use: (guarded: Database) => Result,
    stamp: string | null = null,
  ): Result {
    const guarded = this.#open(db, access, operation);
    if (stamp !== null && this.#merged.size > 0) {
      guarded.writer = new TableWriter(this.#merged, this.#open(db, 'merge', operation), stamp);
    }
    try {
      return use(guarded);
    } finally {
      guarded.isOpen = false;
      guarded.writer = null;
    }
  }

  #open(db: Database, access: Access, operation: string): GuardedDatabase {
    let guarded = this.#guarded.get(db);
    if (guarded === undefined) {
      guarded = {
        read: new GuardedDatabase(this, db, 'read'),
        'apply-causal': new GuardedDatabase(this, db, 'apply-causal'),
        'apply-forced': new GuardedDatabase(this, db, 'apply-forced'),
        seed: new GuardedDatabase(this, db, 'seed'),
        merge: new GuardedDatabase(this, db, 'merge'),
      };
      this.#guarded.set(db, guarded);
    }
    guarded[access].operation = operation;
    guarded[access].isOpen = true;
    return guarded[access];
  }

  /** Throws InvariantError, naming service, operation and statement, unless the statement is allowed. */
  check(guarded: GuardedDatabase, sql: string, params: readonly SqlValue[]): void {
    assert(guarded.isOpen, 'an update used the database after it had returned');
    const allowed = this.#allowed[guarded.access];
    if (allowed.has(sql)) return;
    const where = `${this.#service}.${guarded.operation}`;
    const key = `${guarded.access} ${guarded.operation}`;
    const added = this.#added.get(key) ?? 0;
    // The count differs between replicas, so it must not decide whether an update succeeds.
    assert(
      added < STATEMENTS_MAX || RULES[guarded.access].owner !== null,
      `${where} has made ${STATEMENTS_MAX} different statements; pass values as parameters, not in the text`,
    );
    const violation = this.#violationOf(guarded, sql, params);
    assert(violation === undefined, `${where} ${violation}; in SQL: ${sql}`);
    if (added === STATEMENTS_MAX) return;
    this.#added.set(key, added + 1);
    allowed.add(sql);
  }

  #violationOf(
    { db, access }: GuardedDatabase,
    sql: string,
    params: readonly SqlValue[],
  ): string | undefined {
    const verb = /^\w*/.exec(sql.replace(LEADING_COMMENTS, ''))?.[0].toUpperCase() ?? '';
    const verbs = RULES[access].writes ? WRITING_VERBS : READING_VERBS;
    if (!verbs.includes(verb)) return `may not use ${verb} here`;
    const owners = ownersOf(db);
    const writers = new Set<number>();
    for (const step of explain(db, sql, params)) {
      const violation = this.#violationIn(step, access, owners, writers);
      if (violation !== undefined) return violation;
    }
    return undefined;
  }

  /** `writers` collects the cursors that write a table, in the order of the instructions. */
  #violationIn(
    { opcode, p1, p2, p4 }: Instruction,
    access: Access,
    owners: ReadonlyMap<number, string>,
    writers: Set<number>,
  ): string | undefined {
    switch (opcode) {
      case 'OpenRead':
      case 'ReopenIdx':
        return this.#readViolation(owners.get(p2), access);
      case 'OpenWrite':
        writers.add(p1);
        return this.#writeViolation(owners.get(p2), access);
      case 'Clear':
        return this.#writeViolation(owners.get(p1), access);
      case 'NewRowid':
        if (access === 'seed' || !writers.has(p1)) return undefined;
        return 'inserts into a table with automatic row ids, which may differ between replicas: declare it WITHOUT ROWID';
      case 'VOpen':
        return 'may not read a virtual table or a table-valued function';
      case 'Function':
      case 'PureFunc':
        return forbiddenFunction(p4);
      default:
        return undefined;
    }
  }

  #readViolation(table: string | undefined, access: Access): string | undefined {
    if (access === 'merge' && table === RECENT_WRITES) return undefined;
    if (access === 'apply-causal' && this.#merged.has(table ?? '')) {
      return `reads the merged table ${table} with SQL, so replicas could diverge: use db.put, db.ensure, db.patch, db.add or db.remove, and read in \`check\``;
    }
    const kind = table === undefined ? undefined : this.#tables.get(table);
    if (kind === undefined) {
      return `reads ${table ?? 'the schema'}, which is not a table of the service`;
    }
    const { owner } = RULES[access];
    if (owner === null || owner === kind) return undefined;
    return `reads ${table}, a ${kind} table, in a ${owner} update; ${WAYS_OUT[owner]}`;
  }

  #writeViolation(table: string | undefined, access: Access): string | undefined {
    const violation = this.#readViolation(table, access);
    if (violation !== undefined) return violation.replace('reads', 'writes');
    return RULES[access].writes ? undefined : `writes ${table}, but may only read`;
  }
}

/** What a service's functions get: each statement is checked before it first runs. */
class GuardedDatabase implements Database {
  readonly db: Database;
  readonly access: Access;
  /** Whose statements these are, for messages. */
  operation = '';
  isOpen = true;
  writer: TableWriter | null = null;
  readonly #guard: StatementGuard;

  constructor(guard: StatementGuard, db: Database, access: Access) {
    this.#guard = guard;
    this.db = db;
    this.access = access;
  }

  all<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row[] {
    this.#guard.check(this, sql, params);
    return this.db.all<Row>(sql, params);
  }

  get<Row = SqlRow>(sql: string, params: readonly SqlValue[] = []): Row | undefined {
    this.#guard.check(this, sql, params);
    return this.db.get<Row>(sql, params);
  }

  run(sql: string, params: readonly SqlValue[] = []): number {
    this.#guard.check(this, sql, params);
    return this.db.run(sql, params);
  }

  walk(sql: string): Iterable<readonly SqlValue[]> {
    this.#guard.check(this, sql, []);
    return this.db.walk?.(sql) ?? this.db.all(sql).map((row) => Object.values(row));
  }

  put(table: string, row: Fields): void {
    this.#expectWriter().put(table, row);
  }

  ensure(table: string, row: Fields): void {
    this.#expectWriter().ensure(table, row);
  }

  patch(table: string, key: Fields, changes: Fields): void {
    this.#expectWriter().patch(table, key, changes);
  }

  add(table: string, key: Fields, amounts: Fields): void {
    this.#expectWriter().add(table, key, amounts);
  }

  remove(table: string, key: Fields): void {
    this.#expectWriter().remove(table, key);
  }

  #expectWriter(): TableWriter {
    if (this.writer !== null) return this.writer;
    throw new InvariantError(
      `${this.operation} cannot write a merged table here: declare the table in \`tables\`, and write it during a causal \`apply\` or \`seed\``,
    );
  }
}

/** Explains why a migration statement could make replicas diverge, or returns undefined. */
export function differingIn(db: Database, sql: string, tables: ServiceTables): string | undefined {
  const owners = ownersOf(db);
  const kinds = new Set<Ordering>();
  for (const { opcode, p2, p4 } of explain(db, sql, [])) {
    if (opcode === 'Function' || opcode === 'PureFunc') {
      const violation = forbiddenFunction(p4);
      if (violation !== undefined) return violation;
    }
    const isOpened = opcode === 'OpenRead' || opcode === 'OpenWrite';
    const kind = isOpened ? tables.get(owners.get(p2) ?? '') : undefined;
    if (kind !== undefined) kinds.add(kind);
  }
  return kinds.size < 2 ? undefined : 'uses causal and forced tables in one statement';
}

/** Maps the root page of each table and index to its table. */
const ownersOf = (db: Database): ReadonlyMap<number, string> =>
  new Map(
    db
      .all<{ root: number; owner: string }>(
        'SELECT rootpage AS root, tbl_name AS owner FROM sqlite_schema',
      )
      .map(({ root, owner }) => [root, owner]),
  );

function explain(db: Database, sql: string, params: readonly SqlValue[]): Instruction[] {
  try {
    return db.all<Instruction>(`EXPLAIN ${sql}`, params);
  } catch (cause) {
    if (cause instanceof FatalError) throw cause;
    throw new InvariantError(thrownText(cause).replace('in SQL: EXPLAIN ', 'in SQL: '));
  }
}

/** `p4` is the function's name and its number of arguments: `date(-1)`. */
function forbiddenFunction(p4: string | null): string | undefined {
  const name = p4?.replace(/\(.*$/, '').toLowerCase() ?? '';
  if (!FORBIDDEN_FUNCTIONS.has(name)) return undefined;
  return `calls ${name}, whose result may differ between replicas: pass it as an argument`;
}
