/**
 * Takes and inspects backups. A backup is the snapshot of one replica, which is always causally
 * consistent. The replica must cover the timestamp of a query made just before, so the backup holds
 * all acknowledged updates.
 */

import type { ByteSource, OnProgress } from '../../base/byte-source.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { NOW } from '../../base/operation-description.js';
import { printable, printableJson } from '../../base/text/printable.js';
import type {
  BackupClient,
  ClusterStatus,
  MemberStatus,
  PlainTimestamp,
  QueryResult,
} from '../../client/api.js';
import { cursorOfSnapshot } from '../../wire/history/cursor.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { replicasOf } from '../../client/status/member-notes.js';
import { pause } from '../../platform/runtime/retry.js';
import { decodeSnapshot } from '../../server/replica/disk/snapshot.js';
import { SnapshotDownload } from '../../server/replica/lifecycle/snapshot-download.js';
import {
  type Backup,
  type BackupHeader,
  decodeBackup,
  type FilesSummary,
  mayBeBackup,
  readBackup,
} from '../../server/storage/backup-file.js';
import type { Selection } from '../../server/shared/selected-rows.js';
import { SPARE_NAMES, SPARE_ROWS } from '../../engine/spare/index.js';
import { isWordIndexTable, RECENT_WRITES } from '../../engine/merged/index.js';
import { openImage } from '../../engine/sqlite/index.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { toggle } from '../../platform/flags/options.js';
import { inputStream, isStdin } from './streams.js';
import type { Surroundings } from './surroundings.js';
import type { Transfer } from './transfer.js';
import { fileCountLine, fileNoteLines, hasAllFiles } from './backup-files.js';

/** How long to retry while no replica is up to date or the donor fails. */
const PATIENCE_MS = 60_000;
const AGAIN_MS = 100;
/** How long to wait for enough voting members. */
const QUORUM_MS = 5000;

const INCOMPLETE =
  'warning: too few replicas answered, so this snapshot may lack acknowledged updates';

export const ALLOW_STALE = toggle(
  '--allow-stale',
  'if too few replicas answer, copy what they have instead of failing',
);

const absenceNote = (name: string): string =>
  `this snapshot lacks any updates that only the absent replica ${name} holds`;

export interface TakenBackup {
  readonly header: BackupHeader;
  readonly snapshot: ByteSource;
  readonly hasFiles?: true;
  /** The spare values of the replica, which selected rows do not show. */
  readonly spare?: MemberStatus['spare'];
}

export const hasFiles = (status: ClusterStatus): boolean =>
  replicasOf(status).some(({ files }) => files !== undefined);

/** The updates that were acknowledged when an attempt began. */
interface Attempt extends Pick<BackupHeader, 'takenAt' | 'guarantee'> {
  readonly timestamp: PlainTimestamp;
}

/** The first piece takes long: the replica builds the snapshot and syncs its disk. */
export const BACKUP_OPTIONS = { timeoutMs: 30_000 } as const;

/** Downloads a snapshot, with `rows` only its tables. Rejects with HearsayError, by default also if the snapshot may lack acknowledged updates. */
export async function takeBackup(
  client: BackupClient,
  scheduler: Scheduler,
  transfer: Transfer,
  { allowStale = false, rows }: { readonly allowStale?: boolean; readonly rows?: Selection } = {},
): Promise<TakenBackup> {
  const under = new SnapshotDownload(transfer.newSpool);
  const attempts: Attempt[] = [];
  const awaited = new Set<string>();
  let untilMs: number | null = null;
  for (;;) {
    const attempt = await beginAttempt(client, scheduler, allowStale);
    attempts.push(attempt);
    const status = await client.status();
    for (const name of replicasOf(status).flatMap((each) => each.awaited ?? [])) awaited.add(name);
    // A branch has covered its own answer, and its snapshot need not cross the link.
    const donor = status.branch?.name ?? donorOf(status.members, attempt.timestamp);
    const { cluster } = client;
    let lastError = new HearsayError('UNAVAILABLE', 'no replica holds all that was acknowledged');
    try {
      if (donor !== null && cluster !== null) {
        const snapshot = await download(client, donor, scheduler, under, transfer, rows);
        const { takenAt, guarantee } = latestCoveredBy(snapshot, attempts);
        if (guarantee === 'causal') transfer.warn(INCOMPLETE);
        for (const name of awaited) transfer.warn(printable(`warning: ${absenceNote(name)}`));
        warnOfAbsentBranches(status, donor, transfer);
        const { service, schemaHash, clusterId } = cluster;
        const { serviceBuild, spare } = replicasOf(status).find(({ name }) => name === donor) ?? {};
        const header = {
          ...{ service, schemaHash, clusterId, replica: donor, takenAt, guarantee },
          ...(awaited.size === 0 ? {} : { awaited: [...awaited] }),
          ...refillFieldsOf(status),
          ...(serviceBuild == null ? {} : { serviceBuild }),
          bytes: snapshot.length,
        };
        return {
          header,
          snapshot,
          ...(rows && { spare }),
          ...(hasFiles(status) && { hasFiles: true }),
        };
      }
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // Only its own front end knows a branch, and that front end reaches no other replica. The client may have moved.
      const involvesBranch = donor === status.branch?.name || client.isAtBranch === true;
      const hasMoved = involvesBranch && ['INVALID', 'REFUSED'].includes(error.code);
      if (!error.retriable && !hasMoved) throw error;
      lastError = error;
    }
    // The next attempt promises a later timestamp, so it must not resume this snapshot.
    under.close();
    untilMs ??= scheduler.monotonicMs() + PATIENCE_MS;
    if (scheduler.monotonicMs() >= untilMs) throw lastError;
    await pause(scheduler, AGAIN_MS);
  }
}

function refillFieldsOf(status: ClusterStatus): Pick<BackupHeader, 'branches' | 'isRefilling'> {
  const branches = (status.branches ?? []).map(({ name }) => name);
  const answered = replicasOf(status).filter(({ valueTS }) => valueTS !== null);
  // The status precedes the snapshot, so a refill that is about to end does not count.
  const isRefilling = answered.every(({ refillsForMs = 0 }) => refillsForMs > REFILL_MARGIN_MS);
  return { ...(branches.length > 0 && { branches }), ...(isRefilling && { isRefilling }) };
}

const REFILL_MARGIN_MS = 3_600_000;

/** A fresh query asks no branch, so its guarantee does not show what the snapshot may lack (rule K4). */
function warnOfAbsentBranches(
  { branches = [] }: ClusterStatus,
  donor: string,
  transfer: Transfer,
): void {
  const absent = branches.filter(({ name, absentMs }) => absentMs > 0 && name !== donor);
  if (absent.length === 0) return;
  const names = absent.map(({ name }) => name).join(', ');
  transfer.warn(
    printable(`warning: this snapshot lacks any unsent updates of absent branches: ${names}`),
  );
}

async function beginAttempt(
  client: BackupClient,
  scheduler: Scheduler,
  allowStale: boolean,
): Promise<Attempt> {
  const takenAt = new Date(scheduler.wallMs()).toISOString();
  const { timestamp, guarantee } = await latestPosition(client, allowStale);
  return { takenAt, timestamp, guarantee };
}

/** A branch runs a fresh query only on demand (rule K4), and a member gives up on a slow quorum. */
async function latestPosition(client: BackupClient, allowStale: boolean): Promise<QueryResult> {
  const answer = await client.query(NOW.name);
  if (answer.guarantee === 'fresh') return answer;
  try {
    return await client.query(NOW.name, {}, { consistency: 'fresh', timeoutMs: QUORUM_MS });
  } catch (cause) {
    if (!(cause instanceof HearsayError && cause.retriable)) throw cause;
    if (allowStale) return answer;
    const message =
      'too few replicas answered, so a copy could lack acknowledged updates, and nothing was written: ' +
      'start the other replicas, or add --allow-stale to copy what is there';
    throw new HearsayError('UNAVAILABLE', message, { cause });
  }
}

/** A replica may send a snapshot that it took for an earlier attempt, or for a requester that gave up. */
function latestCoveredBy(snapshot: ByteSource, attempts: readonly Attempt[]): Attempt {
  const held = recordsIn(snapshot);
  const covered = attempts.findLast(({ timestamp }) => covers(held, timestamp));
  if (covered !== undefined) return covered;
  throw new HearsayError('UNAVAILABLE', 'the snapshot lacks acknowledged updates; try again');
}

export function recordsIn(snapshot: ByteSource): PlainTimestamp {
  const { valueTimestamp, membership } = decodeSnapshot(snapshot).state;
  const held: Record<string, number> = Object.fromEntries(valueTimestamp.entries());
  for (const { origin, final } of membership?.dropped ?? []) held[origin] = final;
  return held;
}

export const covers = (held: PlainTimestamp, wanted: PlainTimestamp): boolean =>
  Object.entries(wanted).every(([origin, count]) => (held[origin] ?? 0) >= count);

/**
 * Chooses a replica that covers `timestamp`. Avoids the primary, because a snapshot stalls its replica
 * briefly. Prefers a branch, whose snapshot crosses no link.
 */
export function donorOf(
  members: readonly MemberStatus[],
  timestamp: PlainTimestamp,
): string | null {
  const cost = ({ role, status }: MemberStatus): number =>
    (status.value === 'ACTIVE' ? 0 : 2) + (role === 'primary' ? 1 : role === 'branch' ? -1 : 0);
  const [best] = members
    .filter(({ valueTS }) => valueTS !== null && covers(valueTS, timestamp))
    .toSorted((one, other) => cost(one) - cost(other));
  return best?.name ?? null;
}

async function download(
  client: BackupClient,
  replica: string,
  scheduler: Scheduler,
  under: SnapshotDownload,
  transfer: Transfer,
  rows: Selection | undefined,
): Promise<ByteSource> {
  const onProgress = transfer.progressOf('downloading');
  for (;;) {
    try {
      const part = await client.snapshotPart(replica, under.request.resume, rows);
      const whole = under.take({ ...part, kind: 'snapshot-part' });
      if (whole !== null) return whole;
      onProgress(under.progress);
    } catch (error) {
      // OVERLOADED means that another backup is in progress.
      if (!(error instanceof HearsayError) || error.code !== 'OVERLOADED') throw error;
      await pause(scheduler, AGAIN_MS);
    }
  }
}

export const inputName = (file: string): string => (isStdin(file) ? 'standard input' : file);

/** Reads and checks the backup that a file argument names. */
export async function loadBackup(
  file: string,
  surroundings: Pick<Surroundings, 'stdin'>,
  transfer: Transfer,
): Promise<Backup> {
  const onChecked = transfer.progressOf('checking');
  const stream = inputStream(file, surroundings);
  if (stream === null) return readBackup(file, onChecked);
  const spool = transfer.newSpool();
  try {
    for await (const chunk of stream) {
      spool.append(chunk as Buffer);
      transfer.progressOf('reading')(`${(spool.length / 1e6).toFixed(1)} MB`);
      // An endless stream of other data must not fill the disk.
      if (!mayBeBackup(spool)) break;
    }
  } catch (cause) {
    if (cause instanceof FatalError) throw cause;
    throw new FatalError(`cannot read ${inputName(file)}: ${thrownText(cause)}`, { cause });
  }
  return decodeBackup(spool, inputName(file), onChecked);
}

type ReportedFiles = FilesSummary & { readonly isComplete: boolean };

export function reportOf(files: FilesSummary & { readonly sectionBytes?: number }): ReportedFiles {
  const { sectionBytes: _, ...summary } = files;
  return { ...summary, isComplete: hasAllFiles(files) };
}

export interface BackupContent extends Pick<BackupHeader, 'awaited'> {
  readonly service: string;
  readonly takenAt: string;
  readonly clusterId: string;
  readonly replica: string;
  readonly guarantee: 'causal' | 'fresh';
  readonly hash: string;
  /** The change feed after this cursor has exactly the updates that the backup lacks. */
  readonly cursor: string;
  /** Number of sessions that the backup remembers to deduplicate retries. */
  readonly sessions: number;
  readonly files?: ReportedFiles;
  /** Number of rows by table. */
  readonly rows: Readonly<Record<string, number>>;
}

/** Summarizes a backup. Throws HearsayError INVALID if its content cannot be restored. */
export async function contentOf(
  { header, snapshot, hash }: Backup,
  transfer: Transfer,
): Promise<BackupContent> {
  const { service, takenAt, clusterId, replica, guarantee, awaited, files } = header;
  const { state, database } = decodeSnapshot(snapshot);
  const known = [...state.executed, ...state.results.sessions].map(([session]) => session);
  const rows = await inDatabase(database, transfer.progressOf('counting rows'), rowsOf);
  const told = { service, takenAt, clusterId, replica, guarantee, hash };
  const cursor = cursorOfSnapshot(clusterId, state);
  return {
    ...told,
    cursor,
    sessions: new Set(known).size,
    rows,
    ...(awaited && { awaited }),
    ...(files && { files: reportOf(files) }),
  };
}

/** Opens the state of a backup while `use` runs. Throws HearsayError INVALID if the state is damaged. */
export async function inDatabase<Result>(
  image: ByteSource,
  onProgress: OnProgress,
  use: (database: StateDatabase) => Result | Promise<Result>,
): Promise<Result> {
  // SQLite reads in any order, so only the amount shows progress.
  let readBytes = 0;
  const subarray = (start: number, end: number): Uint8Array => {
    readBytes += end - start;
    onProgress(`${(readBytes / 1e6).toFixed(1)} MB read`);
    return image.subarray(start, end);
  };
  let database: StateDatabase | null = null;
  try {
    database = await openImage({ length: image.length, subarray });
    return await use(database);
  } catch (cause) {
    if (cause instanceof HearsayError || cause instanceof FatalError) throw cause;
    const message = `the state in this backup cannot be read: ${thrownText(cause)}`;
    throw new HearsayError('INVALID', message, { cause });
  } finally {
    database?.close();
  }
}

/** The engine's own tables, which no export has rows of. */
export const INNER_TABLES = [RECENT_WRITES, SPARE_ROWS, SPARE_NAMES];

/** Returns the names of the service's tables, sorted. */
export const tablesIn = (database: StateDatabase): readonly string[] =>
  database
    .all<{ name: string }>(
      `SELECT name FROM sqlite_schema
       WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name`,
    )
    .map(({ name }) => name)
    .filter((name) => !INNER_TABLES.includes(name) && !isWordIndexTable(name));

function rowsOf(database: StateDatabase): Readonly<Record<string, number>> {
  const entries = tablesIn(database).map((name) => {
    const counted = database.get<{ rows: number }>(`SELECT count(*) AS rows FROM "${name}"`);
    return [name, counted?.rows ?? 0] as const;
  });
  return Object.fromEntries(entries);
}

/** Formats the summary as lines under `title`, or as one JSON object. */
export function shown(title: string, content: BackupContent, json: boolean): string {
  if (json) return printableJson(content);
  const { service, takenAt, clusterId, replica, guarantee, hash, sessions, rows, files } = content;
  const counts = Object.entries(rows);
  const all = counts.reduce((sum, [, count]) => sum + count, 0);
  const each = counts.map(([name, count]) => `${name} ${count}`).join(', ');
  const lines = [
    title,
    `  service  ${service}`,
    `  taken    ${takenAt}, of ${replica} in cluster ${clusterId}`,
    `  rows     ${all}${counts.length > 1 ? ` (${each})` : ''}`,
    ...(files ? [fileCountLine(files)] : []),
    `  sessions ${sessions}`,
    `  sha256   ${hash}`,
    `  cursor   ${content.cursor}`,
  ];
  if (guarantee === 'causal') {
    lines.push('  too few replicas answered to know whether the last updates are in it');
  }
  for (const name of content.awaited ?? []) lines.push(`  ${absenceNote(name)}`);
  return [...lines, ...(files ? fileNoteLines(files) : [])].map(printable).join('\n');
}

/** Runs `write`, and adds the file's name to a system error. */
export async function writing<Result>(file: string, write: () => Promise<Result>): Promise<Result> {
  try {
    return await write();
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    throw new FatalError(`cannot write ${file}: ${reasonOf(cause)}`, { cause });
  }
}
