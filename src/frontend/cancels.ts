/** Cancels a query, or the second copy of a forced update (rule B15), at the slower replicas with the next flush, unless they answer first. */

import { LIMITS } from '../base/limits.js';
import type { Name } from '../base/ids.js';
import type { FrontendState, LinkId, PendingForced, PendingQuery } from './state.js';
import { currentId, type Turn } from './turn.js';

export function cancelOutstanding({ state }: Turn, pending: PendingQuery): void {
  if (pending.outstanding.size === 0) return;
  const links = new Set<LinkId>();
  for (const { link } of pending.outstanding.values()) links.add(link);
  state.toCancel.set(currentId(pending), links);
}

export function cancelOtherCopies({ state }: Turn, pending: PendingForced, answering: Name): void {
  const links = new Set<LinkId>();
  for (const [name, { link }] of pending.outstanding) if (name !== answering) links.add(link);
  if (links.size > 0) state.toCancel.set(currentId(pending), links);
}

export function noLongerToCancel(state: FrontendState, requestId: number, link: LinkId): void {
  const links = state.toCancel.get(requestId);
  if (links === undefined) return;
  links.delete(link);
  if (links.size === 0) state.toCancel.delete(requestId);
}

export function sendCancels(turn: Turn): void {
  const { state } = turn;
  if (state.toCancel.size === 0) return;
  const idsByLink = new Map<LinkId, number[]>();
  for (const [requestId, links] of state.toCancel) {
    for (const link of links) {
      if (!state.replicaByLink.has(link)) continue;
      const ids = idsByLink.get(link) ?? [];
      // A query that is not cancelled ends by its own deadline.
      if (ids.length < LIMITS.frontendRequests) ids.push(requestId);
      idsByLink.set(link, ids);
    }
  }
  state.toCancel.clear();
  for (const [link, requestIds] of idsByLink) {
    turn.effects.push({ kind: 'send', link, message: { kind: 'cancel', requestIds } });
  }
}
