/**
 * News of the members: for front ends, before anything is answered under a configuration (rule C3), and for
 * identities that are over.
 */

import { isReservedOrigin, type MemberId, memberOf } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Membership } from '../../log/membership.js';
import type { Retired } from '../../wire/membership-messages.js';
import type { LinkId } from '../events.js';
import { send } from '../gossip/turn.js';
import { isDispensable } from './ending.js';
import type { MembersState, MembersTurn } from './state.js';

export function tellConfiguration({ state, effects }: MembersTurn, link: LinkId): void {
  const { membership } = state;
  if (membership.isFixed || state.label.epoch !== membership.configuration.epoch) return;
  const { configuration, isActivated, cut } = membership;
  effects.push({
    kind: 'send',
    link,
    message: {
      kind: 'configuration',
      configuration,
      cut: isActivated ? membership.normalise(cut).timestamp : null,
      frontends: frontendsOf(state),
    },
  });
}

/** Any process may say that it is a front end, so the list is bounded: the latest are left out. */
const frontendsOf = ({ frontends }: MembersState) =>
  [...new Map([...frontends.values()].map((each) => [each.name, each])).values()].slice(
    0,
    LIMITS.frontendsTold,
  );

/** Tells all front ends where something has changed since they were told last. */
export function tellWhenChanged(turn: MembersTurn): void {
  const { state } = turn;
  const { membership, telling } = state;
  const label = state.label.epoch;
  if (membership.isFixed || label !== membership.configuration.epoch) return;
  const { isActivated } = membership;
  const { told, frontendsVersion: version } = telling;
  if (told?.label === label && told.isActivated === isActivated && told.version === version) return;
  telling.told = { label, isActivated, version };
  for (const link of state.frontends.keys()) tellConfiguration(turn, link);
}

/** A network that loses what was told once must not keep a front end in the past, ms. */
const TELL_EVERY_MS = 3000;

export function tellNowAndThen(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  if (nowMs < state.telling.toldAtMs + TELL_EVERY_MS) return;
  state.telling.toldAtMs = nowMs;
  for (const link of state.frontends.keys()) tellConfiguration(turn, link);
}

/** The message that tells an identity that it is over, and how far its records count (rules D7, F4). */
export function retirement(membership: Membership, id: MemberId): Retired {
  const { epoch, leaving } = membership.configuration;
  const settled = [...membership.settled].map(([origin, { final }]) => ({ origin, final }));
  const dropped = [...membership.dropped].map(([origin, final]) => ({ origin, final }));
  // As many as fit into a message, the newest of the dropped ones. Older ones left the timestamps so long
  // ago that everybody has collected their records: there is none above their finals.
  const finals = [...settled, ...dropped.reverse()]
    .filter(({ origin }) => memberOf(origin) === id || isReservedOrigin(origin))
    .slice(0, LIMITS.timestampEntries);
  const isSettled = membership.isActivated || !leaving.includes(id);
  return { kind: 'retired', id, epoch, isSettled, finals };
}

/** Tells connected members of earlier generations that they are members no more. */
export function tellRetired(turn: MembersTurn): void {
  const { membership, peers } = turn.state;
  for (const { memberId, link } of peers.values()) {
    if (memberId === null || link === null || !membership.isRetired(memberId)) continue;
    send(turn, link, retirement(membership, memberId));
  }
}

/** A retired member learns of it from the log, mostly, and goes by itself: it has so much time for that, ms. */
const LEARN_MS = 5000;

/**
 * Tells retired members that are still connected that nobody needs them, and hangs up. They may be unable to see
 * it: entries and records that they lack may be collected, and timestamps lose the names that they wait for (C5).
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
