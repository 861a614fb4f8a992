/** Reads an SQLite file that any program has written, for seeds and for `hearsay import` alike. */

import { isUtf8 } from 'node:buffer';
import { type ByteSource, concatenated, rangeOf } from '../../base/byte-source.js';
import { FatalError, HearsayError, thrownText } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { quoted } from '../../engine/sql/index.js';
import { PAGE_BYTES, type SqlDatabase } from '../../engine/sqlite/index.js';
import type { ExactValue } from '../../platform/ports/database.js';
import { passing, type TableName, titleOf } from '../cells/faults.js';
import { decoderOf } from './table-text.js';

/** The header has 2 in these bytes in WAL mode, which a file without a journal does not need. */
const JOURNAL_MODE = [18, 20] as const;
/** The header has 2 or 3 in this byte if all text is UTF-16. */
const TEXT_ENCODING = 59;

/** Returns an image for the engine, which reads whole pages of its own size. Throws HearsayError INVALID for UTF-16. */
export function readableImage(file: ByteSource, title: string): ByteSource {
  if ((file.subarray(TEXT_ENCODING, TEXT_ENCODING + 1)[0] ?? 0) > 1)
    throw new HearsayError(
      'INVALID',
      `${title} has the encoding UTF-16: import a copy from "sqlite3 OLD .dump | sqlite3 NEW"`,
    );
  const [from, to] = JOURNAL_MODE;
  return concatenated([
    file.subarray(0, from),
    new Uint8Array(to - from).fill(1),
    rangeOf(file, to),
    new Uint8Array((PAGE_BYTES - (file.length % PAGE_BYTES)) % PAGE_BYTES),
  ]);
}

/** Throws HearsayError INVALID unless a journal is finished. SQLite deletes, empties or zeroes such a journal. */
export function expectFinished(
  title: string,
  journal: string,
  [start]: Iterable<Uint8Array>,
): void {
  if ((start?.[0] ?? 0) !== 0)
    throw new HearsayError(
      'INVALID',
      `${title} is incomplete without ${journal}: import a copy from sqlite3's ".backup" command`,
    );
}

export const unreadable = (title: string, cause: unknown): Error =>
  cause instanceof HearsayError || cause instanceof FatalError
    ? cause
    : new HearsayError(
        'INVALID',
        `${title} cannot be read (${thrownText(cause)}): check it with sqlite3, or export it again`,
      );

/**
 * Yields these columns of each row. An old program may have stored text in a code page, and as UTF-8, Möller would equal Müller.
 * So such text needs an `encoding`.
 */
export function* storedRows(
  database: SqlDatabase,
  file: TableName,
  table: string,
  columns: readonly string[],
  encoding: string | undefined,
): Generator<readonly ExactValue[]> {
  const decoder = encoding === undefined ? undefined : decoderOf(encoding);
  const select = (
    term: (name: string) => string,
  ): Iterator<readonly ExactValue[]> & Iterable<readonly ExactValue[]> =>
    database.walkExactly(
      `SELECT ${columns.map((name, at) => `${term(quoted(name))} AS c${at}`).join()} FROM ${quoted(table)}`,
    ) as Generator<ExactValue[]>;
  /** Reads the same columns, so its rows come in the same order. It runs only as far as a doubtful text needs. */
  const asBytes = select(
    (name) => `CASE typeof(${name}) WHEN 'text' THEN CAST(${name} AS BLOB) END`,
  );
  let [row, rowOfBytes] = [0, 0];
  let allBytes: readonly ExactValue[] = [];
  const decoded = (value: ExactValue, at: number): ExactValue => {
    if (!isDoubtful(value)) return value;
    for (; rowOfBytes < row; rowOfBytes++) allBytes = asBytes.next().value as readonly ExactValue[];
    const bytes = allBytes[at] as Uint8Array;
    if (isUtf8(bytes)) return value;
    const text =
      decoder &&
      orElse(() => decoder.decode(bytes, { stream: true }) + decoder.decode(), undefined);
    if (text !== undefined) return text;
    const remedy = `name its encoding; for Western Europe and America, ${passing(file, 'encoding', 'windows-1252')}`;
    throw new HearsayError(
      'INVALID',
      `${titleOf(file)}, table ${table}, row ${row}: ${columns[at]} is not UTF-8 text: ${remedy}`,
    );
  };
  try {
    for (const values of select((name) => name)) {
      row++;
      yield values.some(isDoubtful) ? values.map(decoded) : values;
    }
  } finally {
    asBytes.return?.();
  }
}

/** Decoding puts this sign for bytes that are not UTF-8. */
const isDoubtful = (value: ExactValue): boolean =>
  typeof value === 'string' && value.includes('\ufffd');
