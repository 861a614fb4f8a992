/** Describes, for `status` and the page, which members have different states (rule A17). */

import type { MemberStatus } from './api.js';

export type StateReport = Pick<
  MemberStatus,
  'name' | 'stateHash' | 'statePosition' | 'differsFrom'
>;

export const DIVERGENCE_REMEDY =
  'Make every update of the service deterministic and every causal update commute. Then run: hearsay rebuild NAME --from PEER';

/** Returns one sentence for each member that stands out, beginning with the member that differs from most others. */
export function divergences(members: readonly StateReport[]): string[] {
  const [worst] = members
    .map((member) => ({ member, others: members.filter((other) => differ(member, other)) }))
    .toSorted((one, other) => other.others.length - one.others.length);
  if (worst === undefined || worst.others.length === 0) return [];
  const names = worst.others.map(({ name }) => name).join(', ');
  return [
    `the state of ${worst.member.name} differs from ${names} after the same updates`,
    ...divergences(members.filter((member) => member !== worst.member)),
  ];
}

/** Whether both reports have a hash, taken after the same updates. */
const areComparable = (one: StateReport, other: StateReport): boolean =>
  one.stateHash !== null &&
  other.stateHash !== null &&
  one.statePosition !== undefined &&
  one.statePosition === other.statePosition;

/** Hashes in the reports are newer than the replicas' own comparison. */
function differ(one: StateReport, other: StateReport): boolean {
  if (areComparable(one, other)) return one.stateHash !== other.stateHash;
  return (
    one.differsFrom?.includes(other.name) === true || other.differsFrom?.includes(one.name) === true
  );
}
