/** Divides one limit among the addresses of guests, so that one address cannot lock the other guests out. */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';

export class GuestShares {
  readonly #limit: number;
  readonly #addressLimit: number;
  readonly #unit: string;
  readonly #byAddress = new Map<string, number>();
  #total = 0;

  /** `unit` names what is counted, in the plural. */
  constructor(limit: number, unit: string) {
    this.#limit = limit;
    this.#addressLimit = Math.ceil(limit / LIMITS.guestShares);
    this.#unit = unit;
  }

  whyFull(address: string): HearsayError | null {
    if ((this.#byAddress.get(address) ?? 0) >= this.#addressLimit)
      return overloaded(`the guests at ${address} may have ${this.#addressLimit} ${this.#unit}`);
    if (this.#total < this.#limit) return null;
    return overloaded(`all guests of a front end may have ${this.#limit} ${this.#unit}`);
  }

  /** Returns a function that gives the amount back. Throws HearsayError OVERLOADED. */
  take(address: string, amount = 1): () => void {
    const error = this.whyFull(address);
    if (error !== null) throw error;
    this.add(address, amount);
    return () => this.add(address, -amount);
  }

  add(address: string, amount: number): void {
    const sum = (this.#byAddress.get(address) ?? 0) + amount;
    if (sum > 0) this.#byAddress.set(address, sum);
    else this.#byAddress.delete(address);
    this.#total += amount;
  }

  clear(): void {
    this.#byAddress.clear();
    this.#total = 0;
  }
}

const overloaded = (cause: string): HearsayError =>
  new HearsayError('OVERLOADED', `${cause}; try again in 1 s, or send a token`, { definite: true });
