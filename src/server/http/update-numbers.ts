/**
 * The ids of updates that come over HTTP. Replicas remember sessions for a day, so requests do not get one each:
 * a front end has a few sessions that carry them all, and counts their updates. A key is such an id, told before
 * the update is sent. Whoever has it may send the update again to any front end, and it takes effect once: the key
 * holds all of the id, the stamp too, which no two front ends could agree on afterwards (rule A6).
 */

import { HearsayError } from '../../base/errors.js';
import { isSessionId, type SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import type { Scheduler } from '../../ports/scheduler.js';
import { show } from '../../service/messages.js';
import { laterStamp, nextStamp, type Stamp, ZERO_STAMP } from '../../timestamp/stamp.js';
import { readStamp, stampText } from './seen.js';

/** Each session has its own pair of replicas (rule A7): several share the load out. */
const LANES = 16;

/** Numbers that are never used leave gaps that replicas remember with the session: it ends after this long. */
const SESSION_MS = 3_600_000;

/** The result of a forced update is kept at least this long for a retry, and at most twice as long. */
const KEPT_MS = 120_000;

const SESSION_LENGTH = 21;

export interface UpdateIdentity {
  readonly session: SessionId;
  readonly n: number;
  readonly stamp: Stamp;
  /** Results of this session up to here may be freed. */
  readonly answered: number;
}

export interface UpdateNumbersInit {
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** What a new stamp has to be later than, and the cluster's clock. */
  readonly stamps: () => { readonly latest: Stamp; readonly clockMs: number };
}

interface Lane {
  readonly session: SessionId;
  readonly bornMs: number;
  n: number;
  given: Stamp;
  answered: number;
  /** Becomes `answered` once it is old enough. */
  next: { readonly n: number; readonly atMs: number };
}

export class UpdateNumbers {
  readonly #init: UpdateNumbersInit;
  readonly #lanes = new Map<number, Lane>();

  constructor(init: UpdateNumbersInit) {
    this.#init = init;
  }

  /** The number of a lane for whoever has none yet, or one of another form. */
  laneFor(lane: number | null): number {
    return lane !== null && lane < LANES ? lane : this.#init.random.below(LANES);
  }

  /** The session that carries the requests of a lane now. */
  sessionOf(lane: number): SessionId {
    return this.#laneAt(lane).session;
  }

  /** A new id, later than all that whoever asks has seen. */
  next(number: number, seen: Stamp): UpdateIdentity {
    const lane = this.#laneAt(number);
    const { latest, clockMs } = this.#init.stamps();
    const timeMs = Math.max(clockMs, latest.physicalMs);
    const aheadMs = seen.physicalMs - timeMs;
    // Others would get stamps as far ahead, which replicas refuse.
    if (aheadMs > LIMITS.stampAheadMs) {
      const message = `Hearsay-Timestamp is ${Math.round(aheadMs / 1000)} s ahead of the cluster's clock`;
      throw new HearsayError('INVALID', `${message}: no front end has given it`);
    }
    // A stamp by a clock that was ahead would make replicas reject all later updates of the lane.
    if (lane.given.physicalMs - timeMs > LIMITS.stampAheadMs) lane.given = ZERO_STAMP;
    lane.n++;
    lane.given = nextStamp([seen, latest].reduce(laterStamp, lane.given), clockMs);
    const { session, n, given: stamp, answered } = lane;
    return { session, n, stamp, answered };
  }

  #laneAt(number: number): Lane {
    const nowMs = this.#init.scheduler.monotonicMs();
    const known = this.#lanes.get(number);
    if (known !== undefined && nowMs - known.bornMs < SESSION_MS) {
      if (nowMs - known.next.atMs >= KEPT_MS) {
        known.answered = known.next.n;
        known.next = { n: known.n, atMs: nowMs };
      }
      return known;
    }
    const lane: Lane = {
      session: this.#init.random.nonce(SESSION_LENGTH) as SessionId,
      bornMs: nowMs,
      n: 0,
      given: ZERO_STAMP,
      answered: 0,
      next: { n: 0, atMs: nowMs },
    };
    this.#lanes.set(number, lane);
    return lane;
  }
}

export const keyText = ({ session, n, stamp }: UpdateIdentity): string =>
  `${session}.${n}.${stampText(stamp)}`;

/** Throws HearsayError INVALID for a key that no front end has given. */
export function readKey(text: string): UpdateIdentity {
  const [, session = '', n = '', time = ''] = /^([^.]*)\.([1-9]\d{0,14})\.(.*)$/.exec(text) ?? [];
  const stamp = readStamp(time);
  if (isSessionId(session) && stamp !== null) {
    return { session, n: Number(n), stamp, answered: 0 };
  }
  const message =
    `Idempotency-Key must be one that GET /v1/key gave, not ${show(text)}: it says when the update ` +
    'was made, so that every front end gives it the same place among others';
  throw new HearsayError('INVALID', message);
}
