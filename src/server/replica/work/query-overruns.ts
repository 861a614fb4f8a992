/** Words the error of a query or check that was stopped, and keeps its caller on probation (rule A25). */

import { HearsayError } from '../../../base/errors.js';
import { isAboutTime } from '../../../engine/limits/index.js';
import { SQL, statementMsOf } from '../../../base/sql-query.js';
import { BUILT_IN_WORK } from '../../../base/text/built-in-work.js';
import type { QueryCall } from '../../../wire/messages.js';
import { Probation, retryIn } from '../../shared/probation.js';
import type { DryRunsInit } from './dry-runs.js';

type QueryOverrunsInit = Pick<DryRunsInit, 'scheduler' | 'operations' | 'limitsOf'>;

/** The time of a call. On probation it gets less. */
interface Allowed {
  readonly fullMs: number;
  readonly isOnProbation: boolean;
}

export class QueryOverruns {
  readonly #init: QueryOverrunsInit;
  /** An overrun says nothing about a call that gets twice the time, so each power of two has its own probation. */
  readonly #probations = new Map<number, Probation>();

  constructor(init: QueryOverrunsInit) {
    this.#init = init;
  }

  probationOf({ fullMs }: Allowed): Probation {
    const magnitude = Math.clz32(fullMs);
    return this.#probations.getOrInsertComputed(magnitude, () => new Probation());
  }

  errorOf(call: QueryCall, what: string, allowed: Allowed): HearsayError {
    const { scheduler, operations, limitsOf } = this.#init;
    const { operation, precondition, args } = call;
    const { fullMs, isOnProbation } = allowed;
    const builtIn = BUILT_IN_WORK.get(operation);
    const name = operation === SQL.name ? 'the statement' : (builtIn?.what ?? operation);
    const subject = `${precondition === null ? '' : 'the check of '}${name}`;
    const why = isOnProbation ? ', its limit after a recent overrun,' : '';
    const ownMs = operation === SQL.name ? statementMsOf(args) : undefined;
    const limit = ownMs === undefined ? 'limits.queryMs' : 'its queryMs';
    const time = fullMs < (ownMs ?? limitsOf(operation).queryMs) ? 'timeoutMs' : limit;
    const more = isAboutTime(what) ? time : 'limits.queryBytes';
    const less =
      builtIn?.remedy ?? 'look for an endless loop, add an index, ask for less at a time';
    const remedy = `${less}, or raise ${more}`;
    const line = `${subject} ${what}${why} and was stopped; ${remedy}`;
    // The log omits the wait, so that repeated lines stay equal.
    operations.onStopped(operation, line);
    const wait = retryIn(this.probationOf(allowed).leftMs(call, scheduler.monotonicMs()));
    const message = isOnProbation ? `${line}; for the full ${fullMs} ms, ${wait}` : line;
    return this.beginProbation(call, message, allowed);
  }

  beginProbation(call: QueryCall, message: string, allowed: Allowed): HearsayError {
    this.probationOf(allowed).onOverrun(call, message, this.#init.scheduler.monotonicMs());
    return new HearsayError('TOO_LARGE', message);
  }
}
