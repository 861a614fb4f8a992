/** The front end's own sessions, which carry the updates of all HTTP clients. */

import { digestOf } from '../../base/digest.js';
import { HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import { newSessionId, type Owner, sessionFor } from '../../base/session-owner.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { UpdateKey } from '../../platform/runtime/session-text.js';
import {
  compareStamps,
  laterStamp,
  nextStamp,
  type Stamp,
  ZERO_STAMP,
} from '../../timestamp/stamp.js';

/** Each session uses one pair of replicas (rule A7), so several sessions spread the load. */
const LANES = 16;

/** A session ends after this time, because replicas must remember the gaps that unused numbers leave. */
const SESSION_MS = 3_600_000;

/** The result of a forced update is kept at least this long for a retry, and at most twice as long. */
const KEPT_MS = 120_000;

export interface UpdateIdentity extends UpdateKey {
  /** Results of this session up to here may be freed. */
  readonly answered: number;
}

export interface UpdateNumbersInit {
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** The stamp that a new stamp must exceed, and the cluster's clock. */
  readonly stamps: () => { readonly latest: Stamp; readonly clockMs: number };
}

interface Lane {
  readonly unowned: SessionId;
  readonly bornMs: number;
  readonly sessions: Map<Owner, { readonly session: SessionId; n: number }>;
  given: Stamp;
  answered: number;
  /** Becomes `answered` once it is old enough. */
  next: { readonly n: number; readonly atMs: number };
}

/**
 * Issues the ids of HTTP updates. Replicas remember each session for a day, so all updates without a key share a few
 * sessions, which no client may name. A key is an id issued in advance, from a session of its user (rule A33). It includes
 * the stamp, on which two front ends could not agree afterwards (rule A6).
 */
export class UpdateNumbers {
  readonly #init: UpdateNumbersInit;
  readonly #lanes = new Map<number, Lane>();

  constructor(init: UpdateNumbersInit) {
    this.#init = init;
  }

  /** Returns the given lane if it is valid. Otherwise a user's keys stay in one lane, so that they need one session. */
  laneFor(lane: number | null, keyOwner = ''): number {
    if (lane !== null && lane < LANES) return lane;
    if (keyOwner === '') return this.#init.random.below(LANES);
    return Number.parseInt(digestOf(keyOwner).slice(0, 4), 16) % LANES;
  }

  /** The session that carries the requests of a lane now. */
  sessionOf(lane: number): SessionId {
    return sessionIn(this.#laneAt(lane), null).session;
  }

  /** Issues an id with a stamp later than `seen`. Only a key has an owner. */
  next(number: number, seen: Stamp, owner: Owner = null): UpdateIdentity {
    const lane = this.#laneAt(number);
    const { latest, clockMs } = this.#init.stamps();
    const timeMs = Math.max(clockMs, latest.physicalMs);
    const aheadMs = seen.physicalMs - timeMs;
    if (aheadMs > LIMITS.stampAheadMs) {
      const message = `Hearsay-Timestamp is ${Math.round(aheadMs / 1000)} s ahead of the cluster's clock`;
      throw new HearsayError('INVALID', `${message}: no front end issued it`);
    }
    // A stamp by a clock that was ahead would make replicas reject all later updates of the lane.
    if (lane.given.physicalMs - timeMs > LIMITS.stampAheadMs) lane.given = ZERO_STAMP;
    lane.given = nextStamp(laterStamp(lane.given, latest), clockMs);
    // A client can forge `seen`, so it must not move the stamps of the lane's other clients.
    const stamp = compareStamps(lane.given, seen) > 0 ? lane.given : nextStamp(seen, clockMs);
    const own = sessionIn(lane, owner);
    const answered = owner === null ? lane.answered : 0;
    return { session: own.session, n: ++own.n, stamp, answered };
  }

  #laneAt(number: number): Lane {
    const nowMs = this.#init.scheduler.monotonicMs();
    const known = this.#lanes.get(number);
    if (
      known !== undefined &&
      nowMs - known.bornMs < SESSION_MS &&
      known.sessions.size < LIMITS.issuerSessions
    ) {
      if (nowMs - known.next.atMs >= KEPT_MS) {
        known.answered = known.next.n;
        known.next = { n: sessionIn(known, null).n, atMs: nowMs };
      }
      return known;
    }
    const lane: Lane = {
      unowned: newSessionId(this.#init.random, ''),
      bornMs: nowMs,
      sessions: new Map(),
      given: ZERO_STAMP,
      answered: 0,
      next: { n: 0, atMs: nowMs },
    };
    this.#lanes.set(number, lane);
    return lane;
  }
}

function sessionIn({ sessions, unowned }: Lane, owner: Owner) {
  const own = sessions.get(owner) ?? { session: sessionFor(unowned, owner), n: 0 };
  sessions.set(owner, own);
  return own;
}
