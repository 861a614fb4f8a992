/**
 * Keeps a replica from compressing a lost batch again (rule A36). An attacker who cuts connections could otherwise add
 * guesses to that batch, and test each by the compressed length.
 */

/** By peer, the plain size of the compressed frames that lack a receipt. It outlasts the connections. */
export type UnconfirmedBytes = Map<string, number>;

/** Follows the bulk frames of one connection. */
export class DeflateGuard {
  /** False until the peer has received as many plain bytes as its earlier connection has lost. */
  allowsDeflate: boolean;
  readonly #unconfirmed: UnconfirmedBytes;
  readonly #peer: string;
  #plainBytesDue: number;
  #queuedFrames = 0;
  /** The serial of the slice that ended the latest frame, until its receipt arrives. */
  #awaited: number | null = null;

  constructor(unconfirmed: UnconfirmedBytes = new Map(), peer = '') {
    this.#unconfirmed = unconfirmed;
    this.#peer = peer;
    this.#plainBytesDue = unconfirmed.get(peer) ?? 0;
    this.allowsDeflate = this.#plainBytesDue === 0;
  }

  onQueued(plainBytes: number): void {
    this.#queuedFrames++;
    if (this.allowsDeflate)
      this.#unconfirmed.set(this.#peer, (this.#unconfirmed.get(this.#peer) ?? 0) + plainBytes);
    else this.#plainBytesDue -= plainBytes;
  }

  onSent(serial: number): void {
    this.#queuedFrames--;
    this.#awaited = serial;
  }

  onReceipt(serial: number): void {
    if (this.#awaited === null || serial < this.#awaited || this.#queuedFrames > 0) return;
    this.#awaited = null;
    if (this.#plainBytesDue > 0) return;
    this.allowsDeflate = true;
    this.#unconfirmed.delete(this.#peer);
  }
}
