/**
 * A member gives new replicas, and operators who want a backup, a snapshot of one instant, in pieces that they ask for. Making it
 * is the one pause in this member's service; hashing goes in slices between which others have their turn.
 * A snapshot is shown to nobody before the log is durable that it reflects (rules A2, A14).
 */

import { RunningHash } from '../../../base/digest.js';
import { LIMITS } from '../../../base/limits.js';
import type { Scheduler } from '../../../ports/scheduler.js';
import type { LinkId } from '../../../replica/events.js';
import type {
  BackupPart,
  GetBackup,
  GetSnapshot,
  SnapshotPart,
} from '../../../wire/membership-messages.js';
import type { Declined } from '../../../wire/messages.js';

/** A new replica gets one that is at most so old: what has happened since must not be collected yet, ms. */
const SHARED_MS = 1000;
/** Unless nobody has begun with it: whoever lost patience while it was made asks again within this time, ms. */
const OFFERED_MS = 10_000;
/** A snapshot that nobody has asked for in this long is let go. */
const KEPT_MS = 60_000;
/** While several are under way: the newest ones. Whoever was at an older one begins again. */
const HELD_MOST = 2;
/** Hashed without a pause: about 2 ms. */
const SLICE_BYTES = 256 * 1024;

export interface Donation {
  readonly bytes: Uint8Array;
  /** Items given to the journal when it was taken. */
  readonly items: number;
}

export interface SnapshotDonorInit {
  readonly scheduler: Scheduler;
  readonly take: () => Donation;
  /** Items of the journal that are durable. */
  readonly durable: () => number;
  readonly send: (link: LinkId, part: SnapshotPart | BackupPart | Declined) => void;
}

/** The last question of a link. */
interface Wanted {
  /** By way of a front end, which has others as well; null: of a joiner. */
  readonly requestId: number | null;
  /** Null: the newest snapshot, once it is hashed and durable. */
  readonly begun: Held | null;
  readonly offset: number;
}

interface Held {
  readonly taken: Donation;
  /** Somebody has a piece of it. */
  isBegun: boolean;
  /** When it was taken; later, since when it can be given. */
  sinceMs: number;
  askedAtMs: number;
  readonly running: RunningHash;
  hashed: number;
  /** Null while it is hashed. */
  hash: string | null;
}

export class SnapshotDonor {
  readonly #init: SnapshotDonorInit;
  /** Oldest first. */
  #held: Held[] = [];
  readonly #waiting = new Map<LinkId, Wanted>();
  #willServe = false;
  #isStopped = false;

  /** The longest that making one held up everything else, ms. */
  longestPauseMs = 0;

  constructor(init: SnapshotDonorInit) {
    this.#init = init;
  }

  onRequest(link: LinkId, message: GetSnapshot | GetBackup): void {
    const { resume } = message;
    const nowMs = this.#init.scheduler.monotonicMs();
    const begun = resume && this.#held.find(({ hash }) => hash === resume.hash);
    const newest = this.#held.at(-1);
    if (begun) begun.askedAtMs = nowMs;
    else if (newest === undefined || this.#isPast(newest, nowMs)) this.#take();
    else newest.askedAtMs = nowMs;
    this.#declineEarlier(link);
    this.#waiting.set(link, {
      requestId: message.kind === 'get-backup' ? message.requestId : null,
      ...(begun ? { begun, offset: resume.offset } : { begun: null, offset: 0 }),
    });
    this.#serveSoon();
  }

  /** One piece at a time is on its way to a front end, however many ask there. */
  #declineEarlier(link: LinkId): void {
    const requestId = this.#waiting.get(link)?.requestId ?? null;
    if (requestId === null) return;
    const message = 'another backup is asked for at this moment; ask again';
    this.#init.send(link, { kind: 'declined', requestId, code: 'OVERLOADED', message });
  }

  /** Never while it is made: of a large state only ever new ones would be, for those who ask again. */
  #isPast({ hash, isBegun, sinceMs, askedAtMs }: Held, nowMs: number): boolean {
    if (hash === null) return false;
    if (isBegun) return nowMs - sinceMs > SHARED_MS;
    return nowMs - Math.max(sinceMs, askedAtMs) > OFFERED_MS;
  }

  forget(link: LinkId): void {
    this.#waiting.delete(link);
  }

  /** Serves who waits, as far as the log has become durable; lets go of what nobody wants any more. */
  serve(): void {
    const nowMs = this.#init.scheduler.monotonicMs();
    this.#held = this.#held.filter(({ askedAtMs }) => nowMs - askedAtMs <= KEPT_MS);
    const newest = this.#held.at(-1);
    if (newest === undefined) return;
    const isReady = newest.hash !== null && this.#init.durable() >= newest.taken.items;
    for (const [link, wanted] of this.#waiting) {
      if (wanted.begun === null && !isReady) continue;
      this.#waiting.delete(link);
      this.#send(link, wanted, wanted.begun ?? newest);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#held = [];
    this.#waiting.clear();
  }

  /** After all that has arrived: whoever asks many times at once is given one piece, not many. */
  #serveSoon(): void {
    if (this.#willServe) return;
    this.#willServe = true;
    this.#init.scheduler.soon(() => {
      this.#willServe = false;
      this.serve();
    });
  }

  #take(): void {
    const { scheduler, take } = this.#init;
    const beganMs = scheduler.monotonicMs();
    const taken = take();
    const nowMs = scheduler.monotonicMs();
    this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - beganMs);
    const times = { sinceMs: nowMs, askedAtMs: nowMs };
    const held = {
      ...{ taken, isBegun: false, ...times },
      ...{ running: new RunningHash(), hashed: 0, hash: null },
    };
    this.#held = [...this.#held, held].slice(-HELD_MOST);
    this.#hash(held);
  }

  #hash(held: Held): void {
    if (this.#isStopped) return;
    const { bytes } = held.taken;
    held.running.update(bytes.subarray(held.hashed, held.hashed + SLICE_BYTES));
    held.hashed += SLICE_BYTES;
    if (held.hashed < bytes.length) {
      this.#init.scheduler.soon(() => this.#hash(held));
      return;
    }
    held.hash = held.running.finish();
    held.sinceMs = this.#init.scheduler.monotonicMs();
    this.serve();
  }

  #send(link: LinkId, { requestId, offset }: Wanted, held: Held): void {
    const { hash, taken } = held;
    if (hash === null) return;
    held.isBegun = true;
    const { bytes } = taken;
    const piece = {
      ...{ hash, size: bytes.length, offset },
      bytes: bytes.subarray(offset, offset + LIMITS.snapshotPartBytes),
    };
    this.#init.send(
      link,
      requestId === null
        ? { kind: 'snapshot-part', ...piece }
        : { kind: 'backup-part', requestId, ...piece },
    );
  }
}
