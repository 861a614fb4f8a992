/** What an administrator sees inside a replica, as plain data of a bounded size. `src/replica/inspection.ts` fills it in. */

import { LIMITS } from './limits.js';
import { shortened } from './text/phrases.js';
import { printable } from './text/printable.js';

/** A timestamp, with one count for each of the inspection's `origins`. */
export type Counts = readonly number[];

export interface Inspection extends Findings<Counts> {
  /** The columns of all timestamps. */
  readonly origins: readonly string[];
  readonly omittedOrigins: number;
}

export interface Findings<Timestamp> {
  readonly name: string;
  /** The records on this replica's disk. */
  readonly replicaTimestamp: Timestamp;
  /** The records that the state reflects. */
  readonly valueTimestamp: Timestamp;
  /** The timestamp table: what each peer has reported to hold. */
  readonly table: readonly { readonly name: string; readonly timestamp: Timestamp }[];
  /** Oldest first. */
  readonly requests: Excerpt<InspectedRequest<Timestamp>>;
  /** Records that arrived before their dependencies, and so are not in the log yet. */
  readonly early: Excerpt<InspectedRecord<Timestamp>>;
  /** The update log in memory, newest first. */
  readonly log: Excerpt<InspectedRecord<Timestamp>>;
}

export interface Excerpt<Item> {
  readonly total: number;
  readonly items: readonly Item[];
}

export interface InspectedRequest<Timestamp = Counts> {
  readonly kind: 'query' | 'check' | 'update' | 'forced update';
  readonly call: CallSummary;
  readonly prev: Timestamp;
  readonly obstacle: Obstacle;
}

export interface InspectedRecord<Timestamp = Counts> {
  readonly origin: string;
  readonly seq: number;
  /** Null while the body has not arrived. */
  readonly call: CallSummary | null;
  /** An earlier record in the log has the same body. */
  readonly isSecond: boolean;
  readonly prev: Timestamp;
  readonly status: 'waits' | 'executed' | 'discardable';
  /** What keeps the record from its next status. Null if it is discardable. */
  readonly obstacle: Obstacle | null;
}

export interface MissingRecords {
  readonly origin: string;
  readonly from: number;
  readonly to: number;
}

export type Obstacle =
  /** Each form of the dependencies lists its first missing ranges. Either form is enough (rule A7). */
  | { readonly kind: 'dependencies'; readonly forms: readonly (readonly MissingRecords[])[] }
  /** These peers have not reported the record, are ahead of the state, or must report once more (rule A13). */
  | { readonly kind: 'peers' | 'reports' | 'next-reports'; readonly names: readonly string[] }
  /** At a branch: the members' summary of all branches lacks the record (rule K5). */
  | { readonly kind: 'branches' }
  | { readonly kind: 'disk' | 'body' | 'backlog' | 'earlier-record' | 'forced-log' };

/** A view names so many missing ranges or peers. One more range shows that the list goes on. */
export const NAMED_OBSTACLES = 3;

/** Returns the obstacle of dependencies with these missing ranges, or `otherwise` if a form lacks nothing. */
export function lacking(
  forms: readonly (readonly MissingRecords[])[],
  otherwise: Exclude<Obstacle, { forms: unknown } | { names: unknown }>['kind'],
): Obstacle {
  if (forms.some((ranges) => ranges.length === 0)) return { kind: otherwise };
  return { kind: 'dependencies', forms: forms.map((each) => each.slice(0, NAMED_OBSTACLES + 1)) };
}

/** The first call of a request or record. Its texts are short, and hold no control characters. */
export interface CallSummary {
  /** `rate movieId=1 rating=4.5` */
  readonly text: string;
  readonly user: string;
  /** The number of further calls in the same group. */
  readonly more: number;
}

interface Call {
  readonly operation: string;
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
}

/** Listing the keys of a large argument takes milliseconds, and an open view asks for the same calls again. */
const texts = new WeakMap<Call, string>();

export function summarise(calls: readonly Call[]): CallSummary {
  const [first = { operation: '', args: {}, user: '' }] = calls;
  const text = texts.get(first) ?? textOf(first);
  texts.set(first, text);
  return { text, user: shown(first.user), more: Math.max(calls.length - 1, 0) };
}

function textOf({ operation, args }: Call): string {
  let text = '';
  for (const piece of piecesOfCall(operation, args)) {
    text += piece;
    if (text.length > LIMITS.inspectedLength) break;
  }
  return shown(text);
}

const shown = (text: string): string => printable(shortened(text, LIMITS.inspectedLength));

function* piecesOfCall(operation: string, args: Call['args']): Generator<string> {
  yield operation;
  for (const name in args) {
    yield ` ${name}=`;
    yield* piecesOfJson(args[name]);
  }
}

/** Yields a value as JSON piece by piece, so that a summary reads only the start of large arguments. */
function* piecesOfJson(value: unknown): Generator<string> {
  if (typeof value === 'string') yield JSON.stringify(value.slice(0, LIMITS.inspectedLength));
  else if (typeof value !== 'object' || value === null) yield String(value);
  else {
    const isList = Array.isArray(value);
    let separator = '';
    yield isList ? '[' : '{';
    for (const key of isList ? value.keys() : Object.keys(value)) {
      yield isList ? separator : `${separator}${JSON.stringify(key)}:`;
      yield* piecesOfJson(Reflect.get(value, key));
      separator = ',';
    }
    yield isList ? ']' : '}';
  }
}

/** Returns the first items of a queue, without reading the others. */
export function firstOf<Item>(queue: Iterable<Item>): Item[] {
  const items: Item[] = [];
  for (const item of queue) if (items.push(item) === LIMITS.inspectedRows) break;
  return items;
}
