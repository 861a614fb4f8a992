/** The values that an application reads from a store, and their listeners. */

import type { Readable } from './api.js';

export class Readables {
  /** Each check returns whether it has called its listener. */
  readonly #checks = new Set<() => boolean>();
  /** The checks whose listeners `notifyWithinCall` has called in this turn. */
  #called: Set<() => boolean> | null = null;
  #runningListeners = 0;

  /**
   * Returns a readable whose value keeps its identity while its fields do. `onSubscribe` returns the function that
   * ends what it has begun.
   */
  of<Value extends object>(read: () => Value, onSubscribe = () => (): void => {}): Readable<Value> {
    let last: Value | null = null;
    const get = (): Value => {
      const next = read();
      if (last === null || !haveEqualFields(last, next)) last = Object.freeze(next);
      return last;
    };
    const subscribe = (listener: (value: Value) => void): (() => void) => {
      const end = onSubscribe();
      let reported: Value | null = null;
      const check = (): boolean => {
        const value = get();
        if (value === reported) return false;
        reported = value;
        this.#runningListeners++;
        callListener(listener, value);
        this.#runningListeners--;
        return true;
      };
      this.#checks.add(check);
      check();
      return () => {
        if (this.#checks.delete(check)) end();
      };
    };
    return { get, subscribe };
  }

  /** Calls the listeners whose value has changed. */
  notify(): void {
    for (const check of this.#checks) check();
  }

  /**
   * Like `notify`, for a change that the application makes. A burst of changes calls a listener once now and once at
   * the end of the turn. No listener is called from within a listener.
   */
  notifyWithinCall(): void {
    if (this.#called === null) {
      this.#called = new Set();
      queueMicrotask(() => {
        this.#called = null;
        this.notify();
      });
    }
    if (this.#runningListeners > 0) return;
    for (const check of this.#checks)
      if (!this.#called.has(check) && check()) this.#called.add(check);
  }
}

const haveEqualFields = <Value extends object>(one: Value, other: Value): boolean =>
  Object.keys(one).length === Object.keys(other).length &&
  (Object.keys(one) as (keyof Value)[]).every((key) => Object.is(one[key], other[key]));

/** A listener's error is thrown in a microtask, so that it cannot stop the queue. */
function callListener<Value>(listener: (value: Value) => void, value: Value): void {
  try {
    listener(value);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
