/** Limits the bytes that downloads have in transit, so that a thin link neither times out nor delays an update. */

import { LIMITS } from '../base/limits.js';

/** A piece may take about this long beyond the fastest round trip. */
export const PIECE_MS = 250;
export const FIRST_PIECE_BYTES = 16 * 1024;
const MOST_BYTES = 4 * LIMITS.filePieceBytes;

export class Pace {
  #allowedBytes = FIRST_PIECE_BYTES;
  #usedBytes = 0;
  #fastestMs = Infinity;
  #waiting: (() => void)[] = [];

  /** Calls `ask` with the length of the next piece, once the link has room. */
  async run<Reply>(wantedBytes: number, ask: (length: number) => Promise<Reply>): Promise<Reply> {
    while (this.#usedBytes >= this.#allowedBytes)
      await new Promise<void>((resolve) => void this.#waiting.push(resolve));
    const room = Math.max(FIRST_PIECE_BYTES, this.#allowedBytes - this.#usedBytes);
    const length = Math.min(wantedBytes, room, LIMITS.filePieceBytes);
    const beganMs = performance.now();
    let change = -this.#allowedBytes;
    this.#usedBytes += length;
    try {
      const reply = await ask(length);
      const tookMs = performance.now() - beganMs;
      this.#fastestMs = Math.min(this.#fastestMs, tookMs);
      change = tookMs - this.#fastestMs < PIECE_MS ? length : -Math.ceil(length / 2);
      return reply;
    } finally {
      this.#usedBytes -= length;
      this.#allowedBytes = Math.min(
        MOST_BYTES,
        Math.max(FIRST_PIECE_BYTES, this.#allowedBytes + change),
      );
      for (const wake of this.#waiting.splice(0)) wake();
    }
  }
}
