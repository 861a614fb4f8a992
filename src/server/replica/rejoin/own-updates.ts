/** Collects the updates that only this replica has when its identity ends (rule D7). */

import { FatalError } from '../../../base/errors.js';
import { memberOf } from '../../../base/ids.js';
import { bodiesIn } from '../../../log/forced-log.js';
import type { Final } from '../../../log/membership.js';
import { keyOf, type LogRecord, type UpdateBody } from '../../../log/record.js';
import type { MetadataEntry } from '../../../platform/ports/replica-storage.js';
import type { ReplicaEffect } from '../../../replica/interface/effects.js';
import { compactableUpdates, lostForGood } from '../../../replica/questions.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { BacklogContents } from '../../../wire/backlog.js';
import { unreadableBacklog } from '../backlog/backlog.js';
import type { IdentityEnd, ReplicaContext } from '../components.js';
import { type LossNote, withLosses } from './loss-note.js';
import { entriesOf, type Parts, RESUBMIT } from './stored-updates.js';
import { metadataEntry } from '../metadata.js';

/** Omits the branches, which no process dials. */
export const othersOf = (state: ReplicaState): IdentityEnd['others'] =>
  [...state.peers.values()]
    .filter(({ branch, address }) => branch === undefined && address !== '')
    .map(({ name, address }) => ({ name, address }));

type End = Pick<Extract<ReplicaEffect, { kind: 'end' }>, 'reason' | 'finals'>;

/** What an identity has on its disk. */
export interface Stored {
  /** An earlier identity's updates that this identity has not resubmitted. */
  readonly inherited: () => Parts;
  /** This identity's records from behind the damage in its journal (rule L3). */
  readonly salvaged: () => Parts;
  readonly backlog: () => AsyncIterable<BacklogContents>;
}

/**
 * Yields the first metadata of the next identity: the list to resubmit, and the note of losses. It reads the old journal
 * only while the next identity is stored, and then closes that journal. So it can run once.
 */
export async function* inheritedMetadata(
  { state, scheduler, journal }: ReplicaContext,
  end: End,
  stored: Stored,
  earlierNote: LossNote | null,
): AsyncGenerator<MetadataEntry> {
  // A damaged journal has lost these records, and no member has them. The salvage may have some.
  const missing = lostForGood(state);
  const found = new Set<string>();
  async function* parts(): Parts {
    for (const source of [inheritance(state, end, stored), stored.salvaged()]) {
      for await (const part of source) {
        for (const { origin, seq } of part)
          if (missing.some((each) => each.origin === origin && each.from <= seq && seq <= each.to))
            found.add(`${origin}:${seq}`);
        yield part;
      }
    }
  }
  try {
    yield* entriesOf(RESUBMIT, parts());
  } catch (cause) {
    throw cause instanceof FatalError ? cause : unreadableBacklog(cause);
  }
  await journal.close();
  const lost = missing.reduce((sum, { from, to }) => sum + to - from + 1, 0) - found.size;
  const atMs = Math.floor(scheduler.wallMs());
  yield metadataEntry('last-return', withLosses(earlierNote, { atMs, lost, historyFromMs: null }));
}

/** Yields the updates that the next identity has to resubmit, oldest first, in parts that fit into memory. */
export async function* inheritance(
  state: ReplicaState,
  { reason, finals }: End,
  { inherited, backlog }: Stored,
): Parts {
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
export async function lostForcedUpdates(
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
