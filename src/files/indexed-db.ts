/** A browser's files, in an IndexedDB of their own, so that no large write delays an update. */

import { Connection, hasDatabase } from '../offline/storage/indexed-db.js';
import type { IdbKeyRanges } from '../offline/storage/indexed-db-types.js';
import { type FileCounts, NO_FILES } from '../offline/storage/unsent.js';
import type { WithFiles } from './api.js';
import {
  countUnsentIn,
  eraseIn,
  type Erasure,
  type HeldFile,
  type OpenFileStorage,
} from './held-files.js';
import { filesIn } from './store-files.js';

declare const IDBKeyRange: IdbKeyRanges;
declare const navigator: {
  readonly locks?: {
    request(
      name: string,
      options: { ifAvailable: true },
      work: (lock: unknown) => Promise<void>,
    ): Promise<void>;
  };
};

const databaseOf = (storage: string, user: string): string =>
  `hearsay-files ${JSON.stringify([storage, user])}`;
const under = (prefix: string): object => IDBKeyRange.bound(prefix, `${prefix}~`);

const openStorage: OpenFileStorage = (storage, user, onChange) => {
  const database = databaseOf(storage, user);
  const opened = Connection.open(database);
  const channel = new BroadcastChannel(database);
  channel.addEventListener('message', onChange);
  const change = async (issue: Parameters<Connection['transact']>[1]): Promise<void> => {
    await (await opened).transact(true, issue);
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has no target origin.
    channel.postMessage(null);
  };
  return {
    async list() {
      const [records, keys] = await (await opened).transact(false, (entries) => [
        entries.getAll(under('record ')),
        entries.getAllKeys<string>(under('blob ')),
      ]);
      // A tab may have marked a file that another tab has just sent.
      const stored = new Set(keys);
      return records
        .map((text) => JSON.parse(text) as HeldFile)
        .filter(({ name }) => stored.has(`blob ${name}`));
    },
    async read(name) {
      const [[blob]] = await (await opened).transact(false, (entries) => [
        entries.getAll<Blob>(under(`blob ${name}`)),
      ]);
      return blob;
    },
    put: (held, blob) =>
      change((entries) => {
        entries.put(JSON.stringify(held), `record ${held.name}`);
        // Some browsers store only the path of a File, which its user may delete.
        if (blob !== undefined) entries.put(new Blob([blob]), `blob ${held.name}`);
        return [];
      }),
    touch: (all) =>
      change((entries) => {
        for (const held of all) entries.put(JSON.stringify(held), `record ${held.name}`);
        return [];
      }),
    delete: (name) =>
      change((entries) => {
        for (const part of ['record', 'blob']) entries.delete(under(`${part} ${name}`));
        return [];
      }),
    alone: (name, work) =>
      navigator.locks?.request(`${database} ${name}`, { ifAvailable: true }, async (lock) =>
        lock === null ? undefined : work(),
      ) ?? work(),
    close() {
      channel.close();
      opened.then((connection) => connection.close()).catch(() => {});
    },
  };
};

/** Returns the option `files` of `openStore`. */
export const withFiles = (): WithFiles => filesIn(openStorage);

/** @internal */
export const countUnsentFiles = async (storage: string, user: string): Promise<FileCounts> =>
  (await hasDatabase(databaseOf(storage, user)))
    ? countUnsentIn(openStorage(storage, user, () => {}))
    : NO_FILES;

/** @internal */
export async function eraseFiles(storage: string, user: string, erasure: Erasure): Promise<void> {
  if (await hasDatabase(databaseOf(storage, user)))
    await eraseIn(
      openStorage(storage, user, () => {}),
      erasure,
    );
}
