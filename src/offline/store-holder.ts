/** Keeps one user's store open while a component subscribes. The constructor has no effect, so a render may call it. */

import { HearsayError, thrownText } from '../base/errors.js';
import type { Store, UpdateId } from './api.js';

export class StoreHolder {
  readonly #open: (() => Promise<Store>) | null;
  readonly #listeners = new Set<() => void>();
  #opening: Promise<Store> | null = null;
  #store: Store | null = null;
  #error: HearsayError | null = null;
  #wasReleased = false;

  /** `open` is null without a user. It rejects only with HearsayError. */
  constructor(open: (() => Promise<Store>) | null) {
    this.#open = open;
  }

  get hasUser(): boolean {
    return this.#open !== null;
  }

  get store(): Store | null {
    return this.#store;
  }

  /** Why the store could not be opened, or why the latest update was not stored. */
  get error(): HearsayError | null {
    return this.#error;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    this.#start();
    return () => {
      this.#listeners.delete(listener);
      // Strict mode subscribes again at once, and the cleanup of another effect may still queue an update.
      queueMicrotask(() => this.#releaseIfUnused());
    };
  };

  /** Like `store.update`, but waits for the store to open. A rejection counts as handled, because `error` shows it. */
  update(...call: Parameters<Store['update']>): Promise<UpdateId> {
    const stored = this.#queue(call);
    stored.then(
      () => this.#publish(this.#store, null),
      (error: unknown) => this.#publish(this.#store, errorOf('the update was not stored', error)),
    );
    return stored;
  }

  async #queue(call: Parameters<Store['update']>): Promise<UpdateId> {
    // A layout effect runs before the first subscription.
    if (!this.#wasReleased) this.#start();
    if (this.#opening !== null) return (this.#store ?? (await this.#opening)).update(...call);
    const cause = this.hasUser
      ? 'its StoreProvider has changed the user or is unmounted'
      : 'StoreProvider has no user';
    const options = { definite: true, retriable: false };
    throw new HearsayError('UNAVAILABLE', `the update was not stored, because ${cause}`, options);
  }

  #start(): void {
    if (this.#open === null || this.#opening !== null) return;
    const opening = this.#open();
    this.#opening = opening;
    opening.then(
      (store) => this.#opening === opening && this.#publish(store, null),
      (error: HearsayError) => this.#opening === opening && this.#publish(null, error),
    );
  }

  #releaseIfUnused(): void {
    if (this.#listeners.size > 0) return;
    void this.#opening?.then(
      // A cached answer may have crashed the page. It must not crash the next visit too.
      (store) => store.close({ refresh: true }),
      () => {},
    );
    this.#opening = null;
    this.#wasReleased = true;
    this.#publish(null, null);
  }

  #publish(store: Store | null, error: HearsayError | null): void {
    if (store === this.#store && error === this.#error) return;
    this.#store = store;
    this.#error = error;
    for (const listener of this.#listeners) listener();
  }
}

/** Rejects only with HearsayError. */
export async function openChecked(user: string, open: () => Promise<unknown>): Promise<Store> {
  try {
    const store = (await open()) as Store | undefined;
    if (store?.status === undefined)
      throw new HearsayError(
        'INVALID',
        'the function of createHooks must return the result of openStore',
      );
    if (store.user === user) return store;
    await store.close();
    throw new HearsayError(
      'INVALID',
      'the function of createHooks must pass its user to openStore',
    );
  } catch (error) {
    throw errorOf('the store could not be opened', error);
  }
}

const errorOf = (what: string, cause: unknown): HearsayError =>
  cause instanceof HearsayError
    ? cause
    : new HearsayError('UNAVAILABLE', `${what}: ${thrownText(cause)}`, { cause, definite: true });
