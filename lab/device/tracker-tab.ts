/** The script of a tab that holds the tracker's rows. It gets the built package, as an application would. */

import type { onDevice } from '../../src/device-browser.js';
import type { defineService, refuse } from '../../src/index.js';
import type { openStore, Store } from '../../src/offline-browser.js';
import { trackerOf } from './tracker.js';

export interface Package {
  readonly defineService: typeof defineService;
  readonly refuse: typeof refuse;
  readonly onDevice: typeof onDevice;
  readonly openStore: typeof openStore;
}

type Args = Readonly<Record<string, unknown>>;

export function newTab(hearsay: Package) {
  let store: Store;
  const counts = () => store.query('counts', { ws: 'w' });
  const totalOf = (value: unknown, field: 'count' | 'votes'): number | undefined =>
    (value as Record<string, number>[] | undefined)?.reduce(
      (sum, row) => sum + (row[field] ?? 0),
      0,
    );
  return {
    async open(urls: readonly string[], storage: string): Promise<void> {
      const device = hearsay.onDevice(trackerOf(hearsay));
      store = await hearsay.openStore(urls, { storage, user: 'ann', device });
      counts().subscribe(() => {});
    },

    /** Resolves once the tab's rows have so many issues and votes. */
    until: (issues: number, votes = 0): Promise<void> =>
      new Promise((resolve) => {
        const stop = counts().subscribe(({ value, progress }) => {
          if (progress !== null) return;
          if (totalOf(value, 'count') !== issues || totalOf(value, 'votes') !== votes) return;
          queueMicrotask(() => stop());
          resolve();
        });
      }),

    /** Returns the length of a filtered list. */
    list: (status: string, assignee: string): number =>
      (store.query('list', { ws: 'w', status, assignee }).get().value as unknown[]).length,

    async update(operation: string, calls: readonly Args[]): Promise<void> {
      await Promise.all(calls.map((args) => store.update(operation, { ws: 'w', ...args })));
    },

    status() {
      const { connection, pending, error } = store.status.get();
      return { connection, pending: pending.length, error: error?.message ?? null };
    },

    erase: (): Promise<void> => store.erase(),
    close: (): Promise<void> => store.close(),
  };
}

export type TrackerTab = ReturnType<typeof newTab>;
