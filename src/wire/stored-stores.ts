/**
 * Carries the store table (rule A39) among the results of a snapshot, so that earlier releases still read snapshots and
 * backups. The table is a session without executed numbers, which no client can create. An empty session of the same id
 * follows. An earlier release keeps only that second session, and so never passes on an outdated table.
 */

import { digestOf } from '../base/digest.js';
import type { SessionId } from '../base/ids.js';
import type { KeptResults, KeptSession } from '../log/results-table.js';
import type { KeptStores } from '../log/store-table.js';
import { ZERO_STAMP } from '../timestamp/stamp.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { malformed } from './unpack.js';

const CARRIER = 'hearsay-stores-1' as SessionId;
const RECORDS_A_TEXT = 64;

interface Tables {
  readonly results: KeptResults;
  readonly stores?: KeptStores;
}

export function joinTables({ results, stores }: Tables): KeptResults {
  if (stores === undefined) return results;
  const { records, ...head } = stores;
  const texts = [JSON.stringify(head)];
  for (let at = 0; at < records.length; at += RECORDS_A_TEXT)
    texts.push(records.slice(at, at + RECORDS_A_TEXT).join('\n'));
  const digest = digestOf(CARRIER);
  const carried = texts.map(
    (value) => [1, digest, { kind: 'value', value }, VectorTimestamp.zero] as const,
  );
  return {
    latest: results.latest,
    sessions: [
      [CARRIER, ZERO_STAMP, [], carried],
      [CARRIER, ZERO_STAMP, [], []],
      ...results.sessions,
    ],
  };
}

const isCarrier = ([session, , executed]: KeptSession): boolean =>
  session === CARRIER && executed.length === 0;

export function splitTables({ latest, sessions }: KeptResults): Tables {
  const results = { latest, sessions: sessions.filter((session) => !isCarrier(session)) };
  const [, , , carried = []] = sessions.find(isCarrier) ?? [];
  const [head, ...texts] = carried.flatMap(([, , outcome]) =>
    outcome.kind === 'value' ? [outcome.value as string] : [],
  );
  if (head === undefined) return { results };
  try {
    const records = texts.flatMap((text) => text.split('\n'));
    return { results, stores: { ...(JSON.parse(head) as Omit<KeptStores, 'records'>), records } };
  } catch {
    throw malformed('a damaged table of stores');
  }
}
