/**
 * Detects an older copy of a member or a branch, from what the other side has seen (rule L5). Fences (rules E) miss an
 * office that has one member or is put back as a whole. They also miss a copy that resumes with its memory.
 */

import { HearsayError } from '../../../base/errors.js';
import { isReservedOrigin, memberOf, type Origin } from '../../../base/ids.js';
import type { ForcedLog } from '../../../log/forced-log.js';
import type { LastRecord } from '../../../log/last-records.js';
import type { ReplicaState } from '../../../replica/state.js';
import { type Ballot, compareBallots, isSameBallot } from '../../../timestamp/ballot.js';
import type { Witness } from '../../../wire/hello-messages.js';
import type { Boot } from '../../../wire/membership-messages.js';
import type { Hello, ReplicaHello } from '../../../wire/messages.js';

const bornAt = (log: ForcedLog, seq: number): Ballot | undefined =>
  seq === log.base ? log.kept().baseBorn : log.at(seq)?.born;

export function witnessOf({ forced: { durable }, membership }: ReplicaState): Witness | undefined {
  const starts = membership.configuration.members.flatMap(({ id }) => {
    const note = id === null ? undefined : durable.noteOf(id);
    return note === undefined ? [] : [{ member: note.member, boot: note.boot }];
  });
  const born = bornAt(durable, durable.commit);
  return born && { starts, commit: durable.commit, born };
}

/** A branch names the members' last records, and a member answers with the last record of that branch. */
export function lastRecordsFor(state: ReplicaState, answered: Hello | undefined): LastRecord[] {
  const { self, lastRecords, membership } = state;
  if (self.branch !== undefined)
    return lastRecords.of([null, ...membership.configuration.members.map(({ id }) => id)]);
  const isBranch = answered?.role === 'replica' && answered.branch !== undefined;
  return isBranch ? lastRecords.of([answered.memberId]) : [];
}

export interface OlderCopy {
  readonly message: string;
  /** The origin that both the copy and its original may have continued, and its count of confirmed records. */
  readonly confirmed: readonly [Origin, number];
}

/** Returns what a member's hello shows of this branch, if the branch is an older copy. */
export function ownOlderCopy(state: ReplicaState, hello: ReplicaHello): OlderCopy | null {
  const { self, membership, peers, log } = state;
  if (self.branch === undefined || hello.cluster.generation !== membership.generation) return null;
  const counts = (hello.lastRecords ?? []).map(({ origin, seq }) => [origin, seq] as const);
  const replaced = replacedRecord(state, hello);
  const proof = unknownRecord(state, counts) ?? describeReplaced(replaced);
  if (proof === null) return null;
  const origin = replaced?.origin ?? self.origin;
  const reported = [...peers.values()].map(({ timestamp }) => timestamp.get(origin));
  // The members' reports do not outlive a start.
  const compacted = origin === self.origin ? 0 : log.collected.get(origin);
  return {
    message: `the data directory of ${self.name} is an older copy (${hello.name} has seen ${proof}); this replica rejoins as a new member, and resubmits the updates that only it holds`,
    confirmed: [origin, Math.max(compacted, ...reported)],
  };
}

export const isAhead = ({ forced }: ReplicaState, { witness }: ReplicaHello): boolean =>
  witness !== undefined && witness.commit > forced.log.commit;

/** Returns the reason to reject a branch that has seen more of this member than its disk knows. */
export function refusalOfWitness(
  state: ReplicaState,
  starts: readonly Boot[],
  hello: ReplicaHello,
): HearsayError | null {
  const { self, forced, membership, mustRecover } = state;
  // A damaged journal repairs itself (rule B12). Retired branches, and those of earlier generations, join again.
  if (hello.branch === undefined || mustRecover !== null || !forced.log.mayVote) return null;
  if (hello.cluster.generation !== membership.generation) return null;
  const proof =
    unknownStart(state, starts, hello) ??
    unknownEntry(state, hello) ??
    unknownRecord(state, hello.replicaTimestamp) ??
    describeReplaced(replacedRecord(state, hello));
  if (proof === null) return null;
  const remedy =
    'to merge the updates of the branches, take a backup there, and restore it with --refill';
  return new HearsayError(
    'REFUSED',
    `${self.name} runs on an older copy of its disk: ${hello.name} has seen ${proof}; ${remedy}`,
  );
}

function unknownStart(
  { self }: ReplicaState,
  starts: readonly Boot[],
  { witness }: ReplicaHello,
): string | null {
  const seen = witness?.starts.find(({ member }) => member === self.memberId)?.boot;
  if (seen === undefined) return null;
  // The list lacks the oldest starts, and those of earlier releases.
  const own = starts.find(({ number }) => number === seen.number);
  const isUnknown =
    seen.number > self.boot.number || (own !== undefined && own.nonce !== seen.nonce);
  return isUnknown ? `another start ${seen.number}` : null;
}

/** The log of a view has every entry that an earlier view has committed, and its primary has all of its own (I13). */
function unknownEntry(
  { self, forced: { log } }: ReplicaState,
  { witness }: ReplicaHello,
): string | null {
  if (witness === undefined || witness.commit < log.base) return null;
  const { commit, born } = witness;
  const own = bornAt(log, commit);
  if (own !== undefined && isSameBallot(own, born)) return null;
  const order = compareBallots(log.lnv, born);
  const mustHold = order > 0 || (order === 0 && born.owner === self.memberId);
  return mustHold || commit <= log.commit ? `another entry ${commit} of the forced log` : null;
}

/** A replica sends its records only once they are durable (rule A2). */
function unknownRecord(
  { self, received, membership }: ReplicaState,
  counts: Iterable<readonly [Origin, number]>,
): string | null {
  for (const [origin, count] of counts) {
    if (memberOf(origin) !== self.memberId) continue;
    const held = Math.max(received.get(origin), membership.finalOf(origin) ?? 0);
    if (count > held) return `${count} records of ${origin}, and this disk has ${held}`;
  }
  return null;
}

const replacedRecord = (
  state: ReplicaState,
  { lastRecords = [] }: ReplicaHello,
): LastRecord | undefined =>
  lastRecords.find((last) =>
    isReservedOrigin(last.origin)
      ? isOtherEntry(state, last)
      : memberOf(last.origin) === state.self.memberId && isOtherRecord(state, last),
  );

const describeReplaced = (last: LastRecord | undefined): string | null =>
  last === undefined
    ? null
    : `another update at ${last.origin}:${last.seq} (if the copy has resumed with its memory, updates of clients that resumed with it cannot be merged)`;

/** A digest also tells apart the updates of a copied client. The id serves once the entry has moved to the backlog. */
function isOtherEntry({ forced, ids }: ReplicaState, last: LastRecord): boolean {
  if (last.seq > forced.log.commit) return false;
  const entry = forced.log.at(last.seq);
  if (entry !== undefined) return entry.kind !== 'update' || entry.body.digest !== last.digest;
  return ids.isComplete(last.stamp) && !forced.results.has(last) && !ids.hasExpired(last);
}

function isOtherRecord({ log, value, ids, executed }: ReplicaState, last: LastRecord): boolean {
  const { origin, seq, digest, session, n, stamp } = last;
  if (log.contains(origin, seq)) return log.heldBy(origin, seq).body.digest !== digest;
  return seq <= value.get(origin) && ids.isComplete(stamp) && !executed.has(session, n);
}
