/**
 * Carries the tables of stores (rule A39) and views (L6) among the results of a snapshot, so that earlier releases still read
 * snapshots and backups. Each table is a session without executed numbers, which no client can create. An empty session of
 * the same id follows. An earlier release keeps only that second session, and so never passes on an outdated table.
 */

import { digestOf } from '../base/digest.js';
import type { SessionId } from '../base/ids.js';
import type { KeptResults, KeptSession } from '../log/results-table.js';
import type { KeptStores } from '../log/store-table.js';
import type { KeptView } from '../log/view-table.js';
import { ZERO_STAMP } from '../timestamp/stamp.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { malformed } from './unpack.js';

const STORES = 'hearsay-stores-1' as SessionId;
const VIEWS = 'hearsay-views-1' as SessionId;
const RECORDS_A_TEXT = 64;

interface Tables {
  readonly results: KeptResults;
  readonly stores?: KeptStores;
  readonly views?: readonly KeptView[];
}

export function joinTables({ results, stores, views = [] }: Tables): KeptResults {
  const sessions = [
    ...(stores === undefined ? [] : carriersOf(STORES, textsOfStores(stores))),
    ...(views.length === 0 ? [] : carriersOf(VIEWS, [JSON.stringify(views)])),
    ...results.sessions,
  ];
  return { latest: results.latest, sessions };
}

function textsOfStores({ records, ...head }: KeptStores): string[] {
  const texts = [JSON.stringify(head)];
  for (let at = 0; at < records.length; at += RECORDS_A_TEXT)
    texts.push(records.slice(at, at + RECORDS_A_TEXT).join('\n'));
  return texts;
}

function carriersOf(id: SessionId, texts: readonly string[]): KeptSession[] {
  const digest = digestOf(id);
  const carried = texts.map(
    (value) => [1, digest, { kind: 'value', value }, VectorTimestamp.zero] as const,
  );
  return [
    [id, ZERO_STAMP, [], carried],
    [id, ZERO_STAMP, [], []],
  ];
}

const isCarrier = ([session, , executed]: KeptSession): boolean =>
  (session === STORES || session === VIEWS) && executed.length === 0;

export function splitTables({ latest, sessions }: KeptResults): Tables {
  const carriers = sessions.filter(isCarrier);
  const [head, ...texts] = textsIn(carriers, STORES);
  const [views] = textsIn(carriers, VIEWS);
  const records = texts.flatMap((text) => text.split('\n'));
  return {
    results: { latest, sessions: sessions.filter((session) => !isCarrier(session)) },
    ...(head && {
      stores: { ...(parsed(head, 'stores') as Omit<KeptStores, 'records'>), records },
    }),
    ...(views && { views: parsed(views, 'views') as KeptView[] }),
  };
}

function textsIn(carriers: readonly KeptSession[], id: SessionId): string[] {
  const [, , , carried = []] = carriers.find(([session]) => session === id) ?? [];
  return carried.flatMap(([, , outcome]) =>
    outcome.kind === 'value' ? [outcome.value as string] : [],
  );
}

function parsed(text: string, table: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw malformed(`a damaged table of ${table}`);
  }
}
