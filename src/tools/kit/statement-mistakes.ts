/** Collects the warnings about a service's SQL during a test. A workload has only updates, so this also tries each query. */

import { getHeapStatistics } from 'node:v8';
import { NO_CLAIMS } from '../../base/claims.js';
import type { Shape } from '../../engine/contract/index.js';
import type { Arguments } from '../../engine/contract/contract.js';
import type { Service } from '../../engine/service/define.js';
import { atTime, restoreRealTime } from '../../engine/environment/index.js';
import { containLeftovers, StatementWarnings } from '../../engine/execution/index.js';
import { loadSqlJsModule, openSqlDatabase } from '../../engine/sqlite/index.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { RandomUpdate } from './convergence/kit.js';
import type { ProcessEnvironment } from './environment.js';
import { clearTimers } from './leftover-trap.js';
import { endsWithin } from './time-limit.js';

/** The latest updates lend their callers and arguments to the queries. */
const LENDERS = 24;

/** The first updates serve to try `creates` and `predict`. */
const SAMPLES = 200;

const GUESSED_NUMBER = 1;

/** A guess can make a correct query allocate without end. Only a time limit can stop that in every thread. */
const QUERY_MAX_MS = 500;
/** More than code can add to the heap. */
const BYTES_A_MS = 4 * 2 ** 20;

const queryLimitMs = (): number =>
  Math.min(QUERY_MAX_MS, 1 + Math.floor(getHeapStatistics().total_available_size / BYTES_A_MS));

export class StatementMistakes {
  readonly warnings: string[] = [];
  readonly #observer = new StatementWarnings((warning) => this.warnings.push(warning));
  readonly #updates: RandomUpdate[] = [];
  readonly #samples: RandomUpdate[] = [];
  readonly #database: StateDatabase;

  constructor(database: StateDatabase) {
    this.#database = database;
    this.#observer.observe(database);
  }

  note(update: RandomUpdate): RandomUpdate {
    if (this.#updates.unshift(update) > LENDERS) this.#updates.pop();
    if (this.#samples.length < SAMPLES) this.#samples.push(update);
    return update;
  }

  /** Runs each query until it answers once. Only a query that reads outside its `needs` fails the test. */
  async tryQueries(given: Service, environment: ProcessEnvironment): Promise<void> {
    const service = containLeftovers(given, { onLeft: clearTimers, onUncaught() {} });
    let database = this.#database;
    const state = database.export();
    for (const { name } of service.operations.filter(({ kind }) => kind === 'query')) {
      const ask = () => this.#updates.some((update) => answers(service, database, name, update));
      if (endsWithin(queryLimitMs(), ask, true)) continue;
      restoreRealTime();
      environment.onInterrupted();
      // The garbage collector frees this database with its module.
      database = await openSqlDatabase({ isInterruptible: true });
      database.load(state);
      this.#observer.observe(database);
    }
    if (given.scopes !== undefined) await this.#tryOnDevice(given, database);
  }

  /** Warns of a local query that a device would reject. Throws HearsayError INVALID if that query has `needs`. */
  async #tryOnDevice(given: Service, database: StateDatabase): Promise<void> {
    const { ScopeMistakes } = await import('./scope-mistakes.js');
    const mistakes = new ScopeMistakes(given);
    let sqlite = await loadSqlJsModule();
    const onDevice: Service = {
      ...given,
      parse: (_kind, _query, args) => args as Arguments,
      query(_db, query, args, user) {
        mistakes.run(sqlite, database, query, args, user);
        return null;
      },
    };
    const service = containLeftovers(onDevice, { onLeft: clearTimers, onUncaught() {} });
    for (const { name } of given.operations.filter((each) => mistakes.isLocal(each.name))) {
      // Each lender may lead the query to other statements.
      for (const update of this.#updates) {
        if (endsWithin(queryLimitMs(), () => answers(service, database, name, update), true))
          continue;
        restoreRealTime();
        sqlite = await loadSqlJsModule();
        break;
      }
    }
    mistakes.expectNone();
    for (const update of this.#samples) mistakes.expectCreates(update);
    const { predictedKeyWarnings } = await import('./predicted-keys.js');
    const keys = { service: given, heldTables: mistakes.heldTables, sqlite, state: database };
    this.warnings.push(...predictedKeyWarnings(keys, this.#samples));
  }
}

function answers(
  service: Service,
  database: StateDatabase,
  query: string,
  lender: RandomUpdate,
): boolean {
  const { user = 'ann', claims = NO_CLAIMS, args } = lender;
  try {
    const sample = sampleOf(service.schemaOf(query) ?? {}, args);
    const ask = () =>
      service.query(database, query, service.parse('query', query, sample, user), user, claims);
    // The number may be a time. An array with an element for each second since then would be one step that nothing stops.
    if (hasGuessedNumber(sample)) atTime(GUESSED_NUMBER, query, ask);
    else ask();
    return true;
  } catch {
    // The arguments are guesses, so an error proves nothing.
    return false;
  }
}

const hasGuessedNumber = (value: unknown): boolean =>
  typeof value === 'object'
    ? Object.values(value ?? {}).some(hasGuessedNumber)
    : value === GUESSED_NUMBER;

/** Returns a simple value of this shape. An object takes the `known` fields of the same names. */
function sampleOf(shape: Shape, known: RandomUpdate['args'] = {}): unknown {
  if (shape.enum !== undefined) return shape.enum[0];
  switch (shape.type) {
    case 'object':
      return Object.fromEntries(
        (shape.required ?? []).map((name) => [
          name,
          known[name] ?? sampleOf(shape.properties?.[name] ?? {}),
        ]),
      );
    case 'array':
      return [sampleOf(shape.items ?? {})];
    case 'integer':
    case 'number':
      return Math.max(GUESSED_NUMBER, shape.minimum ?? GUESSED_NUMBER);
    case 'boolean':
      return true;
    default:
      return 'a'.repeat(shape.minLength ?? 1);
  }
}
