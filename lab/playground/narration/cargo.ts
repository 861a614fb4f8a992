/** Names the records and entries that a message carries, and finds the rule that explains an entry. */

import type { ForcedEntry } from '../../../src/log/forced-log.js';
import { isAlias, numberOf, type TravellingRecord } from '../../../src/log/record.js';
import type { Fetched } from '../../../src/wire/messages.js';
import type { ReplicaName } from '../cast.js';
import { listOf, purposeOf, recordsText } from '../notation.js';
import type { Scene } from '../scene.js';
import type { Moment } from './clause.js';
import type { Topic } from './rules.js';

export function gossipText(scene: Scene, records: readonly TravellingRecord[]): string {
  const isBare = records.length > 0 && records.every(isAlias);
  return `${recordsText(scene, records)}${isBare ? ' (no body)' : ''}`;
}

export function updatesText(records: readonly TravellingRecord[]): string {
  const ids = records.map((record) => numberOf(isAlias(record) ? record.id : record.body));
  return `${ids.length === 1 ? 'update' : 'updates'} ${listOf(ids)}`;
}

export function entriesText(entries: readonly ForcedEntry[]): string {
  const [first, last] = [entries[0], entries.at(-1)];
  if (first === undefined || last === undefined) return 'no entry';
  return first === last
    ? `entry ${last.seq} (${purposeOf(last)})`
    : `entries ${first.seq} to ${last.seq}`;
}

export function fetchedText(scene: Scene, { records, entries }: Fetched): string {
  if (entries.length === 0) return recordsText(scene, records);
  return listOf([
    ...(records.length > 0 ? [recordsText(scene, records)] : []),
    entriesText(entries),
  ]);
}

const TOPICS = { update: 'sale', 'no-op': 'view', change: 'restart' } as const;

export const topicOfEntry = (entry: ForcedEntry | undefined): Topic =>
  entry === undefined ? 'entries' : TOPICS[entry.kind];

/** Returns the rule for an entry of the acting replica's own log. */
export function topicAt({ host, after }: Moment, seq: number): Topic {
  const entries = after.replicas[host as ReplicaName]?.order.entries;
  return topicOfEntry(entries?.find((entry) => entry.seq === seq));
}
