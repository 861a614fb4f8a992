/** The model solution of the exercise in examples/own-replica.ts. */

import type { LogRecord, Timestamp } from '../../examples/own-replica.js';

const REPLICAS = ['rm-1', 'rm-2', 'rm-3'] as const;

const covers = (a: Timestamp, b: Timestamp): boolean =>
  REPLICAS.every((name) => a[name] >= b[name]);

/** Whether a timestamp counts this record. */
const includes = (timestamp: Timestamp, { origin, seq }: LogRecord): boolean =>
  seq <= timestamp[origin];

export function merge(a: Timestamp, b: Timestamp): Timestamp {
  const merged = { ...a };
  for (const name of REPLICAS) merged[name] = Math.max(a[name], b[name]);
  return merged;
}

export function isStable(record: LogRecord, valueTS: Timestamp): boolean {
  return covers(valueTS, record.prev);
}

export function chooseGossip(log: readonly LogRecord[], peerTS: Timestamp): readonly LogRecord[] {
  return log.filter((record) => !includes(peerTS, record));
}

export function mayDiscard(record: LogRecord, table: readonly Timestamp[]): boolean {
  return table.every((peerTS) => includes(peerTS, record));
}
