/** Tells front ends that their causal updates are durable and executed at this replica (rule A2.5). */

import type { Acknowledged } from '../../wire/messages.js';
import { toldEpoch } from './membership/label.js';
import type { Receipt } from './state.js';
import type { Turn } from './turn.js';

/** Sends a receipt as soon as the first `length` records are durable. */
export function acknowledgeAt(turn: Turn, length: number, receipt: Receipt): void {
  const { unacknowledged, durableLength } = turn.state;
  if (length <= durableLength) return acknowledge(turn, receipt);
  const receipts = unacknowledged.get(length - 1);
  if (receipts === undefined) unacknowledged.set(length - 1, [receipt]);
  else receipts.push(receipt);
}

/** Acknowledges the records from position `from` on, which have become durable. */
export function acknowledgeFrom(turn: Turn, from: number): void {
  const { unacknowledged, durableLength } = turn.state;
  for (let position = from; position < durableLength; position++) {
    const receipts = unacknowledged.get(position);
    if (receipts === undefined) continue;
    unacknowledged.delete(position);
    for (const receipt of receipts) acknowledge(turn, receipt);
  }
}

function acknowledge({ state, effects }: Turn, receipt: Receipt): void {
  const { link, request, offers, timestamp, except } = receipt;
  const message: Acknowledged = {
    kind: 'acknowledged',
    requestId: request.requestId,
    timestamp,
    latest: state.latest,
    epoch: toldEpoch(state),
    ...(except.length === 0 ? null : { except }),
  };
  effects.push({ kind: 'send', link, message, offers });
}
