/**
 * The quota on the size of the state (rule A18). It only decides whether a new update enters a log. Whatever is in a
 * log is executed by every replica, so the quota cannot make replicas differ.
 */

import { describeBytes } from '../../../base/bytes.js';
import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import { WOULD_ADD_DATA } from '../../../compat/wording.js';
import type { UpdateBody } from '../../../log/record.js';
import type { Growth } from '../../../platform/ports/database.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { Objection } from '../../../replica/interface/events.js';
import type { DiskReserve } from '../disk/disk-reserve.js';
import type { ServiceState } from './service-state.js';

/** The log warns at this share of the quota, as does the alert in deploy/alerts.yml. */
const WARNING_SHARE = 0.8;

/** Measuring the state takes three statements, so a replica with this much room does it only now and then. */
const AMPLE_ROOM_BYTES = 2 ** 30;
const UPDATES_BETWEEN_MEASUREMENTS = 256;

/** A delete may mark a row with a stamp, or replace each row by a tombstone. Either may add this much. */
const TOMBSTONE_BYTES = 128;
/** Together they may add this share of the state, however far the state is above the quota. */
const TOMBSTONE_SHARE = 0.1;

/** Returns the quota in bytes, infinite if there is none. Throws HearsayError INVALID. */
export function quotaFrom(given: number | undefined, isInMemory: boolean): number {
  if (given === undefined) return isInMemory ? LIMITS.quotaBytes : Number.POSITIVE_INFINITY;
  if (!Number.isSafeInteger(given) || given < 1) {
    throw new HearsayError(
      'INVALID',
      `the quota must be a positive whole number of bytes, not ${given}`,
    );
  }
  if (!isInMemory || given <= LIMITS.quotaBytesMax) return given;
  throw new HearsayError(
    'INVALID',
    `the quota of a state in memory can be at most ${describeBytes(LIMITS.quotaBytesMax)}; keep a larger state on disk (--state disk)`,
  );
}

interface QuotaInit {
  readonly name: string;
  readonly bytes: number;
  readonly service: Pick<ServiceState, 'usedBytes' | 'growthBy'>;
  /** A nearly full disk has the same effect as the quota. @default the disk never fills */
  readonly disk?: Pick<DiskReserve, 'shortageFor'>;
  readonly sink: Pick<EventSink, 'say'>;
}

export class Quota {
  /** Whether the latest update met the quota or a full disk. */
  isReached = false;
  readonly #init: QuotaInit;
  #hasWarned = false;
  #unmeasuredUpdates = 0;
  /** Bytes granted to tombstones since the state reached the quota. */
  #tombstoneBytes = 0;

  constructor(init: QuotaInit) {
    this.#init = init;
  }

  /** Explains why the update does not fit; undefined if it does. */
  objectionTo(body: UpdateBody): Objection | undefined {
    const { service, disk } = this.#init;
    const shortage = this.#shortage() ?? disk?.shortageFor(body) ?? null;
    this.isReached = shortage !== null;
    if (shortage === null) this.#tombstoneBytes = 0;
    if (shortage === null || this.#grant(service.growthBy(body), service.usedBytes))
      return undefined;
    return { code: 'TOO_LARGE', message: `${body.operation} ${WOULD_ADD_DATA} ${shortage}` };
  }

  /** Describes the state's size if it has reached the quota; null otherwise. */
  #shortage(): string | null {
    const { name, bytes, service, sink } = this.#init;
    if (this.#unmeasuredUpdates > 0) {
      this.#unmeasuredUpdates--;
      return null;
    }
    const { usedBytes } = service;
    if (bytes * WARNING_SHARE - usedBytes >= AMPLE_ROOM_BYTES)
      this.#unmeasuredUpdates = UPDATES_BETWEEN_MEASUREMENTS;
    const share = usedBytes / bytes;
    if (share < WARNING_SHARE) {
      this.#hasWarned = false;
      return null;
    }
    const usage = (): string =>
      `the state of ${name} takes ${describeBytes(usedBytes)} of a quota of ${describeBytes(bytes)}; ` +
      'delete data, or restart the replicas with a larger --quota';
    if (!this.#hasWarned) sink.say('warn', usage());
    this.#hasWarned = true;
    return share < 1 ? null : usage();
  }

  /** A `removeAll` leaves a tombstone even if it finds no row, as for a ticket without comments. */
  #grant({ rows, bytes, deletedRows, prefixBytes = 0 }: Growth, usedBytes: number): boolean {
    if (bytes + prefixBytes <= 0) return true;
    if (bytes > 0 && (rows > 0 || bytes > TOMBSTONE_BYTES * Math.max(1, deletedRows))) return false;
    if (this.#tombstoneBytes >= usedBytes * TOMBSTONE_SHARE) return false;
    this.#tombstoneBytes += bytes + prefixBytes;
    return true;
  }
}
