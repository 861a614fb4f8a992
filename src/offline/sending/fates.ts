/** Decides when an update needs a receipt, and what its receipt proves (rule A39). */

import type { Answered } from '../../wire/messages.js';
import type { StoreReceipt } from '../../wire/receipts.js';
import { MEMORY_MS, type Pending } from '../log/state.js';

/** The cluster's clock may be this far behind the clock that sets a replica's floor. */
const MARGIN_MS = 3_600_000;

/** Whether replicas may have dropped the update's id from their tables of executed updates and results. */
export const isOld = ({ body }: Pending, clockMs: number): boolean =>
  body !== null && body.stamp.physicalMs < clockMs - MEMORY_MS + MARGIN_MS;

/** Returns what the replica knows of the sought update at this index. */
export function fateIn(
  { receipts, found }: Answered,
  index: number,
  stampMs: number,
): StoreReceipt['kind'] {
  const kind = receipts?.updates[index]?.kind ?? 'unknown';
  const isUnrecorded = stampMs < (receipts?.sinceMs ?? 0) || found?.[index] === true;
  return kind === 'absent' && isUnrecorded ? 'unknown' : kind;
}
