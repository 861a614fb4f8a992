/**
 * The history that a restored cluster inherits with the state. The executed updates and their results keep a retry
 * from running twice. The greatest stamp keeps time from going back. Vector timestamps are dropped, because the
 * initial state covers all that they named. Only a cluster that its branches refill keeps their counts (rule L6).
 */

import { NO_FORCED } from '../../../log/forced-log.js';
import { founded, type KeptMembership } from '../../../log/membership.js';
import { refilled } from '../../../log/refill.js';
import { EMPTY_SNAPSHOT, type SnapshotState } from '../../../replica/state.js';
import { ZERO_BALLOT } from '../../../timestamp/ballot.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { decodeSnapshot, encodeSnapshot } from './snapshot.js';

/** Encodes the history for the initial state of the new cluster. */
export function pastOf(
  { executed, latest, results, stores, ids, archive, forced, membership }: SnapshotState,
  refill: KeptMembership | null = null,
): Uint8Array {
  const sessions = results.sessions.map(
    ([session, last, intervals, kept]) =>
      [
        session,
        last,
        intervals,
        kept.map(([n, digest, outcome]) => [n, digest, outcome, VectorTimestamp.zero] as const),
      ] as const,
  );
  const past: SnapshotState = {
    ...EMPTY_SNAPSHOT,
    ...{ executed, latest, results: { latest: results.latest, sessions } },
    ...(stores && { stores }),
    ...(refill && { ids, archive }),
    membership: withCredentials(refill ?? founded([], 1), membership) ?? refill,
    forced: {
      ...{ ...NO_FORCED, executed: 0, executedView: ZERO_BALLOT },
      // Updates below the floor are forgotten, and must not be executed again (rule A32).
      floorMs: forced?.floorMs ?? 0,
    },
  };
  return encodeSnapshot(past, new Uint8Array(0));
}

/** The first state of a cluster, with the past of the earlier one. */
export function withPast(begun: SnapshotState, past: Uint8Array, wallMs: number): SnapshotState {
  const { state } = decodeSnapshot(past);
  const { executed, latest, results, stores, ids, archive, forced, membership } = state;
  const floorMs = forced?.floorMs ?? 0;
  // Without a refill, the past's membership only carries the credentials.
  const first =
    membership?.configuration.absent === undefined || begun.membership === null
      ? begun.membership
      : refilled(begun.membership, membership, wallMs);
  return {
    ...{ ...begun, executed, latest, results, ids, archive },
    ...(stores && { stores }),
    membership: withCredentials(first, membership) ?? first,
    forced: begun.forced === null ? null : { ...begun.forced, floorMs },
  };
}

/** Passes enrolments and revocations on (rule M6). Returns null if there are none. */
const withCredentials = (
  to: KeptMembership | null,
  from: KeptMembership | null,
): KeptMembership | null =>
  to === null || from?.credentials === undefined ? null : { ...to, credentials: from.credentials };
