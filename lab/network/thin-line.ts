/**
 * One direction of a link with a bandwidth and a queue. Connections take turns to put a packet into the queue. If the
 * queue is full, their bytes wait at the senders, as with TCP.
 */

import type { Scheduler } from '../../src/platform/ports/scheduler.js';

const PACKET_BYTES = 1448;
/** The headers of IP and TCP, with timestamps. */
const HEADER_BYTES = 52;

export interface ThinLineInit {
  readonly bitsPerSecond: number;
  /** Modems often queue several seconds of traffic. */
  readonly queueBytes: number;
}

interface Sender {
  /** The bytes of a broken connection never enter the queue. */
  readonly isBroken: boolean;
}

interface Load {
  bytes: number;
  readonly onEnd: (hasCrossed: boolean) => void;
}

export class ThinLine {
  /** All bytes so far, with headers. */
  carriedBytes = 0;
  /** May change at any time. */
  bitsPerSecond: number;
  readonly #scheduler: Scheduler;
  readonly #queueBytes: number;
  /** In the order of the senders' turns. */
  readonly #waiting = new Map<Sender, Load[]>();
  #queuedBytes = 0;
  #freeAtMs = 0;

  constructor(scheduler: Scheduler, { bitsPerSecond, queueBytes }: ThinLineInit) {
    this.#scheduler = scheduler;
    this.bitsPerSecond = bitsPerSecond;
    this.#queueBytes = queueBytes;
  }

  carry(sender: Sender, bytes: number, onEnd: Load['onEnd']): void {
    const loads = this.#waiting.get(sender) ?? [];
    loads.push({ bytes, onEnd });
    this.#waiting.set(sender, loads);
    this.#fillQueue();
  }

  #fillQueue(): void {
    for (const [sender, loads] of this.#waiting) {
      if (this.#queuedBytes >= this.#queueBytes) return;
      this.#waiting.delete(sender);
      if (sender.isBroken) for (const { onEnd } of loads.splice(0)) onEnd(false);
      else this.#queuePacket(loads);
      // The loop visits the sender again, after all other senders.
      if (loads.length > 0) this.#waiting.set(sender, loads);
    }
  }

  #queuePacket(loads: Load[]): void {
    const load = loads[0] as Load;
    const bytes = HEADER_BYTES + Math.min(load.bytes, PACKET_BYTES);
    load.bytes -= PACKET_BYTES;
    const isLast = load.bytes <= 0;
    if (isLast) loads.shift();
    const nowMs = this.#scheduler.monotonicMs();
    this.#queuedBytes += bytes;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + (8000 * bytes) / this.bitsPerSecond;
    this.#scheduler.after(Math.ceil(this.#freeAtMs - nowMs), () => {
      this.#queuedBytes -= bytes;
      this.carriedBytes += bytes;
      if (isLast) load.onEnd(true);
      this.#fillQueue();
    });
  }
}
