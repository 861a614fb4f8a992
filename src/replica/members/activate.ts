/**
 * Activates configurations and settles origins (rules C4, D4). The reports of R members of the previous
 * configuration cover all that was acknowledged under it. Their merge is the cut. A leaving origin's count in the
 * cut is its final count.
 */

import { memberOf as memberOfOrigin, nameOf, type Origin } from '../../base/ids.js';
import {
  branchesIn,
  type Final,
  type Member,
  readQuorumIn,
  replicasIn,
} from '../../log/membership.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { wakeBy } from '../gossip/turn.js';
import { mayOrderChange, orderChange } from '../order/order.js';
import { heldByMembers, type MembersState, type MembersTurn } from './state.js';

/** How long to wait for the reports of connected members, ms. */
const PATIENCE_MS = 1000;

export function activateWhenReported(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { activation, membership } = state;
  const { previous, configuration } = membership;
  if (previous === null || !mayOrderChange(turn)) return;
  const missing = previous.members.filter(({ id }) => !activation.reports.has(id));
  const isEnough = previous.members.length - missing.length >= readQuorumIn(previous);
  if (!isEnough && !(activation.isForced && activation.reports.size > 0)) return;
  // A leaving branch reports too, so that its last records get into the cut (rule K7).
  const unheard = branchesIn(previous).filter(
    ({ id }) => configuration.leaving.includes(id) && !activation.reports.has(id),
  );
  const awaited = [...missing, ...unheard];
  const roundTripsMs = unheard.map(({ name }) => 3 * (state.peers.get(name)?.roundTripMs ?? 0));
  const dueMs = activation.committedAtMs + PATIENCE_MS + Math.max(0, ...roundTripsMs);
  if (awaited.some((member) => isConnected(state, member)) && nowMs < dueMs) {
    return wakeBy(turn, dueMs);
  }
  let held = VectorTimestamp.zero;
  for (const timestamp of activation.reports.values()) held = held.merge(timestamp);
  const finals = finalsOf(state, held, missing.length === 0);
  // The reporters may not hold the previous cut yet, but its records were acknowledged.
  const merged = held.merge(membership.cut);
  const clipped = new Map(finals.map(({ origin, final }) => [origin, final]));
  const cut = VectorTimestamp.of(
    [...merged.entries()].flatMap(([origin, count]): [Origin, number][] => {
      if (membership.dropped.has(origin)) return [];
      const final = clipped.get(origin) ?? membership.finalOf(origin);
      return [[origin, final === null ? count : Math.min(count, final)]];
    }),
  );
  const remaining = replicasIn(configuration);
  const gone = awaited.find(({ name }) => !remaining.some((each) => each.name === name));
  activation.unheard = activation.isForced ? null : (gone?.id ?? null);
  orderChange(turn, { kind: 'activate', epoch: configuration.epoch, cut, finals });
}

const isConnected = ({ peers }: MembersState, { name, id }: Member): boolean => {
  const peer = peers.get(name);
  return peer !== undefined && peer.link !== null && peer.memberId === id;
};

/**
 * Returns the final counts that this activation settles. They always include the origins of leaving members. If all
 * members have reported, they also include earlier starts of remaining members. A settled origin is then lowered if
 * a lost disk took some of its records, so that no request waits for them.
 */
function finalsOf(state: MembersState, merged: VectorTimestamp, haveAllReported: boolean): Final[] {
  const { membership } = state;
  const { leaving, closing } = membership.configuration;
  const finals: Final[] = [];
  for (const [origin, count] of merged.entries()) {
    if (membership.finalOf(origin) !== null) continue;
    const member = memberOfOrigin(origin);
    if (member === null) continue;
    const isLeaving = leaving.includes(member) || membership.isRetired(member);
    const isClosing = haveAllReported && closing.includes(origin);
    if (isLeaving || isClosing) finals.push({ origin, final: count });
  }
  if (!haveAllReported) return finals;
  for (const [origin, { final }] of membership.settled) {
    const count = merged.get(origin);
    if (count < final && !isHeldByAnyone(state, origin, final)) {
      finals.push({ origin, final: count });
    }
  }
  return finals;
}

/** Whether a connected replica, even a leaving one, can still supply all records of a settled origin. */
export const isHeldByAnyone = ({ peers }: MembersState, origin: Origin, final: number): boolean =>
  [...peers.values()].some(
    ({ name, link, timestamp, hasCredential }) =>
      link !== null &&
      timestamp.get(origin) >= final &&
      (!hasCredential || nameOf(origin) === name),
  );

/**
 * Drops closed origins from timestamps once every member holds their records and their cuts (rule D9). Waits while
 * there are learners, because their snapshots still name those origins.
 */
export function dropWhenHeld(turn: MembersTurn): void {
  const { state } = turn;
  const { membership, value } = state;
  if (membership.settled.size === 0 || !membership.isActivated || !mayOrderChange(turn)) return;
  if (hasLearners(state)) return;
  const held = [value, ...heldByMembers(state)];
  // A thousand origins may share one cut.
  const cuts = new Set([...membership.settled.values()].map(({ cut }) => cut));
  for (const cut of cuts) {
    const past = membership.normalise(cut).timestamp;
    if (!held.every((timestamp) => past.leq(timestamp))) cuts.delete(cut);
  }
  const finals = [...membership.settled].flatMap(([origin, { final, cut }]): [Origin, number][] => {
    const isHeld = cuts.has(cut) && held.every((timestamp) => timestamp.get(origin) >= final);
    return isHeld ? [[origin, final]] : [];
  });
  if (finals.length === 0) return;
  // The entry depends on the records, so a replica must hold them to log it, and execute them to drop the origins.
  const origins = finals.map(([origin]) => origin);
  orderDrop(turn, origins, VectorTimestamp.of(finals));
}

/** No drop waits for a branch, so in a cluster with branches the entry takes the origins' place in timestamps (rule K6). */
export function orderDrop(
  turn: MembersTurn,
  origins: readonly Origin[],
  past: VectorTimestamp,
): void {
  const { membership, forced } = turn.state;
  const counted = membership.configuration.branches && { seq: forced.log.op + 1 };
  orderChange(turn, { kind: 'drop', origins, ...counted }, past);
}

export const hasLearners = ({ peers, membership }: MembersState): boolean =>
  [...peers.values()].some(
    ({ link, memberId, joins }) =>
      link !== null &&
      joins !== null &&
      memberId !== null &&
      !membership.isRetired(memberId) &&
      !membership.isBranch(memberId) &&
      !membership.configuration.members.some(({ id }) => id === memberId),
  );
