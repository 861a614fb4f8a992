/** Reads the tables of an SQLite file, without loading the file. Views are no tables. */

import { existsSync, realpathSync } from 'node:fs';
import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { JSON_TEXT, MERGED_MARK } from '../../engine/merged/index.js';
import { quoted, readNote } from '../../engine/sql/index.js';
import { openImage, type SqlDatabase } from '../../engine/sqlite/index.js';
import { fileBytes } from '../../platform/files/file-bytes.js';
import { reasonOf } from '../../platform/files/remedies.js';
import { exactJsonIn } from '../cells/json-values.js';
import { EXPORT_MARK, MARK_NOTE } from '../formats/export-mark.js';
import { piecesOf, SQLITE_JOURNALS, SQLITE_MAGIC, watchingFile } from '../formats/files.js';
import { expectFinished, readableImage, storedRows, unreadable } from '../formats/sqlite-file.js';
import { versionsIn } from './export-version.js';
import type { Input, InputRow, Target } from './input.js';
import { rowidIn } from './names.js';
import { converted } from './values.js';

/** Only weighs a table against text files in the progress. */
const ROW_BYTES = 50;

const TABLES = `SELECT name, sql FROM sqlite_schema
  WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name`;

/** Throws HearsayError INVALID if the file is damaged or in use. */
export async function sqliteInputs(
  path: string,
  encoding: string | undefined,
  resources: DisposableStack,
): Promise<Input[]> {
  // The file has no lock here, and a commit in WAL mode need not change its header.
  const expectUnchanged = watchingFile(path);
  try {
    const database = await openFile(path);
    resources.defer(() => database.close());
    const mark = EXPORT_MARK.safeParse(orElse(() => readNote(database, MARK_NOTE), null)).data;
    const source = { ...mark, ...versionsIn(database) };
    return database.all<{ name: string; sql: string }>(TABLES).map(({ name, sql }) => {
      const label = `${path}, table ${name}`;
      const count = (): number =>
        Number(database.get(`SELECT count(*) AS count FROM ${quoted(name)}`)?.['count']);
      return {
        name,
        label,
        path,
        ...(sql.includes(`CONSTRAINT ${MERGED_MARK} `) && { exported: { mark, source } }),
        unit: 'row',
        isCsv: false,
        // A virtual table may lack its module. That matters only if the table is read.
        size: ROW_BYTES * orElse(count, 0),
        *rows(target, onRead) {
          try {
            for (const row of rowsOf(database, path, name, target, encoding)) {
              yield row;
              onRead(ROW_BYTES * row.number);
            }
          } catch (cause) {
            expectUnchanged();
            throw unreadable(label, cause);
          }
          expectUnchanged();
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
  for (const journal of SQLITE_JOURNALS.map((ending) => realpathSync(path) + ending))
    if (existsSync(journal)) expectFinished(path, journal, piecesOf(journal, 0, 1));
  return openImage(readableImage(fileBytes(path), path));
}

function* rowsOf(
  database: SqlDatabase,
  path: string,
  table: string,
  target: Target,
  encoding: string | undefined,
): Generator<InputRow> {
  const headings = database.columnsOf(`SELECT * FROM ${quoted(table)}`);
  const match = target.match(headings);
  const rowid = rowidIn(headings) ?? '';
  const columns = [...match.fields, target.columnOfRowid(rowid, match.fields)];
  target.expectRequired(columns, headings);
  for (const at of match.unused)
    if (
      database.get(
        `SELECT 1 FROM ${quoted(table)} WHERE typeof(${quoted(headings[at] ?? '')}) != 'null'`,
      )
    )
      target.fault(`${path}, table ${table}: ${match.refusalOf(at)}`);
  const read = [...headings, rowid].filter((_, at) => columns[at] !== undefined);
  const filled = columns.filter((column) => column !== undefined);
  let number = 0;
  for (const values of storedRows(database, { file: path }, table, read, encoding)) {
    const fields: Record<string, unknown> = {};
    for (const [at, column] of filled.entries()) {
      const value = values[at] ?? null;
      if (target.isStored) fields[column.name] = value;
      else
        fields[column.name] =
          typeof value === 'string' && column.type === JSON_TEXT
            ? exactJsonIn(column.name, value)
            : converted(column, value);
    }
    yield { number: ++number, fields };
  }
}
