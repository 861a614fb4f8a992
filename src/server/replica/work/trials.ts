/** Runs the primary's trials of forced updates, and passes their outcomes to the core (rule N6). */

import { PRIMARY_LACKS_ROW } from '../../../compat/wording.js';
import type { UpdateBody } from '../../../log/record.js';
import { nextTrial } from '../../../replica/questions.js';
import type { Assembly } from '../assembly.js';

/** A trial takes no further update after this time, so that the primary stays responsive. */
const TRIAL_MS = 50;

const UNCONFIRMED = {
  code: 'UNAVAILABLE',
  message: PRIMARY_LACKS_ROW,
  cause: 'missing-row',
} as const;

export function runTrials({ state, service, loop, rollout, work }: Assembly): void {
  while (!loop.isStopped && work.supervisor.isReady && rollout.awaitedMigration === null) {
    // A trial looks for rows, so the causal updates that may wait (rule A48) run first.
    if (!work.queue.isCurrent && nextTrial(state).length > 0) work.queue.run();
    const bodies = nextTrial(state);
    if (bodies.length === 0 || !work.queue.isCurrent) return;
    const untilMs = loop.nowMs() + TRIAL_MS;
    const outcomes = service
      .tryForced(bodies, () => loop.nowMs() >= untilMs)
      .map((decision, at) =>
        decision === null
          ? UNCONFIRMED
          : (rollout.objectionToDecision(bodies[at] as UpdateBody, decision) ?? decision),
      );
    loop.handle({ kind: 'tried', outcomes, nowMs: loop.nowMs() });
  }
}
