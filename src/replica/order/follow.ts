/** Tracks and follows the primary (rules B7, H). */

import { trace } from '../../base/followed-requests.js';
import type { Name } from '../../base/ids.js';
import { type Ballot, isLater, isSameBallot } from '../../timestamp/ballot.js';
import type { ForcedStanding } from '../../wire/messages/forced.js';
import { isBranch } from '../gossip/branches/roles.js';
import { send, wakeBy } from '../gossip/turn.js';
import { readyAll } from './pending.js';
import type { OrderPeer, OrderState, OrderTurn, Role } from './state.js';
import { RECENT_MS, SUSPECT_MS, SUSPECT_SPREAD_MS } from './timing.js';

/** A primary with its quorum intact hears itself. */
export function hearsPrimary({ state, nowMs }: OrderTurn): boolean {
  const { role, heardAtMs } = state.forced;
  return role === 'primary' || nowMs - heardAtMs < RECENT_MS;
}

/** The primary heard here, or null. */
export function primaryHeard(turn: OrderTurn): Name | null {
  const { self, forced } = turn.state;
  if (forced.role === 'primary') return self.name;
  if (isBranch(turn.state)) return reportedPrimary(turn.state)?.name ?? null;
  return hearsPrimary(turn) ? forced.primary : null;
}

/** Returns the primary of the latest view that a connected member hears. A branch takes part in no view (rule K3). */
export function reportedPrimary({ membersAndLearners }: OrderState): ForcedStanding['primary'] {
  let latest: ForcedStanding['primary'] = null;
  for (const { link, standing } of membersAndLearners.values()) {
    const primary = link === null ? null : (standing?.primary ?? null);
    if (primary !== null && (latest === null || isLater(primary.view, latest.view)))
      latest = primary;
  }
  return latest;
}

/** Summarises the durable forced log and the known commit number for other processes. */
export function standingOf(turn: OrderTurn): ForcedStanding {
  const { log, durable, primaryView } = turn.state.forced;
  const { view, lnv, op, mayVote } = durable;
  const name = primaryHeard(turn);
  const heard = name === null ? null : { name, view: primaryView };
  return {
    view,
    lnv,
    op,
    commit: log.commit,
    mayVote,
    primary: isBranch(turn.state) ? reportedPrimary(turn.state) : heard,
  };
}

export function suspectLater({ state, nowMs }: OrderTurn): void {
  state.forced.suspectAtMs = nowMs + SUSPECT_MS + state.random.below(SUSPECT_SPREAD_MS);
}

export function become({ state }: OrderTurn, role: Role): void {
  state.forced.role = role;
}

/** Gives up any role in this view, and waits for a primary. */
export function stepBack(turn: OrderTurn, why: string): void {
  const { forced } = turn.state;
  if (forced.role === 'backup') return;
  if (forced.role === 'primary' || forced.role === 'starting') {
    forced.heardAtMs = Number.NEGATIVE_INFINITY;
    trace(turn, () => ({ event: 'stepped down', detail: why }));
  }
  become(turn, 'backup');
  suspectLater(turn);
}

/** Follows a live primary. If a later view was promised, returns false and may send the primary a `nack`. */
export function follow(turn: OrderTurn, peer: OrderPeer, view: Ballot): boolean {
  const { forced } = turn.state;
  if (isLater(forced.log.view, view)) {
    // The promised view never began, so the primary must choose a higher ballot (rule B8.6).
    if (!forced.log.isNormal && peer.link !== null) {
      send(turn, peer.link, { kind: 'nack', view: forced.log.view });
    }
    return false;
  }
  become(turn, 'backup');
  forced.heardAtMs = turn.nowMs;
  forced.backOffMs = 0;
  forced.greatestN = Math.max(forced.greatestN, view.n);
  if (forced.primary !== peer.name || !isSameBallot(forced.primaryView, view)) {
    forced.primary = peer.name;
    forced.primaryView = view;
    // A request for an earlier view's log must not delay the request for this one.
    forced.stateAskedAtMs = Number.NEGATIVE_INFINITY;
    trace(turn, () => ({ event: 'follows', to: peer.name, detail: `view ${view.n}` }));
    for (const pending of forced.pending.values()) {
      pending.forwardedAtMs = Number.NEGATIVE_INFINITY;
    }
    readyAll(turn);
  }
  suspectLater(turn);
  wakeBy(turn, forced.suspectAtMs);
  return true;
}
