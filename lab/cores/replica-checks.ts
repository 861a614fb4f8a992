/** Checks the invariants of one replica after each of its steps. */

import { memberOf } from '../../src/base/ids.js';
import type { ReplicaState } from '../../src/replica/state.js';

/** Returns the violations of I5 and I23. */
export function faultsOfTimestamps({
  self,
  durable,
  value,
  received,
  membership,
}: ReplicaState): string[] {
  const { name, origin } = self;
  const faults: string[] = [];
  if (!durable.value().leq(received)) faults.push(`I5: ${name} has more durable than received`);
  if (!value.value().leq(received)) faults.push(`I5: ${name} executed what is not in its log`);
  if (value.get(origin) > durable.get(origin)) {
    faults.push(`I5: ${name} executed an own record before it was durable`);
  }
  for (const [other, count] of received.value().entries()) {
    const final = memberOf(other) === null ? null : membership.finalOf(other);
    if (final === null || count <= final) continue;
    const what = value.get(other) > final ? 'executed' : 'holds';
    faults.push(`I23: ${name} ${what} ${other}:${count}, void above ${final}, and goes on`);
  }
  return faults;
}
