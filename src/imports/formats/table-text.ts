/**
 * Decodes a table in pieces: UTF-8 or UTF-16 with or without a byte order mark, or windows-1252 if that is
 * unambiguous.
 */

import { isAscii, isUtf8 } from 'node:buffer';
import { HearsayError } from '../../base/errors.js';
import {
  accentedWords,
  describeReadings,
  isText,
  isWestern,
  readWestern,
  WESTERN,
} from './code-page.js';
import { SQLITE_MAGIC } from './files.js';

const BYTE_ORDER_MARK = '\ufeff';

/** Bytes examined to guess the code page. This exceeds any list of films. */
const EVIDENCE_BYTES = 4 * 1024 * 1024;

const REMEDY = 'save the file as UTF-8 (in Excel: "CSV UTF-8")';

/** Magic numbers of files that are often mistaken for CSV. */
const OTHER_KINDS: Readonly<Record<string, string>> = {
  '504b0304': 'an Excel workbook or a ZIP archive',
  d0cf11e0: 'an Excel workbook',
  '1f8b': 'a file that gzip compressed',
  fffe0000: 'text in UTF-32',
  '0000feff': 'text in UTF-32',
};

const NEW_LINE = Buffer.from('\n');

type Pieces = Generator<Buffer, void, undefined>;

/** A chunk may be overwritten once the next one is asked for. */
export function* tableText(
  chunks: Iterable<Uint8Array>,
  place: TablePlace,
): Generator<string, void, undefined> {
  let isFirst = true;
  for (const text of decoded(wholeLines(chunks, place), place)) {
    yield isFirst && text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text;
    isFirst = false;
  }
}

function* decoded(pieces: Pieces, place: TablePlace): Generator<string> {
  let utf16: ReturnType<typeof utf16Decoder>;
  let isFirst = true;
  let hasAccents = false;
  for (const bytes of pieces) {
    if (isFirst) {
      refuseOthers(bytes, place);
      utf16 = utf16Decoder(bytes);
    }
    isFirst = false;
    if (utf16 !== undefined) {
      yield utf16.decode(bytes, { stream: true });
    } else if (isUtf8(bytes)) {
      const text = bytes.toString();
      hasAccents ||= text.length < bytes.length;
      yield text;
    } else if (hasAccents) {
      throw notUtf8(bytes, isUtf8, place);
    } else {
      yield* westernText(bytes, pieces, place);
    }
  }
}

function refuseOthers(start: Buffer, place: TablePlace): void {
  if (start.toString('latin1', 0, SQLITE_MAGIC.length) === SQLITE_MAGIC)
    throw place.wrong('is the beginning of an SQLite file; read it with source.sqliteRows');
  const hex = start.toString('hex', 0, 4);
  const kind = Object.entries(OTHER_KINDS).find(([beginning]) => hex.startsWith(beginning))?.[1];
  if (kind !== undefined) throw place.wrong(`is the beginning of ${kind}; ${REMEDY}`);
}

/** Without a byte order mark, a zero byte beside the first letter indicates UTF-16. */
function utf16Decoder([first, second]: Buffer) {
  if (first === 0xff && second === 0xfe) return new TextDecoder('utf-16le');
  if (first === 0xfe && second === 0xff) return new TextDecoder('utf-16be');
  if (first === 0 && second !== 0) return new TextDecoder('utf-16be');
  return second === 0 && first !== 0 ? new TextDecoder('utf-16le') : undefined;
}

/** Decodes the rest of a file that is not UTF-8. */
function* westernText(start: Buffer, pieces: Pieces, place: TablePlace): Generator<string> {
  const evidence = [start];
  for (let size = start.length; size < EVIDENCE_BYTES; ) {
    const next = pieces.next();
    if (next.done === true) break;
    evidence.push(next.value);
    size += next.value.length;
  }
  const all = Buffer.concat(evidence);
  const telling = byteLinesOf(all).filter((line) => !isAscii(line));
  if (!isWestern(Buffer.concat(telling.flatMap((line) => [line, NEW_LINE])))) {
    // Text in a code page does not look like UTF-8. If some lines are UTF-8, report the other lines.
    throw notUtf8(all, telling.some((line) => isUtf8(line)) ? isUtf8 : isWestern, place);
  }
  const example = accentedWords(readWestern(telling[0] ?? all))[0] ?? '';
  place.notice(`is not UTF-8 text and was read as ${WESTERN}, as in "${example}"`);
  for (const bytes of evidence) yield readWestern(bytes);
  for (const bytes of pieces) {
    const text = readWestern(bytes);
    if (!isText(text)) throw notUtf8(bytes, (line) => isText(readWestern(line)), place);
    yield text;
  }
}

function notUtf8(
  bytes: Buffer,
  isRight: (line: Buffer) => boolean,
  place: TablePlace,
): HearsayError {
  const lines = byteLinesOf(bytes);
  const index = lines.findIndex((line) => !isRight(line));
  const readings = describeReadings(lines[index] ?? bytes);
  const what = readings === '' ? '' : `; it may say ${readings}`;
  return place.wrong(`is not UTF-8 text${what}; ${REMEDY}`, place.nextLine + Math.max(index, 0));
}

/** Latin-1 has a character for each byte. */
const byteLinesOf = (bytes: Buffer): Buffer[] =>
  splitLines(bytes.toString('latin1')).map((line) => Buffer.from(line, 'latin1'));

// Bytes are split at line ends, so that each piece can be decoded alone.

/** The layout is detected from the first piece. */
const PIECE_BYTES = 64 * 1024;
/** A file with a longer line is not a table. */
const LINE_BYTES_MAX = 1024 * 1024;

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** A chunk may be overwritten once the next one is asked for. */
export function* wholeLines(
  chunks: Iterable<Uint8Array>,
  place: TablePlace,
): Generator<Buffer, void, undefined> {
  let held = Buffer.alloc(0);
  for (const part of parts(chunks)) {
    held = Buffer.concat([held, part]);
    if (held.length < PIECE_BYTES) continue;
    const end = endOfLastLine(held);
    if (end === 0 && held.length > LINE_BYTES_MAX) {
      throw place.wrong(`is longer than ${LINE_BYTES_MAX} bytes: this file is not a text table`);
    }
    if (end > 0) yield held.subarray(0, end);
    held = held.subarray(end);
  }
  if (held.length > 0) yield held;
}

/** Some sources hand over a whole file as one chunk. */
function* parts(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of chunks) {
    for (let from = 0; from < chunk.length; from += PIECE_BYTES) {
      yield chunk.subarray(from, from + PIECE_BYTES);
    }
  }
}

/** A carriage return at the very end may be half of a line end. */
function endOfLastLine(bytes: Uint8Array): number {
  const lineFeed = bytes.lastIndexOf(LINE_FEED);
  return Math.max(lineFeed, bytes.lastIndexOf(CARRIAGE_RETURN, -2)) + 1;
}

export interface TableName {
  /** The name of the folder in messages. */
  readonly label: string;
  readonly file: string;
  /** Reports an assumption to the user. @default nothing is reported */
  readonly notice?: ((sentence: string) => void) | undefined;
}

export class TablePlace {
  readonly name: TableName;
  /** The line, from 1, where the next row begins. */
  line = 1;
  /** The part of that row that is read already, while a quote in it is open. */
  held = '';

  constructor(name: TableName) {
    this.name = name;
  }

  /** The line where the text begins that is read next. */
  get nextLine(): number {
    return this.line + splitLines(this.held).length - 1;
  }

  /** Returns an error with file and line. `what` follows "line 7: ". */
  wrong(what: string, line: number = this.line): HearsayError {
    const { label, file } = this.name;
    return new HearsayError('INVALID', `${file} in ${label}, line ${line}: ${what}`);
  }

  /** Reports an assumption. `what` follows the file's name. */
  notice(what: string): void {
    this.name.notice?.(`${this.name.file} in ${this.name.label} ${what}`);
  }
}

/** Line ends of Windows, Unix and old Macs, also mixed. */
const LINE_END = /\r\n?|\n/;

export const splitLines = (text: string): string[] => text.split(LINE_END);

/** Lines that a row takes in the file: one more than there are line ends in its quoted fields. */
export function lineCountOf(fields: readonly string[]): number {
  let lines = 1;
  for (const field of fields) {
    if (field.includes('\n') || field.includes('\r')) lines += splitLines(field).length - 1;
  }
  return lines;
}
