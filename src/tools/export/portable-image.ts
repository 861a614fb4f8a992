/** Makes a state fit for other programs, which know neither hearsay's collation nor the tombstones of its built-in services. */

import type { ByteSource } from '../../base/byte-source.js';
import { wordIndexRemovalsIn } from '../../engine/merged/index.js';
import { INSTANT, quoted } from '../../engine/sql/index.js';
import { openPagedDatabase, ScratchStore } from '../../engine/sqlite/index.js';
import { tombstoneRemovalsOf } from '../../services/csv/exports.js';
import type { DiskTransfer } from '../cli/transfer.js';

const INDEXES = "SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL";

/** Returns the state without those tombstones, its word indexes and its indexes of datetimes. The result is readable until the transfer ends. */
export async function portableImage(
  service: string,
  image: ByteSource,
  transfer: DiskTransfer,
): Promise<ByteSource> {
  const database = await openPagedDatabase(new ScratchStore(image, transfer.folder));
  transfer.onEnd(() => database.close());
  const indexes = database.all<{ name: string; sql: string }>(INDEXES);
  const statements = [
    ...tombstoneRemovalsOf(
      service,
      indexes.map(({ name }) => name),
    ),
    ...wordIndexRemovalsIn(database),
    // Another SQLite could not change or check a table whose index names an unknown collation.
    ...indexes.flatMap(({ name, sql }) =>
      sql.includes(INSTANT) ? `DROP INDEX ${quoted(name)}` : [],
    ),
  ];
  for (const statement of statements) database.exec(statement);
  return statements.length === 0 ? image : database.fileView();
}
