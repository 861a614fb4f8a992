/** Builds the requests that front ends send to cores. */

import type { Name, SessionId } from '../../src/base/ids.js';
import { FORCED_ORIGIN } from '../../src/log/forced-log.js';
import type { UpdateBody } from '../../src/log/record.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Forward } from '../../src/wire/messages/forced.js';
import type { Query, Update } from '../../src/wire/messages.js';

export const WALL_MS = 1_700_000_000_000;

export interface RequestInit {
  readonly session?: string;
  readonly n?: number;
  readonly operation?: 'put' | 'take' | 'set';
  readonly amount?: number;
  readonly prev?: VectorTimestamp;
  readonly alternative?: VectorTimestamp;
  readonly answered?: number;
  readonly stampMs?: number;
  readonly digest?: string;
  readonly timeoutMs?: number;
  /** All replicas that receive this update. */
  readonly holders?: readonly Name[];
}

interface Asked {
  readonly request: Update;
  readonly body: UpdateBody;
  readonly ordering: 'causal' | 'forced';
}

/** `set` is causal, the others are forced. */
export function requestOf(init: RequestInit, requestId: number, wallMs: number): Asked {
  const session = (init.session ?? 'session-1') as SessionId;
  const { n = 1, operation = 'put', amount = 1, timeoutMs = 5000 } = init;
  const stamp = { physicalMs: init.stampMs ?? wallMs, logical: 0 };
  const args = { amount };
  const user = 'ann';
  const request = {
    kind: 'update',
    requestId,
    session,
    n,
    answered: init.answered ?? 0,
    stamp,
    prev: init.prev ?? VectorTimestamp.zero,
    ...(init.alternative === undefined ? {} : { alternative: init.alternative }),
    operation,
    args,
    user,
    timeoutMs,
    holders: init.holders ?? [],
  } as const;
  const body = bodyOf(request);
  const ordering = operation === 'set' ? 'causal' : 'forced';
  return { request, body: { ...body, digest: init.digest ?? body.digest }, ordering };
}

/** The digest shows the operation and the amount. */
export function bodyOf({ session, n, stamp, operation, args, user }: Update | Forward): UpdateBody {
  const digest = `${operation}-${String(args['amount'])}`;
  return { session, n, digest, stamp, operation, args, user };
}

/** Builds a causal query, by default without dependencies. */
export const queryOf = (fields: Partial<Query> = {}): Query => ({
  kind: 'query',
  requestId: 0,
  prev: VectorTimestamp.zero,
  collect: false,
  precondition: null,
  operation: 'get',
  args: {},
  user: 'ann',
  timeoutMs: 5000,
  ...fields,
});

/** The forced entry of a timestamp. */
export const placeOf = (timestamp: VectorTimestamp): number => timestamp.get(FORCED_ORIGIN);
