/** Ends a query that only replicas with an older service have received (rules I). */

import { awaited, candidates, isSilent } from './routing.js';
import type { PendingQuery } from './state.js';
import type { Turn } from './turn.js';

/** Returns a replica's VERSION message once no replica is left that may have the query, and null until then. */
export function versionRefusal({ state, nowMs }: Turn, pending: PendingQuery): string | null {
  if (pending.declined.size === 0 || pending.answers.size > 0) return null;
  const refusal = [...pending.declined.values()].find(({ code }) => code === 'VERSION');
  if (refusal === undefined || awaited(state, pending, nowMs) > 0) return null;
  const [next] = candidates(state, pending, pending.calls[0].request.session, nowMs);
  return next === undefined || isSilent(next, nowMs) ? refusal.message : null;
}
