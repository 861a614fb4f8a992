/**
 * Serves snapshots in pieces, to joining replicas and for backups. Each piece is read and hashed when it is
 * requested. No piece is sent before the log that the snapshot reflects is durable (rules A2, A14).
 */

import type { ByteSource } from '../../../base/byte-source.js';
import { digestOf, RunningHash } from '../../../base/digest.js';
import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { Flow } from '../../../platform/runtime/pacing.js';
import type { LinkId } from '../../../replica/interface/events.js';
import type {
  BackupPart,
  GetBackup,
  GetSnapshot,
  SnapshotPart,
} from '../../../wire/messages/membership.js';
import type { Declined } from '../../../wire/messages.js';

/** The greatest age at which a snapshot is reused for a new request. Later records must not be compacted yet. */
const SHARED_MS = 1000;
/**
 * The same for a snapshot that was never sent. A requester that timed out while it was made retries within this
 * time.
 */
const OFFERED_MS = 10_000;
/** A snapshot is dropped after this time without a request. */
const KEPT_MS = 60_000;
/** The same once its only receiver has got the last piece. A held snapshot keeps the state from shrinking. */
const KEPT_AFTER_END_MS = 3000;
/** A slow download is dear to repeat. Its snapshot is kept for this many times its duration so far, up to an hour. */
const KEPT_DURATIONS = 10;
const KEPT_MOST_MS = 3_600_000;
const HELD_MOST = 2;
/** For this long after a request, an unfinished download keeps its snapshot from being displaced. */
const ACTIVE_MS = 5000;

export interface Donation {
  readonly bytes: ByteSource;
  /** Until this is true, `bytes` must not be read. @default ready at once */
  readonly isReady?: () => boolean;
  readonly close: () => void;
  /** Whether records after the snapshot were compacted, so that a joiner could not catch up. */
  readonly isOutdated: () => boolean;
  /** Items given to the journal when it was taken. */
  readonly items: number;
}

export interface SnapshotDonorInit {
  readonly scheduler: Scheduler;
  /** Unique to this start of the replica. */
  readonly origin: string;
  readonly take: (request: GetSnapshot | GetBackup) => Donation;
  /** Items of the journal that are durable. */
  readonly durable: () => number;
  readonly links: {
    send(link: LinkId, part: SnapshotPart | BackupPart | Declined): void;
    reject(link: LinkId, error: HearsayError): void;
    flowOf(link: LinkId): Flow;
  };
  /** The state itself cannot be read. */
  readonly onFailure: (error: unknown) => void;
}

/** The latest request on a link. */
interface Wanted {
  /** The id of a backup request; null for a joining replica. */
  readonly requestId: number | null;
  readonly held: Held;
  readonly offset: number;
}

interface Held {
  readonly taken: Donation;
  /** A joiner, a backup and each selection of rows get other contents, so they share no snapshot. */
  readonly purpose: string;
  /** More than one download has begun with this snapshot. */
  isShared: boolean;
  /** The piece that was sent most recently. */
  sent: 'none' | 'middle' | 'last';
  /** When the snapshot was taken. */
  readonly sinceMs: number;
  /** The latest request, or the latest time at which a piece was in transit. */
  askedAtMs: number;
  /** The links on which a piece may be in transit. */
  readonly links: Set<LinkId>;
  readonly running: RunningHash;
  hashed: number;
  /** The SHA-256, once all bytes are hashed. */
  digest: string | null;
  /** The id on the wire. */
  readonly hash: string;
}

export class SnapshotDonor {
  readonly #init: SnapshotDonorInit;
  /** Oldest first. */
  #held: Held[] = [];
  readonly #waiting = new Map<LinkId, Wanted>();
  #willServe = false;
  #serial = 0;

  /** The longest pause to take a snapshot. */
  longestPauseMs = 0;

  constructor(init: SnapshotDonorInit) {
    this.#init = init;
  }

  onRequest(link: LinkId, message: GetSnapshot | GetBackup): void {
    const { resume } = message;
    const requestId = message.kind === 'get-backup' ? message.requestId : null;
    const earlier = this.#waiting.get(link)?.requestId ?? null;
    if (earlier !== null) this.declineSecondBackup(link, earlier);
    const begun =
      resume &&
      this.#held.find(
        ({ hash, purpose }) => hash === resume.hash && purpose === purposeOf(message),
      );
    const held = begun ?? this.#snapshotFor(message);
    if (held === null) {
      const code = requestId === null ? 'UNAVAILABLE' : 'OVERLOADED';
      return this.#decline(link, requestId, code, 'other downloads are in progress; try again');
    }
    held.askedAtMs = this.#init.scheduler.monotonicMs();
    this.#waiting.set(link, { requestId, held, offset: begun ? resume.offset : 0 });
    if (requestId === null && begun && held.taken.isOutdated()) {
      this.#drop(
        held,
        'UNAVAILABLE',
        'the log overflowed during the download; reduce the rate of updates',
      );
    }
    this.#serveSoon();
  }

  /** Only one piece at a time goes to a front end, however many of its clients ask. */
  declineSecondBackup(link: LinkId, requestId: number): void {
    const message = 'another backup is in progress; try again';
    this.#init.links.send(link, { kind: 'declined', requestId, code: 'OVERLOADED', message });
  }

  /** Shares or takes a snapshot. Returns null rather than displace a download, or three would displace each other for ever. */
  #snapshotFor(message: GetSnapshot | GetBackup): Held | null {
    const nowMs = this.#init.scheduler.monotonicMs();
    const isBackup = message.kind === 'get-backup';
    const newest = this.#held.findLast(({ purpose }) => purpose === purposeOf(message));
    // A backup must contain the updates that followed the previous backup.
    const mayShare = !isBackup || newest?.sent === 'none';
    if (newest !== undefined && mayShare && !this.#isPast(newest, nowMs)) {
      newest.isShared = true;
      return newest;
    }
    if (this.#held.length >= HELD_MOST) {
      const idle = this.#held.find(
        ({ sent, askedAtMs }) => sent !== 'middle' || nowMs - askedAtMs > ACTIVE_MS,
      );
      if (idle === undefined) return null;
      this.#drop(idle);
    }
    return this.#take(message);
  }

  #decline(link: LinkId, requestId: number | null, code: Declined['code'], message: string): void {
    const { links } = this.#init;
    this.#waiting.delete(link);
    if (requestId === null) links.reject(link, new HearsayError(code, message));
    else links.send(link, { kind: 'declined', requestId, code, message });
  }

  #isPast({ sent, sinceMs, askedAtMs }: Held, nowMs: number): boolean {
    if (sent !== 'none') return nowMs - sinceMs > SHARED_MS;
    return nowMs - Math.max(sinceMs, askedAtMs) > OFFERED_MS;
  }

  forget(link: LinkId): void {
    this.#waiting.delete(link);
  }

  /** Answers the requests whose snapshot is ready, and drops unused snapshots. */
  serve(): void {
    const nowMs = this.#init.scheduler.monotonicMs();
    for (const held of this.#held) {
      for (const link of held.links) {
        if (this.#init.links.flowOf(link).isSending) held.askedAtMs = nowMs;
        else held.links.delete(link);
      }
      if (nowMs - held.askedAtMs > keptMsOf(held)) this.#drop(held);
    }
    for (const [link, wanted] of this.#waiting) {
      const { held } = wanted;
      const { sent, taken } = held;
      if (sent === 'none' && (this.#init.durable() < taken.items || taken.isReady?.() === false))
        continue;
      this.#reading(held, () => this.#send(link, wanted));
      this.#waiting.delete(link);
    }
  }

  stop(): void {
    this.#waiting.clear();
    for (const held of this.#held) this.#drop(held);
  }

  /** Waits for all input of this turn, so that a burst of requests on one link gets one piece. */
  #serveSoon(): void {
    if (this.#willServe) return;
    this.#willServe = true;
    this.#init.scheduler.soon(() => {
      this.#willServe = false;
      this.serve();
    });
  }

  #take(message: GetSnapshot | GetBackup): Held {
    const { scheduler, take, origin } = this.#init;
    const beganMs = scheduler.monotonicMs();
    const taken = take(message);
    const nowMs = scheduler.monotonicMs();
    this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - beganMs);
    const held: Held = {
      ...{ taken, purpose: purposeOf(message), sent: 'none', sinceMs: nowMs, askedAtMs: nowMs },
      ...{ running: new RunningHash(), hashed: 0, digest: null, isShared: false },
      links: new Set(),
      hash: digestOf(new TextEncoder().encode(`${origin} ${this.#serial++}`)),
    };
    this.#held = [...this.#held, held];
    return held;
  }

  /** Releases a snapshot, and declines the requests that wait for it. */
  #drop(
    held: Held,
    code: Declined['code'] = 'UNAVAILABLE',
    message = 'the snapshot has expired; try again',
  ): void {
    for (const [link, wanted] of this.#waiting) {
      if (wanted.held === held) this.#decline(link, wanted.requestId, code, message);
    }
    this.#held = this.#held.filter((each) => each !== held);
    held.taken.close();
  }

  #reading(held: Held, read: () => void): void {
    try {
      if (this.#held.includes(held)) read();
    } catch (error) {
      if (error instanceof HearsayError) this.#drop(held, error.code, error.message);
      else this.#init.onFailure(error);
    }
  }

  #send(link: LinkId, { requestId, offset, held }: Wanted): void {
    const size = held.taken.bytes.length;
    const batchBytes = this.#init.links.flowOf(link).batchBytes ?? LIMITS.snapshotPartBytes;
    const bytes = readPiece(held, offset, Math.min(batchBytes, LIMITS.snapshotPartBytes));
    held.links.add(link);
    held.sent = offset + bytes.length < size ? 'middle' : 'last';
    const piece = {
      hash: held.hash,
      size,
      offset,
      bytes,
      ...(held.digest === null ? {} : { digest: held.digest }),
    };
    this.#init.links.send(
      link,
      requestId === null
        ? { kind: 'snapshot-part', ...piece }
        : { kind: 'backup-part', requestId, ...piece },
    );
  }
}

const purposeOf = (message: GetSnapshot | GetBackup): string =>
  JSON.stringify([message.kind, 'rows' in message ? message.rows : null]);

function keptMsOf({ sent, isShared, sinceMs, askedAtMs }: Held): number {
  const durationMs = sent === 'none' ? 0 : askedAtMs - sinceMs;
  // The last piece of a slow download may be lost too.
  if (sent === 'last' && !isShared)
    return Math.max(KEPT_AFTER_END_MS, Math.min(durationMs, KEPT_MOST_MS));
  return Math.max(KEPT_MS, Math.min(KEPT_DURATIONS * durationMs, KEPT_MOST_MS));
}

/** Reads a piece, and hashes its new bytes. The pieces of a resumed or shared download may overlap earlier pieces. */
function readPiece(held: Held, offset: number, length: number): Uint8Array {
  const { bytes } = held.taken;
  const piece = bytes.subarray(offset, offset + length);
  if (offset > held.hashed || held.digest !== null) return piece;
  const unhashed = piece.subarray(held.hashed - offset);
  held.running.update(unhashed);
  held.hashed += unhashed.length;
  if (held.hashed === bytes.length) held.digest = held.running.finish();
  return piece;
}
