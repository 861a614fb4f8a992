/** Answers queries and checks within their limits (rule A25). */

import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { Scheduler } from '../../../ports/scheduler.js';
import type { ReplicaEffect } from '../../../replica/effects.js';
import type { Links } from '../../../runtime/links.js';
import type { Query } from '../../../wire/messages.js';
import { declined, type ServiceState } from '../state/service-state.js';
import { Probation } from '../../shared/probation.js';
import type { SlowOperations } from './slow-operations.js';
import type { Supervisor } from './supervisor.js';

type Read = Extract<ReplicaEffect, { kind: 'read' }>;

export interface QueryRunnerInit {
  readonly name: string;
  readonly service: Pick<ServiceState, 'answer' | 'answerWithTables'>;
  readonly scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly links: Pick<Links, 'send' | 'isCongested'>;
  readonly supervisor: Pick<Supervisor, 'allowQuery'>;
  readonly operations: SlowOperations;
}

export class QueryRunner {
  readonly #init: QueryRunnerInit;
  readonly #probation = new Probation();
  #isOnProbation = false;
  /** The queries that were slow in this turn. */
  #slow: Query[] = [];

  constructor(init: QueryRunnerInit) {
    this.#init = init;
  }

  run(read: Read): void {
    const { service, scheduler, links, supervisor, operations } = this.#init;
    const { link, query, basis } = read;
    const beganMs = scheduler.monotonicMs();
    const refusal = this.#refusalOf(read, beganMs);
    if (refusal !== null) return this.decline(read, refusal);
    this.#isOnProbation = this.#probation.applies(query, beganMs);
    supervisor.allowQuery(this.#isOnProbation ? LIMITS.probationQueryMs : LIMITS.queryMs);
    links.send(
      link,
      query.wantsTables === true
        ? service.answerWithTables(query, basis)
        : service.answer(query, basis),
    );
    if (operations.onRun(query.operation, scheduler.monotonicMs() - beganMs))
      this.#slow.push(query);
  }

  #refusalOf({ link, query }: Read, nowMs: number): HearsayError | null {
    const { name, links } = this.#init;
    const { operation, user } = query;
    // Small queries can have large answers: one frame of them could fill the heap before anything is sent.
    if (links.isCongested(link)) {
      const message = `${name} has too many answers waiting to be sent; try again in 1 s`;
      return new HearsayError('OVERLOADED', message);
    }
    const message = this.#probation.refusalOf(query, nowMs);
    if (message !== undefined) return new HearsayError('TOO_LARGE', message);
    // One user's burst of slow queries would keep the replica from all other requests.
    if (!this.#slow.some((slow) => slow.operation === operation && slow.user === user)) return null;
    const slow = `${operation} is slow, so ${name} runs one at a time for each user; try again in 1 s`;
    return new HearsayError('OVERLOADED', slow);
  }

  /** Fails a query with an error that no front end retries. `what` describes the overrun. */
  onOverrun(read: Read, what: string): void {
    const { scheduler, operations } = this.#init;
    const { operation, precondition } = read.query;
    const subject = `${precondition === null ? '' : 'the check of '}${operation}`;
    const why = this.#isOnProbation ? ', its limit after a recent overrun,' : '';
    const message = `${subject} ${what}${why} and was stopped; look for an endless loop, add an index, or ask for less at a time`;
    this.#probation.onOverrun(read.query, message, scheduler.monotonicMs());
    operations.onStopped(operation, message);
    this.decline(read, new HearsayError('TOO_LARGE', message));
  }

  decline({ link, query }: Read, error: HearsayError): void {
    this.#init.links.send(link, declined(query.requestId, error));
  }

  onQueueRun(): void {
    if (this.#slow.length > 0) this.#slow = [];
  }
}
