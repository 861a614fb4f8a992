/** Issues the ids and stamps of updates in advance, so that every attempt has the same body (rule A28). */

import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import { newSessionId, nonceOf, type Owner, sessionFor } from '../../base/session-owner.js';
import {
  compareStamps,
  laterStamp,
  nextStamp,
  type Stamp,
  ZERO_STAMP,
} from '../../timestamp/stamp.js';
import { UNKNOWN_CLUSTER } from '../../wire/messages/hello.js';
import type { Scheduler } from '../ports/scheduler.js';
import { isLastKeyNumber, keyBaseOf } from './key-numbers.js';
import type { UpdateKey } from './session-text.js';

/** A session ends after this time, because replicas keep its results and its gaps for as long as it lives. */
const SESSION_MS = 3_600_000;

/** The stamp that a new stamp must exceed, and the cluster's clock (rule A8). */
export interface ClusterTime {
  readonly latest: Stamp;
  readonly clockMs: number;
}

export const stampAfter = (last: Stamp, { latest, clockMs }: ClusterTime): Stamp =>
  nextStamp(laterStamp(last, latest), clockMs);

/** The last id and stamp of a session. */
interface LastKey {
  readonly session: SessionId;
  n: number;
  stamp: Stamp;
}

export interface UpdateIssuerInit {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly clusterId: () => string;
}

export class UpdateIssuer {
  readonly #init: UpdateIssuerInit;
  readonly #lastKeys = new Map<Owner, LastKey>();
  #current: {
    readonly nonce: string;
    readonly untilMs: number;
    readonly clusterId: string;
  } | null = null;
  #given = ZERO_STAMP;

  constructor(init: UpdateIssuerInit) {
    this.#init = init;
  }

  /** Returns the owner's current session (rule A33). */
  sessionOf(owner: Owner): SessionId {
    return this.#lastKeyOf(owner).session;
  }

  /** The stamp exceeds `seen`, which moves the later stamps of this owner only. */
  issue(owner: Owner, time: ClusterTime, seen = ZERO_STAMP): UpdateKey {
    this.#given = stampAfter(unlessAhead(this.#given, time), time);
    const last = this.#lastKeyOf(owner);
    // Two equal updates with one session and one stamp would have the same write time.
    const least = laterStamp(unlessAhead(last.stamp, time), seen);
    const isLater = compareStamps(this.#given, least) > 0;
    last.stamp = isLater ? this.#given : nextStamp(least, time.clockMs);
    if (isLastKeyNumber(++last.n)) this.#current = null;
    return { session: last.session, n: last.n, stamp: last.stamp };
  }

  #lastKeyOf(owner: Owner): LastKey {
    const nowMs = this.#init.scheduler.monotonicMs();
    const isFull = this.#lastKeys.size >= LIMITS.issuerSessions;
    const clusterId = this.#init.clusterId();
    if (this.#current?.clusterId !== clusterId || nowMs >= this.#current.untilMs || isFull) {
      // Sessions with one nonce use the same replicas, also the session without an owner.
      const nonce = nonceOf(newSessionId(this.#init.random, null));
      this.#current = { nonce, untilMs: nowMs + SESSION_MS, clusterId };
      this.#lastKeys.clear();
    }
    const last = this.#lastKeys.get(owner);
    if (last !== undefined) return last;
    // No client gets a key of the session without an owner.
    const n = owner === null || clusterId === UNKNOWN_CLUSTER ? 0 : keyBaseOf(clusterId);
    const first = { session: sessionFor(this.#current.nonce, owner), n, stamp: ZERO_STAMP };
    this.#lastKeys.set(owner, first);
    return first;
  }
}

export const leadMs = ({ physicalMs }: Stamp, { latest, clockMs }: ClusterTime): number =>
  physicalMs - Math.max(clockMs, latest.physicalMs);

/** A stamp by a clock that was ahead would make replicas reject all later updates. */
const unlessAhead = (stamp: Stamp, time: ClusterTime): Stamp =>
  leadMs(stamp, time) > LIMITS.stampAheadMs ? ZERO_STAMP : stamp;
