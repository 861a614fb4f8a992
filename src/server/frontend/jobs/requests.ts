/** Sends the runner's requests through its own front end. The forced log orders them, so they need no session guarantees. */

import { HearsayError, mayRetryRequest } from '../../../base/errors.js';
import { RequestEnd } from '../../../base/request-signal.js';
import { pause } from '../../../platform/runtime/retry.js';
import type { UpdateKey } from '../../../platform/runtime/session-text.js';
import { UpdateIssuer, type UpdateIssuerInit } from '../../../platform/runtime/update-issuer.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { updateMessage } from '../../../wire/client-update.js';
import type { Arguments, ClientQuery } from '../../../wire/messages.js';
import { type ClientRequest, RUNNER } from '../admission.js';
import type { LocalClients } from '../local-clients.js';

export interface JobRequestsInit extends Omit<UpdateIssuerInit, 'clusterId'> {
  readonly frontend: Pick<LocalClients, 'ask' | 'clusterId' | 'stamps' | 'follow' | 'isClosed'>;
}

const TIMEOUT_MS = 5000;
const RETRY_MS = 500;
/** A job's own requests outlast a change of the primary, so that such a change fails no attempt. */
const PATIENCE_MS = 60_000;

const NO_PAST = { prev: VectorTimestamp.zero, alternative: VectorTimestamp.zero };

/** Each request has a caller to itself. */
const requestId = 1;

/** Each method rejects with HearsayError. */
export class JobRequests {
  readonly #init: JobRequestsInit;
  readonly #issuer: UpdateIssuer;
  /** The updates that await their result, from the oldest. */
  readonly #open = new Set<UpdateKey>();

  constructor(init: JobRequestsInit) {
    this.#init = init;
    this.#issuer = new UpdateIssuer({ ...init, clusterId: () => init.frontend.clusterId });
  }

  /** Runs the query of a watch once. */
  watch(operation: string, args: Arguments, watch: ClientQuery['watch']): Promise<unknown> {
    return this.#ask({ ...this.#queryOf(operation, args, 'auto'), ...(watch && { watch }) });
  }

  /** Sees every acknowledged update. */
  query(operation: string, args: Arguments): Promise<unknown> {
    return this.#patiently(() => this.#ask(this.#queryOf(operation, args, 'fresh')));
  }

  /** A lease counts from its write time, so an update that sets one must not be `isPatient`. */
  async update(operation: string, args: Arguments, { isPatient = false } = {}): Promise<unknown> {
    const key = this.#issuer.issue(null, this.#init.frontend.stamps);
    this.#open.add(key);
    const send = (attempt: number): Promise<unknown> => {
      const oldest = this.#open.values().find(({ session }) => session === key.session) ?? key;
      const how = { requestId, answered: oldest.n - 1, attempt, timeoutMs: TIMEOUT_MS };
      const body = { session: key.session, n: key.n, stamp: key.stamp, operation, args, user: '' };
      return this.#ask(updateMessage(body, NO_PAST, { minCopies: 1 }, how));
    };
    try {
      return await (isPatient ? this.#patiently(send) : send(1));
    } finally {
      this.#open.delete(key);
    }
  }

  #queryOf(operation: string, args: Arguments, consistency: 'auto' | 'fresh'): ClientQuery {
    return {
      kind: 'client-query',
      requestId,
      session: this.#issuer.sessionOf(null),
      consistency,
      operation,
      args,
      user: '',
      timeoutMs: TIMEOUT_MS,
      ...NO_PAST,
    };
  }

  async #patiently(send: (attempt: number) => Promise<unknown>): Promise<unknown> {
    const { scheduler, frontend } = this.#init;
    const untilMs = scheduler.monotonicMs() + PATIENCE_MS;
    for (let attempt = 1; ; attempt++) {
      try {
        return await send(attempt);
      } catch (error) {
        const mayPass = error instanceof HearsayError && mayRetryRequest(error.code);
        if (!mayPass || frontend.isClosed || scheduler.monotonicMs() >= untilMs) throw error;
      }
      await pause(scheduler, RETRY_MS);
    }
  }

  async #ask(request: ClientRequest): Promise<unknown> {
    const answer = await this.#init.frontend.ask(request, new RequestEnd(), { visitor: RUNNER });
    if (answer.kind === 'failed')
      throw new HearsayError(answer.code, answer.message, { definite: answer.definite });
    return (
      (answer.kind === 'answered' ? answer.value : 'result' in answer ? answer.result : null) ??
      null
    );
  }
}
