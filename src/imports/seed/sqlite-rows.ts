/** Reads a table of an SQLite file, such as an export. */

import { type Spool } from '../../base/byte-source.js';
import { FatalError, HearsayError } from '../../base/errors.js';
import { quoted } from '../../engine/sql/schema.js';
import { SqlDatabase } from '../../engine/sqlite/sql-database.js';
import type { SqlEngine } from '../../engine/sqlite/sql-engine.js';
import { sqliteMessage } from '../../engine/sqlite/sql-failures.js';
import type { ExactValue, SqlRow, SqlValue } from '../../platform/ports/database.js';
import { type FoundFiles, listed, SQLITE_JOURNALS, SQLITE_MAGIC } from '../formats/files.js';
import { readableImage } from '../formats/sqlite-image.js';
import { type RecoverText, REPLACEMENT, recoverText } from '../formats/sqlite-text.js';

const TABLES = "SELECT name, type FROM sqlite_schema WHERE type IN ('table', 'view')";

interface SqliteOptions {
  readonly notice: (sentence: string) => void;
  /** Receives the names of the file's own tables. */
  readonly onTables: (tables: readonly string[]) => void;
  /** Holds the unpacked file while it is read. */
  readonly newSpool: () => Spool;
}

const aboutFile = (files: FoundFiles, file: string, what: string): string =>
  `${file} in ${files.folderOf(file)} ${what}`;

/** Throws HearsayError INVALID if the file is missing, damaged or in use, or lacks the table. */
export function sqliteRows(
  engine: SqlEngine,
  files: FoundFiles,
  file: string,
  table: string,
  { notice, onTables, newSpool }: SqliteOptions,
): Generator<SqlRow, void, undefined> {
  const about = (what: string): string => aboutFile(files, file, what);
  const read = (database: SqlDatabase): Iterable<SqlRow> => {
    const schema = database.all<{ name: string; type: string }>(TABLES);
    const tables = schema.map(({ name }) => name);
    if (!tables.some((name) => name.toLowerCase() === table.toLowerCase()))
      throw new HearsayError('INVALID', about(`has no table ${table}; it holds ${listed(tables)}`));
    onTables(
      schema.flatMap(({ name, type }) =>
        type === 'view' || name.startsWith('sqlite_') ? [] : name,
      ),
    );
    return rowsOf(database, table, (what) => notice(about(what)));
  };
  return fromSqliteFile(engine, files, file, read, newSpool);
}

/** Keeps the file open while it yields what `read` yields. Throws HearsayError INVALID if the file is missing, damaged or in use. */
function* fromSqliteFile<Item>(
  engine: SqlEngine,
  files: FoundFiles,
  file: string,
  read: (database: SqlDatabase) => Iterable<Item>,
  newSpool: () => Spool,
): Generator<Item, void, undefined> {
  const wrong = (what: string) => new HearsayError('INVALID', aboutFile(files, file, what));
  const spool = newSpool();
  let database: SqlDatabase | undefined;
  try {
    for (const chunk of files.chunks(file)) spool.append(chunk);
    if (Buffer.from(spool.subarray(0, SQLITE_MAGIC.length)).toString('latin1') !== SQLITE_MAGIC)
      throw wrong(
        'is not an SQLite file: read CSV with source.rows, and convert a backup with "hearsay export --backup"',
      );
    const journal = SQLITE_JOURNALS.map((ending) => file + ending).find((name) =>
      hasChanges(files, name),
    );
    if (journal !== undefined)
      throw wrong(
        `is incomplete without ${journal}: import a copy from sqlite3's ".backup" command`,
      );
    database = new SqlDatabase(engine.on(readableImage(spool)));
    yield* read(database);
  } catch (cause) {
    if (cause instanceof HearsayError || cause instanceof FatalError) throw cause;
    throw wrong(
      `cannot be read (${sqliteMessage(cause)}): check it with sqlite3, or export it again`,
    );
  } finally {
    database?.close();
    spool.close();
  }
}

function* rowsOf(
  database: SqlDatabase,
  table: string,
  notice: (what: string) => void,
): Generator<SqlRow, void, undefined> {
  const sql = `SELECT * FROM ${quoted(table)}`;
  // A walk orders its values like the keys of an object, in which a name such as 2024 comes first.
  const names = Object.keys(Object.fromEntries(database.columnsOf(sql).map((name) => [name, 0])));
  let recover: RecoverText | undefined;
  let row = 0;
  const valueOf = (name: string, value: ExactValue): SqlValue => {
    if (typeof value !== 'string' || !value.includes(REPLACEMENT)) return withAllDigits(value);
    recover ??= recoverText(database, table, names, notice);
    return recover(row, name, value);
  };
  for (const values of database.walkExactly(sql)) {
    yield Object.fromEntries(names.map((name, at) => [name, valueOf(name, values[at] ?? null)]));
    row++;
  }
}

/** SQLite deletes, empties or zeroes a journal that it has finished. */
function hasChanges(files: FoundFiles, journal: string): boolean {
  const [start] = files.hasJournal(journal) ? files.chunks(journal) : [];
  return (start?.[0] ?? 0) !== 0;
}

/** An INTEGER column turns this text into the same integer. */
const withAllDigits = (value: ExactValue): SqlValue =>
  typeof value === 'bigint' ? String(value) : value;
