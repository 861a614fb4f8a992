/**
 * So many requests a second of one connection, where whoever runs a front end wants that: a second's worth may come at
 * once. What comes too soon was certainly not sent, and is told when to come again.
 */

import { HearsayError } from '../../base/errors.js';
import type { LinkId } from '../../runtime/links.js';

interface Allowance {
  left: number;
  atMs: number;
}

export class ClientRate {
  readonly #perSecond: number;
  readonly #allowances = new Map<LinkId, Allowance>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Throws HearsayError OVERLOADED for one request too many. */
  take(client: LinkId, nowMs: number): void {
    const known = this.#allowances.get(client) ?? { left: this.#perSecond, atMs: nowMs };
    const gained = ((nowMs - known.atMs) * this.#perSecond) / 1000;
    const left = Math.min(this.#perSecond, known.left + gained);
    this.#allowances.set(client, { left: left < 1 ? left : left - 1, atMs: nowMs });
    if (left >= 1) return;
    // Less the error of adding up fractions.
    const waitMs = Math.ceil(((1 - left) * 1000) / this.#perSecond - 1e-6);
    const message = `more than ${this.#perSecond} requests a second of this connection; ask again in ${waitMs} ms`;
    throw new HearsayError('OVERLOADED', message, { definite: true });
  }

  forget(client: LinkId): void {
    this.#allowances.delete(client);
  }
}
