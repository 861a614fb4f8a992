/** What the sender and the watches of one tab share. */

import type { OperationDescription } from '../base/operation-description.js';
import type { Random } from '../base/random.js';
import type { ClientOptions } from '../client/api.js';
import type { Past } from '../timestamp/past.js';
import type { Scheduler } from '../platform/ports/scheduler.js';
import type { Answered, Updated } from '../wire/messages.js';
import type { StoreLog } from './log/journal.js';
import type { StoreLink } from './link.js';
import { type CachedAnswer, type Pending, plainPast, type Seen } from './log/state.js';

export interface TabContext {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly journal: StoreLog;
  readonly link: StoreLink;
  readonly options: Required<ClientOptions>;
  /** Whether this tab watches the query with this key. */
  readonly isWatched: (key: string) => boolean;
  /** Whether the tab must first find out which done updates the cluster has lost. */
  readonly awaitsLossCheck: () => boolean;
  /** Lets all parts of the tab look at the new state. */
  readonly onChange: () => void;
  /** Like `onChange`, but once for all calls of this turn. Each look takes time for every subscribed query. */
  readonly onChangeSoon: () => void;
}

/** Whether the tab has a connection to the cluster that its log names. */
export const isConnected = ({ link, journal }: TabContext): boolean =>
  link.frontend?.cluster.clusterId === journal.state.clusterId;

/** Returns a query's cached answer, unless another tab has cached the answer with other claims than this tab has. */
export function ownAnswer({ link, journal }: TabContext, key: string): CachedAnswer | undefined {
  const answer = journal.state.answers.get(key);
  const { claimsDigest } = link;
  return claimsDigest === undefined || claimsDigest === answer?.claimsDigest ? answer : undefined;
}

/** `asked` is null if the reply may belong to an earlier attempt, which had fewer dependencies. */
export function seenIn(reply: Answered | Updated, asked: Past | null): Seen {
  const { timestamp: prev, latest } = reply;
  const alternative = (reply.kind === 'updated' ? reply.alternative : undefined) ?? prev;
  const hasClosedOrigins = asked !== null && !asked.prev.leq(prev);
  return {
    ...plainPast({ prev, alternative }),
    latest,
    ...(hasClosedOrigins ? { asked: plainPast(asked) } : {}),
  };
}

export const operationOf = (
  { link }: TabContext,
  { update }: Pending,
): OperationDescription | undefined =>
  link.frontend?.operations.find(({ name }) => name === update.operation);
