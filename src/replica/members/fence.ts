/**
 * Fences off old copies of a data directory (rule E). A start counts once a majority of the members has stored it.
 * A member refuses a start if it knows more of that identity than the starting disk does. Such a disk is an older
 * copy, and has forgotten promises.
 */

import { trace } from '../../base/followed-requests.js';
import { memberOf as memberOfOrigin, type Origin } from '../../base/ids.js';
import type { Boot, ClaimGranted, ClaimRefused } from '../../wire/messages/membership.js';
import { isBranchLink } from '../gossip/branches/roles.js';
import type { LinkId, ReplicaCounterpart } from '../interface/events.js';
import { isMember } from '../gossip/membership/label.js';
import { send, wakeBy } from '../gossip/turn.js';
import { isQuorum } from '../order/quorum.js';
import { RECENT_MS } from '../order/timing.js';
import { writeLog } from '../order/write-log.js';
import { startOver } from './ending.js';
import type { MemberPeer, MembersState, MembersTurn } from './state.js';

/** The least interval between two writes of the peers' reported promises, ms. */
const NOTE_EVERY_MS = 1000;

const isSameBoot = (one: Boot, other: Boot): boolean =>
  one.number === other.number && one.nonce === other.nonce;

/** Why this start of a peer's process cannot be granted here, or null. */
export function objectionTo(
  turn: MembersTurn,
  known: MemberPeer | undefined,
  counterpart: ReplicaCounterpart,
): Omit<ClaimRefused, 'kind'> | null {
  const { state, nowMs } = turn;
  const { memberId, origin: written, boot, promises, replicaTimestamp } = counterpart;
  const isSame = known?.memberId === memberId;
  const note = state.forced.log.noteOf(memberId);
  if (note !== undefined && !isSameBoot(boot, note.boot) && boot.number <= note.boot.number) {
    const detail = `the members know start ${note.boot.number} of ${memberId}, and this is start ${boot.number}`;
    return { reason: 'superseded', detail };
  }
  const promised = Math.max(note?.promises ?? 0, isSame ? known.promises : 0);
  if (promises < promised) {
    const detail = `${memberId} had stored ${promised} votes and other promises, and this disk has ${promises}`;
    return { reason: 'rolled-back', detail };
  }
  for (const [origin, count] of knowsClosed(state, counterpart) ? state.received.value() : []) {
    if (memberOfOrigin(origin) !== memberId || state.membership.finalOf(origin) !== null) continue;
    // Records of the peer's current origin may overtake its hello through other replicas.
    if (origin === written) continue;
    // A peer that is ahead may have dropped the origin. A disk older than the origin fails the start check above.
    const told = replicaTimestamp.get(origin);
    if (told === 0 || told >= count) continue;
    const detail = `${origin} had made ${count} records, this disk has ${told}`;
    return { reason: 'rolled-back', detail };
  }
  const forgotten = isSame ? forgottenBy(state, known, counterpart) : null;
  if (forgotten !== null) return { reason: 'rolled-back', detail: forgotten };
  const isHeard = isSame && known.link !== null && nowMs - known.heardAtMs < RECENT_MS;
  if (isHeard && known.boot !== null && !isSameBoot(known.boot, boot)) {
    const detail = `another process of ${memberId} is running at ${known.address}, this one is at ${counterpart.address}`;
    return { reason: 'duplicate', detail };
  }
  return null;
}

/**
 * Describes records that an earlier start reported and this disk lacks, or returns null. Other members may have
 * compacted them, relying on that report (rule A13). The same start is exempt, because its hello may be older than
 * messages that arrived before it.
 */
function forgottenBy(
  state: MembersState,
  known: MemberPeer,
  counterpart: ReplicaCounterpart,
): string | null {
  if (known.boot === null || isSameBoot(known.boot, counterpart.boot)) return null;
  if (!knowsClosed(state, counterpart)) return null;
  for (const [origin, count] of known.timestamp.entries()) {
    const has = counterpart.replicaTimestamp.get(origin);
    if (has >= count || state.membership.finalOf(origin) !== null) continue;
    if (has === 0 && mayBeDropped(state, origin)) continue;
    return `${counterpart.memberId} had reported that it held ${count} records of ${origin}, this disk has ${has}`;
  }
  return null;
}

/** A sealed origin is dropped within its epoch, and only a member is sure to know of the seal (rule D11). */
const mayBeDropped = (state: MembersState, origin: Origin): boolean =>
  state.membership.seals.of(origin) !== undefined || !isMember(state) || !state.forced.log.mayVote;

/**
 * Whether this replica knows every origin that the peer may have dropped. The peer then lacks any other origin it
 * omits.
 */
const knowsClosed = ({ membership }: MembersState, { epoch }: ReplicaCounterpart): boolean =>
  membership.isActivated && epoch <= membership.configuration.epoch;

/** Stores a peer's start. The grant follows once the note is durable. */
export function noteStart(turn: MembersTurn, peer: MemberPeer): void {
  const { state } = turn;
  if (peer.memberId === null || peer.boot === null) return;
  const note = state.forced.log.noteOf(peer.memberId);
  const { memberId: member, boot, promises } = peer;
  if (note === undefined || !isSameBoot(note.boot, boot)) {
    writeLog(turn, { note: { member, boot, promises } });
  }
  state.fences.owedGrants.add(peer.name);
}

/** Grants the starts whose notes are durable. */
export function grantStarts(turn: MembersTurn): void {
  const { state } = turn;
  const { fences, forced } = state;
  for (const name of fences.owedGrants) {
    const peer = state.peers.get(name);
    if (peer === undefined || peer.link === null || peer.memberId === null) {
      fences.owedGrants.delete(name);
      continue;
    }
    const note = forced.durable.noteOf(peer.memberId);
    if (note === undefined || peer.boot === null || !isSameBoot(note.boot, peer.boot)) continue;
    fences.owedGrants.delete(name);
    send(turn, peer.link, { kind: 'claim-granted', boot: peer.boot });
  }
}

export function notePromises(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { fences, forced } = state;
  // A peer with epoch 0 may have missed its grant, so send the grant again.
  for (const peer of state.peerByLink.values()) {
    if (peer.epoch === 0 && !isBranchLink(peer)) fences.owedGrants.add(peer.name);
  }
  if (nowMs < fences.notesAtMs + NOTE_EVERY_MS) return;
  for (const { memberId: member, boot, promises } of state.peers.values()) {
    const note = member === null ? undefined : forced.log.noteOf(member);
    if (note === undefined || boot === null || member === null) continue;
    if (!isSameBoot(note.boot, boot) || promises <= note.promises) continue;
    fences.notesAtMs = nowMs;
    writeLog(turn, { note: { member, boot, promises } });
  }
}

const HAS_TWIN = 'the office hears another process of that name; stop one of the two';

export function onClaimGranted(
  { state }: MembersTurn,
  peer: MemberPeer,
  { boot }: ClaimGranted,
): void {
  if (!isSameBoot(boot, state.self.boot)) return;
  state.fences.granted.add(peer.name);
  if (state.branches.doubt === HAS_TWIN) state.branches.doubt = null;
}

/** How long to wait for objections if only a majority has granted a start, ms. */
const OBJECTION_MS = 1000;

/**
 * Claims this start once a majority has granted it and no member objects. Two processes with one identity may each
 * find a majority, since both count themselves. So every reachable member gets time to object.
 */
export function updateFence(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { fences, membership, self } = state;
  if (state.label.isStartGranted) return;
  const granted = new Set([...fences.granted, self.name]);
  if (!isQuorum(state, granted)) return;
  if (membership.configuration.members.some(({ name }) => !granted.has(name))) {
    fences.grantedSinceMs ??= nowMs;
    const dueMs = Math.max(
      fences.grantedSinceMs + OBJECTION_MS,
      (fences.duplicateAtMs ?? Number.NEGATIVE_INFINITY) + DUPLICATE_MS,
    );
    if (nowMs < dueMs) return wakeBy(turn, dueMs);
  }
  state.label = { ...state.label, isStartGranted: true };
  trace(turn, () => ({ event: 'is claimed', detail: `start ${self.boot.number}` }));
}

export function onClaimRefused(turn: MembersTurn, message: ClaimRefused): void {
  const { state } = turn;
  const { self, fences } = state;
  const { reason, detail } = message;
  // A branch cannot tell whether it is the original or the copy, and its clients need it in either case (rule L4).
  if (self.branch !== undefined && reason === 'duplicate') {
    state.branches.doubt ??= HAS_TWIN;
    return;
  }
  // A disk that has forgotten something ends the identity, also one that has been claimed.
  if (state.label.isStartGranted && reason !== 'rolled-back' && self.branch === undefined) {
    // The peer has not yet noticed that the previous process ended, but a majority has.
    if (reason === 'duplicate') return;
    const words = `another process runs as ${self.memberId} (${detail}): this one stops; run one process per data directory, and never run a copy`;
    return void turn.effects.push({ kind: 'halt', message: words });
  }
  if (reason === 'duplicate') {
    fences.duplicateSinceMs ??= turn.nowMs;
    fences.duplicateAtMs = turn.nowMs;
    if (turn.nowMs - fences.duplicateSinceMs < DUPLICATE_MS) return;
    const words = `${detail}; a copy of a data directory cannot run beside the original: give this one an empty --data and another --name`;
    return void turn.effects.push({ kind: 'halt', message: words });
  }
  const words = `the data directory of ${self.name} is an older copy (${detail}); this replica rejoins as a new member, and resubmits the updates that only it holds`;
  startOver(turn, 'rolled-back', words);
}

/** Within this time peers notice a dead process. If they still hear it, it runs beside this process. */
const DUPLICATE_MS = 10_000;

/** Refuses a start and closes the connection. A start refused as a duplicate reconnects and asks again. */
export function refuseStart(
  turn: MembersTurn,
  link: LinkId,
  objection: Omit<ClaimRefused, 'kind'>,
): void {
  send(turn, link, { kind: 'claim-refused', ...objection });
  turn.effects.push({ kind: 'hang-up', link, message: objection.detail });
  wakeBy(turn, turn.nowMs + RECENT_MS);
}
