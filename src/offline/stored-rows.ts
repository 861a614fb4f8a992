/** Where a store keeps the rows of scopes, and what it needs of `hearsay/device` (rule A42). */

import type { StoredCall } from './log/state.js';
import type { HearsayError } from '../base/errors.js';
import type { FileReference, ScopeKey } from '../base/file-reference.js';
import type { SharedLog } from '../platform/ports/shared-log.js';
import type { TextStore } from '../platform/ports/text-store.js';
import type { Arguments } from '../wire/arguments.js';
import type { QueryState, QueuedUpdate, StoreOptions } from './api.js';
import type { TabContext } from './context.js';
import type { UpdateJudge } from './sending/update-judge.js';
import type { Watches } from './watches.js';

export type OpenLog = (storage: string, user: string) => Promise<SharedLog>;

/** Returns whether a log or a text store may exist, and creates nothing. */
type HasLog = (storage: string, user: string) => Promise<boolean>;

export interface LiveQuery {
  readonly read: () => QueryState;
  /** Returns the function that ends the subscription. */
  readonly subscribe: () => () => void;
}

/** How a platform stores rows. They are apart from the store's log, so their failures cannot reach the outbox. */
export interface RowPlatform {
  readonly hasLog: HasLog;
  /** The same database also opens as a log, whose `clear` deletes the texts. */
  readonly openTexts: (storage: string, user: string) => Promise<TextStore>;
  /** Opens a log of rows in the form of release 0.3.0. @default as the store's log */
  readonly openLog?: OpenLog;
}

/** Release 0.3.0 has a log for each of so many scopes, and the log `slots`. */
export const SLOTS = 16;

/** Release 0.3.0 clears each slot at a logout. So the text store is in the slot that 0.3.0 takes last. */
export const TEXTS_SLOT = SLOTS - 1;

export type RowLogName = number | 'slots';

/** The databases with the rows of one user. */
export interface RowFiles {
  readonly has: (name: RowLogName) => Promise<boolean>;
  readonly openTexts: () => Promise<TextStore>;
  readonly openLog: (name: RowLogName) => Promise<SharedLog>;
}

export function rowFilesOf(
  platform: RowPlatform,
  openStoreLog: OpenLog,
  storage: string,
  user: string,
): RowFiles {
  const { hasLog, openTexts, openLog = openStoreLog } = platform;
  return {
    has: (name) => hasLog(`${storage}/rows/${name}`, user),
    openTexts: () => openTexts(`${storage}/rows/${TEXTS_SLOT}`, user),
    openLog: (name) => openLog(`${storage}/rows/${name}`, user),
  };
}

export interface DeviceHost {
  readonly context: TabContext;
  readonly watches: Watches;
  readonly cacheVersion: StoreOptions['cacheVersion'];
  readonly files: RowFiles;
}

/** A predicted write to a file column. `file` is null if the write removes the row, or empties the column. */
export interface FileWrite {
  readonly scope: string;
  readonly key: ScopeKey;
  /** As `table.column`. */
  readonly column: string;
  readonly acceptsCopies: boolean;
  readonly file: FileReference | null;
}

/** The part of one tab that holds rows. */
export interface DeviceRows {
  readonly updates: UpdateJudge;
  /** The front end in use runs a later version of the service than the page. */
  readonly isOutdated: boolean;
  readonly error: HearsayError | null;
  /** Returns `remote` unless the query is local. */
  query(operation: string, args: Arguments, remote: LiveQuery): LiveQuery;
  /** Returns a call with the inputs that the device fixes. Throws HearsayError INVALID if a key of edition 3 would not be final. */
  complete(operation: string, args: Arguments): StoredCall;
  fileWritesOf(update: QueuedUpdate): readonly FileWrite[];
  advance(): void;
  /** Deletes the stored rows, and stores none from now on. */
  erase(): Promise<void>;
  /** Like `erase`, for a full storage. */
  makeRoom(): Promise<void>;
  close(): Promise<void>;
}

/** Closes a database once the work on it has ended. */
export async function closing<Result>(
  database: Pick<TextStore, 'close'>,
  work: Promise<Result>,
): Promise<Result> {
  try {
    return await work;
  } finally {
    await database.close();
  }
}

/** Deletes a user's rows. A page without `hearsay/device` must do that too, because it may be the page that logs out. */
export async function clearRows(files: RowFiles): Promise<void> {
  const clearTexts = async (): Promise<void> => {
    if (!(await files.has(TEXTS_SLOT))) return;
    const texts = await files.openTexts();
    await closing(texts, texts.exchange({ changes: [{ deleted: '' }], erases: true }));
  };
  const clearLog = async (name: RowLogName): Promise<void> => {
    if (!(await files.has(name))) return;
    const log = await files.openLog(name);
    await closing(log, log.clear());
  };
  const slots = Array.from({ length: TEXTS_SLOT }, (_, slot) => clearLog(slot));
  // One failure must not keep other rows. The list stays with the texts, so that release 0.3.0 does not reuse their slot.
  const results = await Promise.allSettled([clearTexts().then(() => clearLog('slots')), ...slots]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
