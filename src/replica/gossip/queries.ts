/**
 * Answers a query or an update's precondition once the state covers its dependencies (rules A9, A10). The test is
 * `prev <= valueTS`, in the paper `q.prev <= val_ts`. Until then the query waits while the replica fetches the
 * missing records. If another replica runs the query, this replica stands by, and only reports its position.
 */

import { idOfCall, traceRequest } from '../../base/followed-requests.js';
import type { SessionId } from '../../base/ids.js';
import { orderedIn } from '../../log/forced-log.js';
import { isSameBallot } from '../../timestamp/ballot.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Tip } from '../../wire/messages/forced.js';
import type { Collected, Query, QueryCall } from '../../wire/messages.js';
import type { AnswerBasis } from '../interface/effects.js';
import type { LinkId } from '../interface/events.js';
import { isCountedNow, toldEpoch } from './membership/label.js';
import { receiptsFor } from './retention/receipts.js';
import { executedDigest } from './repeats.js';
import { isDistant, type Peer } from './state.js';
import { unsharedRecords } from './timestamp-table.js';
import { send, type Turn } from './turn.js';
import { coveredPast, reachesTip, waitFor } from './waiting.js';

/** About how long a peer takes to execute gossip that has arrived. */
const GOSSIP_HANDLING_MS = 1;

/** Handles a new query. If a `collect` query must wait, the replica reports its `replicaTS` at once. */
export function onQueryArrival(turn: Turn, link: LinkId, query: Query): void {
  if (query.collect && coveredPast(turn, query) === null) send(turn, link, reportOf(turn, query));
  onQuery(turn, link, query, turn.nowMs + query.timeoutMs);
}

export function onQuery(turn: Turn, link: LinkId, query: Query, deadlineMs: number): void {
  const { state } = turn;
  if (coveredPast(turn, query) === null || !reachesTip(turn, query.tip)) {
    return waitFor(turn, { kind: 'query', link, request: query, deadlineMs });
  }
  const { precondition } = query;
  const digest = precondition && executedDigest(state, precondition);
  if (precondition !== null && digest !== null) {
    return send(turn, link, {
      kind: 'answer',
      requestId: query.requestId,
      ...basis(turn),
      outcome: { kind: 'executed' },
      digest,
      wasForced: state.forced.results.find(precondition) !== undefined,
    });
  }
  const { calls } = query;
  const areExecuted = calls?.map(
    ({ precondition }) => precondition !== null && executedDigest(state, precondition) !== null,
  );
  // The executor may not know yet that an update has executed, and its check could then refuse it (rule A9).
  const isStandby = standsBy(turn, query) && areExecuted?.includes(true) !== true;
  if (state.tuning.trace) {
    for (const [at, call] of (calls ?? [query]).entries()) {
      const id = calls === undefined ? query.requestId : idOfCall(query, at);
      traceCall(turn, link, query, call, id, isStandby);
    }
  }
  if (isStandby) return send(turn, link, reportOf(turn, query, state.value.value()));
  const includes = calls?.some(({ tracks }) => tracks !== undefined)
    ? calls.map(({ tracks }) => tracks && lastIncluded(turn, tracks))
    : undefined;
  // The driver runs the query, and sends the answer.
  turn.effects.push({
    kind: 'read',
    link,
    query,
    basis: basisFor(turn, query),
    areExecuted: areExecuted ?? executedFollowers(turn, query),
    includes,
  });
}

/** A dry run must not apply an update that the state already has (rule A27). */
function executedFollowers({ state }: Turn, { precondition, burst }: Query): boolean[] | undefined {
  if (precondition === null) return undefined;
  const { session } = precondition;
  return burst?.followers.map(({ n }) => executedDigest(state, { session, n }) !== null);
}

/** Whether this replica leaves the query to the executor. */
function standsBy(turn: Turn, { executor, reportsOnly }: Query): boolean {
  if (reportsOnly === true) return true;
  const peer = executor === undefined ? undefined : turn.state.peers.get(executor);
  return peer !== undefined && !mayLackUpdates(turn, peer);
}

/**
 * Guesses whether a peer lacked some of this state when the same query reached it. A wrong guess costs a needless run
 * or a second round. A near peer gets the records of other origins when this replica does.
 */
function mayLackUpdates({ state, nowMs }: Turn, peer: Peer): boolean {
  const { value, durableLength, forced, tuning } = state;
  const { flow, inFlight, sentUpTo, dueAtMs } = peer.stream;
  if (flow.state === 'idle' || isDistant(peer)) return !value.value().leq(peer.timestamp);
  if (inFlight.length > 0 || sentUpTo < durableLength) return true;
  // Small gossip messages get no acknowledgement.
  const gossipedAtMs = dueAtMs - tuning.gossipPauseMs;
  if (nowMs < gossipedAtMs + (peer.roundTripMs ?? 0) + GOSSIP_HANDLING_MS) return true;
  return forced.role === 'primary' && orderedIn(value.value()) > orderedIn(peer.timestamp);
}

function reportOf(turn: Turn, { requestId }: Query, standsByAt?: VectorTimestamp): Collected {
  const { state } = turn;
  return {
    kind: 'collected',
    requestId,
    replicaTimestamp: state.durable.value(),
    counted: isCountedNow(state),
    epoch: toldEpoch(state),
    tip: tipOf(turn),
    ...(standsByAt === undefined ? null : { standsByAt }),
    ...committedAsPrimary(turn),
  };
}

function basisFor(turn: Turn, { tracks, seeks, user }: Query): AnswerBasis {
  const known =
    tracks === undefined ? basis(turn) : { includes: lastIncluded(turn, tracks), ...basis(turn) };
  if (seeks === undefined) return known;
  const found = seeks.map((id) => executedDigest(turn.state, id) !== null);
  return { found, receipts: receiptsFor(turn.state, user, seeks), ...known };
}

/** Returns how far the state includes the updates of a session that a query tracks (rule A28). */
const lastIncluded = ({ state: { executed, forced, stores } }: Turn, session: SessionId): number =>
  Math.max(executed.lastOf(session), forced.results.lastOf(session), stores.lastOf(session));

function traceCall(
  turn: Turn,
  link: LinkId,
  { prev }: Query,
  call: QueryCall,
  id: number,
  isStandby: boolean,
): void {
  const { frontends, value } = turn.state;
  traceRequest(turn, id, () => ({
    event: `${call.precondition === null ? 'query' : 'check'} ${call.operation}`,
    id: String(id),
    from: frontends.get(link)?.name ?? '?',
    before: prev,
    after: value.value(),
    ...(isStandby ? { detail: 'stands by' } : null),
  }));
}

function basis(turn: Turn): AnswerBasis {
  const { state } = turn;
  const unshared = unsharedRecords(state);
  return {
    valueTimestamp: state.value.value(),
    replicaTimestamp: state.durable.value(),
    counted: isCountedNow(state),
    epoch: toldEpoch(state),
    tip: tipOf(turn),
    executedView: state.forced.executedView,
    latest: state.latest,
    ...(unshared.size === 0 ? {} : { unshared }),
    ...committedAsPrimary(turn),
  };
}

/**
 * Reports the last committed update, if this replica is the primary and has executed its no-op and all that it has
 * committed. No later update was answered in this view or an earlier view (rule B11).
 */
function committedAsPrimary({ state }: Turn): { readonly committed: number } | null {
  const { role, executed, executedView, log, durable } = state.forced;
  if (role !== 'primary' || durable.lastUpdate === 0 || executed < log.commit) return null;
  return isSameBallot(executedView, durable.lnv)
    ? { committed: orderedIn(state.value.value()) }
    : null;
}

/** Returns the end of the durable forced log. */
function tipOf({ state }: Turn): Tip {
  const { lnv, lastUpdate } = state.forced.durable;
  return { view: lnv, seq: lastUpdate };
}
