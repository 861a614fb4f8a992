/**
 * What a session over HTTP has seen, as the text that it gets with each answer and sends with its next request:
 * `CLUSTER/STAMP/LANE/TIMESTAMP`, and `/TIMESTAMP` once more for the other form of the same past (rule A7). Nobody
 * but front ends need read it, and any front end takes what another one gave.
 */

import { HearsayError } from '../../base/errors.js';
import { isOrigin, type Origin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { show } from '../../service/messages.js';
import { learn, type Past } from '../../frontend/past.js';
import { laterStamp, PHYSICAL_MAX_MS, type Stamp, ZERO_STAMP } from '../../timestamp/stamp.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import { UNKNOWN_CLUSTER } from '../../wire/hello-messages.js';

export interface Seen extends Past {
  /** The greatest stamp that the session was shown. */
  stamp: Stamp;
  /** Which of the front end's sessions carries its requests: its replicas stay the same (update-numbers.ts). */
  lane: number | null;
}

const FORM = /^([\w.?-]{1,64})\/([\d.]+)\/(\d{1,3})\/([^/]*)(?:\/([^/]*))?$/;

const WHOLE = /^(?:0|[1-9]\d{0,15})$/;

export const nothingSeen = (): Seen => ({
  prev: VectorTimestamp.zero,
  alternative: VectorTimestamp.zero,
  stamp: ZERO_STAMP,
  lane: null,
});

export function seenText(clusterId: string, { prev, alternative, stamp, lane }: Seen): string {
  const forms = alternative === prev ? [prev] : [prev, alternative];
  return [clusterId, stampText(stamp), lane ?? 0, ...forms.map(timestampText)].join('/');
}

/**
 * Reads the texts of one session, or of several whose pasts are to count together, separated by commas. Throws
 * HearsayError INVALID for what no front end of this cluster has given, and UNAVAILABLE while the cluster is unknown.
 */
export function readSeen(clusterId: string, texts: string): Seen {
  const seen = nothingSeen();
  for (const text of texts.split(',').map((each) => each.trim())) {
    if (text === '') continue;
    const [, cluster = '', stamp = '', lane = '', first, second] = FORM.exec(text) ?? [];
    if (first === undefined) throw notGiven(text);
    // Older front ends return this empty timestamp before they know their cluster.
    if (cluster === UNKNOWN_CLUSTER && first === '') continue;
    if (clusterId === UNKNOWN_CLUSTER) {
      const message =
        'this front end has not reached a replica yet: retry with the same Hearsay-Timestamp';
      throw new HearsayError('UNAVAILABLE', message, { definite: true });
    }
    if (cluster !== clusterId) {
      const message =
        `Hearsay-Timestamp is of cluster ${cluster}, and ${clusterId} is served here: leave it out to ` +
        'begin anew, without what was in the other one';
      throw new HearsayError('INVALID', message);
    }
    const prev = readTimestamp(first, text);
    learn(seen, prev, second === undefined ? undefined : readTimestamp(second, text));
    seen.stamp = laterStamp(seen.stamp, readStamp(stamp) ?? refuse(text));
    seen.lane ??= Number(lane);
  }
  if (Math.max(seen.prev.size, seen.alternative.size) > LIMITS.timestampEntries) {
    const message = `Hearsay-Timestamp has more than ${LIMITS.timestampEntries} entries`;
    throw new HearsayError('TOO_LARGE', message);
  }
  return seen;
}

export const stampText = ({ physicalMs, logical }: Stamp): string => `${physicalMs}.${logical}`;

/** Null where it is none. */
export function readStamp(text: string): Stamp | null {
  const [physical = '', logical = '', ...rest] = text.split('.');
  if (!WHOLE.test(physical) || !WHOLE.test(logical) || rest.length > 0) return null;
  const stamp = { physicalMs: Number(physical), logical: Number(logical) };
  return stamp.physicalMs <= PHYSICAL_MAX_MS && stamp.logical < 2 ** 32 ? stamp : null;
}

const timestampText = (timestamp: VectorTimestamp): string =>
  [...timestamp.entries()].map(([origin, count]) => `${origin}:${count}`).join('+');

function readTimestamp(text: string, whole: string): VectorTimestamp {
  const entries = text === '' ? [] : text.split('+');
  return VectorTimestamp.of(
    entries.map((entry): [Origin, number] => {
      const [origin = '', count = '', ...rest] = entry.split(':');
      const isEntry = isOrigin(origin) && WHOLE.test(count) && rest.length === 0;
      if (!isEntry || !Number.isSafeInteger(Number(count))) throw notGiven(whole);
      return [origin, Number(count)];
    }),
  );
}

const refuse = (text: string): never => {
  throw notGiven(text);
};

const notGiven = (text: string): HearsayError =>
  new HearsayError(
    'INVALID',
    `Hearsay-Timestamp must be what the last answer had under that name, not ${show(text)}`,
  );
