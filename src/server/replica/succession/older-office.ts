/**
 * Detects that a member runs on an older copy of its disk, from what a branch has seen (rule L5). Other members fence
 * such a copy (rules E), but an office may have only one member, or may be put back as a whole.
 */

import { HearsayError } from '../../../base/errors.js';
import { memberOf } from '../../../base/ids.js';
import type { ForcedLog } from '../../../log/forced-log.js';
import type { ReplicaState } from '../../../replica/state.js';
import { type Ballot, compareBallots, isSameBallot } from '../../../timestamp/ballot.js';
import type { Witness } from '../../../wire/hello-messages.js';
import type { Boot } from '../../../wire/membership-messages.js';
import type { ReplicaHello } from '../../../wire/messages.js';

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
    unknownStart(state, starts, hello) ?? unknownEntry(state, hello) ?? unknownRecord(state, hello);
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

/** A member sends its records only once they are durable (rule A2). */
function unknownRecord(
  { self, received, membership }: ReplicaState,
  { replicaTimestamp }: ReplicaHello,
): string | null {
  for (const [origin, count] of replicaTimestamp) {
    if (memberOf(origin) !== self.memberId) continue;
    const held = Math.max(received.get(origin), membership.finalOf(origin) ?? 0);
    if (count > held) return `${count} records of ${origin}, and this disk has ${held}`;
  }
  return null;
}
