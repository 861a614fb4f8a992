/**
 * Carries the tables of stores (rule A39), ids (L6, D14) and last records (L5) among the results of a snapshot, so that earlier
 * releases still read snapshots and backups. Each table is a session without executed numbers, which no client can create. An empty
 * session of the same id follows. An earlier release keeps only that second session, and so never passes on an outdated table.
 */

import { digestOf } from '../base/digest.js';
import type { SessionId } from '../base/ids.js';
import type { KeptArchive } from '../log/id-archive.js';
import type { KeptIds } from '../log/id-table.js';
import type { LastRecord } from '../log/last-records.js';
import type { KeptResults, KeptSession } from '../log/results-table.js';
import type { KeptStores } from '../log/store-table.js';
import { ZERO_STAMP } from '../timestamp/stamp.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { malformed } from './unpack.js';

const STORES = 'hearsay-stores-1' as SessionId;
const IDS = 'hearsay-ids-1' as SessionId;
const ARCHIVE = 'hearsay-archive-1' as SessionId;
const LAST = 'hearsay-last-1' as SessionId;
const RECORDS_A_TEXT = 64;

interface Tables {
  readonly results: KeptResults;
  readonly stores?: KeptStores;
  readonly ids?: KeptIds | undefined;
  readonly archive?: KeptArchive | undefined;
  readonly lastRecords?: readonly LastRecord[];
}

interface WithRecords {
  readonly records: readonly string[];
}

export function joinTables(tables: Tables): KeptResults {
  const { results, stores, ids, archive, lastRecords = [] } = tables;
  const sessions = [
    ...(stores === undefined ? [] : carriersOf(STORES, textsOf(stores))),
    ...(ids === undefined ? [] : carriersOf(IDS, textsOf(ids))),
    ...(archive === undefined ? [] : carriersOf(ARCHIVE, textsOf(archive))),
    ...(lastRecords.length === 0 ? [] : carriersOf(LAST, [JSON.stringify(lastRecords)])),
    ...results.sessions,
  ];
  return { latest: results.latest, sessions };
}

function textsOf({ records, ...head }: WithRecords): string[] {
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
  executed.length === 0 && [STORES, IDS, ARCHIVE, LAST].includes(session);

export function splitTables({ latest, sessions }: KeptResults): Tables {
  const carriers = sessions.filter(isCarrier);
  const stores = tableOf(textsIn(carriers, STORES), 'stores') as KeptStores | undefined;
  const ids = tableOf(textsIn(carriers, IDS), 'ids') as KeptIds | undefined;
  const archive = tableOf(textsIn(carriers, ARCHIVE), 'archived ids') as KeptArchive | undefined;
  const [last] = textsIn(carriers, LAST);
  return {
    results: { latest, sessions: sessions.filter((session) => !isCarrier(session)) },
    ...(stores && { stores }),
    ...(ids && { ids }),
    ...(archive && { archive }),
    ...(last && { lastRecords: parsed(last, 'last records') as LastRecord[] }),
  };
}

function tableOf([head, ...texts]: readonly string[], name: string): WithRecords | undefined {
  if (head === undefined) return undefined;
  return { ...(parsed(head, name) as object), records: texts.flatMap((text) => text.split('\n')) };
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
