/** The replicas of the exercise, and the course's notation for their timestamps and records. */

import type { LogRecord, Replica, Timestamp } from '../../examples/own-replica.js';

export const NAMES: readonly Replica[] = ['rm-1', 'rm-2', 'rm-3'];
export const ZERO: Timestamp = { 'rm-1': 0, 'rm-2': 0, 'rm-3': 0 };

export function describeTimestamp(timestamp: Timestamp): string {
  const entries = NAMES.filter((name) => timestamp[name] !== 0);
  return `[${entries.map((name) => `${name}:${timestamp[name]}`).join(' ')}]`;
}

export const describeRecord = ({ origin, seq, word }: LogRecord): string =>
  `${origin}:${seq} (${word})`;

export const describeRecords = (records: readonly LogRecord[]): string =>
  records.length === 0 ? 'no record' : records.map(describeRecord).join(', ');
