// A replica with four functions left open. Copy this file, write the functions, and run `hearsay grade FILE`.
// docs/course/own-replica.md explains the exercise, and the replica that calls these functions.
//
// Every argument is frozen, so return new values. You may add helpers to this file, but no imports.

export const REPLICAS = ['rm-1', 'rm-2', 'rm-3'] as const;
export type Replica = (typeof REPLICAS)[number];

/** Counts the records of each replica: `{ 'rm-1': 2, 'rm-2': 0, 'rm-3': 1 }`. Every entry is present. */
export type Timestamp = Readonly<Record<Replica, number>>;

/** An update in a replica's log. The first record that rm-2 creates has the origin `rm-2` and the `seq` 1. */
export interface LogRecord {
  readonly origin: Replica;
  readonly seq: number;
  /** What the client had seen when it sent the update. */
  readonly prev: Timestamp;
  /** The word that the update writes. Two records with the same word are one update. */
  readonly word: string;
}

/** Returns the least timestamp that covers both `a` and `b`. */
export function merge(a: Timestamp, b: Timestamp): Timestamp {
  return todo(a, b);
}

/** Whether a replica whose state reflects `valueTS` may execute this record now. It has not executed the record yet. */
export function isStable(record: LogRecord, valueTS: Timestamp): boolean {
  return todo(record, valueTS);
}

/** Returns the records of the log that a gossip message to a peer carries. `peerTS` is that peer's latest report. */
export function chooseGossip(log: readonly LogRecord[], peerTS: Timestamp): readonly LogRecord[] {
  return todo(log, peerTS);
}

/** Whether a replica may remove an executed record from its log. `table` has the latest report of each of its two peers. */
export function mayDiscard(record: LogRecord, table: readonly Timestamp[]): boolean {
  return todo(record, table);
}

function todo(..._given: unknown[]): never {
  throw new Error('this function is not written yet');
}
