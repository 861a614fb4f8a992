/** Invariants of one replica, looked at after its steps (docs/rules.md: I2, I3, I5, I23). */

import { memberOf } from '../../src/base/ids.js';
import { FORCED_ORIGIN } from '../../src/log/forced-log.js';
import type { Membership } from '../../src/log/membership.js';
import type { ReplicaState } from '../../src/replica/state.js';
import { TimestampBuilder, VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Disk } from './disk.js';

/** I5, I23: what is wrong with what a replica says of itself. */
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
  if (membership.isForming) return faults;
  for (const [other, count] of received.value().entries()) {
    const final = memberOf(other) === null ? null : membership.finalOf(other);
    if (final === null || count <= final) continue;
    const what = value.get(other) > final ? 'executed' : 'holds';
    faults.push(`I23: ${name} ${what} ${other}:${count}, void above ${final}, and goes on`);
  }
  return faults;
}

/** I2, I3, I5: the whole log of a replica is what its disk has, without gaps and causally closed. */
export function faultsOfLog(state: ReplicaState, { recordsWritten, records }: Disk): string[] {
  const { log, self, received, durable, durableLength, membership } = state;
  const faults: string[] = [];
  if (log.length !== recordsWritten) {
    faults.push(`${self.name} has ${log.length} records in its log and wrote ${recordsWritten}`);
  }
  if (durableLength > records.length) {
    faults.push(`${self.name} takes for durable what is not on disk`);
  }
  const before = new TimestampBuilder();
  before.advance(FORCED_ORIGIN, received.get(FORCED_ORIGIN));
  for (let position = 0; position < log.length; position++) {
    const { origin, seq, prev } = log.at(position);
    if (seq !== before.get(origin) + 1)
      faults.push(`I2: ${self.name} lacks what is before ${origin}:${seq}`);
    if (!prev.leq(before)) faults.push(`I3: ${self.name} lacks what ${origin}:${seq} depends on`);
    before.advance(origin, seq);
    const isDurable = position + 1 === durableLength;
    if (isDurable && !opened(withoutForced(before), membership).equals(withoutForced(durable))) {
      faults.push(`I5: the replicaTS of ${self.name} is not that of its durable log`);
    }
  }
  if (!opened(before.value(), membership).equals(received.value())) {
    faults.push(`${self.name} takes for received what is not in its log`);
  }
  return faults;
}

const withoutForced = (timestamp: TimestampBuilder): VectorTimestamp =>
  VectorTimestamp.of(
    [...timestamp.value().entries()].filter(([origin]) => origin !== FORCED_ORIGIN),
  );

/** Without what timestamps name no more. */
function opened(timestamp: VectorTimestamp, { dropped }: Membership): VectorTimestamp {
  if (dropped.size === 0) return timestamp;
  return VectorTimestamp.of([...timestamp.entries()].filter(([origin]) => !dropped.has(origin)));
}
