/** Submits the built-in forced updates that only members send. */

import type { Random } from '../../../base/random.js';
import { newSessionId } from '../../../base/session-owner.js';
import type { UpdateBody } from '../../../log/record.js';
import { stampToExceed, trustedTime } from '../../../replica/questions.js';
import { nextStamp } from '../../../timestamp/stamp.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { bodyFrom } from '../../../wire/digest.js';
import type { ReplicaContext } from '../components.js';

/** The answer to the request goes nowhere, because this replica executes the entry itself. */
const NO_LINK = -1;
const ATTEMPT_MS = 5000;

export function memberBodyOf(
  { state, loop }: ReplicaContext,
  random: Random,
  operation: string,
  args: UpdateBody['args'],
): UpdateBody {
  const stamp = nextStamp(stampToExceed(state), trustedTime(state, loop.nowMs()));
  return bodyFrom({ session: newSessionId(random, null), n: 1, stamp, operation, user: '' }, args);
}

export function submitAsMember({ loop, scheduler }: ReplicaContext, body: UpdateBody): void {
  const [nowMs, wallMs] = [loop.nowMs(), scheduler.wallMs()];
  const { session, n, stamp, operation, args, user } = body;
  const request = {
    ...({ kind: 'forward', session, n, stamp, operation, args, user } as const),
    ...{ prev: VectorTimestamp.zero, answered: 0, timeoutMs: ATTEMPT_MS, wallMs, hops: 0 },
  };
  loop.handle({ kind: 'forward', link: NO_LINK, request, body, wallMs, nowMs });
}
