/**
 * A retry of an executed update skips the service's check (rule A9). The exemption holds for that one body:
 * a client must not send another update under an executed number.
 */

import type { UpdateBody, UpdateId } from '../../log/record.js';
import { numberedIn } from '../../log/update-log.js';
import type { GossipState } from './state.js';
import { sentBefore } from './updates.js';
import type { Objection } from '../interface/events.js';
import type { Update } from '../../wire/messages.js';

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

/** Objects to an update that has skipped its check, in case it turns out to be a new update. */
export function objectionToRepeat({ repeats }: Update, body: UpdateBody): Objection | undefined {
  if (repeats === undefined || repeats === body.digest) return undefined;
  return { code: 'INVALID', message: sentBefore(body) };
}
