/** Turns what a service's functions leave behind into a failure of its test. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { faultWords } from '../../base/failure-text.js';
import type { Service } from '../../engine/contract/define.js';
import { containLeftovers, titleOf } from '../../engine/environment/leftovers.js';
import type { ServiceCall } from '../../engine/environment/service-calls.js';
import { LeftoverError } from './convergence/report.js';

const REMEDY = 'get outside data in a lookup, and act on updates by following the change feed';

export class LeftoverTrap {
  #first: LeftoverError | null = null;
  #isClosed = false;

  /** Returns a service whose functions throw LeftoverError if they leave work behind. */
  watch(service: Service): Service {
    return containLeftovers(service, {
      onLeft: (call, what) => this.#onLeft(call, what),
      onUncaught: (call, error) => this.#onUncaught(call, error),
    });
  }

  /** Rejects if a function has left work behind, or such work has failed. */
  async close(): Promise<void> {
    await nextTurn();
    this.#isClosed = true;
    if (this.#first !== null) throw this.#first;
  }

  #onLeft(call: ServiceCall, what: string): never {
    // An interval would keep the test's process alive.
    for (const { type, value } of call.created ?? [])
      if (type === 'Timeout') clearTimeout(value as NodeJS.Timeout);
    const error = new LeftoverError(`${titleOf(call)} leaves ${what} behind; ${REMEDY}`);
    this.#first ??= error;
    throw error;
  }

  #onUncaught(call: ServiceCall, cause: unknown): void {
    if (this.#first !== null) return;
    const message = `${titleOf(call)} leaves work behind that fails: ${faultWords(cause)}`;
    this.#first = new LeftoverError(message, { cause });
    if (this.#isClosed) process.emitWarning(this.#first);
  }
}
