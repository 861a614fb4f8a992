/** Runs a branch's trials of the updates of its home, and finds the results of retries (rules Q4, Q5). */

import { HearsayError } from '../../../base/errors.js';
import { expectFitting, type Tried } from '../../../engine/execution/index.js';
import { decodeDecision } from '../../../engine/recorded/index.js';
import { keyOf, type UpdateBody } from '../../../log/record.js';
import type { ForcedOutcome } from '../../../log/results-table.js';
import type { DecidedAtHome, Objection } from '../../../replica/interface/events.js';
import { nextAtHome, sentBefore } from '../../../replica/questions.js';
import { bodyFrom } from '../../../wire/digest.js';
import { withDecision } from '../../../log/home-decision.js';
import type { Assembly } from '../assembly.js';
import { outcomeOf, TRIAL_MS } from './trials.js';

export function runAtHome(replica: Assembly): void {
  const { state, service, loop, work, widerTables } = replica;
  while (state.forced.atHome.size > 0 && !loop.isStopped && work.supervisor.isReady) {
    if (!service.settle()) return;
    const { executed, untried } = nextAtHome(state, loop.nowMs());
    if (executed.length + untried.length === 0) return;
    const answers = executed.map(
      ([call, result]) => [keyOf(call), result ?? firstResultOf(replica, call)] as const,
    );
    const untilMs = loop.nowMs() + TRIAL_MS;
    const bodies = untried.map(({ body }) => body);
    const tried =
      bodies.length === 0
        ? []
        : service.tryForced(bodies, state.latest, () => loop.nowMs() >= untilMs, widerTables.own);
    const decisions = tried.map((each, at) => {
      const { call, body } = untried[at] as (typeof untried)[number];
      return [keyOf(call), decisionOf(replica, body, call.sent ?? call.digest, each)] as const;
    });
    loop.handle({ kind: 'tried-at-home', answers, decisions, nowMs: loop.nowMs() });
  }
}

function decisionOf(
  replica: Assembly,
  body: UpdateBody,
  sent: string,
  tried: Tried,
): DecidedAtHome | Objection {
  const outcome = outcomeOf(replica, body, tried);
  if ('code' in outcome) return outcome;
  const [result, , recorded] = decodeDecision(outcome.decision);
  const own = recorded ?? `[${replica.service.engine.service.version}]`;
  const writes = withDecision(own, { home: replica.state.self.name, result });
  try {
    expectFitting(body.operation, body.args, writes);
  } catch (error) {
    if (error instanceof HearsayError) return { code: error.code, message: error.message };
    throw error;
  }
  return { body: bodyFrom(body, body.args, writes, sent), result };
}

function firstResultOf({ state, service }: Assembly, call: UpdateBody): ForcedOutcome | Objection {
  const kept = service.keptDecisionOf(call);
  const isOther =
    kept?.sent == null
      ? state.executed.hasOtherBody(call)
      : kept.sent !== (call.sent ?? call.digest);
  if (isOther) return { code: 'INVALID', message: sentBefore(call) };
  if (kept !== null) return kept.result;
  // Unless its result may have expired, an earlier version of the service ran it as causal.
  const isOld = call.stamp.physicalMs < state.forced.log.floorMs;
  return isOld ? { kind: 'expired' } : { kind: 'value', value: null };
}
