/** Turns what a service's functions leave behind into a failure of its test. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { thrownText } from '../../base/errors.js';
import { faultWords } from '../../base/text/failure-text.js';
import type { Service } from '../../engine/service/define.js';
import {
  guardProcess,
  intercepted,
  type Method,
  replaceGlobal,
  runAs,
  type ServiceCall,
  sharedChange,
  undoAll,
} from '../../engine/environment/index.js';
import { containLeftovers, titleOf } from '../../engine/execution/index.js';
import { LeftoverError } from './convergence/report.js';

const REMEDY =
  'get outside data in a lookup, and act on updates by following the change feed, or set allowLeftovers if the work is harmless';

/** Runs a test of the services that `watch` returns. Rejects if one of their functions leaves work behind. */
export async function trappingLeftovers<Result>(
  test: (watch: (service: Service) => Service) => Promise<Result>,
  allowLeftovers = false,
): Promise<Result> {
  const trap = new LeftoverTrap(allowLeftovers);
  const restore = undoAll([guardProcess(), separateConsole()]);
  try {
    const result = await test((service) => trap.watch(service));
    await trap.close();
    return result;
  } catch (error) {
    throw trap.causeOf(error);
  } finally {
    restore();
  }
}

const separateConsole = sharedChange(() => replaceGlobal('console', apartFromCalls));

/** The console of a test runner may set a timer, as Vitest's does. That timer is not the service's. */
const apartFromCalls = (real: Console): Console =>
  new Proxy(real, {
    get(_, name) {
      const member: unknown = Reflect.get(real, name);
      if (typeof member !== 'function') return member;
      return intercepted(member as Method, (proceed) => runAs(null, proceed));
    },
  });

/** An interval would keep the test's process alive. */
export function clearTimers(call: ServiceCall): void {
  for (const { type, value } of call.created ?? [])
    if (type === 'Timeout') clearTimeout(value as NodeJS.Timeout);
}

class LeftoverTrap {
  #first: LeftoverError | null = null;
  #isClosed = false;
  readonly #allowLeftovers: boolean;

  constructor(allowLeftovers: boolean) {
    this.#allowLeftovers = allowLeftovers;
  }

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

  /** Code that leaves work behind only once, as when it opens a connection, looks like other faults. */
  causeOf(failure: unknown): unknown {
    const first = this.#first;
    return first === null || thrownText(failure).includes(first.message) ? failure : first;
  }

  #onLeft(call: ServiceCall, what: string): void {
    if (this.#allowLeftovers) return;
    clearTimers(call);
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
