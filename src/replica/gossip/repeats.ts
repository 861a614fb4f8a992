/**
 * A retry of an executed update skips the service's check (rule A9). The exemption holds for that one body:
 * a client must not send another update under an executed number.
 */

import type { UpdateId } from '../../log/record.js';
import { numberedIn } from '../../log/update-log.js';
import type { ReplicaEvent } from '../interface/events.js';
import type { GossipState } from './state.js';
import { send, type Turn } from './turn.js';
import { sentBefore } from './updates.js';

/** Stands for the digest of an executed update whose body is no longer kept. It matches no body. */
const DIGEST_FORGOTTEN = '';

/** The digest of the update that was executed under this number, or null if there is none. */
export function executedDigest(
  state: GossipState,
  id: Pick<UpdateId, 'session' | 'n'>,
): string | null {
  const result = state.forced.results.find(id);
  if (result !== undefined) return result.digest ?? DIGEST_FORGOTTEN;
  if (!state.executed.has(id.session, id.n)) return null;
  const [held] = state.log.withNumber(id.session, id.n);
  return (held && numberedIn(held.body, id))?.digest ?? DIGEST_FORGOTTEN;
}

/** Declines an update that skipped its check and could execute as a new update. Returns true if it did. */
export function refuseFalseRepeat(
  turn: Turn,
  { link, request, body, ordering }: Extract<ReplicaEvent, { kind: 'update' }>,
): boolean {
  const { requestId, repeats } = request;
  if (repeats === undefined || repeats === body.digest) return false;
  const { executed, forced } = turn.state;
  const isKnown =
    ordering === 'causal'
      ? executed.has(body.session, body.n)
      : forced.results.find(body) !== undefined;
  if (isKnown) return false;
  send(turn, link, { kind: 'declined', requestId, code: 'INVALID', message: sentBefore(body) });
  return true;
}
