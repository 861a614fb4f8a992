/** Counts the durable copies of a causal update from its acknowledgements (rules A7, C3, K4). */

import type { Name } from '../base/ids.js';
import { insertSorted } from '../base/insert-sorted.js';
import type { Acknowledged } from '../wire/messages.js';
import { isAtBranch, isOwnBranch } from './branch.js';
import type { Copy } from './sharing.js';
import {
  type CausalCall,
  type CheckedUpdate,
  copiesWanted,
  isOfEpoch,
  type PendingUpdate,
} from './state.js';
import type { Turn } from './turn.js';
import { zonesOf } from './zones.js';

/** All updates of a group want the same copies, so the first speaks for them. */
export const leadOf = ({ calls }: PendingUpdate): CheckedUpdate => (calls[0] as CausalCall).request;

export const zonesWithCopy = (turn: Turn, pending: PendingUpdate): Set<string> =>
  zonesOf(
    turn.state,
    (isAtBranch(turn.state) ? holders : copiesOf)(turn, pending).map(([name]) => name),
  );

/** Whether an acknowledgement comes from a current member and carries the current epoch. */
function isCopy({ state }: Turn, name: Name, message: Acknowledged): boolean {
  const replica = state.replicas.get(name);
  return replica !== undefined && isOfEpoch(state, replica, message);
}

export function countCopies(turn: Turn, { acknowledged }: PendingUpdate): number {
  let count = 0;
  for (const [name, message] of acknowledged) if (isCopy(turn, name, message)) count++;
  return count;
}

/** Returns the acknowledgements that count as copies, sorted by their replicas' names. */
function copiesOf(turn: Turn, { acknowledged }: PendingUpdate): Copy[] {
  const copies: Copy[] = [];
  for (const copy of acknowledged)
    if (isCopy(turn, copy[0], copy[1])) insertSorted(copies, copy, hasEarlierName);
  return copies;
}

const hasEarlierName = (one: Copy, other: Copy): boolean => one[0] < other[0];

/**
 * Returns the acknowledgements for an answer with too few copies. If none counts as a copy, any one is enough. The
 * update is durable at that replica, even if its start is unclaimed or its epoch differs.
 */
export function holders(turn: Turn, pending: PendingUpdate): Copy[] {
  const copies = copiesOf(turn, pending);
  const own = isAtBranch(turn.state) ? ownCopyOf(turn, pending) : undefined;
  if (own !== undefined) return copies.length < copiesWanted(turn.state) ? [own] : [own, ...copies];
  return copies.length > 0 ? copies : [...pending.acknowledged].slice(0, 1);
}

export const ownCopyOf = ({ state }: Turn, { acknowledged }: PendingUpdate): Copy | undefined =>
  [...acknowledged].find(([name]) => isOwnBranch(state, { name }));
