/**
 * Passes admitted updates to the core, each with its body and the check that it needs. Supervision costs more than a
 * small update, so the service code of one turn runs together.
 */

import { unreachable } from '../../base/assert.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { FrontendEffect, FrontendEvent } from '../../frontend/events.js';
import {
  type CheckKind,
  formOf,
  type FrontendState,
  type MadeUpdate,
} from '../../frontend/state.js';
import {
  afterQuorumRead,
  isAfterRead,
  isUnmade,
  type FormAtFrontend,
  sentFormOf,
} from '../../log/update-form.js';
import type { CoreLoop } from '../../platform/runtime/core-loop.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { BUILT_INS, madeBodyOf } from '../../engine/execution/index.js';
import { BodyMaker, type BodyMakerInit, type Draft, rejected } from './body-maker.js';
import { runsCodeFor } from './code-limits.js';

type Operation = Pick<OperationDescription, 'ordering' | 'hasCheck' | 'checkConsistency' | 'home'>;

interface Arrival {
  readonly client: LinkId;
  readonly request: Draft;
  readonly operation: Operation;
}

interface UpdateIntakeInit extends BodyMakerInit {
  readonly state: Pick<FrontendState, 'readingUpdates'>;
  readonly loop: CoreLoop<FrontendEvent, FrontendEffect>;
}

/** An update with a stored id may have reached the cluster before, through another client. */
export const mayBeRetry = ({ attempt, isStored, hasKey }: MadeUpdate): boolean =>
  attempt > 1 || isStored === true || hasKey === true;

export class UpdateIntake {
  readonly #init: UpdateIntakeInit;
  readonly #maker: BodyMaker;
  #waiting: Arrival[] = [];

  constructor(init: UpdateIntakeInit) {
    this.#init = init;
    this.#maker = new BodyMaker(init);
  }

  add(client: LinkId, request: Draft, operation: Operation): void {
    const arrival = { client, request, operation };
    if (operation.home !== undefined) request.hasHome = true;
    // No update may overtake a waiting one.
    if (this.#waiting.length > 0 || runsCodeFor(this.#init.service, request.operation)) {
      this.#waiting.push(arrival);
      return this.#init.loop.flushSoon();
    }
    this.#make(request);
    this.#start(arrival);
  }

  /** Starts the updates of this turn. */
  flush(): void {
    const { limits, problems } = this.#init;
    const arrivals = this.#waiting;
    if (arrivals.length === 0) return;
    this.#waiting = [];
    for (let next = 0; next < arrivals.length; next++) {
      const overrun = limits.supervise(() => {
        for (; next < arrivals.length; next++) this.#make((arrivals[next] as Arrival).request);
      });
      if (overrun === null) break;
      if (limits.isForecast) continue;
      const { request } = arrivals[next] as Arrival;
      request.form = rejected(request, overrun);
      problems.tellFault(request.operation, overrun.message);
    }
    for (const arrival of arrivals) this.#start(arrival);
  }

  #make(request: Draft): void {
    if (request.form?.kind !== 'rejected' && !BUILT_INS.has(request.operation))
      request.form = this.#maker.make(request);
  }

  #start({ client, request, operation: { ordering, hasCheck, checkConsistency } }: Arrival): void {
    const { rollout, loop, state } = this.#init;
    if (request.form?.kind === 'trial' && state.readingUpdates.has(request.operation))
      request.form = afterQuorumRead(request.form) ?? request.form;
    const form = formOf(request);
    const nowMs = loop.nowMs();
    // Only a quorum read is sure to find an earlier attempt.
    const seeksAttempt = isUnmade(form)
      ? mayBeRetry(request)
      : this.#mayBeSecondBody(request, nowMs);
    const isDoubted = isUnmade(form) || seeksAttempt || rollout.doubts(request);
    const checkKind = checkOf(form, hasCheck, isDoubted);
    const sent = sentFormOf(form);
    if (checkKind !== null && sent.kind !== 'unparsed' && mayBeRetry(request))
      request.digest = madeBodyOf(request, sent).digest;
    loop.handle({
      kind: 'client-update',
      client,
      request,
      ordering: ordering ?? 'causal',
      hasPrecondition: checkKind !== null,
      checkKind: checkKind ?? 'service',
      isDoubted,
      checkConsistency:
        seeksAttempt || isAfterRead(form) ? 'auto' : hasCheck ? checkConsistency : 'causal',
      nowMs,
    });
  }

  /**
   * A replica that lacks the first attempt would log this one too. That attempt may have met any build, because a front
   * end learns nothing of another front end's release. A follower waits for its predecessor, whose check covers it.
   */
  #mayBeSecondBody(request: MadeUpdate, nowMs: number): boolean {
    const { service, rollout } = this.#init;
    const { attempt, follows, operation } = request;
    if (!mayBeRetry(request) || follows !== undefined || formOf(request).kind === 'unparsed')
      return false;
    // The forced log knows its own ids. But an update becomes forced as soon as it has to read.
    if (service.orderingOf(operation) !== 'causal' && request.form?.kind !== 'trial') return false;
    const dependsOnBuild = !service.parsesPlainly(operation) || service.recording.covers(operation);
    // Most updates with a stored id are no retries. The check costs a round trip, so only restarts cause it for those.
    return attempt > 1 || (dependsOnBuild && rollout.mayBeUnderWay(nowMs));
  }
}

/** Returns the check that precedes an update, or null (rules A9, N9). */
function checkOf(form: FormAtFrontend, hasCheck: boolean, isDoubted: boolean): CheckKind | null {
  const usual = hasCheck ? 'service' : isDoubted ? 'probe' : null;
  switch (form.kind) {
    case 'writes':
      return usual ?? (form.needs === undefined ? null : 'probe');
    case 'trial':
      return usual ?? (isAfterRead(form) ? 'probe' : null);
    case 'call':
      return form.needsAt === undefined ? usual : 'service';
    case 'unparsed':
      return usual && 'service';
    case 'rejected':
      return form.soFar.kind === 'unparsed' ? 'probe' : usual;
    default:
      return unreachable(form);
  }
}
