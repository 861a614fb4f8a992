/** Collects the updates that only this replica has when its identity ends (rule D7). */

import { memberOf } from '../../../base/ids.js';
import { bodiesIn } from '../../../log/forced-log.js';
import type { Final } from '../../../log/membership.js';
import { keyOf, type LogRecord, type UpdateBody } from '../../../log/record.js';
import type { ReplicaEffect } from '../../../replica/interface/effects.js';
import { compactableUpdates } from '../../../replica/gossip/compaction.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { BacklogContents } from '../../../wire/backlog.js';
import type { IdentityEnd } from '../components.js';

export const othersOf = ({ peers }: ReplicaState): IdentityEnd['others'] =>
  [...peers.values()].map(({ name, address }) => ({ name, address }));

/** Describes the end of an identity, and what the next identity inherits. */
export async function identityEnd(
  state: ReplicaState,
  { reason, message, finals }: Extract<ReplicaEffect, { kind: 'end' }>,
  backlog: AsyncIterable<BacklogContents>,
): Promise<IdentityEnd> {
  const others = othersOf(state);
  // Other replicas of a cut-off site may be retired too, and this log may hold the last copy of their records.
  const wasCutOff = reason === 'retired' || state.membership.isRetired(state.self.memberId);
  const newer = unsharedUpdates(state, finals, wasCutOff ? compactableUpdates(state) : undefined);
  const older = await unsharedInBacklog(state, finals, wasCutOff, backlog);
  const lost = [...older.lost, ...lostForcedUpdates(state, finals)];
  return { reason, message, records: [...older.records, ...newer], lost, others };
}

/** Selects from the part of the logs that only the backlog has (rule A38). */
async function unsharedInBacklog(
  { log, forced, membership, self }: ReplicaState,
  finals: readonly Final[],
  withPeers: boolean,
  backlog: AsyncIterable<BacklogContents>,
): Promise<Pick<IdentityEnd, 'records' | 'lost'>> {
  const counts = new Map(finals.map(({ origin, final }) => [origin, final]));
  const lastKept = counts.get(membership.order) ?? Number.POSITIVE_INFINITY;
  const isWanted = ({ origin, seq }: LogRecord): boolean =>
    !log.contains(origin, seq) &&
    !membership.dropped.has(origin) &&
    (memberOf(origin) === self.memberId ? seq > (counts.get(origin) ?? 0) : withPeers);
  const [records, lost]: [LogRecord[][], UpdateBody[][]] = [[], []];
  for await (const { records: all, entries } of backlog) {
    records.push(all.filter(isWanted));
    lost.push(bodiesIn(entries.filter(({ seq }) => lastKept < seq && seq <= forced.log.base)));
  }
  return { records: records.flat(), lost: lost.flat() };
}

/**
 * Returns this replica's records beyond the end offsets, and its peers' records from a position on. An unlisted
 * origin has offset 0. The result has one record for each body, in log order.
 */
export function unsharedUpdates(
  { log, self }: Pick<ReplicaState, 'log' | 'self'>,
  finals: readonly Final[],
  peersFrom: number = log.length,
): LogRecord[] {
  const counts = new Map(finals.map(({ origin, final }) => [origin, final]));
  const records = new Map<string, LogRecord>();
  for (let position = log.base; position < log.length; position++) {
    const record = log.at(position);
    const key = keyOf(record.body);
    const isWanted =
      memberOf(record.origin) === self.memberId
        ? record.seq > (counts.get(record.origin) ?? 0)
        : position >= peersFrom && !records.has(key);
    if (isWanted) records.set(key, record);
  }
  return [...records.values()];
}

/** Returns the forced updates that were committed here, but that the next generation does not have. */
function lostForcedUpdates(
  { forced, membership }: Pick<ReplicaState, 'forced' | 'membership'>,
  finals: readonly Final[],
): UpdateBody[] {
  const final = finals.find(({ origin }) => origin === membership.order)?.final;
  if (final === undefined) return [];
  return bodiesIn(forced.log.slice(Math.max(final, forced.log.base) + 1, forced.log.commit));
}
