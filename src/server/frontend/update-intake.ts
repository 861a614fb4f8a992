/**
 * Passes admitted updates to the core, each with its body and the check that it needs. Supervision costs more than a
 * small update, so the service code of one turn runs together.
 */

import type { OperationDescription } from '../../base/operation-description.js';
import type { FrontendEffect, FrontendEvent } from '../../frontend/events.js';
import type { MadeUpdate } from '../../frontend/state.js';
import type { CoreLoop } from '../../platform/runtime/core-loop.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { RESOLUTIONS } from '../../wire/failed-updates.js';
import { BodyMaker, type BodyMakerInit, type Draft } from './body-maker.js';
import { runsCodeFor } from './code-limits.js';
import { madeBodyOf } from '../../engine/execution/update-bodies.js';

type Operation = Pick<OperationDescription, 'ordering' | 'hasCheck' | 'checkConsistency'>;

interface Arrival {
  readonly client: LinkId;
  readonly request: Draft;
  readonly operation: Operation;
}

interface UpdateIntakeInit extends BodyMakerInit {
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
      const { request } = arrivals[next] as Arrival;
      request.rejection = overrun;
      problems.tellFault(request.operation, overrun.message);
    }
    for (const arrival of arrivals) this.#start(arrival);
  }

  #make(request: Draft): void {
    if (request.rejection === undefined && !RESOLUTIONS.has(request.operation))
      this.#maker.make(request);
  }

  #start({ client, request, operation: { ordering, hasCheck, checkConsistency } }: Arrival): void {
    const { rollout, loop } = this.#init;
    const { made, toParse, rejection } = request;
    const nowMs = loop.nowMs();
    const isUnmade = (toParse ?? rejection) !== undefined;
    // Only a quorum read is sure to find an earlier attempt.
    const seeksAttempt = isUnmade ? mayBeRetry(request) : this.#mayBeSecondBody(request, nowMs);
    const isDoubted = isUnmade || seeksAttempt || rollout.doubts(request);
    const needsService =
      made === undefined ? rejection === undefined : hasCheck || made.needsAt !== undefined;
    const needsRows = (made?.needs ?? made?.needsAt) !== undefined;
    if ((isDoubted || needsRows) && !needsService) request.isProbed = true;
    const hasPrecondition = hasCheck || isDoubted || needsRows;
    if (hasPrecondition && made && mayBeRetry(request)) request.digest = madeBodyOf(request).digest;
    loop.handle({
      kind: 'client-update',
      client,
      request,
      ordering: ordering ?? 'causal',
      hasPrecondition,
      isDoubted,
      checkConsistency: seeksAttempt ? 'auto' : hasCheck ? checkConsistency : 'causal',
      nowMs,
    });
  }

  /**
   * A replica that lacks the first attempt would log this one too. That attempt may have met any build, because a front
   * end learns nothing of another front end's release. A follower waits for its predecessor, whose check covers it.
   */
  #mayBeSecondBody(request: MadeUpdate, nowMs: number): boolean {
    const { service, rollout } = this.#init;
    const { attempt, follows, operation, made } = request;
    if (!mayBeRetry(request) || follows !== undefined || made === undefined) return false;
    if (service.orderingOf(operation) !== 'causal') return false;
    // Most updates with a stored id are no retries. The check costs a round trip, so only restarts cause it for those.
    return attempt > 1 || (runsCodeFor(service, operation) && rollout.mayBeUnderWay(nowMs));
  }
}
