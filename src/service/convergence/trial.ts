/**
 * Executes orders of updates for the convergence kit and compares what they come to. A failure is made
 * small by leaving out updates and by bringing the two orders together as long as it still fails.
 */

import { HearsayError } from '../../base/errors.js';
import type { Database, StateDatabase } from '../../ports/database.js';
import type { Source } from '../../ports/source.js';
import type { Service } from '../define.js';
import type { History, Order, OrderPair } from './history.js';
import { describeFailure, describeResult, type Execution, type Mistake } from './report.js';

interface Done {
  readonly kind: 'done';
  readonly hash: string;
  /** What each forced update gave, in words, in their order. */
  readonly results: readonly string[];
}

/** What executing one order came to. */
type Outcome = Done | Mistake;

interface TrialInit {
  readonly database: StateDatabase;
  readonly source?: Source;
  readonly promises?: Promises;
  readonly earlier?: Service;
}

/**
 * Each order is executed on the same initial state. Where a service takes over the tables of an earlier version,
 * that one executes the first order before the migration, and this one the second after it.
 */
export class Trial {
  readonly #service: Service;
  readonly #database: StateDatabase;
  readonly #initialState: Uint8Array;
  readonly #promises: Promises;
  readonly #earlier: Service | null;

  constructor(service: Service, { database, source, promises = {}, earlier }: TrialInit) {
    this.#service = service;
    this.#database = database;
    this.#promises = promises;
    this.#earlier = earlier ?? null;
    const first = earlier ?? service;
    first.createTables(database);
    if (source !== undefined) first.seed(database, source, () => {});
    this.#initialState = database.export();
  }

  /** Whether an update makes a mistake, or the two orders end in different states or results. */
  fails({ history, first, second, forgets }: OrderPair): boolean {
    const one = this.#execute(history, first, this.#earlier);
    const other = this.#execute(history, second, null, forgets);
    if (one.kind !== 'done' || other.kind !== 'done') return true;
    return one.hash !== other.hash || one.results.join('\n') !== other.results.join('\n');
  }

  /** A smaller pair that fails as well: no update can be left out, no two neighbours swapped back. */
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

  /** What executing one order comes to, with the rows that are seen then. */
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

  /** `earlier` executes it where it is given, and its tables are brought forward afterwards. */
  #execute(
    history: History,
    order: Order,
    earlier: Service | null = null,
    forgets = false,
  ): Outcome {
    this.#database.load(this.#initialState);
    // This also restores the connection's settings, such as foreign keys.
    (earlier ?? this.#service).bringForward(this.#database);
    const outcome = this.#run(earlier ?? this.#service, history, order, forgets);
    if (outcome.kind !== 'done') return outcome;
    if (earlier !== null) this.#service.bringForward(this.#database);
    return { ...outcome, hash: this.#service.stateHash(this.#database) };
  }

  #run(
    service: Service,
    history: History,
    order: Order,
    forgets: boolean,
  ): Omit<Done, 'hash'> | Mistake {
    const floors = forgets ? floorsOf(history, order) : [];
    this.#database.begin();
    const results: string[] = [];
    for (const [place, number] of order.entries()) {
      const update = history[number];
      if (update === undefined) continue;
      const { operation, args, user, id, stamp } = update;
      const context = { user, id, stamp };
      try {
        if (update.ordering === 'causal') {
          service.apply(this.#database, operation, args, context);
        } else {
          const changes = rowsChanged(this.#database);
          const outcome = service.applyForced(this.#database, operation, args, context);
          if (outcome.kind === 'refused' && rowsChanged(this.#database) !== changes) {
            return { kind: 'wrote', number, refusal: outcome.message };
          }
          results.push(describeResult(number, outcome));
        }
      } catch (error) {
        return { kind: 'threw', number, error };
      }
      const floor = floors[place];
      if (floor !== undefined) service.forget(this.#database, floor);
      const promises = service === this.#service ? this.#promises : {};
      const promise = brokenPromise(service, this.#database, promises);
      if (promise !== null) return { kind: 'broke', number, promise };
    }
    return { kind: 'done', results };
  }
}

/** After each update, the least stamp that is still to come; after the last one a greater one than all. */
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

/** Since the state was loaded, those included that were changed back. */
export const rowsChanged = (database: Database): number =>
  database.get<{ rows: number }>('SELECT total_changes() AS rows')?.rows ?? 0;

/** The visible state, a line a row. */
export const rowsOf = (service: Service, database: Database): string[] =>
  service
    .visibleState(database)
    .flat()
    .map((row) => JSON.stringify(row));

/** The pair without one of its updates: what is left of each order is as it was. */
export const withoutOne = (pair: OrderPair): OrderPair[] =>
  pair.first.map((number) => ({
    ...pair,
    first: pair.first.filter((other) => other !== number),
    second: pair.second.filter((other) => other !== number),
  }));

/** The same, or with two neighbours of the second order as in the first. */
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

/**
 * What the author of a service promises of every state that updates lead to, as questions to the service
 * itself: tests ask them after each update, wherever it is executed.
 */

/** Each promise in words, and whether it holds; `ask` answers a query from the state as it is. */
export type Promises = Readonly<Record<string, (ask: never) => boolean>>;

/** The first promise that does not hold, in its words; null when all do. */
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
      const why = `nobody can tell whether "${words}" holds: ${cause.message}`;
      throw new HearsayError('INVALID', why, { cause });
    }
  });
  return broken?.[0] ?? null;
}
