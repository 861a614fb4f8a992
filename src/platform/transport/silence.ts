/** Counts the rounds in which a peer is silent, for the pings of servers, programs and pages. */

export class Silence {
  /** Returns how long the peer may be silent before its rounds count. */
  quietMs: () => number = () => 0;
  readonly #roundMs: number;
  #rounds = 0;
  /** Negative while the peer may be quiet. The peer then gets a whole round to answer a request without a ping. */
  #overdue = 0;

  constructor(roundMs: number) {
    this.#roundMs = roundMs;
  }

  onHeard(): void {
    this.#rounds = this.#overdue = 0;
  }

  /** Counts a silent round, and returns for how many rounds the peer is overdue. An overdue peer stays so until it is heard. */
  onRound(): number {
    const mayBeQuiet = this.#overdue <= 0 && ++this.#rounds * this.#roundMs < this.quietMs();
    this.#overdue = mayBeQuiet ? -1 : this.#overdue + 1;
    return Math.max(0, this.#overdue);
  }
}
