/**
 * Sends heartbeats on every connection, with this replica's status and timestamp (rule H, Heartbeats). Each receiver gets one
 * a second, and further ones only with news, because each heartbeat wakes its receiver.
 */

import { isSame } from '../base/json/same-values.js';
import type { Heartbeat } from '../wire/messages.js';
import {
  branchFieldsFor,
  chooseRelay,
  isHeartbeatDue,
  onBranchHeartbeat,
  takeOwedReports,
} from './branch-links.js';
import type { LinkId } from './interface/events.js';
import { timeForBranch, trustedTime, wallAt } from './gossip/retention/clocks.js';
import { absentLaggard, isLogOverflowing } from './gossip/compaction.js';
import { promisedFloor, stampToExceed } from './gossip/retention/horizon.js';
import { isCountedNow, isMember, isMemberIn, toldEpoch } from './gossip/membership/label.js';
import { isBranch, isBranchLink, linksAmongMembers } from './gossip/branches/roles.js';
import { gossipToAll } from './gossip/links/flow.js';
import { allowsBatches, noteReader } from './gossip/links/laziness.js';
import { hear } from './gossip/timestamp-table.js';
import { send, wakeBy } from './gossip/turn.js';
import { confirmedSeq, hearConfirmation } from './members/seal.js';
import type { MemberPeer } from './members/state.js';
import { primaryHeard, standingOf } from './order/follow.js';
import { prepareBeforeHeartbeat } from './order/prepare.js';
import { HEARTBEAT_MS, QUIET_HEARTBEAT_MS } from './order/timing.js';
import { onStanding, probePrimary } from './order/failure-detector.js';
import type { ReplicaState, ReplicaTurn } from './state.js';

/** Members compare independent clocks. A front end or a branch may hear only this replica, and so gets the outcome. */
function timeFor({ state, nowMs }: ReplicaTurn, link: LinkId): number {
  if (state.frontends.has(link)) return trustedTime(state, nowMs);
  const isToBranch = state.peerByLink.get(link)?.branch !== undefined;
  return isToBranch ? timeForBranch(state, nowMs) : wallAt(state, nowMs);
}

function heartbeatFor(turn: ReplicaTurn, link: LinkId): Heartbeat {
  const { state } = turn;
  const laggard = absentLaggard(state);
  const peer = state.peerByLink.get(link);
  return {
    kind: 'heartbeat',
    status: state.status,
    counted: isCountedNow(state),
    replicaTimestamp: state.durable.value(),
    standing: standingOf(turn),
    epoch: toldEpoch(state),
    wallMs: Math.max(0, timeFor(turn, link)),
    floorMs: promisedFloor(state),
    promises: state.forced.durable.promises,
    isLogOverflowing: isLogOverflowing(state),
    confirmedSeq: state.frontends.has(link) || isBranch(state) ? 0 : confirmedSeq(state),
    ...(laggard === undefined ? {} : { absentLaggard: laggard }),
    ...branchFieldsFor(state, peer),
    ...(peer !== undefined && allowsBatches(turn, peer) ? { allowsBatches: true } : {}),
  };
}

export function sendHeartbeat(turn: ReplicaTurn, link: LinkId): void {
  const { state } = turn;
  const peer = state.peerByLink.get(link);
  if (peer !== undefined) prepareBeforeHeartbeat(turn, peer);
  const heartbeat = heartbeatFor(turn, link);
  state.lastHeartbeats.set(link, heartbeat);
  if (peer !== undefined) peer.branchLink.heartbeatAtMs = turn.nowMs;
  send(turn, link, heartbeat);
  const latest = stampToExceed(state);
  if (state.frontends.has(link)) send(turn, link, { kind: 'applied', latest });
}

export function heartbeatAll(turn: ReplicaTurn): void {
  const { frontends, peerByLink } = turn.state;
  for (const link of [...frontends.keys(), ...peerByLink.keys()]) sendHeartbeat(turn, link);
}

/** Sends a branch's news at once: another relay, or the end of a pull (rule K3). */
export function heartbeatAsBranch(turn: ReplicaTurn): void {
  if (!isBranch(turn.state)) return;
  for (const { link } of new Set([...chooseRelay(turn), ...takeOwedReports(turn.state)]))
    if (link !== null) sendHeartbeat(turn, link);
}

/** Notes a reader, and ends the batches in both directions at once (rule A48). */
export function onReader(turn: ReplicaTurn): void {
  const { state, nowMs } = turn;
  const wasUnread = nowMs >= state.readUntilMs;
  noteReader(turn);
  if (!wasUnread || nowMs >= state.readUntilMs) return;
  const allowed = [...state.lastHeartbeats].filter(([, last]) => last.allowsBatches === true);
  for (const [link] of allowed) sendHeartbeat(turn, link);
  if (allowed.length > 0) gossipToAll(turn);
}

/** Gossip this recent has reported the sender's timestamp. */
const RECENT_GOSSIP_MS = 100;

/** Whether a heartbeat would report more than the time. */
function hasNewsFor(turn: ReplicaTurn, link: LinkId): boolean {
  const { state, nowMs } = turn;
  const { role, durable } = state.forced;
  const peer = state.peerByLink.get(link);
  // A heartbeat makes the backup ask again for what it lacks (rule B9).
  if (role === 'primary' && peer !== undefined && peer.match < durable.op) return true;
  const last = state.lastHeartbeats.get(link);
  const next = heartbeatFor(turn, link);
  const { wallMs, replicaTimestamp } = next;
  if (last === undefined || !isSame({ ...last, wallMs, replicaTimestamp }, next)) return true;
  if (last.replicaTimestamp.equals(replicaTimestamp)) return false;
  // A busy primary may pause, and its backups do not count gossip as a sign of life (rule B7).
  if (peer === undefined || role === 'primary') return true;
  return newsOf(state) === state.toldNews || nowMs - peer.stream.dueAtMs > RECENT_GOSSIP_MS;
}

/** Sends the heartbeats that are due. Returns whether it was time to look. */
export function heartbeatWhenDue(turn: ReplicaTurn): boolean {
  const { state, nowMs } = turn;
  const isDue = nowMs >= state.nextHeartbeatMs;
  if (isDue) {
    const news = newsOf(state);
    const isUrgent = isAwaited(turn);
    const isQuiet = news === state.toldNews && !isUrgent;
    const isForAll = isUrgent || nowMs + HEARTBEAT_MS > state.heartbeatAllAtMs;
    const links = [...state.frontends.keys(), ...linksAmongMembers(state)];
    const receivers = isForAll ? links : links.filter((link) => hasNewsFor(turn, link));
    for (const link of receivers) sendHeartbeat(turn, link);
    for (const [link, peer] of state.peerByLink)
      if (isBranchLink(peer) && isHeartbeatDue(turn, peer)) sendHeartbeat(turn, link);
    if (receivers.length === links.length)
      state.heartbeatAllAtMs = isQuiet ? quietUntil(turn) : nowMs + QUIET_HEARTBEAT_MS;
    state.toldNews = news;
    state.nextHeartbeatMs = isQuiet ? state.heartbeatAllAtMs : nowMs + HEARTBEAT_MS;
    probePrimary(turn);
  }
  wakeBy(turn, state.nextHeartbeatMs);
  return isDue;
}

/** Brings the next heartbeat forward when an idle replica has news. */
export function tellNewsSoon(turn: ReplicaTurn): void {
  if (newsOf(turn.state) !== turn.state.toldNews) endQuiet(turn);
}

export function endQuiet(turn: ReplicaTurn): void {
  const soonMs = turn.nowMs + HEARTBEAT_MS;
  if (turn.state.nextHeartbeatMs <= soonMs) return;
  turn.state.nextHeartbeatMs = soonMs;
  wakeBy(turn, soonMs);
}

/** A counter that rises when the next heartbeat would carry news. It ignores time, and news that is sent at once. */
const newsOf = ({ durableLength, forced }: ReplicaState): number =>
  durableLength + forced.durable.promises + forced.log.commit;

/** Whether a member is missing, or an operation waits for all members' heartbeats or for a timer. */
function isAwaited(turn: ReplicaTurn): boolean {
  const { state, nowMs } = turn;
  const { membership, label, membersAndLearners, status } = state;
  if (status.value !== 'ACTIVE') return true;
  if (isBranch(state)) return false;
  if (!isMember(state) || !label.isStartGranted || !membership.isActivated) return true;
  const primary = primaryHeard(turn);
  if (primary === null) return true;
  return [...membersAndLearners.values()].some(({ name, link, heardAtMs, joins }) => {
    if (link === null) return name === primary;
    if (nowMs - heardAtMs > LATE_MS) return true;
    return joins !== null && !isMemberIn(state, membership.configuration, name);
  });
}

/** A live member is heard within this time. */
const LATE_MS = QUIET_HEARTBEAT_MS + HEARTBEAT_MS;

/** Aligns an idle heartbeat with anti-entropy if possible, so that the process wakes once for both. */
const quietUntil = ({ state, nowMs }: ReplicaTurn): number =>
  Math.min(Math.max(state.nextAntiEntropyMs, nowMs + HEARTBEAT_MS), nowMs + QUIET_HEARTBEAT_MS);

/**
 * Sends heartbeats at once when the primary or the epoch changes. Front ends need the primary for forced updates.
 * Peers accept records of frozen origins only from a replica with the new epoch.
 */
export function heartbeatOnNews(turn: ReplicaTurn): void {
  const { state } = turn;
  const primary = primaryHeard(turn);
  const epoch = toldEpoch(state);
  if (primary === state.toldPrimary && epoch === state.toldEpoch) return;
  state.toldPrimary = primary;
  state.toldEpoch = epoch;
  heartbeatAll(turn);
}

export function onHeartbeat(turn: ReplicaTurn, peer: MemberPeer, message: Heartbeat): void {
  peer.epoch = message.epoch;
  peer.isLogOverflowing = message.isLogOverflowing === true;
  peer.absentLaggard = message.absentLaggard;
  peer.promises = Math.max(peer.promises, message.promises);
  hear(turn, peer, message.replicaTimestamp);
  hearConfirmation(turn, peer, message.confirmedSeq ?? 0);
  if (peer.joins !== null) turn.state.proposals.isDue = true;
  peer.standing = message.standing;
  peer.firstStanding ??= message.standing;
  peer.status = message.status.value;
  peer.heardAtMs = turn.nowMs;
  const hadAllowed = peer.stream.allowsBatches;
  peer.stream.allowsBatches = message.allowsBatches === true;
  if (hadAllowed && !peer.stream.allowsBatches) gossipToAll(turn);
  if (!isBranchLink(peer)) onStanding(turn, peer, message.standing);
  // The heartbeat's commit number may just have made this replica a branch.
  if (isBranchLink(peer)) onBranchHeartbeat(turn, peer, message);
}
