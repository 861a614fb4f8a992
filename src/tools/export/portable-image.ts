/** Makes a state fit for any SQLite, which could not change or check a table whose index names an unknown collation. */

import type { ByteSource } from '../../base/byte-source.js';
import { INSTANT, quoted } from '../../engine/sql/index.js';
import { openPagedDatabase, ScratchStore } from '../../engine/sqlite/index.js';
import type { DiskTransfer } from '../cli/transfer.js';

const INDEXES = "SELECT name FROM sqlite_schema WHERE type = 'index' AND instr(sql, ?)";

/** Returns the state without its indexes of datetimes. The result is readable until the transfer ends. */
export async function portableImage(
  image: ByteSource,
  transfer: DiskTransfer,
): Promise<ByteSource> {
  const database = await openPagedDatabase(new ScratchStore(image, transfer.folder));
  transfer.onEnd(() => database.close());
  const indexes = database.all<{ name: string }>(INDEXES, [INSTANT]);
  for (const { name } of indexes) database.exec(`DROP INDEX ${quoted(name)}`);
  return indexes.length === 0 ? image : database.fileView();
}
