/**
 * Keeps stamps in real-time order although a client's clock may be wrong (rule A8). An update must win over all
 * updates that completed before it was sent. So a front end reports the cluster's clock to sessions, and learns the
 * greatest stamp from its replicas. If an update's stamp would lose, the front end returns the update once, before
 * any replica has it.
 */

import { traceRequest } from '../../base/followed-requests.js';
import { insertSorted } from '../../base/collections/insert-sorted.js';
import { LIMITS } from '../../base/limits.js';
import {
  compareStamps,
  laterStamp,
  type Stamp,
  UNCONFIRMED_LEAD_MS,
} from '../../timestamp/stamp.js';
import type { Heartbeat } from '../../wire/messages.js';
import { isAtBranch } from '../branch.js';
import { type FrontendState, isMember, type Restamping, type UpdateCall } from '../state.js';
import type { Turn } from '../turn.js';

/** A stamp further than this from the cluster's clock comes from a session that does not know that clock. */
const STAMP_OFF_MS = 1000;

/** An update whose stamp is further ahead could complete before that time, and win over later updates. */
const STAMP_LEAD_MS = 10;

/** A clock may lose this much against this process's between two heartbeats. */
const DRIFT_MS = 1;

export function hearStamp(state: FrontendState, latest: Stamp): void {
  state.latest = laterStamp(state.latest, latest);
}

/** A replica's floor trails the time that it has proven by this much. */
const FLOOR_LAG_MS = 2 * UNCONFIRMED_LEAD_MS;

/**
 * Returns the time in a heartbeat, unless it is far ahead of both this process's clock and the replica's own floor.
 * In a cluster of one, the front end has the only second clock. A clock below that floor is itself wrong.
 */
export function plausibleTime({ wallMs, floorMs }: Heartbeat, ownWallMs: number = wallMs): number {
  if (floorMs === 0 || ownWallMs < floorMs) return wallMs;
  const confirmedMs = Math.max(ownWallMs, floorMs + FLOOR_LAG_MS);
  return wallMs - confirmedMs > UNCONFIRMED_LEAD_MS ? confirmedMs : wallMs;
}

/** Records a replica's wall clock from its heartbeat. 0 means that the replica has no reading yet. */
export function hearClock(
  { nowMs }: Turn,
  replica: { clockAheadMs: number | null },
  wallMs: number,
): void {
  if (wallMs === 0) return;
  const aheadMs = wallMs - nowMs;
  const known = replica.clockAheadMs;
  // A delayed heartbeat is behind, so keep the greatest reading, unless the clock was set.
  const isSet = known === null || Math.abs(aheadMs - known) > STAMP_OFF_MS;
  replica.clockAheadMs = isSet ? aheadMs : Math.max(aheadMs, known - DRIFT_MS);
}

const isLess = (one: number, other: number): boolean => one < other;

/**
 * Returns the median of the members' clocks, or null. Of two it picks the earlier, since replicas reject future
 * stamps. A member whose round trip is unknown counts only if no round trip is known.
 */
export function clusterClockMs(state: FrontendState, nowMs: number): number | null {
  // A branch has the members' time, also without its link.
  if (isAtBranch(state)) {
    const { clockAheadMs } = state.branchClock;
    return clockAheadMs === null ? null : Math.max(0, Math.floor(nowMs + clockAheadMs));
  }
  const measured: number[] = [];
  const unmeasured: number[] = [];
  for (const replica of state.replicas.values()) {
    const { link, clockAheadMs, roundTripMs } = replica;
    if (link === null || clockAheadMs === null || !isMember(state, replica)) continue;
    // A heartbeat is half a round trip old. Uncorrected, a remote site's updates would lose against earlier updates.
    if (roundTripMs === null) insertSorted(unmeasured, clockAheadMs, isLess);
    else insertSorted(measured, clockAheadMs + roundTripMs / 2, isLess);
  }
  const clocks = measured.length > 0 ? measured : unmeasured;
  const median = clocks[Math.ceil(clocks.length / 2) - 1];
  return median === undefined ? null : Math.max(0, Math.floor(nowMs + median));
}

export const newRestamping = (): Restamping => ({
  session: null,
  lookedAt: 0,
  answered: 0,
  sentBack: new Map(),
  forwarded: 0,
  lastRequestId: 0,
});

/**
 * Checks an update's stamp before the first send. Returns true if the update was returned to its client, or is an
 * old copy of a returned update. Each update is checked once, because a greater stamp that appears later belongs to
 * a concurrent update. If `followsSentBack`, the update needs a stamp after its predecessor's new stamp (rule A27).
 */
export function wasSentBack(
  turn: Turn,
  call: UpdateCall,
  known: Restamping,
  followsSentBack: boolean,
): boolean {
  const { state } = turn;
  const { request } = call;
  const { n, stamp } = request;
  // A later attempt may be on its way with this stamp: it is part of the update's identity (A6).
  if (request.attempt > 1) return false;
  forgetAnswered(known, request.answered);
  const before = known.sentBack.get(n);
  // An old copy has the rejected stamp. It would be a different update, and must not execute.
  const isOld = before !== undefined && compareStamps(before, stamp) === 0;
  if (isOld || n <= known.answered) return true;
  if (n <= known.lookedAt || known.sentBack.size >= LIMITS.connectionRequests) return false;
  known.lookedAt = n;
  if (!followsSentBack && (request.hasTimelyStamp === true || !isStampRefused(turn, stamp)))
    return false;
  known.sentBack.set(n, stamp);
  state.sentBack++;
  sendBack(turn, call);
  return true;
}

function forgetAnswered(known: Restamping, answered: number): void {
  known.answered = Math.max(known.answered, answered);
  if (known.sentBack.size === 0) return;
  // The numbers ascend.
  for (const n of known.sentBack.keys()) {
    if (n > known.answered) return;
    known.sentBack.delete(n);
  }
}

/**
 * An update is sent back if its stamp would lose, or is far from the cluster's clock. That includes forced updates,
 * which may write merged tables, and which expire by the greatest stamp (rule B6).
 */
export const isStampRefused = (turn: Turn, stamp: Stamp): boolean =>
  isStampFar(turn, stamp) || compareStamps(stamp, turn.state.latest) <= 0;

export function isStampFar({ state, nowMs }: Turn, stamp: Stamp): boolean {
  const clockMs = clusterClockMs(state, nowMs);
  return clockMs !== null && isFar(stamp, state.latest, clockMs);
}

function sendBack(turn: Turn, call: UpdateCall): void {
  const { state, nowMs } = turn;
  const { client, request } = call;
  const { latest } = state;
  const { requestId, stamp } = request;
  traceRequest(turn, request, () => ({
    event: `update ${request.operation} sent back`,
    id: `${request.session}:${request.n}`,
    detail: 'for a later stamp',
  }));
  const clockMs = clusterClockMs(state, nowMs);
  const clock = clockMs === null ? {} : { clockMs };
  turn.effects.push({
    kind: 'reply',
    client,
    message: { kind: 'restamp', requestId, stamp, latest, ...clock },
  });
}

function isFar({ physicalMs }: Stamp, latest: Stamp, clockMs: number): boolean {
  const isBehind = physicalMs < clockMs - STAMP_OFF_MS;
  return isBehind || physicalMs > Math.max(clockMs, latest.physicalMs) + STAMP_LEAD_MS;
}
