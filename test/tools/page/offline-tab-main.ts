/** Runs offline stores in a tab. It counts the tab's storage and send steps, and can stop at one of them. */

import { countUnsent, openStore, type StoreOf } from '../../../src/offline-browser.js';
import { openIndexedDb } from '../../../src/offline/storage/indexed-db.js';
import type {
  IdbDatabase,
  IdbObjectStore,
  IdbRequest,
  IdbTransaction,
} from '../../../src/offline/storage/indexed-db-types.js';
import type { kv } from '../../../src/services/kv/kv.js';
import { playHistory, type Step, TABS } from '../../offline/storage-history.js';
import type { Access } from './tab-rig.js';

export { countUnsent, openIndexedDb };

type Transaction = IdbTransaction & Pick<EventTarget, 'dispatchEvent'> & { readonly mode: string };
type Database = IdbDatabase & { readonly name: string };

declare const IDBDatabase: { readonly prototype: Database };
declare const IDBTransaction: { readonly prototype: Transaction };
declare const IDBObjectStore: { readonly prototype: IdbObjectStore };
declare const indexedDB: { deleteDatabase(name: string): IdbRequest<undefined> };

export type KvStore = StoreOf<typeof kv>;

export const open = ({ urls, ...access }: Access): Promise<KvStore> =>
  openStore<typeof kv>(urls, {
    ...access,
    optimistic: {
      count: {
        add: (count, { key, amount }, { query }) => (key === query.key ? count + amount : count),
      },
    },
  });

/** Resolves with the first value that passes `test`. The subscription stays, so a query stays watched. */
export const when = <Value>(
  { subscribe }: { subscribe: (listener: (value: Value) => void) => unknown },
  test: (value: Value) => boolean,
): Promise<Value> => new Promise((resolve) => subscribe((value) => test(value) && resolve(value)));

/** Resolves once the store is connected, with an empty queue. */
export const drained = (store: KvStore): Promise<unknown> =>
  when(
    store.status,
    ({ connection, pending }) => connection === 'connected' && pending.length === 0,
  );

/** Adds 1 to a counter. Returns `saved`, or the error. */
export const tryAdd = (store: KvStore, key: string): Promise<string> =>
  store.update('add', { key, amount: 1 }).then(
    () => 'saved',
    ({ code, message }: { code: string; message: string }) => `${code}: ${message}`,
  );

export const playInIndexedDb = (name: string, steps: readonly Step[]) =>
  playHistory(
    () => Promise.all(Array.from({ length: TABS }, () => openIndexedDb(name, 'ann'))),
    steps,
  );

export const probe = {
  steps: [] as string[],
  /** The index of the step at which the debugger stops the tab. */
  stopAt: -1,
  abortsWrites: false,
  /** The next commit reports an abort, as if the browser had lost its storage process. */
  losesCommit: false,
  database: null as Database | null,
  writes: 0,
  /** The characters that were written or read. */
  characters: 0,
};

export function deleteDatabase(): Promise<void> {
  const request = indexedDB.deleteDatabase(probe.database?.name ?? '');
  return new Promise((resolve) => request.addEventListener('success', () => resolve()));
}

function step(name: string): void {
  // oxlint-disable-next-line no-debugger -- The test kills or resumes the tab here.
  if (probe.steps.push(name) - 1 === probe.stopAt) debugger;
}

/** Replaces a method. `around` gets the receiver, a function that calls the original, and the arguments. */
function wrap<Target extends object, Result>(
  target: Target,
  name: keyof Target & string,
  around: (self: Target, call: () => Result, args: unknown[]) => Result,
): void {
  const original = target[name] as (...args: unknown[]) => Result;
  Reflect.set(target, name, function (this: Target, ...args: unknown[]) {
    return around(this, () => original.apply(this, args), args);
  });
}

wrap(IDBDatabase.prototype, 'transaction', (database, call: () => Transaction) => {
  const transaction = call();
  probe.database = database;
  if (transaction.mode === 'readwrite')
    transaction.addEventListener('complete', () => step('stored'));
  return transaction;
});

wrap(IDBTransaction.prototype, 'commit', (transaction, call: () => void) => {
  if (transaction.mode !== 'readwrite') return call();
  if (probe.abortsWrites) return transaction.abort();
  if (probe.losesCommit) queueMicrotask(() => transaction.dispatchEvent(new Event('abort')));
  probe.losesCommit = false;
  probe.writes++;
  step('writing');
  call();
  step('committing');
});

for (const name of ['add', 'put'] as const) {
  wrap(IDBObjectStore.prototype, name, (_, call, [text]) => {
    probe.characters += String(text).length;
    return call();
  });
}

wrap(IDBObjectStore.prototype, 'getAll', (_, call: () => IdbRequest<string[]>) => {
  const request = call();
  request.addEventListener('success', () => (probe.characters += request.result.join('').length));
  return request;
});

wrap(WebSocket.prototype, 'send', (_, call: () => void) => {
  step('sending');
  call();
  step('sent');
});

globalThis.WebSocket = class extends WebSocket {
  constructor(url: string | URL) {
    super(url);
    this.addEventListener('message', () => step('received'));
  }
};
