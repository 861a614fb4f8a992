/** Makes the one body of a call: parses its arguments (rule A24), and in edition 3 records its writes (rule N2). */

import { HearsayError } from '../../base/errors.js';
import { failureText } from '../../base/text/failure-text.js';
import { AWAITS_EDITION_3 } from '../../compat/wording.js';
import type { Service } from '../../engine/contract/define.js';
import { isUnchanged, UpdateBodies } from '../../engine/execution/update-bodies.js';
import { callTimeOf, expectFitting, recordCall } from '../../engine/recorded/record-call.js';
import type { Recorded, Recording } from '../../engine/recorded/recording.js';
import type { MadeUpdate } from '../../frontend/state.js';
import type { ProblemLog } from '../../platform/runtime/problem-log.js';
import type { Arguments } from '../../wire/arguments.js';
import type { CodeLimits } from './code-limits.js';
import type { FrontendRollout } from './rollout.js';

/** A request gets its further fields in place, because a copy of every update would cost more than its parse. */
export type Draft = { -readonly [Key in keyof MadeUpdate]: MadeUpdate[Key] };

export interface BodyMakerInit {
  readonly service: Service;
  readonly rollout: FrontendRollout;
  readonly limits: CodeLimits;
  readonly problems: Pick<ProblemLog, 'tellFault'>;
}

const AS_SENT = Object.freeze({});

export class BodyMaker {
  readonly #init: BodyMakerInit;
  readonly #bodies: UpdateBodies;

  constructor(init: BodyMakerInit) {
    this.#init = init;
    this.#bodies = new UpdateBodies(init.service);
  }

  /** Sets `made`, `toParse` or `rejection`, unless replicas of an earlier release would ignore those. */
  make(request: Draft): void {
    const { service, rollout } = this.#init;
    const { recording } = service;
    const isAdopted = recording !== undefined && rollout.allLogMadeBodies && rollout.allStoreWrites;
    if (request.calledAtMs !== undefined && !isAdopted) {
      request.rejection = AWAITS_EDITION_3;
      return;
    }
    if (!rollout.allLogMadeBodies) return;
    const isRecorded = isAdopted && recording.covers(request.operation);
    const isForced = isAdopted && service.orderingOf(request.operation) === 'forced';
    if (isForced) request.trial = { calledAtMs: callTimeOf(request) };
    try {
      const args = this.#parse(request);
      if (isRecorded) return this.#record(recording, request, args);
      if (rollout.suitsAll(request, args)) {
        setArguments(request, args);
        if (isAdopted && !isForced && Object.keys(recording.layout.tables).length > 0)
          request.made = { ...request.made, needsAt: request.stamp };
        return;
      }
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (isRecorded || error.code !== 'INVALID') {
        request.rejection = rollout.explain(request, error);
        return;
      }
    }
    // The replicas may run another build, which accepts the call. One of them then parses for all.
    request.toParse = { stamp: request.stamp, hasPeers: rollout.hasSeveralReplicas };
  }

  #parse(request: Draft): Arguments {
    const { limits, rollout } = this.#init;
    const parse = (): Arguments => this.#bodies.argumentsOf(request, rollout.hasSeveralReplicas);
    return this.#bodies.isPlain(request.operation)
      ? parse()
      : limits.limit('schema', request, parse);
  }

  #record(recording: Recording, request: Draft, args: Arguments): void {
    const { rollout } = this.#init;
    rollout.expectUnderstood(request);
    // If `apply` fails, the check still runs, and its refusal comes first.
    setArguments(request, args);
    const { writes, needs } = this.#writesOf(recording, request, args);
    expectFitting(request.operation, args, writes);
    const rejection = rollout.rejectionOfWrites(args, writes);
    // An update that has to wait for an upgrade is not refused meanwhile.
    const isChecked = needs.length > 0 && rejection === null;
    request.made = { args: request.made?.args, writes, needs: isChecked ? needs : undefined };
    if (rejection !== null) request.rejection = rejection;
  }

  #writesOf(recording: Recording, request: Draft, args: Arguments): Recorded {
    const { limits, problems } = this.#init;
    try {
      return limits.limit('apply', request, () => recordCall(recording, request, args));
    } catch (error) {
      if (error instanceof HearsayError && ['REFUSED', 'TOO_LARGE'].includes(error.code))
        throw new HearsayError(error.code, failureText(error));
      problems.tellFault(request.operation, error);
      throw new HearsayError('REFUSED', `${request.operation} failed: ${failureText(error)}`);
    }
  }
}

function setArguments(request: Draft, args: Arguments): void {
  if (!isUnchanged(args, request.args)) {
    request.made = { args };
    return;
  }
  // The digest ignores the order of keys, but `apply` must see the order of the schema.
  request.args = args;
  request.made = AS_SENT;
}
