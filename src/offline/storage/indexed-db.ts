/**
 * Shared logs and text stores in IndexedDB. Each transaction issues all its requests and commits at once, so it ends even if the
 * browser freezes its tab.
 */

import { HearsayError, thrownText } from '../../base/errors.js';
import type { LogEntry, SharedLog } from '../../platform/ports/shared-log.js';
import {
  KEY_END,
  LOG_ENTRIES,
  type TextExchange,
  type TextStore,
} from '../../platform/ports/text-store.js';
import type { UnsentOptions } from '../api.js';
import type {
  IdbDatabase,
  IdbEvent,
  IdbKeyRanges,
  IdbObjectStore,
  IdbRequest,
  IdbTransaction,
} from './indexed-db-types.js';
import type { RowPlatform } from './row-platform.js';
import type { UserLog } from './unsent.js';

declare const indexedDB: {
  open(name: string): IdbRequest<IdbDatabase>;
  databases(): Promise<{ readonly name: string }[]>;
};
declare const IDBKeyRange: IdbKeyRanges;
/** Only a secure context has `storage`, and a worker cannot call `persist`. */
declare const navigator: { readonly storage?: { persist?(): Promise<boolean> } };

const ENTRIES = 'entries';
/** An empty object store with this prefix names the database. That name changes if the database is created again. */
const IDENTITY = 'id ';

const nameOf = (storage: string, user: string): string =>
  `hearsay ${JSON.stringify([storage, user])}`;

export const openIndexedDb = (storage: string, user: string): Promise<SharedLog> =>
  openNamed(nameOf(storage, user));

export const INDEXED_DB_ROWS: RowPlatform = {
  hasLog: (storage, user) => hasDatabase(nameOf(storage, user)),
  openTexts: async (storage, user) =>
    new IndexedDbTexts(await Connection.open(nameOf(storage, user))),
};

export async function hasDatabase(wanted: string): Promise<boolean> {
  try {
    return (await indexedDB.databases()).some(({ name }) => name === wanted);
  } catch {
    // An older browser cannot list its databases.
    return true;
  }
}

/** Lists the logs of all users but one. */
export async function listIndexedDbs({ storage, except }: UnsentOptions): Promise<UserLog[]> {
  const prefix = nameOf(storage, '').slice(0, -'"]'.length);
  const own = except === undefined ? null : nameOf(storage, except);
  try {
    return (await indexedDB.databases())
      .filter(({ name }) => name.startsWith(prefix) && name !== own)
      .map(({ name }) => ({
        owner: JSON.parse(name.slice(prefix.length - 1, -1)) as string,
        open: () => openNamed(name),
      }));
  } catch (error) {
    throw failureOf(error);
  }
}

async function openNamed(name: string): Promise<SharedLog> {
  return new IndexedDbLog(name, await Connection.open(name));
}

function openDatabase(name: string): Promise<IdbDatabase> {
  const request = indexedDB.open(name);
  request.addEventListener('upgradeneeded', () => {
    request.result.createObjectStore(ENTRIES, { autoIncrement: true });
    request.result.createObjectStore(
      `${IDENTITY}${crypto.getRandomValues(new Uint32Array(2)).join()}`,
    );
  });
  return resultOf(request);
}

const identityOf = ({ objectStoreNames }: IdbDatabase): string | undefined =>
  Array.from(objectStoreNames).find((name) => name.startsWith(IDENTITY));

class IndexedDbLog implements SharedLog {
  onAppend = (): void => {};
  readonly #connection: Connection;
  readonly #channel: InstanceType<typeof BroadcastChannel>;

  constructor(name: string, connection: Connection) {
    this.#connection = connection;
    this.#channel = new BroadcastChannel(name);
    this.#channel.addEventListener('message', () => this.onAppend());
  }

  async exchange(position: number, added: readonly string[]): Promise<LogEntry[]> {
    const [earlier, positions] = await this.#connection.transact(added.length > 0, (entries) => {
      const later = IDBKeyRange.lowerBound(position, true);
      const texts = entries.getAll(later);
      for (const text of added) entries.add(text);
      return [texts, entries.getAllKeys<number>(later)];
    });
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has no target origin.
    if (added.length > 0) this.#channel.postMessage(null);
    const texts = [...earlier, ...added];
    return texts.map((text, index) => ({ position: positions[index] as number, text }));
  }

  async replace({ position, text }: LogEntry): Promise<void> {
    const [replaced] = await this.#connection.transact(true, (entries) => {
      const count = entries.count(position);
      entries.delete(IDBKeyRange.upperBound(position, true));
      entries.put(text, position);
      return [count];
    });
    if (replaced > 0) return;
    // Another tab's later summary came first. This summary is then unused, but may hold answers that were erased.
    await this.#connection.transact(true, (entries) => {
      entries.delete(position);
      return [];
    });
  }

  async clear(): Promise<void> {
    await this.#connection.transact(true, (entries) => {
      entries.clear();
      return [];
    });
  }

  keep(): void {
    navigator.storage?.persist?.().catch(() => {});
  }

  async close(): Promise<void> {
    this.#channel.close();
    this.#connection.close();
  }
}

class IndexedDbTexts implements TextStore {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async exchange({ changes = [], reads = [] }: TextExchange): Promise<Map<string, string>[]> {
    // The keys of a log are numbers, which sort before all strings.
    const rangeOf = (prefix: string): object =>
      prefix === LOG_ENTRIES
        ? IDBKeyRange.upperBound('', true)
        : IDBKeyRange.bound(prefix, prefix + KEY_END);
    const results = await this.#connection.transact<string[][]>(changes.length > 0, (entries) => {
      for (const change of changes) {
        if ('key' in change) entries.put('blob' in change ? change.blob : change.text, change.key);
        else if (change.deleted === '') entries.clear();
        else entries.delete(rangeOf(change.deleted));
      }
      return reads.flatMap(({ prefix, hasTexts }) => [
        entries.getAllKeys<string>(rangeOf(prefix)),
        ...(hasTexts === true ? [entries.getAll(rangeOf(prefix))] : []),
      ]);
    });
    let next = 0;
    return reads.map(({ hasTexts }) => {
      const keys = results[next++] ?? [];
      const texts = hasTexts === true ? results[next++] : [];
      return new Map(
        keys.map((key, at) => [key, typeof texts?.[at] === 'string' ? texts[at] : '']),
      );
    });
  }

  async readBlob(key: string): Promise<Blob | undefined> {
    const [[found]] = await this.#connection.transact<[unknown[]]>(false, (entries) => [
      entries.getAll(IDBKeyRange.bound(key, key)),
    ]);
    return found instanceof Blob ? found : undefined;
  }

  async close(): Promise<void> {
    this.#connection.close();
  }
}

/** A connection to one database, which opens again after a failure. */
export class Connection {
  readonly #name: string;
  readonly #identity: string | undefined;
  #database: IdbDatabase | null = null;

  static async open(name: string): Promise<Connection> {
    try {
      return new Connection(name, await openDatabase(name));
    } catch (error) {
      throw failureOf(error);
    }
  }

  private constructor(name: string, database: IdbDatabase) {
    this.#name = name;
    this.#identity = identityOf(database);
    this.#use(database);
  }

  /** `issue` returns its reads. Resolves with their results, once the transaction is durable. */
  async transact<Results extends unknown[] | []>(
    writes: boolean,
    issue: (entries: IdbObjectStore) => Reads<Results>,
  ): Promise<Results> {
    let mayHaveWritten = false;
    try {
      const database = this.#database ?? (await this.#reopen());
      const mode = writes ? 'readwrite' : 'readonly';
      const transaction = database.transaction(ENTRIES, mode, { durability: 'strict' });
      const results = commit(transaction, issue);
      mayHaveWritten = writes;
      return await results;
    } catch (error) {
      // Browsers can lose the connection to their storage process. The next transaction opens a new connection.
      this.close();
      throw failureOf(error, mayHaveWritten);
    }
  }

  /** The positions of a database that was deleted and created again do not continue those of this tab. */
  async #reopen(): Promise<IdbDatabase> {
    const database = await openDatabase(this.#name);
    if (identityOf(database) === this.#identity) return this.#use(database);
    database.close();
    throw new Error('the database was deleted, so reload the page');
  }

  #use(database: IdbDatabase): IdbDatabase {
    database.addEventListener('versionchange', () => this.close());
    database.addEventListener('close', () => this.close());
    this.#database = database;
    return database;
  }

  close(): void {
    this.#database?.close();
    this.#database = null;
  }
}

type Reads<Results> = { readonly [Index in keyof Results]: IdbRequest<Results[Index]> };

/** Throws at once if nothing was committed. */
function commit<Results extends unknown[]>(
  transaction: IdbTransaction,
  issue: (entries: IdbObjectStore) => Reads<Results>,
): Promise<Results> {
  let reads: Reads<Results>;
  try {
    reads = issue(transaction.objectStore(ENTRIES));
    transaction.commit();
  } catch (error) {
    // Otherwise the requests before the error would be committed.
    transaction.abort();
    throw error;
  }
  const results = Promise.all(reads.map(resultOf)) as Promise<Results>;
  // After an abort, the transaction's error names the cause, and a read may never end.
  results.catch(() => {});
  return new Promise((resolve, reject) => {
    // Chromium keeps a value over 64 KiB in a file, and may still be reading that file at `complete`.
    transaction.addEventListener('complete', () => resolve(results));
    transaction.addEventListener('error', keepCauseOfAbort);
    transaction.addEventListener('abort', () =>
      reject(transaction.error ?? new Error('a write was aborted')),
    );
  });
}

function resultOf<Result>(request: IdbRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.addEventListener('success', () => resolve(request.result));
    request.addEventListener('error', () => reject(request.error ?? new Error('a request failed')));
  });
}

/** Chromium may fail a read before it reports why it has aborted the transaction. That error would hide the cause. */
function keepCauseOfAbort(event: IdbEvent): void {
  if (event.target.error?.message === 'Backend aborted error') event.preventDefault();
}

/** A browser also reports an abort if it loses its storage process during a commit, so only a full quota is certain. */
function failureOf(cause: unknown, mayHaveWritten = false): HearsayError {
  if (cause instanceof Error && cause.name === 'QuotaExceededError') {
    const message = 'IndexedDB is full, so nothing was stored: free space on this device';
    return new HearsayError('TOO_LARGE', message, { cause });
  }
  const what = mayHaveWritten ? 'IndexedDB failed' : 'nothing was stored, because IndexedDB failed';
  const options = { cause, definite: !mayHaveWritten };
  return new HearsayError('UNAVAILABLE', `${what}: ${thrownText(cause)}`, options);
}
