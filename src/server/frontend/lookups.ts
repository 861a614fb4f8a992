/**
 * Completes updates with generated values, and with data from outside the cluster. Each lookup is answered by its deadline, and a
 * later result is dropped. A lookup counts against the limits until it really ends, so a client cannot evade them
 * by disconnecting or by a short deadline.
 */

import { ERROR_CODES, HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { WithCaller } from '../../frontend/state.js';
import type { Scheduler, TimerHandle } from '../../platform/ports/scheduler.js';
import type { Outside } from '../../engine/contract/contract.js';
import type { Service } from '../../engine/service/define.js';
import { LookFault } from '../../engine/contract/index.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { checkArguments, copyArguments } from '../../wire/arguments.js';
import type {
  CallerClaims,
  ClientLookup,
  ClientQuery,
  Failed,
  LookedUp,
} from '../../wire/messages.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { ProblemLog } from '../../platform/runtime/problem-log.js';
import { isMarked, withMark, withoutMark } from '../../wire/random-mark.js';
import { refusalOf } from './admission.js';
import type { Callers } from './callers.js';
import type { FoundValues } from './found-values.js';
import type { FrontendRollout } from './rollout.js';

export interface FrontendLookupsInit {
  readonly service: Pick<Service, 'lookUp'>;
  readonly outside: Outside;
  readonly found: Pick<FoundValues, 'add' | 'withProof'>;
  readonly scheduler: Scheduler;
  readonly problems: Pick<ProblemLog, 'tellFault'>;
  readonly callers: Pick<Callers, 'add'>;
  /** Passes a query to the core. */
  readonly run: (client: LinkId, request: WithCaller<ClientQuery>) => void;
  /** Returns the error to report, which may be that this front end is older than its replicas. */
  readonly explain: FrontendRollout['explain'];
  /** Drops a message for a client that has disconnected. */
  readonly send: (link: LinkId, message: LookedUp | Failed) => void;
}

interface Lookup {
  readonly client: LinkId;
  readonly timer: TimerHandle;
  isAnswered: boolean;
}

/** A lookup has no session. This name only selects the replicas that the front end asks first. */
const ROUTE = 'lookups' as SessionId;

export class FrontendLookups {
  readonly #init: FrontendLookupsInit;
  readonly #underWay = new Set<Lookup>();

  constructor(init: FrontendLookupsInit) {
    this.#init = init;
  }

  /** Starts a lookup. By default the answer goes to the client. */
  ask(
    client: LinkId,
    request: WithCaller<ClientLookup>,
    send = (message: LookedUp | Failed): void => this.#init.send(client, message),
  ): void {
    const { scheduler, found } = this.#init;
    const { requestId, operation, user, timeoutMs } = request;
    if (!this.#hasRoomFor(client)) {
      const message = 'too many lookups are under way at this front end; try again in 1 s';
      return send(refusalOf(requestId, new HearsayError('OVERLOADED', message)));
    }
    const answer = (message: LookedUp | Failed): void => {
      if (lookup.isAnswered) return;
      lookup.isAnswered = true;
      send(message);
    };
    const timer = scheduler.after(timeoutMs, () => {
      const message = `the lookup for ${operation} did not finish within ${timeoutMs} ms`;
      answer(refusalOf(requestId, new HearsayError('TIMEOUT', message)));
    });
    const lookup: Lookup = { client, timer, isAnswered: false };
    this.#underWay.add(lookup);
    const { caller } = request;
    const result =
      caller === undefined
        ? this.#lookUp(request)
        : this.#denialOf(request, caller).then((denial) => denial ?? this.#lookUp(request));
    void result.then((message) => {
      timer.cancel();
      this.#underWay.delete(lookup);
      if (message.kind === 'failed') return answer(message);
      const call = { operation, args: message.args, user };
      found.add(call);
      answer({ ...message, args: found.withProof(call) });
    });
  }

  /** Fills in generated values. This ends within the turn, so it needs no limit or deadline. */
  generate(client: LinkId, request: ClientLookup): void {
    void this.#lookUp(request).then((message) => this.#init.send(client, message));
  }

  /** Drops the results of all open lookups. */
  close(): void {
    for (const lookup of this.#underWay) {
      lookup.isAnswered = true;
      lookup.timer.cancel();
    }
  }

  #hasRoomFor(client: LinkId): boolean {
    if (this.#underWay.size >= LIMITS.lookups) return false;
    const own = [...this.#underWay].filter((lookup) => lookup.client === client);
    return own.length < LIMITS.connectionLookups;
  }

  /** Asks the replicas whether the caller may run the update, so that no other caller reaches the outside service. */
  #denialOf(request: ClientLookup, { claims }: CallerClaims): Promise<Failed | null> {
    const { callers, run } = this.#init;
    return new Promise((resolve) => {
      const client = callers.add({
        kind: 'lookup',
        answer: (message) => resolve(message.kind === 'failed' ? message : null),
      });
      run(client, {
        ...request,
        kind: 'client-query',
        session: ROUTE,
        prev: VectorTimestamp.zero,
        consistency: 'auto',
        acceptsOneCopy: true,
        caller: { claims, isBeforeLookup: true },
      });
    });
  }

  async #lookUp({ requestId, operation, args, user }: ClientLookup): Promise<LookedUp | Failed> {
    const { service, outside, problems } = this.#init;
    try {
      const complete = copyArguments(
        await service.lookUp(operation, withoutMark(args), user, outside),
      );
      checkArguments(complete);
      return { kind: 'looked-up', requestId, args: isMarked(args) ? withMark(complete) : complete };
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (error instanceof LookFault) problems.tellFault(operation, error.fault);
      const isFinal = ERROR_CODES[error.code].retriable && !error.retriable;
      const refusal = refusalOf(requestId, this.#init.explain({ operation, args }, error));
      return isFinal ? { ...refusal, isFinal } : refusal;
    }
  }
}
