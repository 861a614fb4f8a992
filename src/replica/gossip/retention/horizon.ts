/**
 * Forgets old sessions and tombstones (rule A32). Each replica stores and announces a floor, a promise to create no
 * record with an older stamp. A member's floor counts once all its earlier records are here. No record can arrive
 * below the least floor of all members, so older sessions and tombstones are deleted.
 *
 * The same holds for forced updates that may write merged tables: a primary orders none below its floor, and a floor
 * counts once the member's earlier entries are executed or discarded.
 */

import { type Member, replicasIn } from '../../../log/membership.js';
import { oldestStampMs } from '../../../log/record.js';
import { isReservedOrigin } from '../../../base/ids.js';
import { IMPORT } from '../../../base/import-update.js';
import type { Stamp } from '../../../timestamp/stamp.js';
import type { Heartbeat } from '../../../wire/messages.js';
import { disproveTime, provenTime, trustedTime } from './clocks.js';
import { isListed, isMemberIn } from '../membership/label.js';
import type { GossipState, Peer, ReportedFloor } from '../state.js';
import type { Turn } from '../turn.js';
import { reachesTip } from '../waiting.js';

/** Floors and the horizon advance in steps of this size. */
const STEP_MS = 60_000;

/** The most by which a new member's floor may trail the other floors. */
const MARGIN_MS = 10 * STEP_MS;

/** Notes a peer's floor. The floor counts once the state reflects all that the peer had logged by then. */
export function noteFloor(turn: Turn, peer: Peer, heartbeat: Heartbeat): void {
  const { state, nowMs } = turn;
  noteCoveredFloor(turn, peer);
  const { replicaTimestamp: past, standing, branches } = heartbeat;
  peer.toldFloorMs = heartbeat.floorMs;
  // At a branch, a member's floor also stands for the other branches (rule K5).
  const isSummarised = state.self.branch !== undefined;
  const toldMs = Math.min(
    heartbeat.floorMs,
    isSummarised ? (branches?.floorMs ?? 0) : heartbeat.floorMs,
  );
  // The peer may have repaired its floor, or may do so while it is cut off.
  peer.floorMs = Math.min(peer.floorMs, toldMs);
  if (toldMs < (peer.uncoveredFloor?.floorMs ?? 0)) peer.uncoveredFloor = null;
  const floorMs = state.wallOffsetMs === null ? toldMs : Math.min(toldMs, dueFloor(state, nowMs));
  if (floorMs <= peer.floorMs) return;
  const reported = { floorMs, past, tip: { view: standing.lnv, seq: standing.op } };
  // A waiting floor may depend on void records that never arrive. It must not block a floor that is covered.
  if (peer.uncoveredFloor === null || isCovered(turn, reported)) peer.uncoveredFloor = reported;
  noteCoveredFloor(turn, peer);
}

/** `past` names only committed entries, but an entry that is uncommitted now may be committed days later. */
const isCovered = (turn: Turn, { past, tip }: ReportedFloor): boolean =>
  past.leq(turn.state.value) && reachesTip(turn, tip);

/** Adopts the waiting floor once the state covers it. Under load the state may never cover the newest report. */
function noteCoveredFloor(turn: Turn, peer: Peer): void {
  if (peer.uncoveredFloor === null || !isCovered(turn, peer.uncoveredFloor)) return;
  peer.floorMs = peer.uncoveredFloor.floorMs;
  peer.uncoveredFloor = null;
}

/** Returns the next floor to promise, or null to keep the current floor. */
export function nextFloor({ state, nowMs }: Turn): number | null {
  const { compaction, tuning, forced } = state;
  if (nowMs < compaction.nextFloorMs) return null;
  let floorMs = provenTime(state, nowMs) - tuning.resultTtlMs;
  // A new member must create no record that is too old for the other members to handle.
  if (!isListed(state)) floorMs = Math.max(floorMs, floorOfMembers(state));
  for (let position = state.durableLength; position < state.log.length; position++) {
    const { origin, body } = state.log.at(position);
    if (origin === state.self.origin) floorMs = Math.min(floorMs, oldestStampMs(body));
  }
  if (floorMs <= forced.log.floorMs) return null;
  compaction.nextFloorMs = nowMs + STEP_MS;
  return floorMs;
}

/**
 * A higher floor binds once it is durable; a repaired one applies at once. Resubmitted updates may be older than any
 * floor, so the replica promises nothing until they are durable.
 */
export const promisedFloor = ({ forced, compaction, durableLength }: GossipState): number =>
  durableLength < compaction.resubmittedLength
    ? 0
    : Math.min(forced.durable.floorMs, forced.log.floorMs);

/** The floor that the trusted time calls for. */
const dueFloor = (state: GossipState, nowMs: number): number =>
  trustedTime(state, nowMs) - state.tuning.resultTtlMs;

/**
 * Takes back a floor that is far ahead of the time, as far as nothing above the new floor is forgotten anywhere.
 * Returns the floor to store, or null. A floor that is less far ahead rejects no new update.
 */
export function repairedFloor(turn: Turn): number | null {
  const { state, nowMs } = turn;
  const { forced, tuning, compaction, time } = state;
  const dueMs = dueFloor(state, nowMs);
  if (forced.log.floorMs <= dueMs + tuning.resultTtlMs / 2) return null;
  if (time.agreedOffsetMs === null || !isListed(state)) return null;
  const floorMs = Math.max(dueMs, rememberedFrom(state));
  if (floorMs >= forced.log.floorMs) return null;
  disproveTime(turn);
  compaction.horizonMs = Math.min(compaction.horizonMs, floorMs - MARGIN_MS);
  compaction.nextFloorMs = nowMs + STEP_MS;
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

/** Returns a time below which the state has every update; 0 if an absent member may bring older updates. */
function commonFloor(state: GossipState, nowMs: number): number {
  const { membership } = state;
  const { configuration } = membership;
  // A branch does not know which origins are running, so the members' summaries answer that for it.
  const isSummarised = state.self.branch !== undefined;
  if ((!isSummarised && hasOpenQuestion(state)) || configuration.absent !== undefined) return 0;
  // A primary that has just left may have ordered entries that are not here yet. They precede the activation.
  if (!membership.isActivated) return 0;
  const others = isSummarised ? configuration.members : replicasIn(configuration);
  return Math.min(promisedFloor(state), leastFloor(state, others), dueFloor(state, nowMs));
}

/**
 * Returns a write time for the rows that this primary imports, or null if its state may lack an older write (rule N21). No
 * replica forgets a later write before it executes the import, because each stays a margin below this primary's floor.
 */
export function importTime(state: GossipState, nowMs: number): number | null {
  const { forced, compaction, membership, peers, self } = state;
  // The earlier writes of a cut-off site should stay earlier than the import.
  const isCutOff = ({ name }: Member): boolean =>
    name !== self.name && peers.get(name)?.link == null;
  if (replicasIn(membership.configuration).some(isCutOff)) return null;
  // A repaired floor may lie below what this replica has forgotten.
  const timeMs = Math.floor(
    Math.max(forced.log.floorMs - MARGIN_MS / 2, compaction.rememberedFromMs - MARGIN_MS),
  );
  return timeMs > 0 && timeMs <= commonFloor(state, nowMs) ? timeMs : null;
}

/** Forgets what is older than the floors of all members. */
export function forgetOld(turn: Turn): void {
  const { state, nowMs } = turn;
  const { compaction, executed, forced } = state;
  let floorMs = commonFloor(state, nowMs);
  for (const { body } of forced.unexecuted.values()) {
    // Its rows may have a time just above the horizon.
    if (body.operation === IMPORT.name) return;
    floorMs = Math.min(floorMs, body.stamp.physicalMs);
  }
  const beforeMs = floorMs - MARGIN_MS;
  if (beforeMs < compaction.horizonMs + STEP_MS) return;
  compaction.horizonMs = beforeMs;
  compaction.rememberedFromMs = Math.max(compaction.rememberedFromMs, floorMs);
  state.archive.add(executed.forgetBefore(beforeMs));
  state.ids.forgetBefore(beforeMs, state.latest);
  state.stores.forgetIdle(beforeMs);
  turn.effects.push({ kind: 'forget', beforeMs });
}

/** The least floor that a learner has heard of. A joining branch gets no summary, so it goes by the members' heartbeats. */
function floorOfMembers(state: GossipState): number {
  const { members } = state.membership.configuration;
  if (state.self.branch === undefined) return leastFloor(state, members);
  return Math.min(...members.map(({ name }) => state.peers.get(name)?.toldFloorMs ?? 0));
}

/** The least floor of these replicas, without this replica. */
function leastFloor({ self, peers }: GossipState, replicas: readonly Member[]): number {
  let least = Number.POSITIVE_INFINITY;
  for (const { name, id } of replicas) {
    if (name === self.name) continue;
    const peer = peers.get(name);
    least = Math.min(least, peer?.memberId === id ? peer.floorMs : 0);
  }
  return least;
}

/**
 * Whether an unsettled origin has no member that writes it. Records of such an origin may still arrive, however
 * old.
 */
export function hasOpenQuestion({ membership, self, peers, value }: GossipState): boolean {
  const running = new Set([self.origin, ...[...peers.values()].map(({ origin }) => origin)]);
  for (const [origin] of value.value()) {
    if (isReservedOrigin(origin) || running.has(origin)) continue;
    if (membership.finalOf(origin) === null) return true;
  }
  return false;
}
