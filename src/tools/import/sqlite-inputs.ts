/** Reads the tables of an SQLite file, without loading the file. Views are no tables. */

import { realpathSync, statSync } from 'node:fs';
import { type ByteSource, concatenated, rangeOf } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { JSON_TEXT } from '../../engine/merged/column-kinds.js';
import { quoted } from '../../engine/sql/schema.js';
import { PAGE_BYTES } from '../../engine/sqlite/pages/page-file.js';
import { openImage } from '../../engine/sqlite/pages/paged-database.js';
import type { SqlDatabase } from '../../engine/sqlite/sql-database.js';
import { sqliteMessage } from '../../engine/sqlite/sql-failures.js';
import { fileBytes } from '../../platform/files/file-bytes.js';
import { piecesOf, SQLITE_JOURNALS } from '../../server/storage/import/files.js';
import {
  type RecoverText,
  REPLACEMENT,
  recoverText,
} from '../../server/storage/import/sqlite-text.js';
import type { Input, InputRow, Target } from './input.js';
import { converted, valueOfJson } from './values.js';

/** The header has 2 in these bytes in WAL mode, which a file without a journal does not need. */
const JOURNAL_MODE = [18, 20] as const;

/** Only weighs a table against text files in the progress. */
const ROW_BYTES = 50;

const TABLES = `SELECT name FROM sqlite_schema
  WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name`;

/** Throws HearsayError INVALID if the file is damaged or in use. */
export async function sqliteInputs(
  path: string,
  onEnd: (cleanUp: () => void) => void,
): Promise<Input[]> {
  expectNoJournal(path);
  try {
    const database = (await openImage(readableImage(fileBytes(path)))) as SqlDatabase;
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

/** The reader needs whole pages of its own size, and the file's pages may be smaller. */
function readableImage(file: ByteSource): ByteSource {
  const [from, to] = JOURNAL_MODE;
  return concatenated([
    file.subarray(0, from),
    new Uint8Array(to - from).fill(1),
    rangeOf(file, to),
    new Uint8Array((PAGE_BYTES - (file.length % PAGE_BYTES)) % PAGE_BYTES),
  ]);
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
