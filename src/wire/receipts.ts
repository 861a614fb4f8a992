/** What a replica remembers of the updates that a store seeks (rule A39). */

import { LIMITS } from '../base/limits.js';
import type { ForcedOutcome } from '../log/results-table.js';
import { fields, list, nullable, oneOf, whole } from './fields.js';
import { forcedOutcome } from './log-fields.js';

export interface StoreReceipt {
  readonly kind: 'executed' | 'absent' | 'unknown';
  /** The result of an executed forced update, if it is kept. */
  readonly result: ForcedOutcome | null;
  /** The members that are known to hold an executed update. */
  readonly copies: number;
}

export interface StoreReceipts {
  /** `absent` holds only for an update with a stamp from this time on. */
  readonly sinceMs: number;
  /** No update with an older stamp can still arrive (rule A32). */
  readonly horizonMs: number;
  /** No forced update with an older stamp can still have an effect (rule B6). */
  readonly forcedHorizonMs: number;
  readonly members: number;
  readonly updates: readonly StoreReceipt[];
}

const receipt = fields<StoreReceipt>({
  kind: oneOf(['executed', 'absent', 'unknown']),
  result: nullable(forcedOutcome),
  copies: whole(),
});

export const receiptsField = fields<StoreReceipts>({
  sinceMs: whole(),
  horizonMs: whole(),
  forcedHorizonMs: whole(),
  members: whole(),
  updates: list(receipt, LIMITS.soughtUpdates),
});
