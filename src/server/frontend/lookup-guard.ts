/** Lets an update with a lookup pass only with values that the lookup has found (rule A50). */

import { HearsayError, reasonOf } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import {
  asksOutside,
  givenIn,
  type OperationDescription,
} from '../../base/operation-description.js';
import { NOT_FOUND_BY_LOOKUP } from '../../compat/wording.js';
import type { Rejection } from '../../log/update-form.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { withoutProof } from '../../wire/lookup-proof.js';
import { type ClientAnswer, refusalOf } from './admission.js';
import { type Draft, rejected } from './body-maker.js';
import type { Callers } from './callers.js';
import type { FoundValues } from './found-values.js';
import type { FrontendLookups } from './lookups.js';

export interface GuardedUpdate {
  readonly client: LinkId;
  readonly request: Draft;
  readonly operation: OperationDescription;
  readonly start: (request: Draft) => void;
}

interface LookupGuardInit {
  readonly scheduler: Scheduler;
  readonly found: FoundValues;
  readonly lookups: Pick<FrontendLookups, 'ask'>;
  readonly callers: Pick<Callers, 'get'>;
  readonly answer: (client: LinkId, message: ClientAnswer) => void;
}

type Waiting = GuardedUpdate & { readonly deadlineMs: number };

export class LookupGuard {
  readonly #init: LookupGuardInit;
  /** The first update of each client waits for its lookup. The others wait so that they keep their order. */
  readonly #queues = new Map<LinkId, Waiting[]>();

  constructor(init: LookupGuardInit) {
    this.#init = init;
  }

  /** Starts the update, at once or after a new lookup. */
  add(update: GuardedUpdate): void {
    const { client, request } = update;
    const queue = this.#queues.get(client);
    if (queue === undefined && this.#mayPass(update)) return start(update, null);
    const deadlineMs = this.#init.scheduler.monotonicMs() + request.timeoutMs;
    if (queue === undefined) {
      this.#queues.set(client, [{ ...update, deadlineMs }]);
      this.#advance(client);
    } else if (queue.length < LIMITS.connectionRequests) queue.push({ ...update, deadlineMs });
    else {
      const message = 'too many updates of this connection wait for a lookup; try again in 1 s';
      this.#init.answer(
        client,
        refusalOf(request.requestId, new HearsayError('OVERLOADED', message)),
      );
    }
  }

  #mayPass({ request, operation }: GuardedUpdate): boolean {
    return (
      !asksOutside(operation) || request.form?.kind === 'rejected' || this.#init.found.has(request)
    );
  }

  #advance(client: LinkId): void {
    const { callers } = this.#init;
    const queue = this.#queues.get(client) ?? [];
    for (let [first] = queue; first && callers.get(client) !== undefined; [first] = queue) {
      if (!this.#mayPass(first)) return this.#lookUpAgain(first);
      this.#release(first, null);
    }
    this.#queues.delete(client);
  }

  /** Other values would make a second body (rule A6). So the update fails, unless an earlier attempt has executed. */
  #lookUpAgain(update: Waiting): void {
    const { lookups, found, callers, scheduler } = this.#init;
    const { client, request, operation } = update;
    const { requestId, user, caller } = request;
    const call = { operation: operation.name, args: givenIn(operation, request.args), user };
    const timeoutMs = this.#leftMs(update);
    const lookup = {
      kind: 'client-lookup',
      requestId,
      timeoutMs,
      ...call,
      ...(caller && { caller }),
    } as const;
    lookups.ask(client, lookup, (reply) => {
      const message = `${operation.name} ${NOT_FOUND_BY_LOOKUP}, or finds no longer: make a new update`;
      const reason =
        reply.kind === 'failed' ? reasonOf(reply) : { code: 'REFUSED' as const, message };
      if (callers.get(client) !== undefined)
        this.#release(update, found.has(request) ? null : reason);
      // A refusal may come at once, so a long queue must not recurse.
      scheduler.soon(() => this.#advance(client));
    });
  }

  #release(update: Waiting, reason: Rejection | null): void {
    this.#queues.get(update.client)?.shift();
    update.request.timeoutMs = this.#leftMs(update);
    start(update, reason);
  }

  #leftMs({ deadlineMs }: Waiting): number {
    return Math.max(1, Math.ceil(deadlineMs - this.#init.scheduler.monotonicMs()));
  }
}

function start({ request, start: begin }: GuardedUpdate, reason: Rejection | null): void {
  request.args = withoutProof(request.args);
  if (reason !== null) request.form = rejected(request, reason);
  begin(request);
}
