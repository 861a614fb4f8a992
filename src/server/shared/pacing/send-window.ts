/**
 * Bounds the bytes in transit on one connection by the delay of its receipts (rule A36). TCP alone fills every queue on
 * the way, and heartbeats would wait behind those queues.
 */

import { LIMITS } from '../../../base/limits.js';

/** Half a second at 64 kbit/s. */
const FIRST_BYTES = 4096;
const LEAST_BYTES = 2048;

/** The window aims at a round trip that exceeds the shortest by this much. */
const QUEUE_MS = 400;
/** A lower aim would take a busy peer or jitter for a full link. */
const LEAST_AIM_MS = 800;

/** The greatest growth in one round trip. A traffic shaper passes the first bytes at any speed. */
const GROWTH = 4;

/** The bandwidth may have changed after this long without a receipt. */
const STALE_MS = 60_000;

interface Awaited {
  readonly serial: number;
  readonly sentAtMs: number;
  readonly bytes: number;
  /** The bytes in transit when it was sent, and when the first of its own bytes left. */
  readonly bytesInTransit: number;
  readonly sinceMs: number;
}

export class SendWindow {
  bytes = FIRST_BYTES;
  shortestTripMs = Number.POSITIVE_INFINITY;
  /** Sent bytes for which no receipt is requested yet. */
  unmarkedBytes = 0;
  #unmarkedSinceMs = 0;
  #awaitedBytes = 0;
  readonly #awaited: Awaited[] = [];
  #serial = 0;
  #receiptAtMs = 0;

  get room(): number {
    return this.bytes - this.#awaitedBytes - this.unmarkedBytes;
  }

  /** When the newest missing receipt was requested. */
  get awaitsSinceMs(): number | undefined {
    return this.#awaited.at(-1)?.sentAtMs;
  }

  /** Forgets a trickle of bytes, so that a quiet connection needs no receipts. Also forgets a stale size. */
  age(nowMs: number): void {
    if (nowMs - this.#unmarkedSinceMs > LEAST_AIM_MS) this.unmarkedBytes = 0;
    if (nowMs - this.#receiptAtMs > STALE_MS) this.bytes = FIRST_BYTES;
  }

  add(bytes: number, nowMs: number): void {
    if (this.unmarkedBytes === 0) this.#unmarkedSinceMs = nowMs;
    this.unmarkedBytes += bytes;
  }

  /** Returns the serial whose receipt covers all bytes so far. */
  mark(nowMs: number): number {
    const bytes = this.unmarkedBytes;
    this.unmarkedBytes = 0;
    this.#awaitedBytes += bytes;
    this.#awaited.push({
      serial: ++this.#serial,
      sentAtMs: nowMs,
      bytes,
      bytesInTransit: this.#awaitedBytes,
      sinceMs: bytes === 0 ? nowMs : this.#unmarkedSinceMs,
    });
    return this.#serial;
  }

  onReceipt(serial: number, nowMs: number): void {
    const index = this.#awaited.findIndex((awaited) => awaited.serial === serial);
    const received = this.#awaited[index];
    if (received === undefined) return;
    for (const { bytes } of this.#awaited.splice(0, index + 1)) this.#awaitedBytes -= bytes;
    this.#receiptAtMs = nowMs;
    const tripMs = nowMs - received.sentAtMs;
    this.shortestTripMs = Math.min(this.shortestTripMs, tripMs);
    const aimMs = Math.max(LEAST_AIM_MS, this.shortestTripMs + QUEUE_MS);
    const factor = Math.min(GROWTH, aimMs / (nowMs - received.sinceMs));
    const fitting = Math.floor(received.bytesInTransit * factor);
    // A timely receipt never shrinks the window, because the sender may have had little to send.
    const bytes =
      tripMs <= aimMs
        ? Math.max(this.bytes, fitting)
        : Math.max(this.bytes - received.bytes, Math.min(this.bytes, fitting));
    this.bytes = Math.min(Math.max(bytes, LEAST_BYTES), LIMITS.queueBytes);
  }
}
