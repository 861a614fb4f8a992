/** Chooses the updates that a tab sends together (rules A27, A29). */

import { isLackOfRoom } from '../compat/wording.js';
import { type Pending, sizeOf, type StoreState } from './state.js';

/** A batch ends once its arguments are this large. */
const BATCH_BYTES = 256 * 1024;

interface Choice {
  /** Whether the batch may have this update. */
  readonly accepts: (pending: Pending) => boolean;
  /** Whether the update may have followers, and be one. */
  readonly mayFollow: (pending: Pending) => boolean;
  readonly size: number;
  /** The queue is stalled, so every update may overtake. */
  readonly passes: boolean;
}

/** A stamped forced update may still be ordered, and would then undo a later edit (rule B4). */
export const blocksEdits = ({ body, edits }: Pending): boolean =>
  edits !== undefined && body?.isForced === true;

/** Returns the oldest accepted update that no earlier update holds back, with its followers. */
export function nextBatch(
  { pending, waiting }: StoreState,
  { accepts, mayFollow, size, passes }: Choice,
): Pending[] {
  const batch: Pending[] = [];
  const passed = new Set<string | null>();
  const edited = new Set<string | undefined>();
  let bytes = 0;
  for (const next of pending) {
    const isHeldBack =
      passes || next.mayOvertake === true
        ? passed.has(next.dependsOn) || (next.body === null && edited.has(next.edits))
        : passed.size > 0;
    if (isHeldBack || !accepts(next)) {
      passed.add(next.update.id);
      const reason = waiting.get(next.n);
      // A later edit may be the removal that makes room.
      const isStalled = passes || (reason !== undefined && isLackOfRoom(reason));
      if (next.edits !== undefined && (!isStalled || blocksEdits(next))) edited.add(next.edits);
      continue;
    }
    bytes += sizeOf(next.update);
    if (batch.length > 0 && (bytes > BATCH_BYTES || !fits(batch, next) || !mayFollow(next))) break;
    if (batch.push(next) >= size || !mayFollow(next)) break;
  }
  return batch;
}

function fits(batch: readonly Pending[], next: Pending): boolean {
  const { session, body, claim } = batch[0] as Pending;
  // A stamp starts an update's last day, so a retry stamps no further update.
  const isLike = next.session === session && (next.body === null) === (body === null);
  const isFree = next.claim === undefined || next.claim === claim;
  return (
    isLike &&
    isFree &&
    next.isOrphan !== true &&
    !batch.some(({ update }) => update.id === next.dependsOn)
  );
}
