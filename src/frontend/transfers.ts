/** Keeps a request that crosses a thin link from being sent again, by this front end or by its client (rule A36). */

import type { FrontendEvent } from './events.js';
import type { LinkId, Pending } from './state.js';
import { callsOf, distinctPending, type Turn } from './turn.js';

/** A transfer counts as progressing for this long after a slice or receipt, plus two round trips. */
const PROGRESS_MS = 200;

/** A client leaves its front end after 3 s of silence. */
const NOTICE_MS = 1000;

export function onFlow(turn: Turn, flow: Extract<FrontendEvent, { kind: 'flow' }>): void {
  const { state, nowMs } = turn;
  const replica = state.replicaByLink.get(flow.link);
  if (replica === undefined) return;
  // The last receipt arrives before the answer, because the replica must still store the request.
  replica.sendsUntilMs = flow.isSending
    ? nowMs + PROGRESS_MS + 2 * (replica.roundTripMs ?? 0)
    : Math.min(replica.sendsUntilMs, nowMs + PROGRESS_MS);
  if (!(flow.isSending || flow.isReceiving) || nowMs - replica.noticedAtMs < NOTICE_MS) return;
  replica.noticedAtMs = nowMs;
  const clients = new Set<LinkId>();
  for (const pending of distinctPending(state)) {
    const askedAtMs = pending.outstanding.get(replica.name)?.atMs ?? nowMs;
    if (nowMs - askedAtMs >= PROGRESS_MS)
      for (const call of callsOf(pending)) clients.add(call.client);
  }
  for (const client of clients) turn.effects.push({ kind: 'in-transit', client });
}

/** Whether a request may still be on its way to a replica. A further copy would probably share that link. */
export function isInTransit({ state, nowMs }: Turn, { outstanding }: Pending): boolean {
  for (const { link } of outstanding.values())
    if (nowMs < (state.replicaByLink.get(link)?.sendsUntilMs ?? nowMs)) return true;
  return false;
}
