/** Opens one user's stored part, first without a cluster and then with one. This file also runs in a browser. */

import type * as Offline from '../../../src/offline-node.js';
import type { QueryState, Readable, StoreOptions } from '../../../src/offline/api.js';
import type { StoredUser } from './fixture.js';

export interface Visit extends StoredUser {
  readonly storage: string;
  readonly url: string;
  /** An address at which nothing listens. */
  readonly nowhere: string;
}

export async function awaited<Value>(
  readable: Readable<Value>,
  isWanted: (value: Value) => boolean,
): Promise<Value> {
  let unsubscribe = (): void => {};
  await new Promise<void>((resolve) => {
    const look = (): void => void (isWanted(readable.get()) && resolve());
    unsubscribe = readable.subscribe(look);
    look();
  });
  const value = readable.get();
  unsubscribe();
  return value;
}

/** The cluster answers a local query before its rows have arrived. */
export const hasItsRows = ({ guarantee, progress }: QueryState): boolean =>
  guarantee === 'fresh' && progress === null;

export async function visitStore(
  open: typeof Offline.openStore,
  code: Pick<StoreOptions, 'optimistic' | 'device'>,
  visit: Visit,
): Promise<unknown> {
  const options = { ...visit.options, storage: visit.storage, ...code, timeoutMs: 60_000 };
  let store = await open(visit.nowhere, options);
  const [status, query] = [store.status.get(), store.query(...visit.query)];
  // A cached answer is there at once, but rows load with their first subscriber.
  const answer = code.device
    ? await awaited(query, ({ value }) => value !== undefined)
    : query.get();
  const offline = { status, answer };
  await store.close();

  store = await open(visit.url, options);
  for (const id of visit.retried) {
    // A store learns from the cluster that a restore has lost an update.
    await awaited(store.status, ({ failed }) => failed.some((each) => each.id === id));
    await store.retry(id);
  }
  const outcomes: Record<string, string> = {};
  for (const id of Object.keys(visit.outcomes)) outcomes[id] = (await store.outcome(id)).outcome;
  await store.close();

  store = await open(visit.nowhere, options);
  const { pending } = store.status.get();
  await store.close();
  return { offline, outcomes, pending };
}

export interface Filling extends Pick<Visit, 'options' | 'query' | 'storage' | 'url' | 'nowhere'> {
  readonly update: StoredUser['query'];
  /** A new file, which the update gets as this argument. */
  readonly attachment?: Pick<Offline.ScopedFile, 'scope' | 'key'> & { readonly argument: string };
}

export interface Filled {
  readonly id: string;
  readonly files: readonly Offline.ScopedFile[];
}

/**
 * Downloads the rows of a query, and queues an update without a cluster.
 * @public The page in browser-store.ts imports this function.
 */
export async function fillStore(
  { openStore: open, addFile, withFiles }: typeof Offline,
  code: Pick<StoreOptions, 'device'>,
  filling: Filling,
): Promise<Filled> {
  const options = { ...filling.options, storage: filling.storage, ...code };
  let store = await open(filling.url, options);
  await awaited(store.query(...filling.query), hasItsRows);
  await store.close();
  store = await open(filling.nowhere, {
    ...options,
    ...(filling.attachment && { files: withFiles() }),
  });
  const [operation, args] = [filling.update[0], { ...filling.update[1] }];
  const files: Offline.ScopedFile[] = [];
  if (filling.attachment) {
    const { argument, scope, key } = filling.attachment;
    const file = await addFile(store, new File([argument], argument), scope, key);
    args[argument] = file;
    files.push({ file, scope, key });
  }
  const id = await store.update(operation, args);
  await store.close();
  return { id, files };
}
