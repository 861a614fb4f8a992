/**
 * Executes updates in two orders and compares the results. Shrinks a failure by dropping updates and aligning the
 * orders.
 */

import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import type { Service } from '../../../engine/service/define.js';
import { causeOf, Recorder } from './cause.js';
import type { History, Order, OrderPair } from './history.js';
import {
  type Done,
  ModelReplica,
  type ReplicaInit,
  type Run,
  type Verdict,
  type ReadState,
} from './replica.js';
import { describeFailure, describeMistake, type Execution, type Mistake } from './report.js';
import { changesGlobals } from './variation.js';

/** The service does not converge. The message describes a counterexample. */
export class ConvergenceError extends Error {
  override readonly name = 'ConvergenceError';
}

type Outcome = Done<string> | Mistake;

/**
 * Executes each order on the same initial state. With `earlier`, the old version executes the first order before
 * the migration, and the new version executes the second order after it.
 */
export class Trial {
  readonly #service: Service;
  readonly #earlier: number | null;
  readonly #replica: ModelReplica;
  /** Many pairs in a row have the same first order. */
  #first: { readonly order: Order; readonly outcome: Outcome } | null = null;

  readonly #onFinalState: (database: StateDatabase) => void;

  constructor(
    service: Service,
    init: ReplicaInit,
    onFinalState: (database: StateDatabase) => void = () => {},
  ) {
    this.#onFinalState = onFinalState;
    this.#service = service;
    this.#earlier = init.earlier?.version ?? null;
    this.#replica = new ModelReplica(service, init);
  }

  get initialState(): Uint8Array {
    return this.#replica.initialState;
  }

  /**
   * Whether an update makes a mistake, or the two orders end in different states or results. Throws ConvergenceError
   * for code that does not end, since no further order can run after that.
   */
  fails(pair: OrderPair): boolean {
    const [first, second] = runsOf(pair);
    const hashOf = (database: Database): string => this.#service.stateHash(database);
    if (this.#first?.order !== pair.first) {
      const outcome = this.#execute(
        first,
        (observed, database) => (this.#onFinalState(database), hashOf(observed)),
      );
      this.#first = { order: pair.first, outcome };
    }
    const one = this.#first.outcome;
    if (one.kind !== 'done') return true;
    const other = this.#execute(second, hashOf);
    if (other.kind !== 'done') return true;
    return (
      one.state !== other.state || resultsOf(pair, one).join() !== resultsOf(pair, other).join()
    );
  }

  /** Judges the last update of an order. Throws ConvergenceError if the replica meets a mistake. */
  judge(history: History, order: Order): Verdict {
    const candidate = order.at(-1) as number;
    const outcome = this.#execute({ history, order, migratesLast: true, candidate }, () => null);
    if (outcome.kind === 'done') return outcome.isDenied ? { kind: 'denied' } : outcome.verdict;
    throw new ConvergenceError(
      this.describe(this.shrink({ history, first: order, second: order })),
    );
  }

  /** Simplifies a failing pair until every simpler pair passes. */
  shrink(pair: OrderPair, simplerThan = withoutOneOrCloser): OrderPair {
    let smallest = pair;
    for (let smaller: OrderPair | undefined = pair; smaller !== undefined;) {
      smallest = smaller;
      smaller = simplerThan(smallest).find((simpler) => this.fails(simpler));
    }
    return smallest;
  }

  describe(pair: OrderPair): string {
    const recorders = [new Recorder(countsChecks(pair)), new Recorder(countsChecks(pair))] as const;
    const [first, second] = runsOf(pair);
    const executionOf = (run: Run, recorder: Recorder): Execution => {
      const outcome = this.#execute({ ...run, recorder }, (db) => rowsOf(this.#service, db));
      if (outcome.kind !== 'done') return outcome;
      return { kind: 'done', rows: outcome.state, results: resultsOf(pair, outcome) };
    };
    const executions = {
      first: executionOf(first, recorders[0]),
      second: executionOf(second, recorders[1]),
    };
    const tried = { service: this.#service.name, earlier: this.#earlier };
    const isSameCode = pair.variations !== undefined || this.#earlier === null;
    const isComparable = isSameCode && isRepetition(pair) && executions.first.kind === 'done';
    const cause = isComparable ? causeOf(pair.history, ...recorders) : [];
    return [describeFailure(tried, pair, executions), ...cause].join('\n');
  }

  /** Executes one order, and returns its results and visible rows. */
  execution(history: History, order: Order): Execution {
    const outcome = this.#execute({ history, order }, (db) => rowsOf(this.#service, db));
    if (outcome.kind !== 'done') return outcome;
    return { kind: 'done', rows: outcome.state, results: outcome.results };
  }

  #execute<State>(run: Run, read: ReadState<State>): Done<State> | Mistake {
    const outcome = this.#replica.execute(run, read);
    if (outcome.kind !== 'endless') return outcome;
    const order = run.order.slice(0, run.order.indexOf(outcome.number) + 1);
    throw new ConvergenceError(describeMistake(this.#service.name, { ...run, order }, outcome));
  }
}

function runsOf({
  history,
  first,
  second,
  forgets = false,
  variations,
  promises,
}: OrderPair): [Run, Run] {
  const one = { history, order: first, migratesLast: true };
  return [
    one,
    variations === undefined
      ? { history, order: second, forgets, promises }
      : { ...one, variations },
  ];
}

const isRepetition = ({ first, second, forgets = false }: OrderPair): boolean =>
  !forgets && first.join() === second.join();

/** The verdicts of `check` depend on the order, so they count only if the pair differs in its SQLite alone. */
const countsChecks = ({ variations }: OrderPair): boolean =>
  variations !== undefined && !changesGlobals(variations);

const resultsOf = (pair: OrderPair, { results, verdicts }: Done<unknown>): readonly string[] =>
  countsChecks(pair) ? [...results, ...verdicts] : results;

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
