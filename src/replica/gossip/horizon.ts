/**
 * Forgetting what is too old to matter (rule A8). Each replica promises durably, and tells, a floor:
 * it makes no record with an older stamp. Below the least floor of all members, of which all records that
 * were made before are here, nothing can come any more: sessions and tombstones below it go.
 */

import { isReservedOrigin } from '../../base/ids.js';
import type { Stamp } from '../../timestamp/stamp.js';
import type { Heartbeat } from '../../wire/messages.js';
import { disproveTime, provenTime, trustedTime } from './clocks.js';
import { isMember, isMemberIn } from './label.js';
import type { GossipState, Peer } from './state.js';
import type { Turn } from './turn.js';

/** Floors and horizon move in such steps. */
const STEP_MS = 60_000;

/** The floor of a new member may be behind those of the others by a few steps: no more than this. */
const MARGIN_MS = 10 * STEP_MS;

/** A floor counts once all that its member had made by then is here. */
export function noteFloor({ state, nowMs }: Turn, peer: Peer, heartbeat: Heartbeat): void {
  noteCoveredFloor(state, peer);
  const { floorMs: toldMs, replicaTimestamp: past } = heartbeat;
  peer.toldFloorMs = toldMs;
  // The peer may have repaired its floor, or may do so while it is cut off.
  peer.floorMs = Math.min(peer.floorMs, toldMs);
  if (toldMs < (peer.uncoveredFloor?.floorMs ?? 0)) peer.uncoveredFloor = null;
  const floorMs = state.wallOffsetMs === null ? toldMs : Math.min(toldMs, dueFloor(state, nowMs));
  if (floorMs <= peer.floorMs) return;
  // One that waits may name what never comes, since it became void: it keeps out none that is covered.
  if (peer.uncoveredFloor === null || past.leq(state.value))
    peer.uncoveredFloor = { floorMs, past };
  noteCoveredFloor(state, peer);
}

/** Under load what it told is covered at some later time, while it goes on telling more. */
function noteCoveredFloor({ value }: GossipState, peer: Peer): void {
  if (peer.uncoveredFloor?.past.leq(value) !== true) return;
  peer.floorMs = peer.uncoveredFloor.floorMs;
  peer.uncoveredFloor = null;
}

/** The floor to promise next; null: the present one will do. */
export function nextFloor({ state, nowMs }: Turn): number | null {
  const { collection, tuning, forced } = state;
  if (nowMs < collection.nextFloorMs) return null;
  let floorMs = provenTime(state, nowMs) - tuning.resultTtlMs;
  // A new member makes no record that the others may not know how to take any more.
  if (!isMember(state)) floorMs = Math.max(floorMs, leastFloor(state));
  for (let position = state.durableLength; position < state.log.length; position++) {
    const { origin, body } = state.log.at(position);
    if (origin === state.self.origin) floorMs = Math.min(floorMs, body.stamp.physicalMs);
  }
  if (floorMs <= forced.log.floorMs) return null;
  collection.nextFloorMs = nowMs + STEP_MS;
  return floorMs;
}

/** A higher floor binds once it is durable; a repaired one applies at once. */
export const promisedFloor = ({ forced }: GossipState): number =>
  Math.min(forced.durable.floorMs, forced.log.floorMs);

/** The floor that the trusted time calls for. */
const dueFloor = (state: GossipState, nowMs: number): number =>
  trustedTime(state, nowMs) - state.tuning.resultTtlMs;

/**
 * Takes back a floor that is far ahead of the time, as far as nothing above the new floor is forgotten anywhere.
 * Returns the floor to store, or null. A floor that is less far ahead rejects no new update.
 */
export function repairedFloor(turn: Turn): number | null {
  const { state, nowMs } = turn;
  const { forced, tuning, collection, time } = state;
  const dueMs = dueFloor(state, nowMs);
  if (forced.log.floorMs <= dueMs + tuning.resultTtlMs / 2) return null;
  if (time.agreedOffsetMs === null || !isMember(state)) return null;
  const floorMs = Math.max(dueMs, rememberedFrom(state));
  if (floorMs >= forced.log.floorMs) return null;
  disproveTime(turn);
  collection.horizonMs = Math.min(collection.horizonMs, floorMs - MARGIN_MS);
  collection.nextFloorMs = nowMs + STEP_MS;
  return floorMs;
}

/**
 * Returns a time from which on no member has forgotten anything; infinity without evidence. No member forgets
 * above another member's floor. Nor does a member forget above the greatest stamp, which this replica knows
 * once it has executed all that the members hold.
 */
function rememberedFrom(state: GossipState): number {
  const { membership, self, peers, value, latest } = state;
  let leastMs = Number.POSITIVE_INFINITY;
  let coversAll = state.durable.value().leq(value);
  for (const { name } of membership.configuration.members) {
    if (name === self.name) continue;
    const peer = isMemberIn(state, membership.configuration, name) ? peers.get(name) : undefined;
    const toldMs = peer?.toldFloorMs ?? 0;
    if (toldMs > 0) leastMs = Math.min(leastMs, toldMs);
    coversAll &&= toldMs > 0 && peer?.timestamp.leq(value) === true;
  }
  return coversAll ? Math.min(leastMs, latest.physicalMs + 1) : leastMs;
}

/**
 * Returns the stamp that new updates have to exceed: the greatest one applied, or a repaired floor right above it.
 * A higher floor is left out, or the clock that made it would spread to all stamps.
 */
export function stampToExceed({ latest, forced }: GossipState): Stamp {
  const { floorMs } = forced.log;
  return floorMs === latest.physicalMs + 1 ? { physicalMs: floorMs, logical: 0 } : latest;
}

/** How far the floor is ahead of the stamps that new updates get, ms. Above 0, they expire here. */
export function floorAheadMs(state: GossipState, nowMs: number): number {
  const newStampMs = Math.max(trustedTime(state, nowMs), stampToExceed(state).physicalMs);
  return Math.max(0, state.forced.log.floorMs - newStampMs);
}

/** Forgets what is older than everybody's floor. */
export function forgetOld(turn: Turn): void {
  const { state, nowMs } = turn;
  const { collection, executed } = state;
  if (hasOpenQuestion(state)) return;
  const beforeMs =
    Math.min(promisedFloor(state), leastFloor(state), dueFloor(state, nowMs)) - MARGIN_MS;
  if (beforeMs < collection.horizonMs + STEP_MS) return;
  collection.horizonMs = beforeMs;
  executed.forgetBefore(beforeMs);
  turn.effects.push({ kind: 'forget', beforeMs });
}

/** The least floor of the other members. */
function leastFloor({ membership, self, peers }: GossipState): number {
  let least = Number.POSITIVE_INFINITY;
  for (const { name, id } of membership.configuration.members) {
    if (name === self.name) continue;
    const peer = peers.get(name);
    const isKnown = peer !== undefined && (id === null || peer.memberId === id);
    least = Math.min(least, isKnown ? peer.floorMs : 0);
  }
  return least;
}

/** An origin that no member writes and that is not settled: records of it may turn up, however old. */
function hasOpenQuestion({ membership, self, peers, value }: GossipState): boolean {
  if (membership.isFixed) return false;
  const running = new Set([self.origin, ...[...peers.values()].map(({ origin }) => origin)]);
  for (const [origin] of value.value()) {
    if (isReservedOrigin(origin) || running.has(origin)) continue;
    if (membership.finalOf(origin) === null) return true;
  }
  return false;
}
