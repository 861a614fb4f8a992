/** Answers a store that asks what became of its updates (rule A39). */

import { orderedIn } from '../../../log/forced-log.js';
import { timestampOf, type UpdateId } from '../../../log/record.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { StoreReceipt, StoreReceipts } from '../../../wire/receipts.js';
import { isMemberIn } from '../membership/label.js';
import type { GossipState } from '../state.js';

type Id = Pick<UpdateId, 'session' | 'n'>;

export const receiptsFor = (
  state: GossipState,
  user: string,
  seeks: readonly Id[],
): StoreReceipts => ({
  sinceMs: Math.ceil(state.stores.sinceMsOf(user)),
  horizonMs: Math.max(0, Math.floor(state.compaction.horizonMs)),
  forcedHorizonMs: Math.max(0, state.forced.results.horizonMs),
  members: state.membership.configuration.members.length,
  updates: seeks.map((id) => receiptFor(state, id)),
});

function receiptFor(state: GossipState, id: Id): StoreReceipt {
  const { stores, log, value } = state;
  const known = stores.recall(id);
  if (known.kind === 'ordered' && known.position > 0) {
    // After a restore, the position belongs to the earlier cluster.
    const position = Math.min(known.position, orderedIn(value.value()));
    const copies = holders(state, (held) => orderedIn(held) >= position);
    return { kind: 'executed', result: known.result, copies };
  }
  if (known.kind === 'absent' || known.kind === 'unknown')
    return { kind: known.kind, result: null, copies: 0 };
  const position = log.withNumber(id.session, id.n)[0]?.positions[0];
  const timestamp = position === undefined ? log.collected : timestampOf(log.at(position));
  const isHeld = (held: VectorTimestamp): boolean =>
    [...timestamp].every(
      ([origin, seq]) => held.get(origin) >= seq || state.membership.dropped.has(origin),
    );
  const result = known.kind === 'ordered' ? known.result : null;
  return { kind: 'executed', result, copies: holders(state, isHeld) };
}

function holders(state: GossipState, isHeld: (timestamp: VectorTimestamp) => boolean): number {
  const { configuration } = state.membership;
  const others = [...state.peers].filter(
    ([name, { timestamp }]) => isMemberIn(state, configuration, name) && isHeld(timestamp),
  );
  return 1 + others.length;
}
