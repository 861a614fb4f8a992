/** Recovers the text that an old program has stored in SQLite in a code page. Read as UTF-8, Möller would equal Müller. */

import { isUtf8 } from 'node:buffer';
import { quoted } from '../../engine/sql/schema.js';
import type { SqlDatabase } from '../../engine/sqlite/sql-database.js';
import { accentedWords, describeReadings, isWestern, readWestern, WESTERN } from './code-page.js';

/** Stands for bytes that are not UTF-8. */
export const REPLACEMENT = '\ufffd';

const NEW_LINE = Buffer.from('\n');

/** Returns the text of a row's column. `row` counts from 0, and `read` is the text as UTF-8 gives it. */
export type RecoverText = (row: number, column: string, read: string) => string;

/** Reads the table's text as bytes. `notice` receives the rest of a sentence about the file. */
export function recoverText(
  database: SqlDatabase,
  table: string,
  columns: readonly string[],
  notice: (what: string) => void,
): RecoverText {
  const broken = brokenTexts(database, table, columns);
  const [first] = broken.values();
  if (first === undefined) return (_row, _column, read) => read;
  const where = `has text in ${table} that is not UTF-8`;
  if (isWestern(Buffer.concat([...broken.values()].flatMap(({ bytes }) => [bytes, NEW_LINE])))) {
    const example = accentedWords(readWestern(first.bytes))[0] ?? readWestern(first.bytes);
    notice(`${where} and was read as ${WESTERN}, as in "${example}"`);
    return (row, column, read) => {
      const bytes = broken.get(`${row} ${column}`)?.bytes;
      return bytes === undefined ? read : readWestern(bytes);
    };
  }
  const readings = describeReadings(first.bytes);
  notice(
    `${where}, first in column ${first.column} of row ${first.row + 1}` +
      `${readings === '' ? '' : `, which may say ${readings}`}. Values that lose letters, and may become equal: ${broken.size}. ` +
      'To keep the letters, import a copy from "sqlite3 OLD .dump | iconv -f CODE_PAGE -t utf-8 | sqlite3 NEW"',
  );
  return (_row, _column, read) => read;
}

interface BrokenText {
  readonly row: number;
  readonly column: string;
  readonly bytes: Uint8Array;
}

/** The query reads the same columns as `SELECT *`, so its rows come in the same order. */
function brokenTexts(
  database: SqlDatabase,
  table: string,
  columns: readonly string[],
): ReadonlyMap<string, BrokenText> {
  const broken = new Map<string, BrokenText>();
  // In a database of UTF-16, the cast gives other bytes.
  if (database.get("SELECT length(CAST('a' AS BLOB)) AS bytes")?.['bytes'] !== 1) return broken;
  const casts = columns
    .map(quoted)
    .map((name, at) => `CASE typeof(${name}) WHEN 'text' THEN CAST(${name} AS BLOB) END AS c${at}`);
  let row = 0;
  for (const values of database.walkExactly(`SELECT ${casts.join()} FROM ${quoted(table)}`)) {
    for (const [at, column] of columns.entries()) {
      const bytes = values[at];
      if (bytes instanceof Uint8Array && !isUtf8(bytes))
        broken.set(`${row} ${column}`, { row, column, bytes });
    }
    row++;
  }
  return broken;
}
