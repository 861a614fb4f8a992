/**
 * The text of a forced update's recorded effect (src/wire/DESIGN.md). It is the JSON of
 * `[result, statements, writes]`. Later releases replay old logs, so its meaning must never change.
 */

import { isBytes } from '../../base/any-realm.js';
import type { Reason } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import type { Stamp } from '../../timestamp/stamp.js';
import type { UpdateBody } from '../../log/record.js';
import type { ForcedResult } from '../../log/results-table.js';
import { formOfBody } from '../../log/update-form.js';
import type { SqlValue } from '../../platform/ports/database.js';

/** A parameter that JSON lacks is logged with its type. */
type LoggedParameter =
  string | number | boolean | null | readonly ['bytes' | 'bigint' | 'number', string];

/** A statement that fails can keep some of its writes, as with `OR FAIL`. */
export type LoggedStatement = [sql: string, params: readonly LoggedParameter[], hasFailed?: true];

export type LoggedDecision = readonly [
  result: ForcedResult,
  statements: readonly LoggedStatement[],
  /** The writes to merged tables, in the format of a causal update. */
  writes: string | null,
  /** Those writes directly follow all updates with this stamp, whatever the update's own stamp is (rule N10). */
  after?: Stamp | undefined,
];

/** Release 0.6.0 fails on this in place of the statements. It would ignore a further element, and write other rows. */
interface Extended {
  /** A number stands for the text of the statement with that index. */
  readonly statements: readonly (readonly [sql: string | number, ...rest: unknown[]])[];
  readonly after?: Stamp | undefined;
}

/** A shorter decision would not repay its second encoding. */
const SHARING_LENGTH = 4096;

/** Returns a decision that holds each distinct SQL text once. */
export function withSharedTexts(text: string): string {
  if (text.length < SHARING_LENGTH) return text;
  const [result, all, writes, after] = decodeDecision(text);
  const first = new Map<string, number>();
  const statements = all.map(([sql, ...rest], at) => {
    const earlier = first.get(sql);
    if (earlier === undefined) first.set(sql, at);
    return [earlier ?? sql, ...rest] as const;
  });
  return first.size === all.length
    ? text
    : JSON.stringify([result, { statements, after } satisfies Extended, writes]);
}

export function encodeDecision(...[result, statements, writes, after]: LoggedDecision): string {
  return JSON.stringify([result, after ? { statements, after } : statements, writes]);
}

/** The queue and the engine look at each decision in turn. */
let lastDecoded: { readonly text: string; readonly decision: LoggedDecision } | undefined;

export function decodeDecision(text: string): LoggedDecision {
  if (lastDecoded?.text !== text) lastDecoded = { text, decision: parseDecision(text) };
  return lastDecoded.decision;
}

/** Only the primary makes this text, and the members trust each other. */
function parseDecision(text: string): LoggedDecision {
  const [result, sql, writes] = JSON.parse(text) as [
    ForcedResult,
    Extended | LoggedStatement[],
    string | null,
  ];
  if (Array.isArray(sql)) return [result, sql, writes];
  const statements = sql.statements.map(([each, ...rest]) => [
    typeof each === 'number' ? sql.statements[each]?.[0] : each,
    ...rest,
  ]);
  return [result, statements as LoggedStatement[], writes, sql.after];
}

/** A refusal changes nothing. */
export const encodeRefusal = ({ message, issues }: Pick<Reason, 'message' | 'issues'>): string =>
  encodeDecision({ kind: 'refused', message, ...(issues && { issues }) }, [], null);

/** Sorts after every session. */
const LAST_SESSION = '~' as SessionId;

/** Returns a body whose stamp, session and digest give the write time of its decision. */
export const writerOf = <Body extends Pick<UpdateBody, 'stamp' | 'session' | 'digest'>>(
  body: Body,
  after: Stamp | undefined,
): Body =>
  after ? Object.assign({}, body, { stamp: after, session: LAST_SESSION, digest: '' }) : body;

/** Returns the recorded writes to merged tables, of a causal or a forced update. */
export function mergedWritesOf(body: Pick<UpdateBody, 'writes' | 'decision'>): string | null {
  const form = formOfBody(body);
  if (form.kind === 'decision') return decodeDecision(form.decision)[2];
  return form.kind === 'writes' ? form.writes : null;
}

export function loggedParameter(value: SqlValue | boolean | bigint): LoggedParameter {
  // The trial binds U+FFFD for half a character, but a replay binds what the log has.
  if (typeof value === 'string') return value.toWellFormed();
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
