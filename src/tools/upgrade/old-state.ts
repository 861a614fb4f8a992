/** Opens a state with the SQLite on which its calls have run, and marks the state of a backup as converted. */

import type { ByteSource } from '../../base/byte-source.js';
import { notedIn } from '../../engine/releases/migrations.js';
import { editionIn, markConverted } from '../../engine/releases/unconverted-data.js';
import { openImage, openPagedDatabase } from '../../engine/sqlite/pages/paged-database.js';
import { ScratchStore } from '../../engine/sqlite/pages/scratch-store.js';
import { openSqlDatabase } from '../../engine/sqlite/sql-database.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { services } from '../../services/registry.js';
import type { DiskTransfer } from '../cli/transfer.js';
import { correctionsIn } from './advice.js';
import type { OldEdition } from './old-statements.js';

/** In edition 1, a state in memory has the extension functions of sql.js. `openPages` is null for such a state. */
export async function openOldState(
  edition: OldEdition,
  openPages: (() => Promise<StateDatabase>) | null,
): Promise<StateDatabase> {
  const database = await (openPages?.() ??
    openSqlDatabase({ hasExtensions: edition === 1, isInterruptible: true }));
  database.bindsIntegers = edition === 2;
  return database;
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
