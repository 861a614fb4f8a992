/** Issues the ids and stamps of updates in advance, so that every attempt has the same body (rule A28). */

import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import { newSessionId, type Owner, sessionFor } from '../../base/session-owner.js';
import { laterStamp, nextStamp, type Stamp, ZERO_STAMP } from '../../timestamp/stamp.js';
import type { Scheduler } from '../ports/scheduler.js';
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

export class UpdateIssuer {
  readonly #init: { readonly scheduler: Scheduler; readonly random: Random };
  readonly #lastIds = new Map<Owner, { readonly session: SessionId; n: number }>();
  #current: { readonly unowned: SessionId; readonly untilMs: number } | null = null;
  #given = ZERO_STAMP;

  constructor(init: { readonly scheduler: Scheduler; readonly random: Random }) {
    this.#init = init;
  }

  /** Returns the owner's current session (rule A33), and the last number that it has issued. */
  lastIdOf(owner: Owner): { readonly session: SessionId; n: number } {
    const nowMs = this.#init.scheduler.monotonicMs();
    const isFull = this.#lastIds.size >= LIMITS.issuerSessions;
    if (this.#current === null || nowMs >= this.#current.untilMs || isFull) {
      this.#current = { unowned: newSessionId(this.#init.random, ''), untilMs: nowMs + SESSION_MS };
      this.#lastIds.clear();
    }
    const last = this.#lastIds.get(owner);
    if (last !== undefined) return last;
    const first = { session: sessionFor(this.#current.unowned, owner), n: 0 };
    this.#lastIds.set(owner, first);
    return first;
  }

  issue(owner: Owner, time: ClusterTime): UpdateKey {
    // A stamp by a clock that was ahead would make replicas reject all later updates.
    if (leadMs(this.#given, time) > LIMITS.stampAheadMs) this.#given = ZERO_STAMP;
    this.#given = stampAfter(this.#given, time);
    const last = this.lastIdOf(owner);
    return { session: last.session, n: ++last.n, stamp: this.#given };
  }
}

export const leadMs = ({ physicalMs }: Stamp, { latest, clockMs }: ClusterTime): number =>
  physicalMs - Math.max(clockMs, latest.physicalMs);
