/**
 * Chooses the one replica that runs a fresh query, the executor (rule A10). The other asked members stand by: they get
 * the query too, but only report their position. The choice affects time and work, never what counts as fresh.
 */

import { NEAR_MS } from '../../base/distance.js';
import { orderedIn } from '../../log/forced-log.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Query } from '../../wire/messages.js';
import { isAtBranch, isOwnBranch } from '../branch.js';
import { isWatched } from './query-groups.js';
import { AUTO_PATIENCE_MS, isContent } from './quorum-read.js';
import { isReliable } from '../routing.js';
import { type FrontendState, type PendingQuery, type Replica, readQuorum } from '../state.js';
import { isPassedOver } from '../tiers.js';
import type { Turn } from '../turn.js';

/**
 * - `runs`: runs the query.
 * - `helps`: runs the query only if it holds updates that the executor may lack. That saves a second round.
 * - `reports`: never runs the query.
 */
export type Role = 'runs' | 'helps' | 'reports';

/** The replicas to ask, each with its role. An executor comes first. */
export type Cast = readonly (readonly [Replica, Role])[];

/** Gives a role to each of the replicas that are about to get `query`, best first. */
export function castOf(
  turn: Turn,
  pending: PendingQuery,
  replicas: readonly Replica[],
  query: Query,
): Cast {
  if (isAtBranch(turn.state))
    return replicas.map((replica) => [
      replica,
      isOwnBranch(turn.state, replica) ? 'runs' : 'reports',
    ]);
  const [first, second] = replicas;
  // If one answer is enough, the second replica is asked only to be faster than the first.
  const isRace = isContent(turn, pending) || readQuorum(turn.state) === 1;
  if (first === undefined || second === undefined || isRace)
    return replicas.map((replica) => [replica, 'runs']);
  if (pending.round === 2) return castOfSecondRound(turn.state, pending, first, second, query);
  if (expectsSecondRound(turn, pending, replicas))
    return replicas.map((replica) => [replica, 'reports']);
  return replicas.map((replica) => [
    replica,
    replica === first ? 'runs' : isPassedOver(turn, pending, replica.name) ? 'reports' : 'helps',
  ]);
}

const isNear = ({ rankedMs }: Replica): boolean => rankedMs < NEAR_MS;

const isOwn = ({ self }: FrontendState, { name }: Replica): boolean => name === self.ownReplica;

/**
 * Whether to collect the reports before any replica runs the query, because an earlier answer would probably be stale.
 * A watched query usually runs just after a change. Other queries wait only if that costs no further round trip: the
 * executor shares this process, or is much nearer than the last report.
 */
function expectsSecondRound(
  { state, nowMs }: Turn,
  { calls, level, deadlineMs }: PendingQuery,
  replicas: readonly Replica[],
): boolean {
  const [first, second] = replicas as readonly [Replica, Replica];
  if (!isNear(first) || !isNear(second) || replicas.length < readQuorum(state)) return false;
  // `auto` needs time to ask for a causal answer if the target proves out of reach.
  if (level === 'auto' && deadlineMs - nowMs < 2 * AUTO_PATIENCE_MS) return false;
  const isWorthIt =
    calls.every(isWatched) ||
    (state.areReplicasApart && (isOwn(state, first) || !replicas.every(isNear)));
  return isWorthIt && replicas.every(({ name }) => isReliable(state, name, nowMs));
}

/**
 * The other replica of the pair is asked only if it lacks records. It fetches them too, so that it can take over, and
 * so that the executor's answer is shared (rule A16).
 */
function castOfSecondRound(
  state: FrontendState,
  { reports }: PendingQuery,
  first: Replica,
  second: Replica,
  query: Query,
): Cast {
  const [firstLacks, secondLacks] = [countLacking(first, query), countLacking(second, query)];
  state.areReplicasApart = firstLacks > 0 && secondLacks > 0;
  const hasReported = ({ memberId }: Replica): boolean =>
    memberId !== null && reports.has(memberId);
  // Gossip is bringing the missing records anyway, so the shorter way counts for more than they do.
  const isAtHand = !first.isBehind && (isOwn(state, first) || first.tier < second.tier);
  const firstRuns =
    hasReported(first) === hasReported(second)
      ? isAtHand || firstLacks <= secondLacks
      : hasReported(first);
  const [executor, other, otherLacks] = firstRuns
    ? [first, second, secondLacks]
    : [second, first, firstLacks];
  const runs = [executor, 'runs'] as const;
  return otherLacks === 0 ? [runs] : [runs, [other, 'reports']];
}

/** Counts the records and forced updates that a query waits for at a replica, as far as the front end knows. */
function countLacking({ holds }: Replica, { prev, alternative = prev, tip }: Query): number {
  const records = Math.min(countMissing(prev, holds), countMissing(alternative, holds));
  return records + Math.max(0, (tip?.seq ?? 0) - orderedIn(holds));
}

const countMissing = (wanted: VectorTimestamp, held: VectorTimestamp): number =>
  wanted.missingFrom(held).reduce((sum, { from, to }) => sum + to - from + 1, 0);
