/** Tracks the connections of front ends and peers, as their hellos identify them. */

import { trace } from '../base/followed-requests.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type { Counterpart, LinkId } from './interface/events.js';
import { updateCounted } from './gossip/membership/counted.js';
import { refetchFrom, retryFetches } from './gossip/fetch.js';
import { gossipToAll } from './gossip/links/flow.js';
import { tendPulls } from './gossip/links/pull.js';
import { repairAfterHello } from './gossip/links/repair.js';
import { assignRoles, isBranch } from './gossip/branches/roles.js';
import { isDistant } from './gossip/state.js';
import { noteTold } from './gossip/timestamp-table.js';
import { dropWaitingOf } from './gossip/waiting.js';
import { endQuiet, sendHeartbeat } from './heartbeat.js';
import { noteStart, objectionTo, refuseStart } from './members/fence.js';
import { addPeer, forgetStrangers } from './members/follow-log.js';
import { dropOperatorsOf } from './members/operators.js';
import { tellGivenUp } from './members/release.js';
import type { MemberPeer } from './members/state.js';
import { tellConfiguration } from './members/tell.js';
import { askPeer, forgetVotesOf } from './order/election.js';
import { dropAskersOf, readyAll } from './order/pending.js';
import { onPrimaryGone, probePrimary } from './order/failure-detector.js';
import type { ReplicaTurn } from './state.js';

export function onLinkUp(
  turn: ReplicaTurn,
  link: LinkId,
  counterpart: Counterpart,
  batchBytes: number | null = null,
): void {
  const { state } = turn;
  if (counterpart.role === 'frontend') {
    const { name, address } = counterpart;
    state.frontends.set(link, {
      name,
      address,
      ...(counterpart.isAtBranch === true && { isAtBranch: true }),
    });
    state.telling.frontendChanges++;
    // Send the clock and the greatest stamp first. The front end sends updates once it has the configuration.
    sendHeartbeat(turn, link);
    return tellConfiguration(turn, link);
  }
  const objection = objectionTo(turn, state.peers.get(counterpart.name), counterpart);
  if (objection !== null) return refuseStart(turn, link, objection);
  const peer = addPeer(state, counterpart.name, counterpart.address);
  // A newer connection replaces an older one whose end is not noticed yet, never the reverse.
  if (peer.link !== null && link < peer.link) {
    // The peer may consider this connection the newer one. Close it, so that neither side keeps an ignored
    // connection.
    const message = `a newer connection of ${peer.name} replaces this one`;
    turn.effects.push({ kind: 'hang-up', link, message });
    return;
  }
  if (peer.link !== null) state.peerByLink.delete(peer.link);
  peer.setLink(link, batchBytes);
  onPeerStart(turn, peer, counterpart);
  // A new member id means a new disk, so the reports of the lost disk are void.
  if (peer.memberId !== counterpart.memberId) {
    peer.firstHeard = counterpart.replicaTimestamp;
    peer.floorMs = 0;
    peer.uncoveredFloor = null;
    state.compaction.laggards.delete(peer.name);
  }
  if (peer.origin !== counterpart.origin) state.fences.granted.delete(peer.name);
  peer.memberId = counterpart.memberId;
  peer.origin = counterpart.origin;
  peer.address = counterpart.address;
  peer.hasCredential = counterpart.hasCredential === true;
  peer.isInOtherZone = counterpart.isInOtherZone === true;
  peer.epoch = peer.hasCredential ? 0 : counterpart.epoch;
  peer.boot = counterpart.boot;
  peer.promises = counterpart.promises;
  peer.versions = counterpart.versions;
  peer.confirmedSeq = 0;
  peer.joins = counterpart.joins;
  peer.branch = counterpart.branch;
  assignRoles(state);
  // This may lower the timestamp, because the peer may have lost its disk (rule A11).
  peer.timestamp = counterpart.replicaTimestamp;
  peer.covered = VectorTimestamp.zero;
  peer.uncovered = null;
  noteTold(turn, peer);
  state.peerByLink.set(link, peer);
  trace(turn, () => ({
    event: 'connected',
    to: peer.name,
    after: peer.timestamp,
  }));
  state.proposals.isDue = true;
  noteStart(turn, peer);
  sendHeartbeat(turn, link);
  endQuiet(turn);
  tellGivenUp(turn, link);
  askPeer(turn, peer);
  repairAfterHello(turn, peer);
  updateCounted(turn);
  gossipToAll(turn);
  retryFetches(turn);
}

export function onLinkDown(turn: ReplicaTurn, link: LinkId): void {
  const { state } = turn;
  dropAskersOf(turn, link);
  dropOperatorsOf(turn, link);
  state.lastHeartbeats.delete(link);
  if (state.frontends.delete(link)) {
    state.telling.frontendChanges++;
    return dropWaitingOf(turn, link);
  }
  const peer = state.peerByLink.get(link);
  if (peer === undefined) return;
  state.peerByLink.delete(link);
  peer.setLink(null);
  peer.wallOffsetMs = null;
  trace(turn, () => ({ event: 'disconnected', to: peer.name }));
  if (isBranch(state)) {
    peer.standing = null;
    readyAll(turn);
  }
  // The peer may have been the second holder of the unsent records.
  state.urgentLength = state.log.length;
  gossipToAll(turn);
  tendPulls(turn);
  refetchFrom(turn, peer.name);
  probePrimary(turn);
  endQuiet(turn);
  forgetStrangers(state);
}

export function onRoundTrip(
  { state }: ReplicaTurn,
  link: LinkId,
  roundTripMs: number,
  isSettled = true,
): void {
  const peer = state.peerByLink.get(link);
  if (peer === undefined) return;
  // The first pings on a thin link wait behind hellos.
  const knownMs = !isSettled && isDistant(peer) ? peer.roundTripMs : null;
  peer.roundTripMs = Math.min(roundTripMs, knownMs ?? roundTripMs);
}

/** A new connection, perhaps of a new start, perhaps with a new disk. */
function onPeerStart(
  turn: ReplicaTurn,
  peer: MemberPeer,
  { memberId, origin }: Extract<Counterpart, { role: 'replica' }>,
): void {
  peer.stateDueAtMs = Number.NEGATIVE_INFINITY;
  peer.sentEntries = turn.state.forced.durable.op;
  peer.sentCommit = turn.state.forced.log.commit;
  if (peer.origin !== origin) {
    forgetVotesOf(turn, peer.name);
    onPrimaryGone(turn, peer.name);
  }
  if (peer.memberId !== memberId) {
    peer.firstStanding = null;
    peer.standing = null;
    peer.match = 0;
  }
}
