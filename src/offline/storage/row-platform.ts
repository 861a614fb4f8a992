/** The databases that a platform gives a store. */

import type { SharedLog } from '../../platform/ports/shared-log.js';
import type { TextStore } from '../../platform/ports/text-store.js';

export type OpenLog = (storage: string, user: string) => Promise<SharedLog>;

/** Returns whether a log or a text store may exist, and creates nothing. */
type HasLog = (storage: string, user: string) => Promise<boolean>;

/** How a platform stores rows. They are apart from the store's log, so their failures cannot reach the outbox. */
export interface RowPlatform {
  readonly hasLog: HasLog;
  /** The same database also opens as a log, whose `clear` deletes the texts. */
  readonly openTexts: (storage: string, user: string) => Promise<TextStore>;
  /** Opens a log of rows, which only `offline/compat` uses. @default as the store's log */
  readonly openLog?: OpenLog;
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
