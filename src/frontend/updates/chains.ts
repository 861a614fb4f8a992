/**
 * Keeps the order of checks and updates in a burst (rule A27). A check must see the earlier updates of its session.
 * So a checked follower waits here until its predecessor has succeeded, and then starts with that update's timestamp.
 * If a replica has passed the follower in a dry run with its predecessor, both leave together.
 */

import { LIMITS } from '../../base/limits.js';
import { learn } from '../../timestamp/past.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Updated } from '../../wire/messages.js';
import { returnFollower } from './bursts.js';
import { startForced } from './on-forced.js';
import { startCheck } from '../queries/on-query.js';
import { startUpdate } from './start-update.js';
import { followersForDryRun, NO_FOLLOWERS } from './dry-run-followers.js';
import { hasCandidate, UNTRIED } from '../routing.js';
import { isStampRefused } from './stamps.js';
import type { Chain, ClientUpdateEvent, LinkId, WaitingFollower } from '../state.js';
import { closeCall, openCall, type Turn, wakeBy } from '../turn.js';

/** A follower returns after this share of its timeout, while its outcome is still certain. */
const WAITING_SHARE = 0.9;

/** Waiting followers leave half of the front end's requests to other clients. */
const WAITING_MOST = LIMITS.frontendRequests / 2;

export const newChain = (): Chain => ({
  started: {
    requestId: 0,
    session: null,
    n: 0,
    prev: VectorTimestamp.zero,
    alternative: VectorTimestamp.zero,
    hasCheck: false,
    outcome: 'failed',
  },
  waiting: [],
  lastRequestId: 0,
  lastJoinedId: 0,
});

/** Starts an admitted update, lets it wait for its predecessor, or returns it. */
export function onClientUpdate(turn: Turn, event: ClientUpdateEvent): void {
  const { client, request, ordering, hasPrecondition } = event;
  const chain = turn.state.chains.get(client);
  const isFollower = request.follows !== undefined;
  if (isFollower && (ordering === 'forced' || (chain === undefined && hasPrecondition)))
    return returnFollower(turn, openCall(turn, 'waiting', client, request, turn.nowMs));
  if (chain === undefined) return start(turn, event);
  const { lastRequestId } = chain;
  chain.lastRequestId = Math.max(lastRequestId, request.requestId);
  if (
    isFollower &&
    (hasPrecondition || awaitsCheck(chain) || request.requestId <= chain.lastJoinedId)
  ) {
    // A late copy must never pass, because the first copy may have returned with a definite error.
    if (request.requestId > lastRequestId) join(turn, chain, event);
    return;
  }
  // The retry of a lone update keeps its request id.
  if (request.requestId > lastRequestId || (request.requestId === lastRequestId && !isFollower)) {
    returnWaiting(turn, chain);
    noteStart(chain, event);
  }
  start(turn, event);
}

/** Whether even a follower without a check would overtake an update that has one. */
const awaitsCheck = ({ started, waiting }: Chain): boolean =>
  waiting.length > 0 || (started.hasCheck && typeof started.outcome === 'string');

function start(turn: Turn, event: ClientUpdateEvent, followers = NO_FOLLOWERS): void {
  const { client, request, nowMs } = event;
  if (event.hasPrecondition) startCheck(turn, event, followers);
  else if (event.ordering === 'causal') startUpdate(turn, client, request, nowMs);
  else startForced(turn, client, request, nowMs);
}

/** Changes the record in place, because every update passes here. */
function noteStart({ started }: Chain, { request, hasPrecondition }: ClientUpdateEvent): void {
  started.requestId = request.requestId;
  started.session = request.session;
  started.n = request.n;
  started.prev = request.prev;
  started.alternative = request.alternative ?? request.prev;
  started.hasCheck = hasPrecondition;
  started.outcome = 'open';
}

function join(turn: Turn, chain: Chain, event: ClientUpdateEvent): void {
  const { state, nowMs } = turn;
  const { client, request } = event;
  const call = openCall(turn, 'waiting', client, request, nowMs);
  chain.lastJoinedId = request.requestId;
  const predecessor = chain.waiting.at(-1)?.call.request ?? chain.started;
  const isNext = predecessor.session === request.session && predecessor.n === request.follows;
  if (!isNext || state.paces.waiting.underWay > WAITING_MOST) return returnFollower(turn, call);
  // An update that completes during the wait is concurrent, and need not lose (rule A8).
  const hasTimelyStamp = hasCandidate(state, UNTRIED) && !isStampRefused(turn, request.stamp);
  const returnAtMs = nowMs + WAITING_SHARE * request.timeoutMs;
  chain.waiting.push({ call, event, hasTimelyStamp, returnAtMs });
  planReturn(turn, returnAtMs);
  advance(turn, chain);
}

/** Continues the chains whose latest updates have passed their checks or got their replies in this step. */
export function advanceChains(turn: Turn): void {
  const { clearedChains } = turn.state;
  if (clearedChains.length > 0) for (const chain of clearedChains.splice(0)) advance(turn, chain);
  // The loop also meets the replies that it causes.
  for (const effect of turn.effects) {
    if (effect.kind !== 'reply') continue;
    const { client, message } = effect;
    const chain = turn.state.chains.get(client);
    if (chain?.started.requestId !== message.requestId || chain.started.outcome !== 'open')
      continue;
    chain.started.outcome = message.kind === 'updated' ? message : 'failed';
    advance(turn, chain);
  }
}

function advance(turn: Turn, chain: Chain): void {
  const { started, waiting } = chain;
  for (let next = waiting[0]; next !== undefined; next = waiting[0]) {
    const { outcome } = started;
    // Only the session knows whether it retries the failed update.
    if (outcome === 'failed') return returnWaiting(turn, chain);
    if (outcome === 'open' && (started.hasCheck || next.event.hasPrecondition)) return;
    const event = eventOf(turn, next, started, outcome);
    const { prev, alternative = prev } = event.request;
    if (Math.max(prev.size, alternative.size) > LIMITS.timestampEntries)
      return returnWaiting(turn, chain);
    waiting.shift();
    closeCall(turn, next.call);
    noteStart(chain, event);
    start(turn, event, event.hasPrecondition ? followersForDryRun(chain, event) : NO_FOLLOWERS);
  }
}

/** Adds the predecessor's dependencies to a follower. After the predecessor's reply, they replace `follows`. */
function eventOf(
  { nowMs }: Turn,
  { call, event, hasTimelyStamp }: WaitingFollower,
  predecessor: Chain['started'],
  reply: Updated | 'open',
): ClientUpdateEvent {
  const { follows, prev, alternative = prev, timeoutMs: _, ...rest } = event.request;
  const past = { prev, alternative };
  learn(past, predecessor.prev, predecessor.alternative);
  if (reply !== 'open') learn(past, reply.timestamp, reply.alternative);
  const request = {
    hasTimelyStamp,
    prev: past.prev,
    timeoutMs: Math.max(1, Math.floor(call.deadlineMs - nowMs)),
    ...rest,
    ...(past.alternative === past.prev ? null : { alternative: past.alternative }),
    ...(reply === 'open' && follows !== undefined ? { follows } : null),
  };
  return { ...event, request, nowMs };
}

function returnWaiting(turn: Turn, { waiting }: Chain, from = 0): void {
  if (waiting.length > from)
    for (const { call } of waiting.splice(from)) returnFollower(turn, call);
}

function planReturn(turn: Turn, atMs: number): void {
  turn.state.chainsDueMs = Math.min(turn.state.chainsDueMs, atMs);
  wakeBy(turn, atMs);
}

/** Returns each follower whose time is nearly up, with the followers behind it. */
export function tickChains(turn: Turn): void {
  const { state, nowMs } = turn;
  if (nowMs < state.chainsDueMs) return wakeBy(turn, state.chainsDueMs);
  state.chainsDueMs = Number.POSITIVE_INFINITY;
  for (const chain of state.chains.values()) {
    const late = chain.waiting.findIndex(({ returnAtMs }) => nowMs >= returnAtMs);
    if (late >= 0) returnWaiting(turn, chain, late);
    for (const { returnAtMs } of chain.waiting) planReturn(turn, returnAtMs);
  }
}

export function dropChain(turn: Turn, client: LinkId): void {
  for (const { call } of turn.state.chains.get(client)?.waiting ?? []) closeCall(turn, call);
  turn.state.chains.delete(client);
}
