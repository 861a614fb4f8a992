/** Detects a failed primary, and a primary that has lost its quorum (rules B7, H). */

import type { Name } from '../../base/ids.js';
import { isSameBallot } from '../../timestamp/ballot.js';
import type { ForcedStanding } from '../../wire/messages/forced.js';
import { fetchMissing } from '../gossip/fetch.js';
import { isBranch } from '../gossip/branches/roles.js';
import { wakeBy } from '../gossip/turn.js';
import { owe } from './backup.js';
import { ask } from './election.js';
import { follow, hearsPrimary, stepBack } from './follow.js';
import { handOverWhenUnfit } from './handover.js';
import { readyAll } from './pending.js';
import { isQuorum, mayStand } from './quorum.js';
import { askForState } from './state-transfer.js';
import type { OrderPeer, OrderTurn } from './state.js';
import {
  FORWARD_AGAIN_MS,
  OFFLINE_PATIENCE_MS,
  PAUSE_MS,
  QUORUM_MS,
  REFUSED_SPREAD_MS,
  SUSPECT_MS,
  SUSPECT_SPREAD_MS,
} from './timing.js';
import { commitTo } from './write-log.js';

/** Handles a peer's heartbeat. The primary's heartbeat also proves that it is alive, and carries its commit number. */
export function onStanding(turn: OrderTurn, peer: OrderPeer, standing: ForcedStanding): void {
  const { forced } = turn.state;
  forced.greatestN = Math.max(forced.greatestN, standing.view.n);
  const { primary } = standing;
  if (primary?.name === peer.name && primary.view.owner === peer.memberId) {
    if (follow(turn, peer, primary.view)) onPrimaryStanding(turn, peer, standing);
    return;
  }
  // The primary reports that it has stepped down.
  onPrimaryGone(turn, peer.name);
  if (!hearsPrimary(turn)) onStandingWithoutPrimary(turn, peer, standing);
}

function onPrimaryStanding(
  turn: OrderTurn,
  peer: OrderPeer,
  { lnv, op, commit }: ForcedStanding,
): void {
  const { log, early } = turn.state.forced;
  owe(turn, peer, lnv);
  if (!isSameBallot(log.lnv, lnv)) return askForState(turn, peer, false);
  commitTo(turn, commit);
  if (op > log.op && !early.has(log.op + 1)) askForState(turn, peer, false);
}

/** Catches up from other peers while no primary is heard. A member that lost its log copies the best log it finds. */
function onStandingWithoutPrimary(
  turn: OrderTurn,
  peer: OrderPeer,
  standing: ForcedStanding,
): void {
  const { state, nowMs } = turn;
  const { log } = state.forced;
  if (!log.mayVote && log.compareTo(standing) < 0) return askForState(turn, peer, true);
  if (standing.commit <= log.commit) return;
  const from = log.commit + 1;
  const missing = { origin: state.membership.order, from, to: standing.commit };
  fetchMissing(turn, [missing], nowMs + FORWARD_AGAIN_MS);
}

/** Treats a refused connection to the primary like a timeout, because its process is gone. */
export function onRefused(turn: OrderTurn, name: Name): void {
  const { state } = turn;
  if (state.membersAndLearners.get(name)?.link == null) onPrimaryGone(turn, name);
}

/** Handles the loss of the primary. A restarted process never resumes its view. */
export function onPrimaryGone(turn: OrderTurn, name: Name): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  if (forced.primary !== name || !hearsPrimary(turn) || forced.role === 'primary') return;
  forced.heardAtMs = Number.NEGATIVE_INFINITY;
  const soonMs = nowMs + state.random.below(REFUSED_SPREAD_MS);
  forced.suspectAtMs = Math.min(forced.suspectAtMs, soonMs);
  wakeBy(turn, forced.suspectAtMs);
}

/** Asks the driver whether the primary's process still listens, after the connection is lost. */
export function probePrimary(turn: OrderTurn): void {
  const { state } = turn;
  const { primary, role } = state.forced;
  if (primary === null || role === 'primary' || !hearsPrimary(turn) || isBranch(state)) return;
  if (state.membersAndLearners.get(primary)?.link === null)
    turn.effects.push({ kind: 'probe', peer: primary });
}

export function checkPrimaryOnTick(turn: OrderTurn): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  if (forced.role === 'primary' && !isAnswered(turn)) {
    stepBack(turn, 'no majority answers');
    readyAll(turn);
  }
  if (forced.role === 'primary') handOverWhenUnfit(turn);
  else if (forced.role !== 'starting' && mayStand(state)) {
    const dueMs = forced.suspectAtMs + (standsBack(turn) ? OFFLINE_PATIENCE_MS : 0);
    if (nowMs >= dueMs) ask(turn);
    else wakeBy(turn, dueMs);
  }
  if (forced.pending.size > 0) readyAll(turn);
}

/** An OFFLINE replica lets other members stand for election first. */
const standsBack = ({ state }: OrderTurn): boolean =>
  state.status.value === 'OFFLINE' && state.forced.role === 'backup';

/** Check-quorum: a quorum has answered lately, this member included. */
function isAnswered({ state, nowMs }: OrderTurn): boolean {
  const answering = new Set([state.self.name]);
  for (const [name, { answeredAtMs }] of state.membersAndLearners) {
    if (nowMs - answeredAtMs < QUORUM_MS) answering.add(name);
  }
  return isQuorum(state, answering);
}

/**
 * Discounts a pause of this process, which a late tick reveals. The peers' messages are still unread, so the pause
 * must not count as their silence. Times are capped at now, or a replica that pauses repeatedly would never suspect
 * a primary.
 */
export function excusePause({ state, nowMs }: OrderTurn, lateMs: number): void {
  const { forced } = state;
  if (!(lateMs > PAUSE_MS) || lateMs === Number.POSITIVE_INFINITY) return;
  const moved = (atMs: number): number => Math.max(atMs, Math.min(nowMs, atMs + lateMs));
  forced.heardAtMs = moved(forced.heardAtMs);
  for (const peer of state.membersAndLearners.values()) {
    peer.answeredAtMs = moved(peer.answeredAtMs);
    peer.heardAtMs = moved(peer.heardAtMs);
  }
  const latestMs = Math.max(forced.suspectAtMs, nowMs + SUSPECT_MS + SUSPECT_SPREAD_MS);
  forced.suspectAtMs = Math.min(forced.suspectAtMs + lateMs, latestMs);
}
