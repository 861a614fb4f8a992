/**
 * The text forms of a session and of an update's key, which HTTP and the library share. A session is
 * `CLUSTER/STAMP/SLOT/TIMESTAMP`, and a second `/TIMESTAMP` for the alternative form (rule A7). Both texts are opaque
 * to programs, and valid at every front end.
 */

import { HearsayError } from '../../base/errors.js';
import { isSessionId, parseOrigin, type SessionId } from '../../base/ids.js';
import { indexOrEnd } from '../../base/text/index-or-end.js';
import { isRefilledFrom } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { learn, type Past } from '../../timestamp/past.js';
import { show } from '../../base/text/phrases.js';
import { laterStamp, PHYSICAL_MAX_MS, type Stamp, ZERO_STAMP } from '../../timestamp/stamp.js';
import { type FlatEntries, VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { UNKNOWN_CLUSTER } from '../../wire/messages/hello.js';

export interface Seen extends Past {
  /** The greatest stamp that the session was shown. */
  stamp: Stamp;
  /** Selects the front end's session that carries the requests, so that they keep going to the same replicas. */
  slot: number | null;
}

const FORM = /^([\w.?-]{1,64})\/([\d.]+)\/(\d{1,3})\/([^/]*)(?:\/([^/]*))?$/;

export const nothingSeen = (): Seen => ({
  prev: VectorTimestamp.zero,
  alternative: VectorTimestamp.zero,
  stamp: ZERO_STAMP,
  slot: null,
});

export function seenText(clusterId: string, { prev, alternative, stamp, slot }: Seen): string {
  const text = `${clusterId}/${stampText(stamp)}/${slot ?? 0}/${timestampText(prev)}`;
  return alternative === prev ? text : `${text}/${timestampText(alternative)}`;
}

/**
 * Parses a header. Several sessions, separated by commas, are merged. Throws HearsayError INVALID for text that no
 * front end of this cluster issued, and UNAVAILABLE while the cluster is unknown.
 */
export function readSeen(clusterId: string, texts: string): Seen {
  const seen = nothingSeen();
  for (const each of texts.includes(',') ? texts.split(',') : [texts]) {
    const text = each.trim();
    if (text === '') continue;
    const [, cluster = '', stamp = '', slot = '', first, second] = FORM.exec(text) ?? [];
    if (first === undefined) throw notGiven(text);
    if (clusterId === UNKNOWN_CLUSTER) {
      const message =
        'this front end has not reached a replica yet: retry with the same Hearsay-Timestamp';
      throw new HearsayError('UNAVAILABLE', message, { definite: true });
    }
    const isEarlier = cluster !== clusterId;
    if (isEarlier && !isRefilledFrom(clusterId, cluster)) {
      const message =
        `Hearsay-Timestamp belongs to cluster ${cluster}, but this front end serves ${clusterId}: leave it out to ` +
        'start a new session';
      throw new HearsayError('INVALID', message);
    }
    const prev = readTimestamp(first, text);
    // A branch moves to a refilled cluster with all its updates, but their records have new names there (rule L6).
    if (!isEarlier)
      learn(seen, prev, second === undefined ? undefined : readTimestamp(second, text));
    seen.stamp = laterStamp(seen.stamp, readStamp(stamp) ?? refuse(text));
    seen.slot ??= Number(slot);
  }
  if (Math.max(seen.prev.size, seen.alternative.size) > LIMITS.timestampEntries) {
    const message = `Hearsay-Timestamp has more than ${LIMITS.timestampEntries} entries`;
    throw new HearsayError('TOO_LARGE', message);
  }
  return seen;
}

const stampText = ({ physicalMs, logical }: Stamp): string => `${physicalMs}.${logical}`;

/** Returns null if the text is not a stamp. */
function readStamp(text: string): Stamp | null {
  const dot = indexOrEnd(text, '.');
  const physicalMs = wholeIn(text, 0, dot, PHYSICAL_MAX_MS);
  const logical = wholeIn(text, dot + 1, text.length, 2 ** 32 - 1);
  return physicalMs === null || logical === null ? null : { physicalMs, logical };
}

function timestampText(timestamp: VectorTimestamp): string {
  let text = '';
  for (let index = 0; index < timestamp.size; index++) {
    text += `${index === 0 ? '' : '+'}${timestamp.originAt(index)}:${timestamp.countAt(index)}`;
  }
  return text;
}

function readTimestamp(text: string, header: string): VectorTimestamp {
  const entries: FlatEntries = [];
  for (let start = 0, end = 0; end < text.length; start = end + 1) {
    end = indexOrEnd(text, '+', start);
    const colon = indexOrEnd(text, ':', start);
    const origin = parseOrigin(text.slice(start, colon));
    const count = wholeIn(text, colon + 1, end, Number.MAX_SAFE_INTEGER);
    if (origin === null || count === null) throw notGiven(header);
    entries.push(origin, count);
  }
  return VectorTimestamp.from(entries);
}

const ZERO = '0'.charCodeAt(0);

/** Reads digits without a leading zero. Returns null for any other text, and for a number above `most`. */
function wholeIn(text: string, start: number, end: number, most: number): number | null {
  if (start >= end || (text.charCodeAt(start) === ZERO && end > start + 1)) return null;
  let value = 0;
  for (let at = start; at < end; at++) {
    const digit = text.charCodeAt(at) - ZERO;
    value = 10 * value + digit;
    if (digit < 0 || digit > 9 || value > most) return null;
  }
  return value;
}

const refuse = (text: string): never => {
  throw notGiven(text);
};

const notGiven = (text: string): HearsayError =>
  new HearsayError(
    'INVALID',
    `Hearsay-Timestamp must be copied from the last response, not ${show(text)}`,
  );

/** An update's id with its stamp, on which two front ends could not agree afterwards (rule A6). */
export interface UpdateKey {
  readonly session: SessionId;
  readonly n: number;
  readonly stamp: Stamp;
}

export const keyText = ({ session, n, stamp }: UpdateKey): string =>
  `${session}.${n}.${stampText(stamp)}`;

/** Throws HearsayError INVALID for a key that no front end has given. */
export function readKey(text: string): UpdateKey {
  // The header's specification puts the key in double quotes.
  const key = text.replace(/^"(.*)"$/, '$1');
  const [, session = '', n = '', time = ''] = /^([^.]*)\.([1-9]\d{0,14})\.(.*)$/.exec(key) ?? [];
  const stamp = readStamp(time);
  if (isSessionId(session) && stamp !== null) {
    return { session, n: Number(n), stamp };
  }
  const message =
    `Idempotency-Key must come from GET /v1/key, not ${show(text)}: the key holds the write time, ` +
    'so that every front end builds the same update';
  throw new HearsayError('INVALID', message);
}
