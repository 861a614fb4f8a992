/**
 * Recovers from the permanent loss of a majority (rule F). An operator names the survivors and the lost members.
 * All survivors pause, and one gathers their data and continues alone as the next generation. The other survivors
 * rejoin and resubmit what only they hold (D7), so no survivor's data is lost.
 *
 * Entries not known to be committed are kept, because they may have been acknowledged. They count under the new
 * generation's origin, since the lost members may have ordered other entries at those positions.
 */

import { trace } from '../../base/followed-requests.js';
import type { ErrorCode } from '../../base/errors.js';
import {
  compareNames,
  type MemberId,
  memberOf as memberOfOrigin,
  type Name,
} from '../../base/ids.js';
import { EPOCHS_A_GENERATION } from '../../base/text/screen-names.js';
import type { ForcedEntry } from '../../log/forced-log.js';
import {
  type Configuration,
  type Final,
  majorityIn,
  replicasIn,
  SESSIONS_WAIT,
} from '../../log/membership.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Recover, RecoverHalt, RecoverHalted } from '../../wire/messages/membership.js';
import type { LinkId } from '../interface/events.js';
import { fetchMissing } from '../gossip/fetch.js';
import { isMember, isMemberIn } from '../gossip/membership/label.js';
import { send, wakeBy } from '../gossip/turn.js';
import { declineWaiting } from '../gossip/waiting.js';
import { stepBack } from '../order/follow.js';
import { askForState } from '../order/state-transfer.js';
import { commitTo, writeLog } from '../order/write-log.js';
import { isCompleted, release, setRecovery } from './release.js';
import type { MemberPeer, MembersState, MembersTurn, Recovery } from './state.js';

/** After this long a recovery that cannot be completed is given up, ms. */
const PATIENCE_MS = 30_000;

const TOO_LATE = 'the survivors did not all answer in time; nothing was changed';

/** Missing records are asked for again after this long, ms. */
const AGAIN_MS = 100;

export function onRecover(turn: MembersTurn, link: LinkId, message: Recover): void {
  const { state, nowMs } = turn;
  const { requestId, plan, survivors } = message;
  // A repeated request gets the same answer.
  if (isCompleted(state, plan)) {
    state.recoveries.recovered = { link, requestId };
    return;
  }
  const objection = objectionTo(state, message);
  if (objection !== null) {
    const [code, words] = objection;
    return send(turn, link, { kind: 'declined', requestId, code, message: words });
  }
  const others = survivors.filter((name) => name !== state.self.name);
  const deadlineMs = nowMs + PATIENCE_MS;
  setRecovery(state, {
    ...{ plan, link, requestId, deadlineMs },
    survivors: others,
    halted: new Map(),
  });
  halt(turn, plan);
  for (const name of others) {
    const to = state.peers.get(name)?.link ?? null;
    if (to !== null) send(turn, to, { kind: 'recover-halt', plan });
  }
  wakeBy(turn, deadlineMs);
}

/**
 * Recovers a cluster of two whose other member lost its disk and returned as a new identity. Such a cluster can
 * never have a majority again. The recovery is automatic only if no other process can have that disk.
 */
export function recoverPair(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { membership, self, tuning, recoveries, peers } = state;
  const { members } = membership.configuration;
  const other = members.find(({ id }) => id !== self.memberId);
  if (!tuning.recoversPair || members.length !== 2 || other === undefined) return;
  if (!isMember(state) || recoveries.recovery !== null) return;
  const peer = peers.get(other.name);
  const isReplaced = peer?.link != null && peer.memberId !== other.id && peer.joins === 'replace';
  // A third replica may be a member already, and hold committed entries that are missing here.
  if (!isReplaced || membership.proposed !== null) {
    recoveries.pairBrokenAtMs = null;
    return;
  }
  recoveries.pairBrokenAtMs ??= nowMs;
  if (nowMs - recoveries.pairBrokenAtMs < PAIR_PATIENCE_MS) return;
  recoveries.pairBrokenAtMs = null;
  const plan = `${other.id}-lost`;
  onRecover(turn, NOBODY, {
    ...{ kind: 'recover', requestId: 0, plan, abort: false },
    ...{ survivors: [self.name], lost: [other.name] },
  });
}

/** How long to wait for a replacement that only lacks an answer, ms. */
const PAIR_PATIENCE_MS = 1000;

/** The link of an automatic recovery, for which no operator waits. */
const NOBODY: LinkId = -1;

/** Returns the reason to reject this recovery, or null. */
function objectionTo(
  state: MembersState,
  { survivors, lost, plan }: Recover,
): [ErrorCode, string] | null {
  const { membership, self, forced, recoveries } = state;
  const { configuration } = membership;
  const members = configuration.members.map(({ name }) => name);
  const named = [...survivors, ...lost];
  if (named.length !== members.length || members.some((name) => !named.includes(name))) {
    return [
      'INVALID',
      `name each member once, as a survivor or as lost; the members are ${members.toSorted(compareNames).join(', ')}`,
    ];
  }
  if (!survivors.includes(self.name))
    return ['INVALID', `${self.name} received the request, but is not named as a survivor`];
  const answering = lost.filter((name) => isReached(state, name));
  if (answering.length > 0)
    return [
      'INVALID',
      `${answering.join(' and ')} can be reached: a running member cannot be named as lost`,
    ];
  const away = survivors.filter((name) => name !== self.name && !isReached(state, name));
  if (away.length > 0)
    return ['UNAVAILABLE', `${away.join(' and ')} cannot be reached; all survivors are needed`];
  if (survivors.length >= majorityIn(configuration)) {
    return [
      'INVALID',
      `${survivors.length} of ${members.length} members are a majority: retire the others one by one`,
    ];
  }
  // Other survivors may learn of the abort only now. A sole survivor does not depend on them.
  if (survivors.length > 1 && recoveries.givenUp.includes(plan)) {
    return ['INVALID', `the recovery ${plan} was aborted; start a new one`];
  }
  if (recoveries.recovery !== null)
    return ['OVERLOADED', `${self.name} is running another recovery; wait for its end`];
  if (forced.log.halted !== '' && forced.log.halted !== plan) {
    return [
      'INVALID',
      `the recovery ${forced.log.halted} was begun here; complete it, or end it with: hearsay recover --abort ${forced.log.halted}`,
    ];
  }
  return null;
}

/** Whether this member is reachable. A learner with the same name is another identity, and does not count. */
const isReached = (state: MembersState, name: Name): boolean =>
  state.peers.get(name)?.link != null && isMemberIn(state, state.membership.configuration, name);

/** Pauses this replica durably, so that it takes no further part in this generation. */
function halt(turn: MembersTurn, plan: string): void {
  const { state } = turn;
  if (state.forced.log.halted === plan) return;
  stepBack(turn, 'a recovery has begun');
  writeLog(turn, { halted: plan });
  // A waiting request would create a record after this replica has reported what it holds.
  declineWaiting(turn, 'UNAVAILABLE', `${state.self.name} is paused for the recovery ${plan}`);
  trace(turn, () => ({ event: 'stands still', detail: `recovery ${plan}` }));
}

export function onRecoverHalt(turn: MembersTurn, peer: MemberPeer, { plan }: RecoverHalt): void {
  const { state } = turn;
  const { halted } = state.forced.log;
  if (halted !== '' && halted !== plan) return;
  if (state.recoveries.givenUp.includes(plan)) {
    if (peer.link !== null) send(turn, peer.link, { kind: 'recover-release', plan });
    return;
  }
  halt(turn, plan);
  state.recoveries.owesHalted = { to: peer.name, plan };
}

/** Reports what this replica holds, once this generation can add nothing to it. */
function tellHalted(turn: MembersTurn): void {
  const { state } = turn;
  const { owesHalted } = state.recoveries;
  const { durable, underWay } = state.forced;
  if (owesHalted === null || durable.halted !== owesHalted.plan || underWay.length > 0) return;
  if (state.durableLength < state.log.length) return;
  state.recoveries.owesHalted = null;
  const link = state.peers.get(owesHalted.to)?.link ?? null;
  if (link === null) return;
  send(turn, link, {
    kind: 'recover-halted',
    plan: owesHalted.plan,
    replicaTimestamp: state.durable.value(),
    lnv: durable.lnv,
    op: durable.op,
    commit: durable.commit,
  });
}

export function onRecoverHalted(
  { state }: MembersTurn,
  peer: MemberPeer,
  message: RecoverHalted,
): void {
  const { recovery } = state.recoveries;
  if (recovery?.plan === message.plan) recovery.halted.set(peer.name, message);
}

/** Gathers the survivors' data, and then begins the next generation. */
export function advanceRecovery(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  tellHalted(turn);
  tellRecovered(turn);
  const { recovery } = state.recoveries;
  if (recovery === null || state.forced.durable.halted !== recovery.plan) return;
  if (nowMs >= recovery.deadlineMs) return release(turn, recovery.plan, TOO_LATE);
  if (recovery.survivors.some((name) => !recovery.halted.has(name))) return;
  if (!hasGathered(turn, recovery)) return wakeBy(turn, nowMs + AGAIN_MS);
  begin(turn, recovery);
}

/** The operator is answered once the next generation is on the disk. */
function tellRecovered(turn: MembersTurn): void {
  const { recoveries, forced, membership, self } = turn.state;
  const { recovered } = recoveries;
  if (recovered === null || forced.durable.commit < forced.configuredSeq) return;
  recoveries.recovered = null;
  const { epoch, members } = membership.configuration;
  const names = members.map(({ name }) => name).toSorted(compareNames);
  const message =
    names.join() === self.name
      ? `${self.name} continues alone as generation ${membership.generation}; the other survivors rejoin it`
      : `generation ${membership.generation} exists; its members are ${names.join(', ')}`;
  send(turn, recovered.link, {
    kind: 'members-changed',
    requestId: recovered.requestId,
    epoch,
    message,
  });
}

function hasGathered(turn: MembersTurn, { halted, deadlineMs }: Recovery): boolean {
  const { state } = turn;
  const { log, underWay } = state.forced;
  let best: RecoverHalted | null = null;
  let from: Name | null = null;
  let isWhole = true;
  for (const [name, told] of halted) {
    const missing = told.replicaTimestamp.missingFrom(state.received);
    if (missing.length > 0) {
      fetchMissing(turn, missing, deadlineMs);
      isWhole = false;
    }
    if (log.compareTo(told) < 0 && (best === null || isBefore(best, told))) {
      best = told;
      from = name;
    }
  }
  const peer = from === null ? undefined : state.peers.get(from);
  if (peer !== undefined) askForState(turn, peer, true);
  if (best !== null || !isWhole) return false;
  for (const { commit } of halted.values()) commitTo(turn, commit);
  return underWay.length === 0 && state.durableLength === state.log.length;
}

const isBefore = (one: RecoverHalted, other: RecoverHalted): boolean =>
  one.lnv.n < other.lnv.n || (one.lnv.n === other.lnv.n && one.op < other.op);

/** Makes this replica, which has all there is, the only member of the next generation, in one transition. */
function begin(turn: MembersTurn, { plan, link, requestId }: Recovery): void {
  const { state } = turn;
  const { forced, membership, self, recoveries } = state;
  const { log } = forced;
  const view = { n: Math.max(forced.greatestN, log.view.n) + 1, owner: self.memberId };
  const leaving = othersOf(state);
  const firstSeq = log.commit + 1;
  const finals = finalsOf(state, leaving);
  const generation = membership.generation + 1;
  // Generations never share an epoch, even if members of the earlier generation have continued.
  const epoch = generation * EPOCHS_A_GENERATION + 1;
  const configuration = {
    // The version stays, and so do absences: a site that is cut off may still return with its updates (rule D10).
    ...membership.configuration,
    ...{ epoch, leaving, closing: [] },
    members: [{ name: self.name, id: self.memberId, address: self.address }],
    ...awaitingBranches(membership.configuration),
  };
  const place = { born: view, committed: log.commit, prev: VectorTimestamp.zero };
  const recover = { kind: 'recover', plan, generation, firstSeq, configuration, finals } as const;
  const cut = state.durable.value();
  const entries: ForcedEntry[] = [
    { kind: 'change', seq: firstSeq, ...place, change: { ...recover, cut } },
  ];
  for (const entry of log.slice(log.commit + 1, log.op)) {
    if (entry.kind !== 'update') continue;
    entries.push({ ...entry, seq: firstSeq + entries.length, born: view, committed: log.commit });
  }
  setRecovery(state, null);
  recoveries.recovered = { link, requestId };
  writeLog(turn, {
    ...{ view, lnv: view, keep: log.commit, entries, commit: log.commit + entries.length },
    halted: '',
  });
}

/** Retires the branches, whose forced logs may be longer than the survivors'. Each rejoins with its updates (rule K7). */
function awaitingBranches({ branches, absent = [] }: Configuration): Partial<Configuration> {
  if (branches === undefined || branches.length === 0) return {};
  const away = branches.map((id) => ({ id, untilMs: SESSIONS_WAIT }));
  return { branches: [], absent: [...absent, ...away] };
}

/** Returns all other former and proposed members and branches. */
function othersOf({ membership, self }: MembersState): MemberId[] {
  const { configuration, previous, proposed } = membership;
  const ids = new Set<MemberId>();
  for (const each of [configuration, previous, proposed]) {
    for (const { id } of each === null ? [] : replicasIn(each)) {
      if (id !== self.memberId) ids.add(id);
    }
  }
  return [...ids];
}

/** Returns the final counts: the other members' records held here, and the committed part of the forced log. */
function finalsOf({ durable, membership, forced }: MembersState, leaving: readonly MemberId[]) {
  const finals: Final[] = [];
  for (const [origin, count] of durable.value().entries()) {
    const member = memberOfOrigin(origin);
    if (member !== null && leaving.includes(member) && membership.finalOf(origin) === null) {
      finals.push({ origin, final: count });
    }
  }
  const final = forced.log.lastUpdateUpTo(forced.log.commit);
  return [...finals, { origin: membership.order, final }];
}
