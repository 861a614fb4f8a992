/**
 * Takes a snapshot of a running cluster: of one replica, at one instant, which is a causal cut by itself. First it asks what an
 * answer would reflect now, then takes the snapshot where that is part of the state. So all that was
 * acknowledged before is in it.
 */

import { FatalError, HearsayError, thrownText } from '../base/errors.js';
import { NOW } from '../base/operation-description.js';
import type { BackupClient, MemberStatus, PlainTimestamp } from '../client/api.js';
import { printable, printableJson } from '../client/printable.js';
import { SnapshotDownload } from '../node/snapshot-download.js';
import { type DecodedSnapshot, decodeSnapshot } from '../node/snapshot.js';
import type { StateDatabase } from '../ports/database.js';
import type { Scheduler } from '../ports/scheduler.js';
import {
  type Backup,
  type BackupHeader,
  decodeBackup,
  readBackup,
} from '../storage/backup-file.js';
import { reasonOf } from '../storage/level-database.js';
import { openSqlDatabase } from '../storage/sql-database.js';
import { isStdin, readStdin } from './streams.js';
import type { Surroundings } from './surroundings.js';

/** As long as no replica has all of it, or the one that was asked goes away, ms. */
const PATIENCE_MS = 60_000;
const AGAIN_MS = 100;

const INCOMPLETE =
  'warning: too few replicas answered, so this snapshot may lack acknowledged updates';

export interface TakenBackup {
  readonly header: BackupHeader;
  readonly snapshot: Uint8Array;
}

/** A replica makes the snapshot, and waits for its disk, before the first piece comes. */
export const BACKUP_OPTIONS = { timeoutMs: 30_000 } as const;

/** Shows on a terminal how much has come. Rejects with HearsayError. */
export async function takeBackup(
  client: BackupClient,
  { scheduler, stderr }: Pick<Surroundings, 'scheduler' | 'stderr'>,
): Promise<TakenBackup> {
  const isShown = stderr.isTTY === true;
  try {
    const taken = await take(client, scheduler, (words) => {
      if (isShown) stderr.write(`\r${words} `);
    });
    if (taken.header.guarantee === 'causal') stderr.write(`${isShown ? '\n' : ''}${INCOMPLETE}\n`);
    return taken;
  } finally {
    if (isShown) stderr.write('\r\u001B[K');
  }
}

async function take(
  client: BackupClient,
  scheduler: Scheduler,
  onProgress: (words: string) => void,
): Promise<TakenBackup> {
  const pause = (): Promise<void> => new Promise((done) => void scheduler.after(AGAIN_MS, done));
  const untilMs = scheduler.monotonicMs() + PATIENCE_MS;
  for (;;) {
    const takenAt = new Date(scheduler.wallMs()).toISOString();
    const { timestamp, guarantee } = await client.query(NOW.name);
    const { members } = await client.status();
    const donor = donorOf(members, timestamp);
    const { cluster } = client;
    let trouble = new HearsayError('UNAVAILABLE', 'no replica holds all that was acknowledged');
    try {
      if (donor !== null && cluster !== null) {
        const snapshot = await download(client, donor, pause, onProgress);
        const { service, schemaHash, clusterId } = cluster;
        const header = {
          ...{ service, schemaHash, clusterId, replica: donor, takenAt, guarantee },
          bytes: snapshot.length,
        };
        return { header, snapshot };
      }
    } catch (error) {
      if (!(error instanceof HearsayError) || !error.retriable) throw error;
      trouble = error;
    }
    if (scheduler.monotonicMs() >= untilMs) throw trouble;
    await pause();
  }
}

/** Making a snapshot holds a replica up for a moment: one that leads nobody is the better choice. */
export function donorOf(
  members: readonly MemberStatus[],
  timestamp: PlainTimestamp,
): string | null {
  const covers = ({ valueTS }: MemberStatus): boolean =>
    valueTS !== null &&
    Object.entries(timestamp).every(([origin, count]) => (valueTS[origin] ?? 0) >= count);
  const cost = ({ role, status }: MemberStatus): number =>
    (status.value === 'ACTIVE' ? 0 : 2) + (role === 'primary' ? 1 : 0);
  const [best] = members.filter(covers).toSorted((one, other) => cost(one) - cost(other));
  return best?.name ?? null;
}

async function download(
  client: BackupClient,
  replica: string,
  pause: () => Promise<void>,
  onProgress: (words: string) => void,
): Promise<Uint8Array> {
  const under = new SnapshotDownload();
  for (;;) {
    try {
      const part = await client.snapshotPart(replica, under.request.resume);
      const whole = under.take({ ...part, kind: 'snapshot-part' });
      if (whole !== null) return whole;
      onProgress(under.progress);
    } catch (error) {
      // Somebody else takes a backup as well.
      if (!(error instanceof HearsayError) || error.code !== 'OVERLOADED') throw error;
      await pause();
    }
  }
}

export const inputName = (file: string): string => (isStdin(file) ? 'standard input' : file);

/** Reads and checks the backup that a file argument names. */
export const loadBackup = async (
  file: string,
  surroundings: Pick<Surroundings, 'stdin'>,
): Promise<Backup> =>
  isStdin(file) ? decodeBackup(await readStdin(surroundings), inputName(file)) : readBackup(file);

export interface BackupContent {
  readonly service: string;
  readonly takenAt: string;
  readonly clusterId: string;
  readonly replica: string;
  readonly guarantee: 'causal' | 'fresh';
  readonly hash: string;
  /** Sessions whose updates are known, so that none of them is executed twice. */
  readonly sessions: number;
  /** By table. */
  readonly rows: Readonly<Record<string, number>>;
}

/** Reads all of a backup that is whole. Throws HearsayError INVALID where what it holds cannot be restored. */
export async function contentOf({ header, snapshot, hash }: Backup): Promise<BackupContent> {
  const { service, takenAt, clusterId, replica, guarantee } = header;
  const { state, database } = decodeSnapshot(snapshot);
  const known = [...state.executed, ...state.results.sessions].map(([session]) => session);
  const rows = await inDatabase({ database }, rowsOf);
  const told = { service, takenAt, clusterId, replica, guarantee, hash };
  return { ...told, sessions: new Set(known).size, rows };
}

/** Opens the state of a backup for as long as it is used. Throws HearsayError INVALID where that is damaged. */
export async function inDatabase<Result>(
  { database: bytes }: Pick<DecodedSnapshot, 'database'>,
  use: (database: StateDatabase) => Result | Promise<Result>,
): Promise<Result> {
  const database = await openSqlDatabase();
  try {
    database.load(bytes);
    return await use(database);
  } catch (cause) {
    if (cause instanceof HearsayError || cause instanceof FatalError) throw cause;
    const message = `the state in this backup cannot be read: ${thrownText(cause)}`;
    throw new HearsayError('INVALID', message, { cause });
  } finally {
    database.close();
  }
}

/** Names of the service's tables, in their order. */
export const tablesIn = (database: StateDatabase): readonly string[] =>
  database
    .all<{ name: string }>(
      `SELECT name FROM sqlite_schema
       WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name`,
    )
    .map(({ name }) => name);

function rowsOf(database: StateDatabase): Readonly<Record<string, number>> {
  const entries = tablesIn(database).map((name) => {
    const counted = database.get<{ rows: number }>(`SELECT count(*) AS rows FROM "${name}"`);
    return [name, counted?.rows ?? 0] as const;
  });
  return Object.fromEntries(entries);
}

/** Lines for people, or one JSON object; `title` says what became of the file. */
export function shown(title: string, content: BackupContent, json: boolean): string {
  if (json) return printableJson(content);
  const { service, takenAt, clusterId, replica, guarantee, hash, sessions, rows } = content;
  const counts = Object.entries(rows);
  const all = counts.reduce((sum, [, count]) => sum + count, 0);
  const each = counts.map(([name, count]) => `${name} ${count}`).join(', ');
  const lines = [
    title,
    `  service  ${service}`,
    `  taken    ${takenAt}, of ${replica} in cluster ${clusterId}`,
    `  rows     ${all}${counts.length > 1 ? ` (${each})` : ''}`,
    `  sessions ${sessions}`,
    `  sha256   ${hash}`,
  ];
  if (guarantee === 'causal') {
    lines.push('  too few replicas answered to know whether the last updates are in it');
  }
  return lines.map(printable).join('\n');
}

/** What goes wrong with a file is said with its name. */
export async function writing<Result>(file: string, write: () => Promise<Result>): Promise<Result> {
  try {
    return await write();
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    throw new FatalError(`cannot write ${file}: ${reasonOf(cause)}`, { cause });
  }
}
