/**
 * Announces membership changes to retired identities and to front ends. A front end learns of a configuration
 * before any answer under it (rule C3).
 */

import { isReservedOrigin, type MemberId, memberOf } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Membership } from '../../log/membership.js';
import type { Retired } from '../../wire/messages/membership.js';
import type { LinkId } from '../interface/events.js';
import { send } from '../gossip/turn.js';
import { isDispensable } from './ending.js';
import type { MembersState, MembersTurn } from './state.js';

/** Every admitted front end speaks this protocol. Unless it is reported, release 0.9.0 proves no lookup (rule A50). */
const FRONTEND_PROTOCOL = 13;

export function tellConfiguration({ state, effects }: MembersTurn, link: LinkId): void {
  const { membership } = state;
  if (state.label.epoch !== membership.configuration.epoch) return;
  const { configuration, isActivated, cut } = membership;
  const { standsIn } = state.ending;
  effects.push({
    kind: 'send',
    link,
    message: {
      kind: 'configuration',
      configuration,
      cut: isActivated ? membership.normalise(cut).timestamp : null,
      frontends: frontendsOf(state),
      frontendProtocol: FRONTEND_PROTOCOL,
      ...(standsIn !== null && { standsIn: standsIn.isNeeded ? 'needed' : 'idle' }),
    },
  });
}

/** Any process may say that it is a front end, so the list is bounded: the latest are left out. */
const frontendsOf = ({ frontends }: MembersState) =>
  [...new Map([...frontends.values()].map((each) => [each.name, each])).values()]
    .filter(({ isAtBranch }) => isAtBranch !== true)
    .slice(0, LIMITS.frontendsTold)
    .map(({ name, address }) => ({ name, address }));

/** Notifies all front ends if anything has changed since the last announcement. */
export function tellWhenChanged(turn: MembersTurn): void {
  const { state } = turn;
  const { membership, telling } = state;
  const label = state.label.epoch;
  if (label !== membership.configuration.epoch) return;
  const { isActivated } = membership;
  const { told, frontendChanges: changes } = telling;
  if (told?.label === label && told.isActivated === isActivated && told.changes === changes) return;
  telling.told = { label, isActivated, changes };
  for (const link of state.frontends.keys()) tellConfiguration(turn, link);
}

/** The announcement repeats at this interval, so that a lost message leaves no front end outdated, ms. */
const TELL_EVERY_MS = 3000;

export function tellNowAndThen(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  if (nowMs < state.telling.toldAtMs + TELL_EVERY_MS) return;
  state.telling.toldAtMs = nowMs;
  for (const link of state.frontends.keys()) tellConfiguration(turn, link);
}

/** Builds the message that reports an identity's retirement and its final counts (rules D7, F4). */
export function retirement(membership: Membership, id: MemberId): Retired {
  const { epoch, leaving } = membership.configuration;
  const settled = [...membership.settled].map(([origin, { final }]) => ({ origin, final }));
  const dropped = [...membership.dropped].map(([origin, final]) => ({ origin, final }));
  // Send as many as fit into a message, preferring recently dropped origins. All replicas have compacted the
  // records of older origins, so none lies above its final count.
  const finals = [...settled, ...dropped.reverse()]
    .filter(({ origin }) => memberOf(origin) === id || isReservedOrigin(origin))
    .slice(0, LIMITS.timestampEntries);
  const isSettled = membership.isActivated || !leaving.includes(id);
  return {
    kind: 'retired',
    id,
    epoch,
    isSettled,
    finals,
    ...(membership.isAbsent(id) && { isAwaited: true }),
  };
}

/** Notifies connected members of earlier generations that they are retired. */
export function tellRetired(turn: MembersTurn): void {
  const { membership, peers } = turn.state;
  for (const { memberId, link } of peers.values()) {
    if (memberId === null || link === null || !membership.isRetired(memberId)) continue;
    send(turn, link, retirement(membership, memberId));
  }
}

/** How long a retired member gets to learn of its retirement from the log and leave by itself, ms. */
const LEARN_MS = 5000;

/**
 * Dismisses and disconnects retired members that no member needs. They may be unable to detect this themselves,
 * because the entries and records they lack may be compacted, and their origins dropped (C5).
 * Until then such a member may connect, because a peer may still need its records.
 */
export function dismissRetired(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { membership, activation, peers } = state;
  if (nowMs < activation.committedAtMs + LEARN_MS) return;
  for (const { memberId, link } of peers.values()) {
    if (memberId === null || link === null || !isDispensable(state, memberId)) continue;
    send(turn, link, retirement(membership, memberId));
    turn.effects.push({ kind: 'hang-up', link, message: 'no longer a member' });
  }
}
