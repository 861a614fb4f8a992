/** Builds the message of an update, and learns from replies. Sessions, the HTTP API and the offline store share both. */

import { forgetClosed, learn, type Past } from '../timestamp/past.js';
import type { ClientUpdate, Updated } from './messages.js';

/** What every attempt of an update repeats (rule A6). */
type Body = Pick<ClientUpdate, 'session' | 'n' | 'stamp' | 'operation' | 'args' | 'user'>;
type Attempt = Pick<ClientUpdate, 'requestId' | 'answered' | 'attempt' | 'timeoutMs'> & {
  readonly [Key in 'follows' | 'isStored' | 'calledAtMs']?: ClientUpdate[Key] | undefined;
};
type Copies = { readonly minCopies: number; readonly durability?: ClientUpdate['durability'] };

/** The stricter option wins, so a request for speed never weakens a requirement (rule A21). */
export const durabilityOf = (options: {
  copies: number;
  minZones: number;
}): Copies['durability'] =>
  options.minZones === 2 ? 'two-zones' : options.copies === 1 ? 'one-copy' : undefined;

export function updateMessage(body: Body, past: Past, copies: Copies, how: Attempt): ClientUpdate {
  const update: { -readonly [Key in keyof ClientUpdate]: ClientUpdate[Key] } = {
    kind: 'client-update',
    requestId: how.requestId,
    session: body.session,
    n: body.n,
    answered: how.answered,
    attempt: how.attempt,
    stamp: body.stamp,
    prev: past.prev,
    operation: body.operation,
    args: body.args,
    user: body.user,
    minCopies: copies.minCopies,
    timeoutMs: how.timeoutMs,
  };
  if (past.alternative !== past.prev) update.alternative = past.alternative;
  if (copies.durability !== undefined) update.durability = copies.durability;
  if (how.follows !== undefined) update.follows = how.follows;
  if (how.isStored === true) update.isStored = true;
  if (how.calledAtMs !== undefined) update.calledAtMs = how.calledAtMs;
  return update;
}

type Reply = Pick<Updated, 'timestamp' | 'alternative' | 'repeated'>;

/** `asked` is the request's dependencies, or null if the reply may belong to an earlier attempt, which had fewer. */
export function learnFrom(past: Past, reply: Reply, asked: Past | null): void {
  if (asked !== null && reply.repeated !== true) forgetClosed(past, asked, reply.timestamp);
  learn(past, reply.timestamp, reply.alternative);
}
