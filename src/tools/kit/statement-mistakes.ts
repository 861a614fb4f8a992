/** Collects the warnings about a service's SQL during a test. A workload has only updates, so this also tries each query. */

import { NO_CLAIMS } from '../../base/claims.js';
import type { Shape } from '../../engine/contract/argument-check.js';
import type { Service } from '../../engine/contract/define.js';
import { containLeftovers } from '../../engine/environment/leftovers.js';
import { StatementWarnings } from '../../engine/execution/statement-warnings.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { RandomUpdate } from './convergence/kit.js';
import type { Environment } from './convergence/variation.js';
import { clearTimers } from './leftover-trap.js';

/** The latest updates lend their callers and arguments to the queries. */
const LENDERS = 24;

export class StatementMistakes {
  readonly warnings: string[] = [];
  readonly #updates: RandomUpdate[] = [];
  readonly #database: StateDatabase;

  constructor(database: StateDatabase) {
    this.#database = database;
    new StatementWarnings((warning) => this.warnings.push(warning)).observeMistakes(database);
  }

  note(update: RandomUpdate): RandomUpdate {
    if (this.#updates.unshift(update) > LENDERS) this.#updates.pop();
    return update;
  }

  /** Runs each query until it answers once. No failure of such a run fails the test. */
  tryQueries(given: Service, environment: Environment): void {
    const service = containLeftovers(given, { onLeft: clearTimers, onUncaught() {} });
    const left = service.operations.filter(({ kind }) => kind === 'query');
    environment.finishes(() => {
      const query = left.shift();
      if (query === undefined) return false;
      for (const update of this.#updates)
        if (answers(service, this.#database, query.name, update)) break;
      return true;
    });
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
    service.query(database, query, service.parse('query', query, sample, user), user, claims);
    return true;
  } catch {
    // The arguments are guesses, so an error proves nothing.
    return false;
  }
}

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
      return Math.max(1, shape.minimum ?? 1);
    case 'boolean':
      return true;
    default:
      return 'a'.repeat(shape.minLength ?? 1);
  }
}
