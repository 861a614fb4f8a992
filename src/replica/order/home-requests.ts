/**
 * Lets a branch decide the forced updates of its home (rule Q4). The branch tries them as a primary would, and logs the
 * decisions as causal records. Any replica that has executed such a record answers a retry (rule Q5).
 */

import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { bodyOfAll, numberOf, timestampOf, type UpdateBody } from '../../log/record.js';
import type { ForcedOutcome, ForcedResult } from '../../log/results-table.js';
import { weightOf } from '../../log/update-log.js';
import { compareStamps, nextStamp } from '../../timestamp/stamp.js';
import { causalPart, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { whyLogIsFull } from '../gossip/compaction.js';
import { whyOriginsAreFull } from '../gossip/membership/closed-origins.js';
import { appendOwn } from '../gossip/store.js';
import { wakeBy } from '../gossip/turn.js';
import { stampTooOld, untrustedStamp } from '../gossip/updates.js';
import { coveredPast } from '../gossip/waiting.js';
import type { Objection, ReplicaEvent } from '../interface/events.js';
import { awaitsVerdict, hasAllDecisions, objectionToHome } from './home-owner.js';
import { park } from './order.js';
import { answerWith, declineAll, knownOrderingOf } from './pending.js';
import type { OrderState, OrderTurn, PendingForced } from './state.js';

/** Returns false if the request takes the usual way to the primary. */
export function advanceAtHome(turn: OrderTurn, pending: PendingForced, home: string): boolean {
  const { state } = turn;
  const { atHome } = state.forced;
  const known = knownOrderingOf(state, pending.body);
  if (known === 'forced') return false;
  if (known === null) {
    const objection = objectionToNew(turn, pending, home);
    if (objection !== undefined) {
      decline(turn, pending, objection);
      return true;
    }
    if (state.self.branch === undefined) return false;
    if (coveredPast(turn, pending) === null) {
      park(turn, pending);
      return true;
    }
    if (awaitsVerdict(state, turn.nowMs)) wakeBy(turn, state.branches.verdictDueMs);
  }
  if (!atHome.has(pending)) atHome.set(pending, null);
  return true;
}

function objectionToNew(
  turn: OrderTurn,
  { body, wallMs, objection }: PendingForced,
  home: string,
): Objection | undefined {
  const { state } = turn;
  const misplaced = objectionToHome(state, home);
  if (misplaced !== undefined || state.self.branch === undefined) return misplaced;
  const untrusted = untrustedStamp(turn, body, wallMs);
  if (untrusted !== null) return { code: 'INVALID', message: untrusted };
  const old = stampTooOld(turn, body);
  if (old !== null) return { code: 'EXPIRED', message: old };
  const full = whyLogIsFull(state, state.log.size) ?? whyOriginsAreFull(state);
  return full === null ? objection : { code: 'OVERLOADED', message: full };
}

const decline = (turn: OrderTurn, pending: PendingForced, why: Objection): void =>
  declineAll(turn, pending, why.code, why.message, why.cause);

export interface HomeWork {
  /** Requests whose record has executed. Only a request that was decided just now has its result. */
  readonly executed: readonly (readonly [call: UpdateBody, result: ForcedResult | null])[];
  /** Requests to try now. Each `body` has a write time after all that its `apply` can read. */
  readonly untried: readonly { readonly call: UpdateBody; readonly body: UpdateBody }[];
}

export function nextAtHome(state: OrderState, nowMs: number): HomeWork {
  const executed: HomeWork['executed'][number][] = [];
  const untried = new Map<string, HomeWork['untried'][number]>();
  const mayTry = !awaitsVerdict(state, nowMs) && hasAllDecisions(state);
  let { latest } = state;
  for (const [{ body: call }, result] of state.forced.atHome) {
    if (hasExecuted(state, call)) executed.push([call, result]);
    else if (mayTry && untried.size < LIMITS.groupUpdates) {
      // Another call under the same number gets its answer once the first has executed.
      if (knownOrderingOf(state, call) !== null || untried.has(numberOf(call))) continue;
      const isLater = compareStamps(call.stamp, latest) > 0;
      latest = isLater ? call.stamp : nextStamp(latest, latest.physicalMs);
      untried.set(numberOf(call), { call, body: forTrial(call, latest) });
    }
  }
  return { executed, untried: [...untried.values()] };
}

/** The log may keep a record until after the horizon, when the state has forgotten its id. */
function hasExecuted({ executed, log, value }: OrderState, { session, n }: UpdateBody): boolean {
  if (executed.has(session, n)) return true;
  return log
    .withNumber(session, n)
    .flatMap(({ positions }) => positions.map((position) => log.at(position)))
    .some(({ origin, seq }) => value.get(origin) >= seq);
}

/** A branch makes no quorum read (rule K4). */
function forTrial(call: UpdateBody, stamp: UpdateBody['stamp']): UpdateBody {
  const { session, n, digest, operation, args, user } = call;
  const { calledAtMs, parsedBy, sent, defaults, claims } = call.trial ?? {};
  const trial = { calledAtMs, isAfterRead: true, parsedBy, sent, defaults, claims };
  return { session, n, digest, stamp, operation, args, user, trial };
}

export function onTriedAtHome(
  turn: OrderTurn,
  { answers, decisions }: Extract<ReplicaEvent, { kind: 'tried-at-home' }>,
): void {
  const { pending: byKey, atHome } = turn.state.forced;
  for (const [key, outcome] of answers) {
    const pending = byKey.get(key) as PendingForced;
    if ('code' in outcome) decline(turn, pending, outcome);
    else answer(turn, pending, outcome);
  }
  const bodies: UpdateBody[] = [];
  for (const [key, decided] of decisions) {
    const pending = byKey.get(key) as PendingForced;
    // The request may have waited since its last check.
    const outcome = objectionToNew(turn, pending, pending.home as string) ?? decided;
    if ('code' in outcome) {
      // The later decisions rest on this one, and are tried again.
      decline(turn, pending, outcome);
      break;
    }
    atHome.set(pending, outcome.result);
    bodies.push(outcome.body);
  }
  for (const group of groupsOf(bodies)) append(turn, group);
}

/** A record must fit into a message, and a session's numbers must ascend within it (rule A22). */
function groupsOf(bodies: readonly UpdateBody[]): UpdateBody[][] {
  const groups: UpdateBody[][] = [];
  const lastOf = new Map<SessionId, number>();
  let weight = Number.POSITIVE_INFINITY;
  for (const body of bodies) {
    const own = weightOf(body);
    if (weight + own > LIMITS.gossipBytes || body.n <= (lastOf.get(body.session) ?? 0)) {
      groups.push([]);
      lastOf.clear();
      weight = 0;
    }
    groups.at(-1)?.push(body);
    lastOf.set(body.session, body.n);
    weight += own;
  }
  return groups;
}

function append(turn: OrderTurn, updates: readonly UpdateBody[]): void {
  const { self, received, value, branches } = turn.state;
  const seq = received.get(self.origin) + 1;
  branches.lastDecided = seq;
  appendOwn(turn, { origin: self.origin, seq, prev: value.value(), body: bodyOfAll(updates) });
}

function answer(turn: OrderTurn, pending: PendingForced, outcome: ForcedOutcome): void {
  const { log, value, latest, membership } = turn.state;
  const position = log.withNumber(pending.body.session, pending.body.n)[0]?.positions[0];
  const record = position === undefined ? null : log.at(position);
  const heldAs = VectorTimestamp.of(
    (record ? [[record.origin, record.seq] as const] : [...causalPart(log.collected)]).filter(
      ([origin]) => !membership.dropped.has(origin),
    ),
  );
  const timestamp = record ? timestampOf(record) : value.value();
  answerWith(turn, pending, { outcome, timestamp, copies: 1, latest, heldAs });
}
