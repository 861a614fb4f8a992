/** Reads a table of an SQLite file, such as an export. */

import type { Spool } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { quoted } from '../../engine/sql/index.js';
import { SqlDatabase, type SqlEngine } from '../../engine/sqlite/index.js';
import type { ExactValue, SqlRow, SqlValue } from '../../platform/ports/database.js';
import { titleOf } from '../cells/faults.js';
import { type FoundFiles, listed, SQLITE_JOURNALS, SQLITE_MAGIC } from '../formats/files.js';
import { expectFinished, readableImage, storedRows, unreadable } from '../formats/sqlite-file.js';

const TABLES = "SELECT name, type FROM sqlite_schema WHERE type IN ('table', 'view')";

interface SqliteOptions {
  readonly encoding: string | undefined;
  /** Receives the names of the file's own tables. */
  readonly onTables: (tables: readonly string[]) => void;
  /** Holds the unpacked file while it is read. */
  readonly newSpool: () => Spool;
}

/** Throws HearsayError INVALID if the file is missing, damaged or in use, or lacks the table. */
export function* sqliteRows(
  engine: SqlEngine,
  files: FoundFiles,
  file: string,
  table: string,
  { encoding, onTables, newSpool }: SqliteOptions,
): Generator<SqlRow, void, undefined> {
  const name = { file, label: files.folderOf(file) };
  const title = titleOf(name);
  const spool = newSpool();
  let database: SqlDatabase | undefined;
  try {
    for (const chunk of files.chunks(file)) spool.append(chunk);
    if (Buffer.from(spool.subarray(0, SQLITE_MAGIC.length)).toString('latin1') !== SQLITE_MAGIC)
      throw new HearsayError(
        'INVALID',
        `${title} is not an SQLite file: read CSV with source.rows, and convert a backup with "hearsay export --backup"`,
      );
    for (const journal of SQLITE_JOURNALS.map((ending) => file + ending))
      if (files.hasJournal(journal)) expectFinished(title, journal, files.chunks(journal));
    database = new SqlDatabase(engine.on(readableImage(spool, title)));
    const schema = database.all<{ name: string; type: string }>(TABLES);
    const tables = schema.map((each) => each.name);
    if (!tables.some((each) => each.toLowerCase() === table.toLowerCase()))
      throw new HearsayError(
        'INVALID',
        `${title} has no table ${table}; it holds ${listed(tables)}`,
      );
    onTables(
      schema.flatMap((each) =>
        each.type === 'view' || each.name.startsWith('sqlite_') ? [] : each.name,
      ),
    );
    const columns = database.columnsOf(`SELECT * FROM ${quoted(table)}`);
    for (const values of storedRows(database, name, table, columns, encoding))
      yield Object.fromEntries(
        columns.map((column, at) => [column, withAllDigits(values[at] ?? null)]),
      );
  } catch (cause) {
    throw unreadable(title, cause);
  } finally {
    database?.close();
    spool.close();
  }
}

/** An INTEGER column turns this text into the same integer. */
const withAllDigits = (value: ExactValue): SqlValue =>
  typeof value === 'bigint' ? String(value) : value;
