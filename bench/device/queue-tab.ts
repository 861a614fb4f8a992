/** A page with a long queue, three open queries and an open status. It runs in Node and in Chromium. */

import { reportsOf } from '../../lab/device/reports.js';
import type { Package } from '../../lab/device/tracker-tab.js';
import type { Readable, Store } from '../../src/offline/api.js';

/** Stays subscribed. */
const until = <Value>(
  readable: Readable<Value>,
  isTrue: (value: Value) => boolean,
): Promise<void> =>
  new Promise((resolve) => void readable.subscribe((value) => isTrue(value) && resolve()));

export function newQueueTab(hearsay: Omit<Package, 'refuse'>) {
  let store: Store;
  return {
    async open(urls: readonly string[], storage: string, ws: string): Promise<void> {
      const device = hearsay.onDevice(reportsOf(hearsay.defineService));
      store = await hearsay.openStore(urls, { storage, user: 'ann', device });
      store.status.subscribe(() => {});
      const queries = ['', 'r2', 'r4'].map((from) => store.query('page', { ws, from }));
      await Promise.all(queries.map((query) => until(query, ({ value }) => value !== undefined)));
    },

    /** Each edit is half a queue behind the update that creates its row. */
    async fill(ws: string, updates: number): Promise<void> {
      const ids = Array.from({ length: updates / 2 }, (_, n) => `r${n}`);
      for (const id of ids) await store.update('start', { ws, id });
      for (const id of ids) await store.update('write', { ws, id, notes: 'edited' });
    },

    async drain(): Promise<void> {
      await until(store.status, ({ pending }) => pending.length === 0);
      const [failed] = store.status.get().failed;
      if (failed !== undefined) throw new Error(failed.message);
    },

    close: (): Promise<void> => store.close(),
  };
}

export type QueueTab = ReturnType<typeof newQueueTab>;
