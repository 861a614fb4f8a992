/**
 * Stamps a session's updates (rule A8): later than every stamp it has seen, and by the cluster's clock. The local
 * clock may be wrong, and is used only until a front end reports the cluster's.
 */

import { LIMITS } from '../../base/limits.js';
import {
  compareStamps,
  laterStamp,
  nextStamp,
  type Stamp,
  ZERO_STAMP,
} from '../../timestamp/stamp.js';
import type { Restamp } from '../../wire/messages.js';
import { predecessorOf } from './burst.js';
import type { OpenRequest, SessionState } from './state.js';

type Now = { readonly state: SessionState; readonly nowMs: number };

/** A larger difference between two reports means that the clock was set. */
const CLOCK_SET_MS = 1000;

/** The greatest assumed drift against the local clock: 0.01%. */
const DRIFT = 0.0001;

/**
 * Records the cluster's clock as a front end reported it. `tookMs` is the round trip of that report, and `wayMs` the
 * shortest one to that front end.
 */
export function setClock(
  { state, nowMs }: Now,
  clockMs: number,
  tookMs: number,
  wayMs: number = tookMs,
): void {
  const told = { aheadMs: clockMs - nowMs, toldAtMs: nowMs, wayMs };
  const { clock } = state;
  state.clock = told;
  if (clock === null || Math.abs(clock.aheadMs - told.aheadMs) > CLOCK_SET_MS) return;
  // A delayed report is behind, so the greatest value is the most accurate.
  const knownMs = clock.aheadMs - DRIFT * (nowMs - clock.toldAtMs);
  // The rest of the round trip was the way there. If nothing is left, the known value is ahead of this front end.
  const thereMs = tookMs - (knownMs - told.aheadMs);
  if (knownMs > told.aheadMs && thereMs >= 0)
    state.clock = { ...told, aheadMs: knownMs, wayMs: Math.min(wayMs, thereMs) };
}

/**
 * Records the local wall clock. Returns true if it has jumped ahead of the monotonic clock, which stands still while
 * a machine sleeps. The estimate of the cluster's clock may then be behind by the whole sleep.
 */
export function noteWallJump({ state, nowMs }: Now, wallMs: number): boolean {
  const before = state.wallAheadMs;
  state.wallAheadMs = wallMs - nowMs;
  return state.clock !== null && state.wallAheadMs - before > CLOCK_SET_MS;
}

/**
 * Whether a causal update must not be retried, because its stamp was far behind the cluster's clock when the program
 * called. The retry must keep that stamp (rule A6), so it would be acknowledged and lose to earlier updates.
 */
export function isOutdated({ state: { clock } }: Now, open: OpenRequest): boolean {
  const { call, identity, deadlineMs, unknownAttempts } = open;
  if (clock === null || identity === null || unknownAttempts === 0) return false;
  if (call.kind !== 'update' || call.isForced || identity.isChecked === true) return false;
  const calledMs = deadlineMs - call.timeoutMs + clock.aheadMs;
  return identity.stamp.physicalMs < calledMs - CLOCK_SET_MS;
}

/** Lowers the round trip estimate if this answer was the fastest so far. */
export function noteWay({ state, nowMs }: Now, { sentAtMs }: OpenRequest): void {
  const { clock } = state;
  if (clock === null || sentAtMs === null || nowMs - sentAtMs >= clock.wayMs) return;
  state.clock = { ...clock, wayMs: nowMs - sentAtMs };
}

/** Returns the stamp for a new update. `wallMs` is the local clock. */
export function giveStamp(now: Now, wallMs: number): Stamp {
  const { state } = now;
  state.given = nextStamp(laterStamp(state.given, state.stamp), clockOf(now) ?? wallMs);
  return state.given;
}

/** Estimates the cluster's clock at the moment when a message sent now arrives. */
function clockOf({ state: { clock }, nowMs }: Now): number | null {
  return clock === null ? null : nowMs + clock.aheadMs + clock.wayMs;
}

/** Gives a new stamp to an update that the front end returned and no replica has, unless that was already done. */
export function stampAnew(now: Now, open: OpenRequest, restamp: Restamp): boolean {
  const { state, nowMs } = now;
  const { identity } = open;
  const { latest, clockMs } = restamp;
  if (identity === null || compareStamps(identity.stamp, restamp.stamp) !== 0) return false;
  const tookMs = nowMs - (open.sentAtMs ?? nowMs);
  // A starting front end holds the update until it has a replica. That wait must not put the stamp ahead.
  const wayMs = Math.min(state.clock?.wayMs ?? state.helloWayMs, tookMs);
  if (clockMs !== undefined) setClock(now, clockMs, tookMs, wayMs);
  const { n } = identity;
  const earlier = stampsBefore(state, open, n).reduce(laterStamp, laterStamp(state.stamp, latest));
  // Pipelined updates keep the order in which they were called: no open call is older than the longest timeout. The
  // stamp must still be recent, because `latest` of an idle cluster may have expired. In a burst, the later updates get
  // new stamps too.
  const isLast = n === state.n;
  const timeMs = clockOf(now) ?? open.wallMs;
  const next = nextStamp(
    earlier,
    isLast || open.isInBurst ? timeMs : Math.max(0, timeMs - LIMITS.timeoutMs),
  );
  // With the same stamp, the update would be ignored as an old copy.
  const stamp = compareStamps(next, restamp.stamp) === 0 ? nextStamp(next, 0) : next;
  open.identity = { n, stamp, isChecked: true };
  state.given = isLast ? stamp : laterStamp(state.given, stamp);
  return true;
}

function stampsBefore(state: SessionState, open: OpenRequest, n: number): Stamp[] {
  const others = open.isInBurst ? [predecessorOf(state, open)] : [...state.open.values()];
  return others.flatMap((other) =>
    other?.identity != null && other.identity.n < n ? [other.identity.stamp] : [],
  );
}

/** Renews the stamp of an update that no replica has, if the new stamp of an earlier update has passed it. */
export function keepStampOrder(
  now: Now,
  open: OpenRequest,
  predecessor: OpenRequest | undefined,
): void {
  const { state } = now;
  const { identity } = open;
  if (identity === null) return;
  const earlier = laterStamp(state.stamp, predecessor?.identity?.stamp ?? ZERO_STAMP);
  // The restamp of the last update may have lowered `given` below the stamps of earlier updates.
  state.given = laterStamp(state.given, laterStamp(earlier, identity.stamp));
  if (compareStamps(identity.stamp, earlier) > 0) return;
  open.identity = { ...identity, stamp: giveStamp(now, open.wallMs) };
}
