/**
 * Counts the durable copies of a causal update (rules A7, C3, K4). A copy is an acknowledgement from a distinct member,
 * labelled with the current epoch. A member that acknowledged in another epoch still holds the update, so the front end
 * asks it again. Meanwhile the update's outcome is unknown.
 */

import type { Name } from '../../base/ids.js';
import { insertSorted } from '../../base/collections/insert-sorted.js';
import type { Acknowledged } from '../../wire/messages.js';
import { isAtBranch, isOwnBranch } from '../branch.js';
import { isSilent } from '../routing.js';
import type { Copy } from '../queries/sharing.js';
import {
  type CausalCall,
  type CheckedUpdate,
  copiesWanted,
  isMember,
  isOfEpoch,
  type PendingUpdate,
  type Replica,
} from '../state.js';
import type { Turn } from '../turn.js';
import { zonesOf } from '../zones.js';

/** How long to wait for a member of another epoch. Adopting a configuration takes one or two disk writes. */
export const RECOUNT_PATIENCE_MS = 2000;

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

/** Whether no holder has executed the update, so that its `apply` may still fail. Only one replica may defer (rule A48). */
export const isOnlyDeferred = ({ acknowledged }: PendingUpdate): boolean =>
  acknowledged.size === 1 && [...acknowledged.values()][0]?.isUnexecuted === true;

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

/** Members that acknowledged under another label and can be asked again now. */
export function uncounted(
  { state, nowMs }: Turn,
  { acknowledged, outstanding }: PendingUpdate,
): Replica[] {
  const found: Replica[] = [];
  for (const [name, message] of acknowledged) {
    const replica = state.replicas.get(name);
    if (replica === undefined || replica.link === null || outstanding.has(name)) continue;
    if (!isMember(state, replica) || isOfEpoch(state, replica, message)) continue;
    if (replica.status.value !== 'OFFLINE' && !isSilent(replica, nowMs)) found.push(replica);
  }
  return found;
}

/**
 * Counts the uncounted members that are worth waiting for. A replica that restarted at a cut-off site has label 0
 * until a majority grants its start (rule C3), and must not delay every update meanwhile.
 */
export function soonCounted(turn: Turn, pending: PendingUpdate): number {
  if (turn.nowMs >= pending.recountUntilMs) return 0;
  const waiting = uncounted(turn, pending);
  if (waiting.length === 0 || reachesMajority(turn)) return waiting.length;
  return waiting.filter(({ name }) => pending.acknowledged.get(name)?.epoch !== 0).length;
}

function reachesMajority({ state, nowMs }: Turn): boolean {
  const members = state.known?.configuration.members ?? [];
  const reached = members.filter(({ name }) => {
    const replica = state.replicas.get(name);
    return replica !== undefined && replica.link !== null && !isSilent(replica, nowMs);
  });
  return 2 * reached.length > members.length;
}
