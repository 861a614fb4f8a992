/** The front end's own sessions, which carry the updates of all HTTP clients. */

import { HearsayError } from '../../base/errors.js';
import { newSessionId, type SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { UpdateKey } from '../../platform/runtime/session-text.js';
import { laterStamp, nextStamp, type Stamp, ZERO_STAMP } from '../../timestamp/stamp.js';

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
  readonly session: SessionId;
  readonly bornMs: number;
  n: number;
  given: Stamp;
  answered: number;
  /** Becomes `answered` once it is old enough. */
  next: { readonly n: number; readonly atMs: number };
}

/**
 * Issues the ids of HTTP updates. Replicas remember each session for a day, so all requests share a few sessions.
 * An idempotency key is an id issued in advance. It includes the stamp, on which two front ends could not agree
 * afterwards (rule A6).
 */
export class UpdateNumbers {
  readonly #init: UpdateNumbersInit;
  readonly #lanes = new Map<number, Lane>();

  constructor(init: UpdateNumbersInit) {
    this.#init = init;
  }

  /** Returns the given lane if it is valid, and otherwise a random lane. */
  laneFor(lane: number | null): number {
    return lane !== null && lane < LANES ? lane : this.#init.random.below(LANES);
  }

  /** The session that carries the requests of a lane now. */
  sessionOf(lane: number): SessionId {
    return this.#laneAt(lane).session;
  }

  /** Issues an id with a stamp later than `seen`. */
  next(number: number, seen: Stamp): UpdateIdentity {
    const lane = this.#laneAt(number);
    const { latest, clockMs } = this.#init.stamps();
    const timeMs = Math.max(clockMs, latest.physicalMs);
    const aheadMs = seen.physicalMs - timeMs;
    // Other clients of the lane would get stamps as far ahead, and replicas would refuse them.
    if (aheadMs > LIMITS.stampAheadMs) {
      const message = `Hearsay-Timestamp is ${Math.round(aheadMs / 1000)} s ahead of the cluster's clock`;
      throw new HearsayError('INVALID', `${message}: no front end issued it`);
    }
    // A stamp by a clock that was ahead would make replicas reject all later updates of the lane.
    if (lane.given.physicalMs - timeMs > LIMITS.stampAheadMs) lane.given = ZERO_STAMP;
    lane.n++;
    lane.given = nextStamp(laterStamp(lane.given, laterStamp(seen, latest)), clockMs);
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
      session: newSessionId(this.#init.random),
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
