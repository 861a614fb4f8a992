/**
 * The records of an update log. An update has two records if two replicas accepted it (Ladin et al., section 2.4).
 * Both records share one body. Updates that reach a front end together share their records (rule A22).
 */

import { assert } from '../base/assert.js';
import { bytesOf } from '../base/bytes.js';
import { digestOf } from '../base/digest.js';
import type { Origin, SessionId } from '../base/ids.js';
import type { Stamp } from '../timestamp/stamp.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';

/** Names an update: the session, its n-th update, and which body (rule A6). */
export interface UpdateId {
  readonly session: SessionId;
  readonly n: number;
  readonly digest: string;
}

/** An update as a front end has made it from a client's call. A retry through the same build makes the same body. */
export interface UpdateBody extends UpdateId {
  readonly stamp: Stamp;
  readonly operation: string;
  /** The service's schema has parsed these. */
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
  /** The digest of the call as it was sent, if the schema has changed its arguments. It identifies a retry (rule A6). */
  readonly sent?: string | undefined;
  /** What a causal `apply` has written, in the engine's format (rule N2). The digest covers it. */
  readonly writes?: string | undefined;
  /** What a forced `apply` has written and returned at the primary (rule N6). The digest does not cover it. */
  readonly decision?: string | undefined;
  /** Only on a forced update's way to the primary. No log stores it. */
  readonly trial?: TrialTerms | undefined;
}

/**
 * If recorded writes have two lines, the first is their shape: methods and names, but no user's value. So a group or a
 * link may send a shape once, without revealing how similar two users' values are.
 */
export const END_OF_SHAPE = '\n';

/** What a front end asks of the primary's trial. */
export interface TrialTerms {
  /** The time of the call (rule N8). Absent for an update that was queued without it. */
  readonly calledAtMs?: number | undefined;
  /** The update's dependencies include a quorum read, so `apply` may read causal tables, and a missing row refuses it (rules N9, N10). */
  readonly isAfterRead?: boolean | undefined;
  /** The `codeDigest` of the front end that has parsed the arguments, if its schema runs code (rule N16). */
  readonly parsedBy?: string | undefined;
  /** The caller's own arguments, unless they equal the body's. The first replica adds this (rule N16). */
  readonly sent?: { readonly args?: UpdateBody['args'] | undefined } | undefined;
  /** What the front end's build makes of omitted arguments (rule N16). */
  readonly defaults?: FrontendDefaults | undefined;
  /** The caller's declared claims as JSON, for the primary's own rule (rule N16). */
  readonly claims?: string | undefined;
}

/** Shows another build which defaults the front end has filled in, and which of those it has converted. */
export interface FrontendDefaults {
  /** The front end's parse, unless the body has it. */
  readonly parsed?: UpdateBody['args'] | undefined;
  /** Its parse of the call with those defaults as given values, unless that equals the first parse. */
  readonly reparsed?: UpdateBody['args'] | undefined;
}

/** Whether two bodies belong to one call, although two builds may have made them. */
export function isSameCall(
  one: UpdateBody,
  other: UpdateBody,
  callDigestOf = (body: UpdateBody): string => body.digest,
): boolean {
  const [first, second] = [callDigestOf(one), callDigestOf(other)];
  return first === second || (one.sent ?? first) === (other.sent ?? second);
}

/** Estimates the memory of an update's arguments and writes. */
export const bytesOfUpdate = ({ args, writes, decision }: UpdateBody): number =>
  bytesOf(args) + (writes === undefined ? 0 : bytesOf(writes)) + (decision?.length ?? 0);

/** Several updates as the body of one record. Its id has the first update's number, and a digest of all ids. */
export interface UpdateGroup extends UpdateId {
  /** In the order of execution. */
  readonly updates: readonly UpdateBody[];
  /** The estimated memory of all arguments and writes. */
  readonly bytes: number;
}

export type RecordBody = UpdateBody | UpdateGroup;

export const isGroup = (body: RecordBody): body is UpdateGroup => 'updates' in body;

export const updatesIn = (body: RecordBody): readonly UpdateBody[] =>
  isGroup(body) ? body.updates : [body];

/** Makes the body of a record from one or more updates. A lone update is its own body, which every version reads. */
export function bodyOfAll(updates: readonly UpdateBody[]): RecordBody {
  const [first] = updates;
  assert(first !== undefined, 'a record needs an update');
  if (updates.length === 1) return first;
  let ids = '';
  let bytes = 0;
  for (const update of updates) {
    // An update's digest covers its session.
    ids += `${update.n}:${update.digest} `;
    bytes += bytesOfUpdate(update);
  }
  return { session: first.session, n: first.n, digest: digestOf(ids), updates, bytes };
}

export const bytesOfBody = (body: RecordBody): number =>
  isGroup(body) ? body.bytes : bytesOfUpdate(body);

/** The physical part of the earliest stamp in a body. */
export const oldestStampMs = (body: RecordBody): number =>
  Math.min(...updatesIn(body).map(({ stamp }) => stamp.physicalMs));

export interface LogRecord {
  /** The start of the replica that made this record, and its count there: 1, 2, 3 … */
  readonly origin: Origin;
  readonly seq: number;
  /** The body executes once the state covers `prev`. */
  readonly prev: VectorTimestamp;
  readonly body: RecordBody;
}

/** A second record of a body that the receiver is known to have (rule A4). */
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
  isAlias(record) ? 0 : bytesOfBody(record.body);

export const idOf = (record: TravellingRecord): UpdateId =>
  isAlias(record) ? record.id : record.body;

/** The timestamp of the record's updates: `prev` with the record's own entry (rule A2.4). */
export const timestampOf = (record: LogRecord): VectorTimestamp =>
  record.prev.with(record.origin, record.seq);

/** Two bodies under one id are two updates: the digest belongs to the key. */
export const keyOf = (id: UpdateId): string => `${id.session}:${id.n}:${id.digest}`;

/** Identifies an update by session and number alone, whatever its body. */
export const numberOf = ({ session, n }: Pick<UpdateId, 'session' | 'n'>): string =>
  `${session}:${n}`;
