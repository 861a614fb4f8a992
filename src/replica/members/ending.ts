/**
 * The ends of an identity (rules C5, D6, D7, I): it was removed, holds what is void, lacks what nobody has
 * any more, or runs a program that the others have left behind. What only it has goes to the next one.
 */

import { type MemberId, memberOf as memberOfOrigin, type Origin } from '../../base/ids.js';
import { copiesIn, type Final } from '../../log/membership.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Retired } from '../../wire/membership-messages.js';
import { primaryHeard, stepBack } from '../order/follow.js';
import { isElector } from '../order/quorum.js';
import { heldByMembers, type MembersState, type MembersTurn } from './state.js';

/** Origins of this identity, of this start and earlier ones, that timestamps name. */
const ownOrigins = ({ received, self }: MembersState): Origin[] =>
  [...received.value().entries()].flatMap(([origin]) =>
    memberOfOrigin(origin) === self.memberId ? [origin] : [],
  );

/** How far its own records are known to be held by somebody else. */
export const finalsKnownTo = (state: MembersState): Final[] =>
  ownOrigins(state).map((origin) => ({
    origin,
    final: Math.max(0, ...[...state.peers.values()].map((peer) => peer.timestamp.get(origin))),
  }));

/** How far this process's own origins count for others, as far as that is known. */
const ownFinals = (state: MembersState): Final[] =>
  ownOrigins(state).map((origin) => ({ origin, final: state.membership.finalOf(origin) ?? 0 }));

/**
 * A member that was removed leaves once what it acknowledged has as many copies without it; a primary
 * leads until its own removal is in force.
 */
export function leave(turn: MembersTurn): void {
  const { state } = turn;
  const { membership, self, forced, ending } = state;
  const cut = membership.settledWith(self.memberId);
  if (cut === null) return;
  if (forced.role !== 'backup') stepBack(turn, 'it is no longer a member');
  if (ending.hasLeft || !isHeldElsewhere(state, cut)) return;
  ending.hasLeft = true;
  const message = `was retired in epoch ${membership.configuration.epoch}`;
  turn.effects.push({ kind: 'end', reason: 'removed', message, finals: ownFinals(state) });
}

/**
 * Others hold what it acknowledged, and can give it to those members who do not hold it yet: whoever began
 * with a snapshot has no records of what that reflects. It may wait in vain to see that, for the timestamps of
 * others lose names that it cannot let go of any more: then it is told (`isDispensable`).
 */
function isHeldElsewhere({ membership, peers, self }: MembersState, cut: VectorTimestamp): boolean {
  const { configuration } = membership;
  const past = membership.normalise(cut).timestamp;
  // Nothing is ever heard here of one that has this one's name.
  const others = configuration.members.filter(({ name }) => name !== self.name);
  const members = others.map(({ name, id }) => {
    const peer = peers.get(name);
    const held = peer?.memberId === id ? peer.timestamp : VectorTimestamp.zero;
    return { held, begun: membership.normalise(peer?.firstHeard ?? held).timestamp };
  });
  const holders = members.filter(({ held }) => past.leq(held));
  const lacking = members.filter(({ held }) => !past.leq(held));
  const givers = holders.filter(({ begun }) => lacking.every(({ held }) => begun.leq(held)));
  return givers.length >= copiesIn(configuration);
}

/** Every member holds what was acknowledged before this identity left: nobody can need it any more. */
export function isDispensable(state: MembersState, id: MemberId): boolean {
  const cut = state.membership.settledWith(id);
  if (cut === null) return false;
  const past = state.membership.normalise(cut).timestamp;
  return heldByMembers(state).every((held) => past.leq(held));
}

/**
 * Ends this identity where it holds a record that is void, for it has shown something that nobody else will ever
 * have (rule D6). That happens only where an operator accepted a loss, or to a learner whose donor has lost its
 * disk since.
 */
export function endWhereVoid(turn: MembersTurn): void {
  const { state } = turn;
  const { membership, received } = state;
  for (const [origin, count] of received.value()) {
    const final = membership.finalOf(origin);
    if (final === null || count <= final) continue;
    const message = `${state.self.name} holds records of ${origin} above ${final}, which are void since epoch ${membership.configuration.epoch}`;
    turn.effects.push({ kind: 'end', reason: 'void', message, finals: ownFinals(state) });
    return;
  }
}

/** A member says that this identity is over; `finals` say which of its records live on elsewhere. */
export function onRetired(turn: MembersTurn, { id, epoch, isSettled, finals }: Retired): void {
  const { state } = turn;
  const { membership, ending, self } = state;
  if (id !== self.memberId || !isSettled || ending.hasLeft) return;
  ending.hasLeft = true;
  const counts = new Map(finals.map(({ origin, final }) => [origin, final]));
  const isShared = ownOrigins(state).every(
    (origin) => state.received.get(origin) <= (counts.get(origin) ?? 0),
  );
  // The log has told it that it is to leave, and it has waited until nobody needs it (C5).
  if (membership.isRetired(id) && isShared) {
    const message = `was retired in epoch ${epoch}`;
    turn.effects.push({ kind: 'end', reason: 'removed', message, finals });
    return;
  }
  const message = `${self.name} was retired in epoch ${epoch} while it was away; it rejoins as a new member, and resubmits the updates that only it holds`;
  turn.effects.push({ kind: 'end', reason: 'retired', message, finals });
}

/**
 * A learner that lacks what nobody has any more took its snapshot too long ago: it takes another. A member
 * lacks nothing that is collected, unless its disk is an older copy and nobody remembers what it told.
 */
export function beginAnewWhenBehind(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { membership, self, received, forced, ending } = state;
  if (membership.isRetired(self.memberId)) return;
  // Also one whose membership is not known to be committed here: without it nobody might be elected.
  const isLearner = !isElector(state, self.name);
  // While nobody leads, or somebody is away, what is missing may be there.
  const isLed = primaryHeard(turn) !== null || hearsOfPrimary(state);
  const mayLack = isLed && (isLearner || areAllConnected(state));
  const lacks = [...state.peers.values()].some(({ link, epoch, timestamp, standing }) => {
    const commit = standing?.commit ?? 0;
    const isAhead = !timestamp.leq(received) || commit > forced.log.commit;
    return mayLack && link !== null && epoch > 0 && isAhead;
  });
  const progress = lacks ? `${JSON.stringify(received.value())} ${forced.log.commit}` : '';
  if (!lacks || progress !== ending.progress) {
    ending.progress = progress;
    ending.progressAtMs = nowMs;
  }
  if (nowMs - ending.progressAtMs < (isLearner ? BEHIND_MS : MEMBER_BEHIND_MS)) return;
  const what = isLearner ? 'took its snapshot too long ago' : 'runs on an older copy of its disk';
  const message = `${self.name} ${what}: the records it lacks were compacted; it rejoins as a new member`;
  turn.effects.push({ kind: 'end', reason: 'behind', message, finals: finalsKnownTo(state) });
}

const areAllConnected = ({ membership, peers, self }: MembersState): boolean =>
  membership.configuration.members.every(({ name, id }) => {
    const peer = peers.get(name);
    return (
      id === self.memberId || (peer !== undefined && peer.link !== null && peer.memberId === id)
    );
  });

/** Somebody who is connected hears one: it may be a member that is not known here. */
const hearsOfPrimary = ({ peers }: MembersState): boolean =>
  [...peers.values()].some(({ link, standing }) => link !== null && standing?.primary != null);

/** A learner that gets nothing of what it lacks for so long gets no more of it, ms. */
const BEHIND_MS = 5000;
const MEMBER_BEHIND_MS = 10_000;

/** Ends a process that cannot run the cluster version in force: what it skipped would make it differ. */
export function haltWhenOutdated({ state, effects }: MembersTurn): void {
  const { self, membership } = state;
  const { version } = membership.configuration;
  const [low, high] = self.versions;
  if (low <= version && version <= high) return;
  const message = `VERSION: the cluster of ${self.name} runs version ${version}, this program ${low} to ${high}; upgrade the older side`;
  effects.push({ kind: 'halt', message });
}
