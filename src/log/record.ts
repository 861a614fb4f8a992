/**
 * The records of an update log. An update has two records if two replicas accepted it (Ladin et al., section 2.4).
 * Both records share one body.
 */

import { bytesOf } from '../base/bytes.js';
import type { Origin, SessionId } from '../base/ids.js';
import type { Stamp } from '../timestamp/stamp.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';

/** Names an update: the session, its n-th update, and which body (rule A6). */
export interface UpdateId {
  readonly session: SessionId;
  readonly n: number;
  readonly digest: string;
}

/** An update as the client sent it: the same in every record and every retry. */
export interface UpdateBody extends UpdateId {
  readonly stamp: Stamp;
  readonly operation: string;
  /** The accepting replica has checked these against the service's schema. */
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
}

export interface LogRecord {
  /** The start of the replica that made this record, and its count there: 1, 2, 3 … */
  readonly origin: Origin;
  readonly seq: number;
  /** The update executes once the state covers `prev`. */
  readonly prev: VectorTimestamp;
  readonly body: UpdateBody;
}

/** A second record of an update whose body the receiver is known to have (rule A4). */
export interface AliasRecord {
  readonly origin: Origin;
  readonly seq: number;
  readonly prev: VectorTimestamp;
  readonly id: UpdateId;
}

/** A record as it travels: with its body, or as an alias. */
export type TravellingRecord = LogRecord | AliasRecord;

export const isAlias = (record: TravellingRecord): record is AliasRecord => 'id' in record;

/** Estimates the memory of a record's arguments. Bounds on the number of records cover the rest. */
export const bytesOfRecord = (record: TravellingRecord): number =>
  isAlias(record) ? 0 : bytesOf(record.body.args);

export const idOf = (record: TravellingRecord): UpdateId =>
  isAlias(record) ? record.id : record.body;

/** The timestamp of the update by this record: `prev` with the record's own entry (rule A2.4). */
export const timestampOf = (record: LogRecord): VectorTimestamp =>
  record.prev.with(record.origin, record.seq);

/** Two bodies under one id are two updates: the digest belongs to the key. */
export const keyOf = (id: UpdateId): string => `${id.session}:${id.n}:${id.digest}`;

/** Identifies an update by session and number alone, whatever its body. */
export const numberOf = ({ session, n }: Pick<UpdateId, 'session' | 'n'>): string =>
  `${session}:${n}`;
