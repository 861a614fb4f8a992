/** Compares a peer's last records with the backlog, which exposes an older copy of this replica (rule L5). */

import { isReservedOrigin } from '../../../base/ids.js';
import type { LastRecord } from '../../../log/last-records.js';
import { ownLastRecordsIn } from '../../../replica/questions.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import type { BacklogSegments } from './segments.js';

/** Returns a last record whose position has another digest in the backlog. A copied client defeats the test of ids. */
export async function replacedInBacklog(
  state: ReplicaState,
  segments: BacklogSegments,
  hello: ReplicaHello,
): Promise<LastRecord | undefined> {
  for (const last of ownLastRecordsIn(state, hello)) {
    const { origin, seq, digest } = last;
    const segment = segments.find([{ origin, from: seq, to: seq }]);
    const contents = segment && (await segments.read(segment));
    const held = isReservedOrigin(origin)
      ? contents?.entries.find((entry) => entry.seq === seq)
      : contents?.records.find((record) => record.origin === origin && record.seq === seq);
    if (held !== undefined && !('body' in held && held.body.digest === digest)) return last;
  }
  return undefined;
}
