/**
 * Sends and reads the heartbeats between a branch and a member, and chooses a branch's relay (rules K2, K3). Neither end
 * takes silence for a failure, because the transport ends a dead connection.
 */

import { compareNames } from '../base/ids.js';
import type { Heartbeat } from '../wire/messages.js';
import { covers } from './gossip/branches/dropped-origins.js';
import { gossipToAll } from './gossip/links/flow.js';
import { offerAll } from './gossip/links/offers.js';
import { repairAfterHeartbeat } from './gossip/links/repair.js';
import { isBranch, isBranchLink, switchStream } from './gossip/branches/roles.js';
import { noteCovered } from './gossip/timestamp-table.js';
import type { MemberPeer } from './members/state.js';
import { readyAll } from './order/pending.js';
import type { ReplicaState, ReplicaTurn } from './state.js';

/** The interval between heartbeats while the two ends differ or have changed, and otherwise. */
const BUSY_MS = 4000;
const IDLE_MS = 30_000;

/** Returns what a heartbeat to this peer carries because of branches. */
export function branchFieldsFor(
  state: ReplicaState,
  peer: MemberPeer | undefined,
): Pick<Heartbeat, 'branch' | 'branches'> | null {
  if (peer === undefined || !isBranchLink(peer)) return null;
  if (!isBranch(state)) return { branches: state.branches.summary };
  const { isRelay } = peer.branchLink;
  const isOutdated = state.branches.outdated !== null;
  return { branch: { isRelay, isStartGranted: state.label.isStartGranted, isOutdated } };
}

/** Whether a link with a branch needs a heartbeat. */
export function isHeartbeatDue({ state, nowMs }: ReplicaTurn, peer: MemberPeer): boolean {
  const sinceMs = nowMs - peer.branchLink.heartbeatAtMs;
  if (sinceMs < BUSY_MS || sinceMs >= IDLE_MS) return sinceMs >= IDLE_MS;
  const last = peer.link === null ? undefined : state.lastHeartbeats.get(peer.link);
  const durable = state.durable.value();
  const { commit } = state.forced.log;
  if (last?.replicaTimestamp !== durable || last.standing.commit !== commit) return true;
  if (peer.standing?.commit !== commit || !covers(state, peer.timestamp, durable)) return true;
  if (isBranch(state)) return !state.label.isStartGranted || !peer.timestamp.leq(state.durable);
  return last.branches?.held.equals(state.branches.summary.held) !== true;
}

export function onBranchHeartbeat(turn: ReplicaTurn, peer: MemberPeer, message: Heartbeat): void {
  const { state } = turn;
  const { branchLink } = peer;
  if (isBranch(state)) {
    const { branches, replicaTimestamp: after } = message;
    // A waiting summary stays, or under load the state might never cover one.
    if (branches !== undefined) branchLink.summary ??= { held: branches.held, after };
    noteCovered(state, peer);
    // The primary may have changed.
    readyAll(turn);
  } else if (message.branch !== undefined) {
    const { isRelay, isStartGranted, isOutdated } = message.branch;
    if (!isStartGranted) state.fences.owedGrants.add(peer.name);
    branchLink.isOutdated = isOutdated;
    setRelay(turn, peer, isRelay);
  }
  repairAfterHeartbeat(turn, peer, message);
  gossipToAll(turn);
}

/** Starts or stops the gossip on a link. A new relay begins with an offer. */
function setRelay(turn: ReplicaTurn, peer: MemberPeer, isRelay: boolean): void {
  peer.branchLink.isRelay = isRelay;
  if (switchStream(turn.state, peer)) offerAll(turn, peer);
}

/** Lower is better. A member that hears no primary may be cut off from the other members. */
function rankOf({ standing, status, epoch }: MemberPeer): number {
  if (standing === null || epoch === 0) return 3;
  return standing.primary === null ? 2 : status === 'OFFLINE' ? 1 : 0;
}

/** Keeps the relay unless another member is better. Returns the peers that must learn of a change. */
export function chooseRelay(turn: ReplicaTurn): MemberPeer[] {
  const members = [...turn.state.peerByLink.values()];
  const [best] = members.toSorted(
    (one, other) =>
      rankOf(one) - rankOf(other) ||
      Number(other.branchLink.isRelay) - Number(one.branchLink.isRelay) ||
      compareNames(one.name, other.name),
  );
  const changed = members.filter((peer) => peer.branchLink.isRelay !== (peer === best));
  for (const peer of changed) setRelay(turn, peer, peer === best);
  return changed;
}

/** Returns the members that have paused their gossip until this branch reports, and whose offers are durable here. */
export function takeOwedReports(state: ReplicaState): MemberPeer[] {
  const owed = [...state.peerByLink.values()].filter(
    ({ branchLink }) => branchLink.owedReport?.leq(state.durable) === true,
  );
  for (const { branchLink } of owed) branchLink.owedReport = null;
  return owed;
}
