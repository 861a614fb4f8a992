/** Tells front ends that their causal updates are durable at this replica, and usually executed (rules A2.5, A48). */

import type { Acknowledged } from '../../wire/messages.js';
import { mayAcknowledgeUnexecuted } from './links/deferred-execution.js';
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

function acknowledge(turn: Turn, receipt: Receipt): void {
  const { state, effects } = turn;
  const { link, request, offers, timestamp, except } = receipt;
  const isUnexecuted = mayAcknowledgeUnexecuted(turn, request);
  const message: Acknowledged = {
    kind: 'acknowledged',
    requestId: request.requestId,
    timestamp,
    latest: state.latest,
    epoch: toldEpoch(state),
    ...(except.length === 0 ? null : { except }),
    ...(isUnexecuted ? { isUnexecuted } : null),
  };
  // With `offers`, the driver sends the message after the executions, and adds their failures.
  effects.push(
    isUnexecuted ? { kind: 'send', link, message } : { kind: 'send', link, message, offers },
  );
}
