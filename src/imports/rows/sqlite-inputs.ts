/** Reads the tables of an SQLite file, without loading the file. Views are no tables. */

import { realpathSync, statSync } from 'node:fs';
import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { JSON_TEXT } from '../../engine/merged/column-kinds.js';
import { quoted } from '../../engine/sql/schema.js';
import { openImage } from '../../engine/sqlite/pages/paged-database.js';
import type { SqlDatabase } from '../../engine/sqlite/sql-database.js';
import { sqliteMessage } from '../../engine/sqlite/sql-failures.js';
import { fileBytes } from '../../platform/files/file-bytes.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { piecesOf, SQLITE_JOURNALS, SQLITE_MAGIC } from '../formats/files.js';
import { readableImage } from '../formats/sqlite-image.js';
import { type RecoverText, REPLACEMENT, recoverText } from '../formats/sqlite-text.js';
import type { Input, InputRow, Target } from './input.js';
import { converted, valueOfJson } from './values.js';

/** Only weighs a table against text files in the progress. */
const ROW_BYTES = 50;

const TABLES = `SELECT name FROM sqlite_schema
  WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name`;

/** Throws HearsayError INVALID if the file is damaged or in use. */
export async function sqliteInputs(
  path: string,
  onEnd: (cleanUp: () => void) => void,
): Promise<Input[]> {
  try {
    const database = await openFile(path);
    onEnd(() => database.close());
    return database.all<{ name: string }>(TABLES).map(({ name }) => {
      const label = `${path}, table ${name}`;
      const count = (): number =>
        Number(database.get(`SELECT count(*) AS count FROM ${quoted(name)}`)?.['count']);
      return {
        name,
        label,
        unit: 'row',
        // A virtual table may lack its module. That matters only if the table is read.
        size: ROW_BYTES * orElse(count, 0),
        *rows(target, onRead) {
          try {
            for (const row of rowsOf(database, path, name, target)) {
              yield row;
              onRead(ROW_BYTES * row.number);
            }
          } catch (cause) {
            throw unreadable(label, cause);
          }
        },
      };
    });
  } catch (cause) {
    throw unreadable(path, cause);
  }
}

/** Throws HearsayError INVALID if the file is damaged or in use. */
export async function inSqliteFile<Result>(
  path: string,
  use: (database: SqlDatabase) => Result,
): Promise<Result> {
  expectSqliteFile(path);
  let database: SqlDatabase | undefined;
  try {
    return use((database = await openFile(path)));
  } catch (cause) {
    throw unreadable(path, cause);
  } finally {
    database?.close();
  }
}

function expectSqliteFile(path: string): void {
  let start: Uint8Array | undefined;
  try {
    [start] = piecesOf(path, 0, SQLITE_MAGIC.length);
  } catch (cause) {
    throw new HearsayError(
      'INVALID',
      `cannot read ${path} (${reasonOf(cause)}): name an SQLite file`,
      { cause },
    );
  }
  if (Buffer.from(start ?? []).toString('latin1') !== SQLITE_MAGIC)
    throw new HearsayError(
      'INVALID',
      `${path} is not an SQLite file: load your data into one, for example with sqlite3's ".import" or ".read"`,
    );
}

function openFile(path: string): Promise<SqlDatabase> {
  expectNoJournal(path);
  return openImage(readableImage(fileBytes(path))) as Promise<SqlDatabase>;
}

const unreadable = (label: string, cause: unknown): HearsayError =>
  cause instanceof HearsayError
    ? cause
    : new HearsayError(
        'INVALID',
        `${label} cannot be read (${sqliteMessage(cause)}): check it with sqlite3, or export it again`,
      );

/** SQLite deletes, empties or zeroes a journal that it has finished. */
function expectNoJournal(path: string): void {
  for (const journal of SQLITE_JOURNALS.map((ending) => realpathSync(path) + ending)) {
    const [start] = statSync(journal, { throwIfNoEntry: false }) ? piecesOf(journal, 0, 1) : [];
    if ((start?.[0] ?? 0) !== 0)
      throw new HearsayError(
        'INVALID',
        `${path} is incomplete without ${journal}: import a copy from sqlite3's ".backup" command`,
      );
  }
}

function* rowsOf(
  database: SqlDatabase,
  path: string,
  table: string,
  target: Target,
): Generator<InputRow> {
  const headings = database.columnsOf(`SELECT * FROM ${quoted(table)}`);
  const columns = target.match(headings, true);
  target.expectRequired(columns, headings);
  const rowid = columns[headings.length] === undefined ? '' : ', rowid';
  const sql = `SELECT *${rowid} FROM ${quoted(table)}`;
  let recover: RecoverText | undefined;
  let number = 0;
  for (const values of database.walkExactly(sql, { keepsEqualNames: true })) {
    const fields: Record<string, unknown> = {};
    for (const [at, column] of columns.entries()) {
      if (column === undefined) continue;
      let value = values[at] ?? null;
      if (typeof value === 'string' && value.includes(REPLACEMENT)) {
        recover ??= recoverText(database, table, headings, (what) =>
          target.notice(`${path} ${what}`),
        );
        value = recover(number, headings[at] as string, value);
      }
      fields[column.name] =
        typeof value === 'string' && column.type === JSON_TEXT
          ? valueOfJson(column, value)
          : converted(column, value);
    }
    yield { number: ++number, fields };
  }
}
