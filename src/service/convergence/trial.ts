/**
 * Executes updates in two orders and compares the results. Shrinks a failure by dropping updates and aligning the
 * orders.
 */

import { HearsayError } from '../../base/errors.js';
import type { Database, StateDatabase } from '../../ports/database.js';
import type { Source } from '../../ports/source.js';
import type { Service } from '../define.js';
import { atWriteTime } from '../timed-service.js';
import type { History, Order, OrderPair } from './history.js';
import { describeFailure, describeResult, type Execution, type Mistake } from './report.js';

interface Done {
  readonly kind: 'done';
  readonly hash: string;
  /** One line for the result of each forced update, in order. */
  readonly results: readonly string[];
}

type Outcome = Done | Mistake;

interface TrialInit {
  readonly database: StateDatabase;
  readonly source?: Source;
  readonly promises?: Promises;
  readonly earlier?: Service;
  readonly earlierDatabase?: StateDatabase;
}

/**
 * Executes each order on the same initial state. With `earlier`, the old version executes the first order before
 * the migration, and the new version executes the second order after it.
 */
export class Trial {
  readonly #service: Service;
  readonly #database: StateDatabase;
  readonly #earlierDatabase: StateDatabase;
  readonly #initialState: Uint8Array;
  readonly #promises: Promises;
  readonly #earlier: Service | null;

  constructor(service: Service, init: TrialInit) {
    const { database, source, promises = {}, earlier, earlierDatabase = database } = init;
    this.#earlierDatabase = earlierDatabase;
    this.#service = service;
    this.#database = database;
    this.#promises = promises;
    this.#earlier = earlier ?? null;
    const first = earlier ?? service;
    first.createTables(earlierDatabase);
    if (source !== undefined) first.seed(earlierDatabase, source, () => {});
    this.#initialState = earlierDatabase.export();
  }

  /** Whether an update makes a mistake, or the two orders end in different states or results. */
  fails({ history, first, second, forgets }: OrderPair): boolean {
    const one = this.#execute(history, first, this.#earlier);
    const other = this.#execute(history, second, null, forgets);
    if (one.kind !== 'done' || other.kind !== 'done') return true;
    return one.hash !== other.hash || one.results.join('\n') !== other.results.join('\n');
  }

  /** Simplifies a failing pair until every simpler pair passes. */
  shrink(pair: OrderPair, simplerThan = withoutOneOrCloser): OrderPair {
    let smallest = pair;
    for (let smaller: OrderPair | undefined = pair; smaller !== undefined; ) {
      smallest = smaller;
      smaller = simplerThan(smallest).find((simpler) => this.fails(simpler));
    }
    return smallest;
  }

  describe(pair: OrderPair): string {
    const tried = { service: this.#service.name, earlier: this.#earlier?.version ?? null };
    return describeFailure(tried, pair, {
      first: this.execution(pair.history, pair.first, this.#earlier),
      second: this.execution(pair.history, pair.second, null, pair.forgets),
    });
  }

  /** Executes one order, and returns its results and visible rows. */
  execution(
    history: History,
    order: Order,
    earlier: Service | null = null,
    forgets = false,
  ): Execution {
    const outcome = this.#execute(history, order, earlier, forgets);
    if (outcome.kind !== 'done') return outcome;
    const { results } = outcome;
    return { kind: 'done', rows: rowsOf(this.#service, this.#database), results };
  }

  /** If `earlier` is given, it executes the order, and its tables are migrated afterwards. */
  #execute(
    history: History,
    order: Order,
    earlier: Service | null = null,
    forgets = false,
  ): Outcome {
    const database = earlier === null ? this.#database : this.#earlierDatabase;
    database.load(this.#initialState);
    // This also restores the connection's settings, such as foreign keys.
    (earlier ?? this.#service).bringForward(database);
    const outcome = this.#run(earlier ?? this.#service, database, history, order, forgets);
    if (outcome.kind !== 'done') return outcome;
    if (database !== this.#database) this.#database.load(database.export());
    if (earlier !== null) this.#service.bringForward(this.#database);
    return { ...outcome, hash: this.#service.stateHash(this.#database) };
  }

  #run(
    version: Service,
    database: StateDatabase,
    history: History,
    order: Order,
    forgets: boolean,
  ): Omit<Done, 'hash'> | Mistake {
    const service = atWriteTime(version);
    const promises = version === this.#service ? this.#promises : {};
    const floors = forgets ? floorsOf(history, order) : [];
    database.begin();
    const results: string[] = [];
    for (const [place, number] of order.entries()) {
      const update = history[number];
      if (update === undefined) continue;
      const { operation, args, user, id, stamp } = update;
      const context = { user, id, stamp };
      try {
        if (update.ordering === 'causal') {
          service.apply(database, operation, args, context);
        } else {
          const changes = rowsChanged(database);
          const outcome = service.applyForced(database, operation, args, context);
          if (outcome.kind === 'refused' && rowsChanged(database) !== changes) {
            return { kind: 'wrote', number, refusal: outcome.message };
          }
          results.push(describeResult(number, outcome));
        }
      } catch (error) {
        return { kind: 'threw', number, error };
      }
      const floor = floors[place];
      if (floor !== undefined) service.forget(database, floor);
      const promise = brokenPromise(service, database, promises);
      if (promise !== null) return { kind: 'broke', number, promise };
    }
    return { kind: 'done', results };
  }
}

/** Returns, for each position, the least stamp of the later updates. The last floor exceeds every stamp. */
function floorsOf(history: History, order: Order): string[] {
  const floors: string[] = [];
  let floor = '~';
  for (const number of order.toReversed()) {
    floors.push(floor);
    const { stamp } = history[number] ?? { stamp: floor };
    if (stamp < floor) floor = stamp;
  }
  return floors.reverse();
}

/** Counts all row changes since the state was loaded, even those that cancel out. */
export const rowsChanged = (database: Database): number =>
  database.get<{ rows: number }>('SELECT total_changes() AS rows')?.rows ?? 0;

/** The visible state, a line a row. */
export const rowsOf = (service: Service, database: Database): string[] =>
  service
    .visibleState(database)
    .flat()
    .map((row) => JSON.stringify(row));

/** Returns each pair that results from dropping one update. */
export const withoutOne = (pair: OrderPair): OrderPair[] =>
  pair.first.map((number) => ({
    ...pair,
    first: pair.first.filter((other) => other !== number),
    second: pair.second.filter((other) => other !== number),
  }));

/** Like `withoutOne`, plus each swap of neighbours that brings the second order closer to the first. */
function withoutOneOrCloser(pair: OrderPair): OrderPair[] {
  const { first, second } = pair;
  const closer = second.flatMap((number, place) => {
    const before = second[place - 1];
    if (before === undefined || first.indexOf(before) < first.indexOf(number)) return [];
    const swapped = [...second.slice(0, place - 1), number, before, ...second.slice(place + 1)];
    return [{ ...pair, second: swapped }];
  });
  return [...withoutOne(pair), ...closer];
}

/** Invariants that tests check after every update, keyed by description. `ask` runs a query on the current state. */
export type Promises = Readonly<Record<string, (ask: never) => boolean>>;

/** Returns the description of the first broken invariant, or null. */
export function brokenPromise(service: Service, db: Database, promises: Promises): string | null {
  const ask = (operation: string, args: unknown = {}, user = ''): unknown => {
    const parsed = service.parse('query', operation, args, user);
    return service.query(db, operation, parsed, user);
  };
  const broken = Object.entries(promises).find(([words, holds]) => {
    try {
      return !holds(ask as never);
    } catch (cause) {
      if (!(cause instanceof HearsayError)) throw cause;
      const why = `cannot check whether "${words}" holds: ${cause.message}`;
      throw new HearsayError('INVALID', why, { cause });
    }
  });
  return broken?.[0] ?? null;
}
