/** Opens a state with the SQLite on which its calls have run, and marks the state of a backup as converted. */

import type { ByteSource } from '../../base/byte-source.js';
import { FatalError, thrownText } from '../../base/errors.js';
import { editionIn, markConverted, notedIn } from '../../engine/releases/index.js';
import {
  openImage,
  openPagedDatabase,
  openSqlDatabase,
  ScratchStore,
} from '../../engine/sqlite/index.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { services } from '../../services/registry.js';
import type { DiskTransfer } from '../cli/transfer.js';
import { correctionsIn } from './advice.js';
import { MEMORY_ONLY_FUNCTIONS, type OldEdition, PAGES_ONLY_FUNCTIONS } from './old-statements.js';

/** In edition 1, a state in memory has the extension functions of sql.js. `openPages` is null for such a state. */
export async function openOldState(
  edition: OldEdition,
  openPages: (() => Promise<StateDatabase>) | null,
): Promise<StateDatabase> {
  const database = await (openPages?.() ??
    openSqlDatabase({ hasExtensions: edition === 1, isInterruptible: true }));
  database.bindsIntegers = edition === 2;
  if (edition === 1 && openPages !== null) database.fatalErrorFor = missingFunctionError;
  return database;
}

/** A call that has succeeded on any member must not pass for a failed call. */
function missingFunctionError(cause: unknown): FatalError | null {
  const [, name = ''] = /^(?:no such|unknown) function: (\w+)/.exec(thrownText(cause)) ?? [];
  if (![...MEMORY_ONLY_FUNCTIONS, ...PAGES_ONLY_FUNCTIONS].includes(name.toLowerCase()))
    return null;
  return new FatalError(
    `a stored update calls the SQL function ${name}, which this state lacks; nothing is lost: ` +
      "change the service's file to compute the same value without that function, and try again",
    { cause },
  );
}

/** Returns null if the state of this service needs no conversion. */
export async function oldEditionOf(service: string, image: ByteSource): Promise<OldEdition | null> {
  if (services.has(service)) return null;
  const database = await openImage(image);
  const edition = editionIn(database);
  database.close();
  return edition === 3 ? null : edition;
}

/** A backup holds no calls, so its mark suffices. The result is readable until the transfer ends. */
export async function convertImage(
  image: ByteSource,
  edition: OldEdition,
  transfer: DiskTransfer,
): Promise<{ readonly image: ByteSource; readonly corrections: readonly string[] }> {
  const database = await openPagedDatabase(new ScratchStore(image, transfer.folder));
  transfer.onEnd(() => database.close());
  const corrections = edition === 1 ? correctionsIn(database) : [];
  markConverted(database, notedIn(database) || 1);
  return { image: database.fileView(), corrections };
}
