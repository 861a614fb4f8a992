/**
 * The text of a forced update's recorded effect (docs/internals/protocol.md). It is the JSON of
 * `[result, statements, writes]`. Later releases replay old logs, so its meaning must never change.
 */

import { isBytes } from '../../base/any-realm.js';
import type { UpdateBody } from '../../log/record.js';
import type { ForcedResult } from '../../log/results-table.js';
import { formOfBody } from '../../log/update-form.js';
import type { SqlValue } from '../../platform/ports/database.js';

/** A parameter that JSON lacks is logged with its type. */
type LoggedParameter =
  | string
  | number
  | boolean
  | null
  | readonly ['bytes' | 'bigint' | 'number', string];

/** A statement that fails can keep some of its writes, as with `OR FAIL`. */
export type LoggedStatement = [sql: string, params: readonly LoggedParameter[], hasFailed?: true];

export type LoggedDecision = readonly [
  result: ForcedResult,
  statements: readonly LoggedStatement[],
  /** The writes to merged tables, in the format of a causal update. */
  writes: string | null,
];

export const encodeDecision = (...decision: LoggedDecision): string => JSON.stringify(decision);

/** Only the primary makes this text, and the members trust each other. */
export const decodeDecision = (text: string): LoggedDecision => JSON.parse(text) as LoggedDecision;

/** A refusal changes nothing. */
export const encodeRefusal = (message: string): string =>
  encodeDecision({ kind: 'refused', message }, [], null);

/** Returns the recorded writes to merged tables, of a causal or a forced update. */
export function mergedWritesOf(body: Pick<UpdateBody, 'writes' | 'decision'>): string | null {
  const form = formOfBody(body);
  if (form.kind === 'decision') return decodeDecision(form.decision)[2];
  return form.kind === 'writes' ? form.writes : null;
}

export function loggedParameter(value: SqlValue | boolean | bigint): LoggedParameter {
  if (typeof value === 'bigint') return ['bigint', String(value)];
  if (typeof value === 'number' && !Number.isFinite(value)) return ['number', String(value)];
  return isBytes(value) ? ['bytes', Buffer.from(value).toString('base64')] : value;
}

const READERS = {
  bytes: (text: string) => Uint8Array.from(Buffer.from(text, 'base64')),
  bigint: BigInt,
  number: Number,
};

export const parameterOf = (logged: LoggedParameter): SqlValue =>
  (typeof logged === 'object' && logged !== null
    ? READERS[logged[0]](logged[1])
    : logged) as SqlValue;
