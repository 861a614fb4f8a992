/** Keeps an archive up to date: takes its backup once, then appends the change feed. */

import { withProgress } from '../../base/byte-source.js';
import { FatalError, HearsayError } from '../../base/errors.js';
import type { BackupClient } from '../../client/api.js';
import { cursorOfSnapshot } from '../../wire/history/cursor.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import { decodeSnapshot } from '../../server/replica/disk/snapshot.js';
import { type ArchivePosition, type ArchiveWriter, backupFileIn } from './archive-folder.js';
import { writeBackup } from '../../server/storage/backup-file.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { contentOf, takeBackup, writing } from '../cli/backups.js';
import type { Transfer } from '../cli/transfer.js';
import { isoTime } from './point-in-time.js';

/** The time between two reads of the feed, and between two attempts after a failure. */
const ROUND_MS = 1000;
/** Batches are committed together up to this size or for one round, because a commit takes three syncs. */
const COMMIT_BYTES = 4 * 1024 * 1024;
/** The time between two requests for the members' versions. A release writes nothing to the feed. */
const STATUS_MS = 5000;
/** A lasting failure is logged again after this long. */
const REMIND_MS = 60_000;

/** Takes the backup with which an archive begins. */
export async function beginArchive(
  writer: ArchiveWriter,
  client: BackupClient,
  scheduler: Scheduler,
  transfer: Transfer,
): Promise<ArchivePosition> {
  // The feed brings the updates that a stale snapshot lacks.
  const { snapshot, hasFiles, ...taken } = await takeBackup(client, scheduler, transfer, {
    allowStale: true,
  });
  const header = { ...taken.header, ...(hasFiles && { hasArchivedFiles: hasFiles }) };
  await contentOf({ header, snapshot, hash: '' }, transfer);
  const cursor = cursorOfSnapshot(header.clusterId, decodeSnapshot(snapshot).state);
  // A cluster without history must fail before the folder is bound to this backup.
  for await (const _ of client.changeBatches({ after: cursor })) break;
  const position = { cursor, completeMs: Date.parse(header.takenAt) };
  const file = backupFileIn(writer.folder);
  await writing(file, async () => {
    const reporting = withProgress(snapshot, transfer.progressOf('writing'));
    const hash = await writeBackup(file, header, reporting);
    await writer.begin(hash, position);
  });
  return position;
}

export interface ArchiverInit {
  readonly writer: Pick<ArchiveWriter, 'folder' | 'append'>;
  readonly position: ArchivePosition;
  readonly connect: () => Promise<Pick<BackupClient, 'changeBatches' | 'status' | 'close'>>;
  readonly scheduler: Scheduler;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

export class Archiver {
  readonly #init: ArchiverInit;
  readonly #arithmetics: Set<string>;
  #position: ArchivePosition;
  #client: Awaited<ReturnType<ArchiverInit['connect']>> | null = null;
  /** When the present failure was last logged; null if there is none. */
  #warnedAtMs: number | null = null;
  /** The highest version of the service that a member has served with. */
  #servedVersion = 0;
  /** Infinite while a request is open. */
  #statusDueAtMs = 0;

  constructor(init: ArchiverInit) {
    this.#init = init;
    this.#position = init.position;
    this.#arithmetics = new Set(init.position.arithmetics);
  }

  /** Runs until the signal, and returns the archive's end. Rejects if the feed cannot continue without a gap. */
  async run(): Promise<ArchivePosition> {
    const { scheduler, signal } = this.#init;
    try {
      while (!signal.aborted) {
        await this.#catchUp().catch((error: unknown) => this.#onFeedError(error));
        if (!signal.aborted) await pause(scheduler, ROUND_MS);
      }
      return this.#position;
    } finally {
      await this.#client?.close();
    }
  }

  async #connect(): ReturnType<ArchiverInit['connect']> {
    const client = await this.#init.connect();
    await this.#noteMembers(client);
    return client;
  }

  async #noteMembers(client: Pick<BackupClient, 'status'>): Promise<void> {
    this.#statusDueAtMs = Number.POSITIVE_INFINITY;
    // The archive must continue even without a status.
    const { members } = await client.status().catch(() => ({ members: [] }));
    for (const { arithmetic, serviceVersion = 0, status } of members) {
      if (arithmetic) this.#arithmetics.add(arithmetic);
      if (status.value !== 'UNREACHABLE')
        this.#servedVersion = Math.max(this.#servedVersion, serviceVersion);
    }
    this.#statusDueAtMs = this.#init.scheduler.monotonicMs() + STATUS_MS;
  }

  /** Reads to the feed's end instead of following, because only an end proves up to when the archive is complete. */
  async #catchUp(): Promise<void> {
    const { scheduler, signal, log } = this.#init;
    this.#client ??= await this.#connect();
    // A status waits for members that are down, and the feed must not.
    if (scheduler.monotonicMs() >= this.#statusDueAtMs) void this.#noteMembers(this.#client);
    const beganMs = Math.floor(scheduler.wallMs());
    const served = this.#servedVersion;
    let { cursor, completeMs, versions = [] } = this.#position;
    let batches: Uint8Array[] = [];
    let bytes = 0;
    let commitAtMs = scheduler.monotonicMs() + ROUND_MS;
    try {
      for await (const batch of this.#client.changeBatches({ after: cursor, signal })) {
        if (batch.after !== cursor) throw new FatalError('the feed has a gap; please report this');
        batches.push(batch.bytes);
        bytes += batch.bytes.length;
        cursor = batch.cursor;
        if (bytes < COMMIT_BYTES && scheduler.monotonicMs() < commitAtMs) continue;
        const full = batches;
        [batches, bytes] = [[], 0];
        await this.#store(full, { cursor, completeMs, versions });
        commitAtMs = scheduler.monotonicMs() + ROUND_MS;
      }
      signal.throwIfAborted();
      completeMs = Math.max(completeMs, beganMs);
      // Only now does the archive have the backfills before that version.
      if (served > (versions.at(-1)?.version ?? 0))
        versions = [...versions, { version: served, byMs: completeMs }];
    } finally {
      // If the cluster has just been lost, these batches are its last updates.
      if (batches.length > 0 || completeMs > this.#position.completeMs)
        await this.#store(batches, { cursor, completeMs, versions });
    }
    if (this.#warnedAtMs !== null) log('the archive is up to date again');
    this.#warnedAtMs = null;
  }

  /** Retries while the disk is full or fails. The cluster keeps the updates meanwhile. */
  async #store(batches: readonly Uint8Array[], position: ArchivePosition): Promise<void> {
    const { writer, scheduler, signal } = this.#init;
    for (;;) {
      try {
        await writer.append(batches, { ...position, arithmetics: [...this.#arithmetics] });
        this.#position = position;
        return;
      } catch (error) {
        if (error instanceof FatalError) throw error;
        this.#warn(`cannot write to ${writer.folder}: ${reasonOf(error)}`);
        signal.throwIfAborted();
        await pause(scheduler, ROUND_MS);
      }
    }
  }

  async #onFeedError(error: unknown): Promise<void> {
    if (this.#init.signal.aborted) return;
    if (!(error instanceof HearsayError)) throw error;
    if (!error.retriable) {
      const isLost = error.code === 'EXPIRED' || error.code === 'INVALID';
      const remedy = isLost ? '; it remains usable, but start a new archive in another folder' : '';
      const message = `${error.message}. ${this.#describeEnd()}${remedy}`;
      throw new HearsayError(error.code, message, { cause: error });
    }
    this.#warn(error.message);
    // A restarted cluster may have other addresses, and the token's file may have a new token.
    await this.#client?.close();
    this.#client = null;
  }

  #warn(cause: string): void {
    const nowMs = this.#init.scheduler.monotonicMs();
    if (this.#warnedAtMs !== null && nowMs - this.#warnedAtMs < REMIND_MS) return;
    this.#warnedAtMs = nowMs;
    this.#init.log(`warning: ${cause}; retrying. ${this.#describeEnd()}`);
  }

  #describeEnd(): string {
    return `The archive ends at ${isoTime(this.#position.completeMs)}`;
  }
}
