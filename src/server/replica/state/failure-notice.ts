/** Tells a front end that a causal update is stored here, but that its `apply` failed (rule A19). */

import { numberOf, type UpdateBody } from '../../../log/record.js';
import { FAILED_UPDATES_PROTOCOL } from '../../../wire/failed-updates.js';
import type { Acknowledged, Declined } from '../../../wire/messages.js';

export function failureNotice(
  acknowledged: Acknowledged,
  body: UpdateBody,
  error: string,
  protocol: number,
): Acknowledged | Declined {
  const failure =
    `${body.operation} failed: ${error}; update ${numberOf(body)} was rolled back and kept ` +
    'for an operator to retry or discard (hearsay failed)';
  if (protocol >= FAILED_UPDATES_PROTOCOL) return { ...acknowledged, failure };
  // An older front end would report success. EXPIRED is its only code that is final and leaves the outcome open.
  return { kind: 'declined', requestId: acknowledged.requestId, code: 'EXPIRED', message: failure };
}
