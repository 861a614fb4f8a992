/** Limits the requests a second of each connection, over WebSocket or HTTP. A burst may be one second's worth. */

import { HearsayError } from '../../base/errors.js';

interface Allowance {
  left: number;
  atMs: number;
}

export class ClientRate {
  readonly #perSecond: number;
  readonly #allowances = new WeakMap<object, Allowance>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Throws HearsayError OVERLOADED for one request too many. A caller in this process has no connection, and no limit. */
  take(connection: object | undefined, nowMs: number): void {
    if (connection === undefined) return;
    const known = this.#allowances.get(connection) ?? { left: this.#perSecond, atMs: nowMs };
    const gained = ((nowMs - known.atMs) * this.#perSecond) / 1000;
    const left = Math.min(this.#perSecond, known.left + gained);
    this.#allowances.set(connection, { left: left < 1 ? left : left - 1, atMs: nowMs });
    if (left >= 1) return;
    // Subtract the rounding error of the added fractions.
    const waitMs = Math.ceil(((1 - left) * 1000) / this.#perSecond - 1e-6);
    const message = `more than ${this.#perSecond} requests a second on this connection; try again in ${waitMs} ms`;
    throw new HearsayError('OVERLOADED', message, { definite: true });
  }
}
