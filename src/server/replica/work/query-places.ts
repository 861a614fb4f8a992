/**
 * Decides whether a query begins on the replica's thread or in a reader, and whether the thread may stop it early (rule
 * A49). A stop could leave a cache of the query's module half filled. So a first run gets more time, and the thread
 * avoids the code that a stop may have harmed.
 */

import { digestOf } from '../../../base/digest.js';
import { LIMITS } from '../../../base/limits.js';
import { SQL } from '../../../base/sql-query.js';
import type { Service } from '../../../engine/service/define.js';
import type { QueryCall } from '../../../wire/messages.js';

/** A number is the CPU time on the thread, after which the query moves to a reader. */
export type Place = 'reader' | number;

export const NO_SLICE = Number.POSITIVE_INFINITY;

/** A caller's query goes straight to a reader for this long after a long run. */
const REMEMBERED_MS = 600_000;

/** After so many quick runs in a row, a query whose first run was long leaves the readers. */
const QUICK_RUNS = 10;

interface KnownQuery {
  /** Until so many further runs are quick, the query begins in a reader. */
  quickRunsWanted: number;
  hasRunInReader: boolean;
  /** The query has no long first run ahead on this thread, such as one that fills a cache. */
  isInitialized: boolean;
  /** The thread has stopped the query's first run. */
  isBanned: boolean;
  /** The digests of the arguments whose runs the thread has stopped, each with whether a reader found it long too. */
  readonly stopped: Map<string, boolean>;
}

const digestOfArgs = ({ args }: QueryCall): string => digestOf(JSON.stringify(args));

/** An administrator's statements have nothing in common. */
const callerOf = (call: QueryCall): string =>
  `${call.operation} ${call.operation === SQL.name ? digestOfArgs(call) : call.user}`;

export class QueryPlaces {
  readonly #queries = new Map<string, KnownQuery>();
  /** When each caller of a long query is forgotten, the earliest first. */
  readonly #callers = new Map<string, number>();
  readonly #hasOwnLimits: boolean;

  constructor(service: Pick<Service, 'operations' | 'limitsOf'>, slicesFirstRuns = false) {
    const queries = service.operations.filter(({ kind }) => kind === 'query');
    const { queryMs: serviceMs } = service.limitsOf(SQL.name);
    // The limit of a whole service also covers its quick queries.
    const isOfService = queries.every(
      ({ name, queryMs }) =>
        queryMs !== undefined || service.limitsOf(name).queryMs <= LIMITS.queryMs,
    );
    for (const { name, queryMs } of queries) {
      const isOwn = queryMs !== undefined && !(isOfService && queryMs === serviceMs);
      this.#queries.set(name, {
        quickRunsWanted: isOwn ? 1 : 0,
        hasRunInReader: false,
        isInitialized: slicesFirstRuns,
        isBanned: false,
        stopped: new Map(),
      });
    }
    this.#hasOwnLimits = [...this.#queries.values()].some((each) => each.quickRunsWanted > 0);
  }

  /** Whether a query may soon need a reader. */
  get expectsLongQuery(): boolean {
    return this.#hasOwnLimits || this.#callers.size > 0;
  }

  placeOf(call: QueryCall): Place {
    const wasLong = this.#callers.size > 0 && this.#callers.has(callerOf(call));
    if (call.operation === SQL.name) return wasLong ? 'reader' : LIMITS.sliceMs;
    const query = this.#queries.get(call.operation);
    if (query === undefined) return NO_SLICE;
    if (wasLong || query.quickRunsWanted > 0 || this.isBanned(call)) return 'reader';
    return query.isInitialized ? LIMITS.sliceMs : LIMITS.queryMs;
  }

  /** Whether the call could meet what a stop has left half done. */
  isBanned(call: QueryCall): boolean {
    const query = this.#queries.get(call.operation);
    if (query === undefined) return false;
    return query.isBanned || (query.stopped.size > 0 && query.stopped.has(digestOfArgs(call)));
  }

  /** Called when a call has ended by itself on the thread. A refusal may have come before the query's code. */
  onThreadRun(call: QueryCall, hasValue: boolean): void {
    const query = this.#queries.get(call.operation);
    if (query !== undefined) query.isInitialized ||= hasValue;
  }

  onSliceEnd(call: QueryCall, nowMs: number): void {
    this.#remember(call, nowMs);
    const query = this.#queries.get(call.operation);
    if (query === undefined) return;
    query.isBanned ||= !query.isInitialized;
    setNewest(query.stopped, digestOfArgs(call), false);
  }

  onReaderRun(call: QueryCall, hasValue: boolean, tookMs: number, nowMs: number): void {
    const isQuick = tookMs < LIMITS.sliceMs;
    if (isQuick && !hasValue) return;
    if (isQuick) this.#callers.delete(callerOf(call));
    else this.#remember(call, nowMs);
    const query = this.#queries.get(call.operation);
    if (query === undefined) return;
    query.isInitialized ||= isQuick && !query.hasRunInReader;
    query.hasRunInReader = true;
    if (isQuick) query.quickRunsWanted = Math.max(0, query.quickRunsWanted - 1);
    else if (query.quickRunsWanted > 0) query.quickRunsWanted = QUICK_RUNS;
    const digest = query.stopped.size > 0 ? digestOfArgs(call) : '';
    if (query.stopped.get(digest) !== false) return;
    // A pause of the process, such as a garbage collection, must not ban a frequent call for good.
    if (isQuick) query.stopped.delete(digest);
    else query.stopped.set(digest, true);
  }

  forgetOld(nowMs: number): void {
    for (const [caller, untilMs] of this.#callers) {
      if (untilMs > nowMs) return;
      this.#callers.delete(caller);
    }
  }

  #remember(call: QueryCall, nowMs: number): void {
    setNewest(this.#callers, callerOf(call), nowMs + REMEMBERED_MS);
  }
}

function setNewest<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key);
  map.set(key, value);
  const [oldest = ''] = map.keys();
  if (map.size > LIMITS.longCalls) map.delete(oldest);
}
