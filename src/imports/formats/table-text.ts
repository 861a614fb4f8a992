/** Decodes a text file in pieces that end with a line. */

import { markedEncoding } from '../../base/text/byte-order-mark.js';
import { describeBytes } from '../../base/bytes.js';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { show } from '../../base/text/phrases.js';
import { passing, type TableName, wrongAt } from '../cells/faults.js';

/** The layout is found in the first piece. */
const PIECE_BYTES = 64 * 1024;

const SAVING = 'save the file as UTF-8 (in Excel: "CSV UTF-8")';

/** The first bytes, as Latin-1, of files that are often mistaken for CSV. */
const OTHER_KINDS: Readonly<Record<string, string>> = {
  'PK\x03\x04': `an Excel workbook or a ZIP archive: ${SAVING}`,
  '\xd0\xcf\x11\xe0': `an Excel workbook: ${SAVING}`,
  '\x1f\x8b': 'a file that gzip compressed: add .gz to its name',
  '\xff\xfe\0\0': `text in UTF-32: ${SAVING}`,
  '\0\0\xfe\xff': `text in UTF-32: ${SAVING}`,
  'SQLite format 3': 'an SQLite file: read it with source.sqliteRows',
};

/** Line ends of Windows, Unix and old Macs, also mixed. */
const LINE_END = /\r\n?|\n/g;

export const splitLines = (text: string): string[] => text.split(LINE_END);

export const lineEndsIn = (text: string): number => text.match(LINE_END)?.length ?? 0;

/** Throws HearsayError INVALID for an unknown encoding. */
export function decoderOf(encoding: string): InstanceType<typeof TextDecoder> {
  try {
    return new TextDecoder(encoding, { fatal: true });
  } catch {
    throw new HearsayError(
      'INVALID',
      `the encoding ${show(encoding)} is unknown: name one such as windows-1252 or utf-16le`,
    );
  }
}

/** Completes a sentence about bytes that `encoding` cannot decode. */
export const notEncodedIn = (name: TableName, encoding: string): string =>
  `is not ${encoding.toUpperCase()} text: name its encoding; for Excel in Western Europe and America, ${passing(name, 'encoding', 'windows-1252')}`;

/** A chunk may be overwritten once the next one is asked for. Throws HearsayError INVALID. */
export function* tableText(
  chunks: Iterable<Uint8Array>,
  name: TableName,
  encoding = 'utf-8',
): Generator<string, void, undefined> {
  let decoder: ReturnType<typeof decoderOf> | undefined;
  let [held, line] = ['', 1];
  for (const bytes of evenPieces(chunks)) {
    decoder ??= decoderFor(bytes, name, encoding);
    const isLast = bytes.length < PIECE_BYTES;
    try {
      held += decoder.decode(bytes, { stream: !isLast });
    } catch {
      // The piece may begin inside a character.
      const [before] = new TextDecoder(decoder.encoding)
        .decode(bytes)
        .split(/(?<=[^\ufffd])\ufffd/, 1);
      throw wrongAt(name, line + lineEndsIn(held + before), notEncodedIn(name, decoder.encoding));
    }
    // A carriage return at the very end may be half of a line end.
    const end = isLast
      ? held.length
      : Math.max(held.lastIndexOf('\n'), held.lastIndexOf('\r', held.length - 2)) + 1;
    if (held.length - end > LIMITS.importRowBytes)
      throw wrongAt(
        name,
        line,
        `is longer than ${describeBytes(LIMITS.importRowBytes)}: shorten it`,
      );
    const text = held.slice(0, end);
    held = held.slice(end);
    line += lineEndsIn(text);
    if (text !== '') yield text;
  }
}

/** Throws HearsayError INVALID if the file's first bytes are no such text. */
function decoderFor(
  start: Buffer,
  name: TableName,
  encoding: string,
): ReturnType<typeof decoderOf> {
  const beginning = start.toString('latin1', 0, 16);
  const kind = Object.entries(OTHER_KINDS).find(([magic]) => beginning.startsWith(magic))?.[1];
  if (kind !== undefined) throw wrongAt(name, 1, `is the beginning of ${kind}`);
  const decoder = decoderOf(markedEncoding(start) ?? encoding);
  if (!decoder.encoding.startsWith('utf-16') && /^[^\r\n]*\0/.test(beginning))
    throw wrongAt(
      name,
      1,
      `has zero bytes, as UTF-16 has: ${passing(name, 'encoding', 'utf-16le', 'utf-16be')}`,
    );
  return decoder;
}

/** Only the last piece is shorter than PIECE_BYTES, and may be empty. */
function* evenPieces(chunks: Iterable<Uint8Array>): Generator<Buffer> {
  let held = Buffer.alloc(0);
  for (const chunk of chunks) {
    held = Buffer.concat([held, chunk]);
    for (; held.length >= PIECE_BYTES; held = held.subarray(PIECE_BYTES))
      yield held.subarray(0, PIECE_BYTES);
  }
  yield held;
}

/** Yields the lines of the pieces from `tableText`, without their ends. */
export function* linesOf(pieces: Iterable<string>): Generator<string> {
  for (const piece of pieces) {
    const lines = splitLines(piece);
    if (lines.at(-1) === '') lines.pop();
    yield* lines;
  }
}
