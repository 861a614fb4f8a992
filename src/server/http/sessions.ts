/** The front end's own sessions, which carry the updates of all HTTP clients. */

import { digestOf } from '../../base/digest.js';
import { HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { UpdateKey } from '../../platform/runtime/session-text.js';
import {
  type ClusterTime,
  leadMs,
  UpdateIssuer,
  type UpdateIssuerInit,
} from '../../platform/runtime/update-issuer.js';
import type { Stamp } from '../../timestamp/stamp.js';

/** Each session uses one pair of replicas (rule A7), so several issuers spread the load. */
const SLOTS = 16;

/** The result of a forced update without a key is kept at least this long, and at most twice as long. */
const KEPT_MS = 120_000;

export interface UpdateIdentity extends UpdateKey {
  /** Results of this session up to here may be freed. */
  readonly answered: number;
}

export interface UpdateNumbersInit extends UpdateIssuerInit {
  readonly stamps: () => ClusterTime;
}

/** Replicas remember each session for a day, so all updates without a key share the sessions of a few slots. */
export class UpdateNumbers {
  readonly #init: UpdateNumbersInit;
  readonly #issuers: UpdateIssuer[] = [];
  /** For each slot: `n` becomes `answered` once it is old enough. */
  readonly #marks: { session: SessionId; answered: number; n: number; atMs: number }[] = [];

  constructor(init: UpdateNumbersInit) {
    this.#init = init;
  }

  /** Returns the given slot if it is valid. Otherwise a user's keys stay in one slot, so that they need one session. */
  slotFor(slot: number | null, keyOwner = ''): number {
    if (slot !== null && slot < SLOTS) return slot;
    if (keyOwner === '') return this.#init.random.below(SLOTS);
    return Number.parseInt(digestOf(keyOwner).slice(0, 4), 16) % SLOTS;
  }

  /** The session that carries the requests of a slot now. */
  sessionOf(slot: number): SessionId {
    return this.#issuerOf(slot).sessionOf(null);
  }

  /** Issues an idempotency key of `user`, with a stamp later than `seen`. */
  key(slot: number, seen: Stamp, user: string): UpdateKey {
    return this.#issuerOf(slot).issue(user, this.#timeFor(seen), seen);
  }

  /** Issues the id of an update without a key, with a stamp later than `seen`. */
  next(slot: number, seen: Stamp, user = ''): UpdateIdentity {
    const time = this.#timeFor(seen);
    // A client can forge `seen`, so a stamp that is ahead must not enter the session that all users share.
    const owner = leadMs(seen, time) > 0 ? user : null;
    const { session, n, stamp } = this.#issuerOf(slot).issue(owner, time, seen);
    return { session, n, stamp, answered: owner === null ? this.#answered(slot, session, n) : 0 };
  }

  /** Returns the cluster's time. Throws HearsayError INVALID if `seen` is too far ahead of it. */
  #timeFor(seen: Stamp): ClusterTime {
    const time = this.#init.stamps();
    if (leadMs(seen, time) <= LIMITS.stampAheadMs) return time;
    const message = `Hearsay-Timestamp is ${Math.round(leadMs(seen, time) / 1000)} s ahead of the cluster's clock`;
    throw new HearsayError('INVALID', `${message}: no front end issued it`);
  }

  #issuerOf(slot: number): UpdateIssuer {
    return (this.#issuers[slot] ??= new UpdateIssuer(this.#init));
  }

  #answered(slot: number, session: SessionId, n: number): number {
    const atMs = this.#init.scheduler.monotonicMs();
    const mark = this.#marks[slot];
    if (mark?.session === session && atMs - mark.atMs < KEPT_MS) return mark.answered;
    const answered = mark?.session === session ? mark.n : 0;
    this.#marks[slot] = { session, answered, n: n - 1, atMs };
    return answered;
  }
}
