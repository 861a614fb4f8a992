/** Reads an HTTP request: its options, its user and its arguments. The transport has already checked the token. */

import { HearsayError } from '../../base/errors.js';
import { indexOrEnd } from '../../base/text/index-or-end.js';
import { LIMITS } from '../../base/limits.js';
import type { HttpRequest } from '../../platform/ports/transport.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { readJson } from '../../platform/runtime/read-json.js';
import { checkArguments } from '../../wire/arguments.js';
import type { Arguments, Consistency } from '../../wire/messages.js';

/** The options of the library's client, under the same names. */
export interface HttpOptions {
  readonly user: string;
  readonly consistency: Consistency;
  readonly timeoutMs: number;
  readonly minCopies: number;
  readonly minZones: number;
  readonly copies: number;
  /** The arguments as JSON, for requests without a body. */
  readonly args: string;
  /** Replaces the header `Last-Event-ID`, which a new EventSource cannot set. */
  readonly lastEventId: string;
  /** A cursor of the change feed. */
  readonly after: string | null;
  readonly follow: boolean;
  /** Adds an update's id to its answer. */
  readonly withId: boolean;
  /** Opens one file without a token. */
  readonly ticket: string | null;
  /** The lifetime of a file's URL. */
  readonly validMs: number | null;
}

const UTF8 = new TextDecoder('utf-8', { fatal: true });

const LEVELS: readonly string[] = ['auto', 'causal', 'fresh'] satisfies Consistency[];

/** Reads `user=42&consistency=fresh`. Throws HearsayError INVALID. */
export function readOptions(query: string, allowed: readonly (keyof HttpOptions)[]): HttpOptions {
  // Only a query has a read level.
  const mostMs = allowed.includes('consistency') ? LIMITS.queryTimeoutMs : LIMITS.timeoutMs;
  const given = givenIn(query, allowed);
  const user = given.user ?? '';
  const consistency = given.consistency ?? 'auto';
  if (user.length > LIMITS.stringLength) {
    throw new HearsayError('TOO_LARGE', `user is longer than ${LIMITS.stringLength} characters`);
  }
  if (!LEVELS.includes(consistency)) {
    const message = `consistency must be auto, causal or fresh, not ${show(consistency)}`;
    throw new HearsayError('INVALID', message);
  }
  return {
    user,
    consistency: consistency as Consistency,
    timeoutMs: whole('timeoutMs', given.timeoutMs, mostMs) ?? 10_000,
    minCopies: whole('minCopies', given.minCopies, 2) ?? 1,
    minZones: whole('minZones', given.minZones, 2) ?? 1,
    copies: whole('copies', given.copies, 2) ?? 2,
    args: given.args ?? '',
    lastEventId: given.lastEventId ?? '',
    after: given.after ?? null,
    follow: isTrue('follow', given.follow),
    withId: isTrue('withId', given.withId),
    ticket: given.ticket ?? null,
    validMs: whole('validMs', given.validMs, LIMITS.fileUrlMs),
  };
}

type GivenOptions = Partial<Record<keyof HttpOptions, string>>;

function givenIn(query: string, allowed: readonly (keyof HttpOptions)[]): GivenOptions {
  const given: GivenOptions = {};
  for (let start = 0, end = 0; start < query.length; start = end + 1) {
    end = indexOrEnd(query, '&', start);
    const pair = query.slice(start, end);
    if (pair === '') continue;
    const written = pair.slice(0, indexOrEnd(pair, '='));
    const name = allowed.find((each) => each === written);
    if (name === undefined) {
      const message = `there is no option ${show(written)} here; ${alternatives(written, allowed)}`;
      const where = allowed.includes('args') ? 'args, as args={"key":"value"}' : 'the body';
      throw new HearsayError('INVALID', `${message}; arguments are JSON in ${where}`);
    }
    if (name in given) throw new HearsayError('INVALID', `${name} is given twice`);
    given[name] = decoded(name, pair.slice(name.length + 1));
  }
  return given;
}

function decoded(name: string, text: string): string {
  if (!/[%+]/.test(text)) return text;
  try {
    return decodeURIComponent(text.replaceAll('+', ' '));
  } catch {
    const message = `${name} must be UTF-8 in percent-encoding (% is %25), not ${show(text)}`;
    throw new HearsayError('INVALID', message);
  }
}

function isTrue(name: string, text = 'false'): boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  throw new HearsayError('INVALID', `${name} must be true or false, not ${show(text)}`);
}

function whole(name: string, text: string | undefined, most: number): number | null {
  if (text === undefined) return null;
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= 1 && value <= most) return value;
  const message = `${name} must be a whole number from 1 to ${most}, not ${show(text)}`;
  throw new HearsayError('INVALID', message);
}

/** Reads the arguments in a body. Null stands for an oversized body. Throws HearsayError INVALID or TOO_LARGE. */
export function readArguments(bytes: Uint8Array | null): Arguments {
  if (bytes === null) {
    const message = `the body is larger than the ${LIMITS.httpBodyBytes} bytes that are allowed`;
    throw new HearsayError('TOO_LARGE', message);
  }
  try {
    return argumentsIn(UTF8.decode(bytes));
  } catch (error) {
    if (error instanceof HearsayError) throw error;
    throw new HearsayError('INVALID', 'the body must be JSON in UTF-8');
  }
}

/** Parses arguments. Refuses any value that would be rounded or dropped. */
export function argumentsIn(text: string): Arguments {
  if (text.trim() === '') return {};
  const reading = readJson(text);
  if (reading.kind === 'mistake') {
    throw new HearsayError('INVALID', `the JSON of the arguments ${reading.problem}`);
  }
  if (reading.kind === 'text') {
    const message = `the arguments must be an object in JSON, as {"key": "value"}, not ${show(text)}`;
    throw new HearsayError('INVALID', message);
  }
  checkArguments(reading.value);
  return reading.value;
}

/**
 * Returns the user that the request names, or else the token's user. Throws HearsayError UNAUTHORIZED if the
 * transport objects. Call this before reading the body.
 */
export function userOf(
  { objection, objectionCode = 'UNAUTHORIZED', visitor = null }: HttpRequest,
  named: string,
): string {
  if (objection !== null) throw new HearsayError(objectionCode, objection, { definite: true });
  return named === '' && visitor !== null ? visitor.user : named;
}

/** Settles like `work`, or rejects with UNAUTHORIZED as soon as the request's token ends. */
export function whileAuthorized<Result>(
  { signal }: HttpRequest,
  work: Promise<Result>,
  { mayWrite }: { readonly mayWrite: boolean },
): Promise<Result> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => {
      const reason: unknown = signal.reason;
      if (!(reason instanceof HearsayError)) return;
      reject(new HearsayError(reason.code, reason.message, { definite: !mayWrite }));
    });
    work.then(resolve, reject);
  });
}

/** Throws if the request's token has ended. */
export function expectAuthorized({ signal }: HttpRequest): void {
  if (signal.reason instanceof HearsayError) throw signal.reason;
}

/** Throws if the token ended, or the client left, while the request was being read. */
export function expectOpen(request: HttpRequest): void {
  if (!request.signal.aborted) return;
  expectAuthorized(request);
  throw new HearsayError('UNAVAILABLE', 'the client closed the connection', { definite: true });
}
