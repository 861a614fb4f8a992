/**
 * Turns arriving updates into events for the core, or declines them. A schema is service code and may run away (rule
 * A25), so the updates of one turn are validated together under the watchdog.
 */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { UpdateBody } from '../../log/record.js';
import type { Objection } from '../../replica/events.js';
import type { LinkId } from '../../runtime/links.js';
import { RESOLUTIONS, RESOLUTIONS_CLUSTER_VERSION } from '../../wire/failed-updates.js';
import type { Forward } from '../../wire/forced-messages.js';
import type { Update } from '../../wire/messages.js';
import { Probation, schemaOverrun } from '../shared/probation.js';
import type { ReplicaContext } from './components.js';
import { updateEvent } from './messages.js';
import type { Rollout } from './rollout.js';
import type { Quota } from './state/quota.js';
import { declined } from './state/service-state.js';
import type { ServiceWork } from './work/service-work.js';
import type { DriverPart } from './parts.js';

type UpdateEvent = ReturnType<typeof updateEvent>;

interface Arrival {
  readonly link: LinkId;
  readonly request: Update;
  /** Null until the update is validated. */
  outcome: UpdateEvent | HearsayError | null;
}

export interface AdmissionInit {
  readonly work: ServiceWork;
  readonly rollout: Rollout;
  readonly quota: Quota;
}

export class Admission implements DriverPart {
  readonly kinds = ['update', 'forward'] as const;
  readonly #context: ReplicaContext;
  readonly #init: AdmissionInit;
  readonly #probation = new Probation();
  #arrivals: Arrival[] = [];

  constructor(context: ReplicaContext, init: AdmissionInit) {
    this.#context = context;
    this.#init = init;
  }

  onMessage(link: LinkId, request: Update | Forward): void {
    if (request.kind === 'forward') return this.#onForward(link, request);
    this.#arrivals.push({ link, request, outcome: null });
    this.#context.loop.flushSoon();
  }

  /** The forwarding replica has validated the update, so no schema runs. */
  #onForward(link: LinkId, request: Forward): void {
    try {
      this.#init.rollout.expectKnown(request);
      this.#admit(this.#eventOf(link, request));
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // The forwarding replica ran the same checks, so it must run another version of the service.
      this.#context.links.reject(link, error);
    }
  }

  onLinkDown(link: LinkId): void {
    this.#arrivals = this.#arrivals.filter((arrival) => arrival.link !== link);
  }

  /** Validates the updates of this turn, and passes them to the core. */
  flush(): void {
    if (this.#arrivals.length === 0) return;
    const arrivals = this.#arrivals;
    this.#arrivals = arrivals.splice(this.#validateAll(arrivals));
    for (const { link, request, outcome } of arrivals) {
      if (outcome instanceof HearsayError)
        this.#context.links.send(link, declined(request.requestId, outcome));
      else if (outcome !== null) this.#admit(outcome);
    }
  }

  /** Returns how many updates have an outcome. The rest wait until the supervisor is ready again. */
  #validateAll(arrivals: readonly Arrival[]): number {
    const { supervisor, operations } = this.#init.work;
    if (!supervisor.isReady) return 0;
    const { loop, service } = this.#context;
    const nowMs = loop.nowMs();
    const validate = (): null => {
      for (const arrival of arrivals) arrival.outcome = this.#validate(arrival, nowMs);
      return null;
    };
    // Supervision costs more than parsing a few plain updates.
    const arePlain = arrivals.every(({ request }) => service.bodies.isPlain(request.operation));
    const overrun = arePlain ? validate() : supervisor.run(validate);
    const stopped = overrun === null ? undefined : arrivals.find(({ outcome }) => outcome === null);
    if (overrun === null || stopped === undefined) return arrivals.length;
    const { request } = stopped;
    const message = schemaOverrun(request.operation, supervisor.describe(overrun));
    this.#probation.onOverrun(request, message, loop.nowMs());
    operations.onStopped(request.operation, message);
    stopped.outcome = new HearsayError('TOO_LARGE', message);
    return arrivals.indexOf(stopped) + 1;
  }

  #validate({ link, request }: Arrival, nowMs: number): UpdateEvent | HearsayError {
    const { work, rollout } = this.#init;
    const refusal = this.#probation.refusalOf(request, nowMs);
    if (refusal !== undefined) return new HearsayError('TOO_LARGE', refusal);
    const isOnProbation = this.#probation.applies(request, nowMs);
    work.supervisor.allowQuery(isOnProbation ? LIMITS.probationQueryMs : LIMITS.queryMs);
    try {
      this.#expectNoVerdict();
      if (RESOLUTIONS.has(request.operation)) this.#expectResolutions();
      return work.supervisor.limit(() => {
        rollout.expectKnown(request);
        return this.#eventOf(link, request);
      });
    } catch (error) {
      if (error instanceof HearsayError) return error;
      throw error;
    }
  }

  #eventOf(link: LinkId, request: Update | Forward): UpdateEvent {
    const { service, state, scheduler, loop } = this.#context;
    const came = { link, request, wallMs: scheduler.wallMs(), nowMs: loop.nowMs() };
    return updateEvent(service.bodies, came, state.peers.size > 0);
  }

  #admit(event: UpdateEvent): void {
    const objection = this.#objectionTo(event.body);
    this.#context.loop.handle(objection === undefined ? event : { ...event, objection });
  }

  #objectionTo(body: UpdateBody): Objection | undefined {
    const { rollout, quota } = this.#init;
    try {
      return (
        rollout.objectionTo(body) ??
        rollout.editionObjectionTo(body, this.#context.service) ??
        quota.objectionTo(body)
      );
    } catch (error) {
      // A trial run of the update has overrun. The core still answers a retry of an update that it holds.
      if (error instanceof HearsayError) return { code: error.code, message: error.message };
      throw error;
    }
  }

  /** Another replica may be able to execute the update sooner. */
  #expectNoVerdict(): void {
    const { waitsFor } = this.#init.work.queue;
    if (waitsFor !== null)
      throw new HearsayError('OVERLOADED', `${this.#context.init.name} waits for ${waitsFor}`);
  }

  /** An older member would reject the entry, and with it the rest of the forced log. */
  #expectResolutions(): void {
    const { membership, peers } = this.#context.state;
    // A forming cluster has not raised its version yet, so the peers' hellos decide.
    const met = [...peers.values()].filter(({ memberId }) => memberId !== null);
    const version = membership.isForming
      ? Math.min(...met.map(({ versions }) => versions[1]))
      : membership.configuration.version;
    if (version >= RESOLUTIONS_CLUSTER_VERSION) return;
    throw new HearsayError(
      'VERSION',
      'upgrade every replica before you retry or discard a failed update',
    );
  }
}
