/** The watches of one tab. A query is watched while it has a subscriber, or until its old answer is refreshed. */

import type { TabContext } from './context.js';
import { type Completion, Watch, type WatchedQuery } from './watch.js';

export class Watches {
  readonly #context: TabContext;
  readonly #watched = new Map<string, { readonly watch: Watch; subscribers: number }>();
  /** The functions that end each refresh, by the query's key. */
  readonly #refreshes = new Map<string, () => void>();
  readonly #waiters = new Set<() => void>();
  readonly #scopes = { asking: new Set<Watch>(), announced: new Set<Watch>() };
  #nextId = 1;
  #isClosed = false;

  constructor(context: TabContext) {
    this.#context = context;
  }

  get size(): number {
    return this.#watched.size;
  }

  get(key: string): Watch | undefined {
    return this.#watched.get(key)?.watch;
  }

  /** Omits the watches of scopes, some of which only check stored rows. */
  get isLoading(): boolean {
    return [...this.#watched.values()].some(({ watch }) => !watch.isOfScope && watch.isLoading);
  }

  /** Returns the function that ends the subscription. */
  subscribe(query: WatchedQuery, complete?: Completion): () => void {
    if (this.#isClosed) return () => {};
    const watched = this.#watched.get(query.key) ?? {
      watch: new Watch(
        this.#context,
        this.#nextId++,
        query,
        complete && { complete, ...this.#scopes },
      ),
      subscribers: 0,
    };
    this.#watched.set(query.key, watched);
    watched.subscribers++;
    watched.watch.advance();
    return () => {
      if (--watched.subscribers === 0 && this.#watched.delete(query.key)) watched.watch.stop();
    };
  }

  /** Watches a query until its first reply. A page that crashes on a cached answer never subscribes. */
  refresh(query: WatchedQuery): void {
    const { key } = query;
    if (this.#isClosed || this.#refreshes.has(key) || this.get(key)?.hasEnded === true) return;
    this.#refreshes.set(key, this.subscribe(query));
  }

  /** Resolves once all refreshes have ended, or after a failed connection or `timeoutMs`. Null if none can end now. */
  whenRefreshed(): Promise<void> | null {
    if (!this.#isRefreshing) return null;
    const { scheduler, options } = this.#context;
    return new Promise((resolve) => {
      const timer = scheduler.after(options.timeoutMs, resolve);
      this.#waiters.add(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  onAnswerChanged(id: number): void {
    for (const { watch } of this.#watched.values()) if (watch.id === id) watch.onAnswerChanged();
  }

  advance(): void {
    for (const [key, end] of this.#refreshes)
      if (this.get(key)?.hasEnded === true && this.#refreshes.delete(key)) end();
    for (const { watch } of this.#watched.values()) watch.advance();
    if (this.#isRefreshing) return;
    for (const waiter of this.#waiters) waiter();
    this.#waiters.clear();
  }

  close(): void {
    this.#isClosed = true;
    for (const { watch } of this.#watched.values()) watch.stop();
    this.#watched.clear();
    this.#refreshes.clear();
    this.advance();
  }

  get #isRefreshing(): boolean {
    const { frontend, problem } = this.#context.link;
    return this.#refreshes.size > 0 && (frontend !== null || problem === null);
  }
}
