/** Agrees on deltas with the other end of a link between two servers (rule A37). A process gets them only on request. */

import { NEAR_MS } from '../../base/distance.js';
import { DeltaReader, type DeltaScope, DeltaWriter } from '../../wire/delta-frames.js';
import type { Message, MessageOf } from '../../wire/messages.js';

type Request = MessageOf<'send-deltas'>;

export class LinkDeltas {
  readonly #send: (request: Request) => void;
  readonly #reader = new DeltaReader();
  readonly #writer = new DeltaWriter();
  /** What this end has asked for. `none` is final. */
  #requested: DeltaScope | null = null;
  #isMeasured = false;

  constructor(send: (request: Request) => void) {
    this.#send = send;
  }

  /** Within a site, the time of a request matters more than its bytes. */
  onMeasured(roundTripMs: number): void {
    this.#isMeasured = true;
    this.#request(roundTripMs > NEAR_MS ? 'all' : 'heartbeats');
  }

  onRequest({ scope }: Request): void {
    this.#writer.scope = scope;
    // A replica does not measure its front ends.
    if (!this.#isMeasured) this.#request(scope);
  }

  encode(frame: Uint8Array, messages: readonly Message[]): Uint8Array {
    return this.#writer.write(frame, messages);
  }

  /** Returns the whole frame. A delta without its base counts as lost, and gives null. */
  decode(frame: Uint8Array): Uint8Array | null {
    if (this.#requested === null) return frame;
    const whole = this.#reader.read(frame);
    if (whole !== null) return whole;
    // Each such delta repeats the request, which may be lost too.
    this.#requested = 'none';
    this.#send({ kind: 'send-deltas', scope: 'none' });
    return null;
  }

  #request(scope: DeltaScope): void {
    if (this.#requested === scope || this.#requested === 'none') return;
    this.#requested = scope;
    this.#send({ kind: 'send-deltas', scope });
  }
}
