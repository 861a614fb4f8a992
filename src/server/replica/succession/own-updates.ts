/** Collects the updates that only this replica has when its identity ends (rule D7). */

import { memberOf } from '../../../base/ids.js';
import { bodiesIn } from '../../../log/forced-log.js';
import type { Final } from '../../../log/membership.js';
import { keyOf, type LogRecord, type UpdateBody } from '../../../log/record.js';
import type { ReplicaEffect } from '../../../replica/interface/effects.js';
import { compactableUpdates } from '../../../replica/gossip/compaction.js';
import { lostForGood } from '../../../replica/gossip/counted.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { BacklogContents } from '../../../wire/backlog.js';
import type { IdentityEnd } from '../components.js';

/** Omits the branches, which no process dials. */
export const othersOf = (state: ReplicaState): IdentityEnd['others'] =>
  [...state.peers.values()]
    .filter(({ branch, address }) => branch === undefined && address !== '')
    .map(({ name, address }) => ({ name, address }));

type End = Pick<Extract<ReplicaEffect, { kind: 'end' }>, 'reason' | 'finals'>;

/** The updates that are not in memory. */
export interface Stored {
  /** An earlier identity's updates that this identity has not resubmitted. */
  readonly inherited: () => AsyncIterable<readonly LogRecord[]>;
  /** This identity's records from behind the damage in its journal (rule L3). */
  readonly salvaged: () => AsyncIterable<readonly LogRecord[]>;
  readonly backlog: () => AsyncIterable<BacklogContents>;
}

/** Describes the end of an identity, and what the next identity inherits. */
export async function identityEnd(
  state: ReplicaState,
  { reason, message, finals }: Extract<ReplicaEffect, { kind: 'end' }>,
  stored: Stored,
): Promise<IdentityEnd> {
  const parts: (readonly LogRecord[])[] = [];
  for await (const part of inheritance(state, { reason, finals }, stored)) parts.push(part);
  for await (const part of stored.salvaged()) parts.push(part);
  const lost = await lostForcedUpdates(state, finals, stored);
  const records = parts.flat();
  const unreadable = countUnreadable(state, records);
  return { reason, message, records, lost, unreadable, others: othersOf(state) };
}

/** Counts the records that a damaged journal has lost, and that neither a member nor the salvage has. */
function countUnreadable(state: ReplicaState, saved: readonly LogRecord[]): number {
  let count = 0;
  for (const { origin, from, to } of lostForGood(state)) {
    const seqs = saved.flatMap((record) => (record.origin === origin ? record.seq : []));
    count += to - from + 1 - new Set(seqs.filter((seq) => from <= seq && seq <= to)).size;
  }
  return count;
}

/** Yields the updates that the next identity has to resubmit, oldest first, in parts that fit into memory. */
export async function* inheritance(
  state: ReplicaState,
  { reason, finals }: End,
  { inherited, backlog }: Stored,
): AsyncGenerator<readonly LogRecord[]> {
  const { log, membership, self } = state;
  // Other replicas of a cut-off site may be retired too, and this log may hold the last copy of their records.
  const wasCutOff = reason === 'retired' || membership.isRetired(self.memberId);
  const counts = new Map(finals.map(({ origin, final }) => [origin, final]));
  const isWanted = ({ origin, seq }: LogRecord): boolean =>
    !log.contains(origin, seq) &&
    !membership.dropped.has(origin) &&
    (memberOf(origin) === self.memberId ? seq > (counts.get(origin) ?? 0) : wasCutOff);
  yield* inherited();
  for await (const { records } of backlog()) yield records.filter(isWanted);
  yield unsharedUpdates(state, finals, wasCutOff ? compactableUpdates(state) : undefined);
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
async function lostForcedUpdates(
  { forced, membership }: Pick<ReplicaState, 'forced' | 'membership'>,
  finals: readonly Final[],
  { backlog }: Stored,
): Promise<UpdateBody[]> {
  const final = finals.find(({ origin }) => origin === membership.order)?.final;
  if (final === undefined) return [];
  const { base, commit } = forced.log;
  const older: UpdateBody[][] = [];
  for await (const { entries } of backlog())
    older.push(bodiesIn(entries.filter(({ seq }) => final < seq && seq <= base)));
  return [...older.flat(), ...bodiesIn(forced.log.slice(Math.max(final, base) + 1, commit))];
}
