/**
 * Lets the watches of different users share one run of a query that the service's `sharing` allows (rule A23). A run
 * that has read its user or claims is not shared, whatever the query declares.
 *
 * Only the query's `run` is shared. Each caller's user, claims and rights are judged first, as for any query.
 */

import { isDeepStrictEqual } from 'node:util';
import type { TableTracking } from '../../platform/ports/database.js';
import type { QueryCall } from '../../wire/messages.js';
import type { Arguments, CallerContext, Json } from '../contract/contract.js';
import type { Service } from '../service/define.js';

export type AroundRun = NonNullable<Parameters<Service['query']>[5]>;

interface Run {
  /** A rule may change the arguments, for example to add the caller's tenant. */
  readonly args: Arguments;
  readonly value: Json;
  readonly reads: ReadonlySet<string>;
}

export class SharedRuns {
  readonly #runs = new Map<string, Run>();

  /** Whether a call is expected to share a run. */
  has(call: QueryCall): boolean {
    return this.#runs.size > 0 && this.#runs.has(keyOf(call));
  }

  /** Call this before the state changes. */
  clear(): void {
    if (this.#runs.size > 0) this.#runs.clear();
  }

  /**
   * Answers a call whose reads are being recorded. `query` calls the service. `check` throws for an unusable value,
   * which is then not shared.
   */
  answer(
    call: QueryCall,
    tracking: TableTracking,
    query: (around: AroundRun) => Json,
    check: (value: Json) => void,
  ): Json {
    const key = keyOf(call);
    const known = this.#runs.get(key);
    let own: Run | undefined;
    let hasReadCaller = false;
    const value = query((run, args, context) => {
      if (known !== undefined && isDeepStrictEqual(known.args, args)) {
        tracking.addReads(known.reads);
        return known.value;
      }
      const reads = new Set<string>();
      const caller = observed(context, () => (hasReadCaller = true));
      try {
        own = { args, value: tracking.recordReads(reads, () => run(caller)), reads };
      } finally {
        // A refusal depends on its reads too.
        tracking.addReads(reads);
      }
      return own.value;
    });
    if (known === undefined || value !== known.value) check(value);
    if (own !== undefined && !hasReadCaller) this.#runs.set(key, own);
    return value;
  }
}

const keyOf = ({ operation, args }: QueryCall): string => JSON.stringify([operation, args]);

/** Returns a context like the given one, which reports each read. */
function observed({ user, claims }: CallerContext, onRead: () => void): CallerContext {
  return {
    get user() {
      onRead();
      return user;
    },
    set user(given) {
      user = given;
    },
    get claims() {
      onRead();
      return claims;
    },
    set claims(given) {
      claims = given;
    },
  };
}
