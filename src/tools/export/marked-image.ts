/** Adds to an exported SQLite file what other programs need: its references as foreign keys, and the mark of an export. */

import type { ByteSource } from '../../base/byte-source.js';
import type { SqlReference } from '../../base/sql-query.js';
import { listOf, MERGED_MARK } from '../../engine/merged/index.js';
import { writeNote } from '../../engine/sql/index.js';
import { openImage } from '../../engine/sqlite/index.js';
import { type ExportMark, MARK_NOTE } from '../../imports/formats/export-mark.js';
import type { Database } from '../../platform/ports/database.js';
import type { DiskTransfer } from '../cli/transfer.js';

/** Only such tables can be imported. */
export const hasDeclaredTables = (db: Database): boolean =>
  db.get('SELECT 1 FROM sqlite_schema WHERE instr(sql, ?)', [`CONSTRAINT ${MERGED_MARK} `]) !==
  undefined;

const foreignKeyOf = ({ columns, parent, key, cascades }: SqlReference): string =>
  `, FOREIGN KEY (${listOf(columns)}) REFERENCES "${parent}" (${listOf(key)})${cascades ? ' ON DELETE CASCADE' : ''}`;

/** Changes only the pages of the schema. The result is readable until the transfer ends. */
export async function markedImage(
  image: ByteSource,
  mark: ExportMark,
  references: readonly SqlReference[],
  transfer: DiskTransfer,
): Promise<ByteSource> {
  const db = await openImage(image);
  transfer.onEnd(() => db.close());
  if (!hasDeclaredTables(db)) return image;
  writeNote(db, MARK_NOTE, mark);
  // SQLite has no statement that adds a foreign key, and documents this way instead.
  db.exec('PRAGMA writable_schema = ON');
  for (const reference of references) {
    const { table, columns, parent } = reference;
    const present = db
      .all('SELECT name FROM pragma_table_info(?)', [table])
      .map(({ name }) => name);
    // The data of a backup may be older than the service that names the references.
    if (
      !columns.every((name) => present.includes(name)) ||
      !db.get('SELECT 1 FROM pragma_table_info(?)', [parent])
    )
      continue;
    const sql = String(db.get('SELECT sql FROM sqlite_schema WHERE name = ?', [table])?.['sql']);
    const end = sql.lastIndexOf(')');
    db.run('UPDATE sqlite_schema SET sql = ? WHERE name = ?', [
      sql.slice(0, end) + foreignKeyOf(reference) + sql.slice(end),
      table,
    ]);
  }
  const view = db.fileView();
  transfer.onEnd(() => view.close());
  return view;
}
