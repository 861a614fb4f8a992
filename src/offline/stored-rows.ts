/** Where a store keeps the rows of scopes, and what it needs of `hearsay/device` (rule A42). */

import { LIMITS } from '../base/limits.js';
import type { HearsayError } from '../base/errors.js';
import type { SharedLog } from '../platform/ports/shared-log.js';
import type { Arguments } from '../wire/arguments.js';
import type { QueryState, StoreOptions } from './api.js';
import type { TabContext } from './context.js';
import type { Watches } from './watches.js';

export type OpenLog = (storage: string, user: string) => Promise<SharedLog>;

/** Returns whether a log may exist, and creates nothing. */
export type HasLog = (storage: string, user: string) => Promise<boolean>;

export interface LiveQuery {
  readonly read: () => QueryState;
  /** Returns the function that ends the subscription. */
  readonly subscribe: () => () => void;
}

/** The logs of rows are apart from the store's log, so their failures cannot reach the outbox. */
export type RowLogName = number | 'slots';

export const ROW_LOGS: readonly RowLogName[] = [
  ...Array.from({ length: LIMITS.storedScopes }, (_, slot) => slot),
  'slots',
];

export const rowStorageOf = (storage: string, name: RowLogName): string =>
  `${storage}/rows/${name}`;

export interface DeviceHost {
  readonly context: TabContext;
  readonly watches: Watches;
  readonly cacheVersion: StoreOptions['cacheVersion'];
  readonly openLog: (name: RowLogName) => Promise<SharedLog>;
}

/** The part of one tab that holds rows. */
export interface DeviceRows {
  readonly error: HearsayError | null;
  /** Returns `remote` unless the query is local. */
  query(operation: string, args: Arguments, remote: LiveQuery): LiveQuery;
  advance(): void;
  /** Deletes the stored rows, and stores none from now on. */
  erase(): Promise<void>;
  /** Like `erase`, for a full storage. */
  makeRoom(): Promise<void>;
  close(): Promise<void>;
}

/** Deletes a user's rows. A page without `hearsay/device` must do that too, because it may be the page that logs out. */
export async function clearRows(
  openLog: OpenLog,
  hasLog: HasLog,
  storage: string,
  user: string,
): Promise<void> {
  const clear = async (name: RowLogName): Promise<void> => {
    if (!(await hasLog(rowStorageOf(storage, name), user))) return;
    const log = await openLog(rowStorageOf(storage, name), user);
    try {
      await log.clear();
    } finally {
      await log.close();
    }
  };
  // One failure must not keep the other logs.
  const results = await Promise.allSettled(ROW_LOGS.map(clear));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
