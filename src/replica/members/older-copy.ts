/**
 * Detects an older copy of a member or a branch, from what the other side has seen (rule L5). Fences (rule E) miss an
 * office that has one member or is put back as a whole. They also miss a copy that resumes with its memory.
 */

import { HearsayError } from '../../base/errors.js';
import { isReservedOrigin, type MemberId, memberOf, type Origin } from '../../base/ids.js';
import type { ForcedLog } from '../../log/forced-log.js';
import type { LastRecord } from '../../log/last-records.js';
import { type Ballot, compareBallots, isSameBallot } from '../../timestamp/ballot.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Witness } from '../../wire/messages/hello.js';
import type { Boot } from '../../wire/messages/membership.js';
import type { Hello, ReplicaHello } from '../../wire/messages.js';
import type { MembersState } from './state.js';

const bornAt = (log: ForcedLog, seq: number): Ballot | undefined =>
  seq === log.base ? log.kept().baseBorn : log.at(seq)?.born;

export function witnessOf({ forced: { durable }, membership }: MembersState): Witness | undefined {
  const starts = membership.configuration.members.flatMap(({ id }) => {
    const note = durable.noteOf(id);
    return note === undefined ? [] : [{ member: note.member, boot: note.boot }];
  });
  const born = bornAt(durable, durable.commit);
  return born && { starts, commit: durable.commit, born };
}

/** A replica that dials names the members' last records. A replica that answers names those of its peer. */
export function lastRecordsFor(state: MembersState, answered: Hello | undefined): LastRecord[] {
  const { self, lastRecords, membership } = state;
  const members = membership.configuration.members.map(({ id }) => id);
  if (self.branch !== undefined) return lastRecords.of([null, ...members]);
  if (answered === undefined) return lastRecords.of(members);
  return answered.role === 'replica' ? lastRecords.of([answered.memberId]) : [];
}

/** What a replica knows of its own past. */
export interface OwnPast {
  readonly state: MembersState;
  /** The latest starts of this directory. */
  readonly starts: readonly Boot[];
  /** The identities that have executed another record than the backlog has, with that record. */
  readonly refuted: ReadonlyMap<MemberId, LastRecord>;
}

export interface OlderCopy {
  readonly message: string;
  /** The origin that both the copy and its original may have continued, and its count of confirmed records. */
  readonly confirmed: readonly [Origin, number];
}

export const reportsOf = ({ peers }: MembersState): VectorTimestamp[] =>
  Array.from(peers.values(), ({ timestamp }) => timestamp);

/** Returns what a member's hello shows of this replica, if it is an older copy. `reports` precede that hello. */
export function ownOlderCopy(
  own: OwnPast,
  hello: ReplicaHello,
  reports: readonly VectorTimestamp[],
): OlderCopy | null {
  const { self, membership, log } = own.state;
  if (hello.branch !== undefined) return null;
  if (hello.cluster.generation !== membership.generation) return null;
  const counts = (hello.lastRecords ?? []).map(({ origin, seq }) => [origin, seq] as const);
  // If a member lacks records, its peers fence it off, or it repairs its log (rule B12).
  const missing = self.branch === undefined ? null : unknownRecord(own.state, counts);
  const replaced = replacedRecord(own, hello);
  const proof = missing ?? describeReplaced(replaced);
  if (proof === null) return null;
  const origin = replaced?.origin ?? self.origin;
  // The members' reports do not outlive a start.
  const compacted = origin === self.origin ? 0 : log.collected.get(origin);
  return {
    message: `the data directory of ${self.name} is an older copy (${hello.name} has seen ${proof}); this replica rejoins as a new member, and resubmits the updates that only it holds`,
    confirmed: [origin, Math.max(compacted, ...reports.map((report) => report.get(origin)))],
  };
}

export const isAhead = ({ forced }: MembersState, { witness }: ReplicaHello): boolean =>
  witness !== undefined && witness.commit > forced.log.commit;

/** Returns the reason to reject a branch that has seen more of this member than its disk knows. */
export function refusalOfWitness(own: OwnPast, hello: ReplicaHello): HearsayError | null {
  const { state, starts } = own;
  const { self, forced, membership, mustRecover } = state;
  // A damaged journal repairs itself (rule B12). Retired branches, and those of earlier generations, join again.
  if (hello.branch === undefined || mustRecover !== null || !forced.log.mayVote) return null;
  if (hello.cluster.generation !== membership.generation) return null;
  const proof =
    unknownStart(state, starts, hello) ??
    unknownEntry(state, hello) ??
    unknownRecord(state, hello.replicaTimestamp) ??
    describeReplaced(replacedRecord(own, hello));
  if (proof === null) return null;
  const remedy =
    'to merge the updates of the branches, take a backup there, and restore it with --refill';
  return new HearsayError(
    'REFUSED',
    `${self.name} runs on an older copy of its disk: ${hello.name} has seen ${proof}; ${remedy}`,
  );
}

function unknownStart(
  { self }: MembersState,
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
  { self, forced: { log } }: MembersState,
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
  { self, received, membership }: MembersState,
  counts: Iterable<readonly [Origin, number]>,
): string | null {
  for (const [origin, count] of counts) {
    if (memberOf(origin) !== self.memberId) continue;
    const held = Math.max(received.get(origin), membership.finalOf(origin) ?? 0);
    if (count > held) return `${count} records of ${origin}, and this disk has ${held}`;
  }
  return null;
}

/** Returns the last records of a hello that this replica has created or ordered. An honest peer names one of each. */
export const ownLastRecordsIn = (
  { self }: MembersState,
  { lastRecords = [] }: ReplicaHello,
): LastRecord[] =>
  lastRecords
    .filter(({ origin }) => isReservedOrigin(origin) || memberOf(origin) === self.memberId)
    .slice(0, 2);

const replacedRecord = ({ state, refuted }: OwnPast, hello: ReplicaHello): LastRecord | undefined =>
  refuted.get(hello.memberId) ??
  ownLastRecordsIn(state, hello).find((last) =>
    isReservedOrigin(last.origin) ? isOtherEntry(state, last) : isOtherRecord(state, last),
  );

const describeReplaced = (last: LastRecord | undefined): string | null =>
  last === undefined
    ? null
    : `another update at ${last.origin}:${last.seq} (if the copy has resumed with its memory, updates of clients that resumed with it cannot be merged)`;

/** A digest also tells apart the updates of a copied client. The id serves once the entry has left the log. */
function isOtherEntry({ forced, ids }: MembersState, last: LastRecord): boolean {
  if (last.seq > forced.log.commit) return false;
  const entry = forced.log.at(last.seq);
  if (entry !== undefined) return entry.kind !== 'update' || entry.body.digest !== last.digest;
  return ids.isComplete(last.stamp) && !forced.results.has(last) && !ids.hasExpired(last);
}

function isOtherRecord({ log, value, ids, executed }: MembersState, last: LastRecord): boolean {
  const { origin, seq, digest, session, n, stamp } = last;
  if (log.contains(origin, seq)) return log.heldBy(origin, seq).body.digest !== digest;
  return seq <= value.get(origin) && ids.isComplete(stamp) && !executed.has(session, n);
}
