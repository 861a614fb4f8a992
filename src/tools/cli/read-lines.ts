/**
 * Reads piped lines in UTF-8 or UTF-16, with or without a byte order mark, ended by LF, CR LF or CR.
 * An unreadable line yields an error, so that no input is silently changed or dropped.
 */

import { TextDecoder } from 'node:util';
import { FatalError, HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';

const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** An error message quotes this many characters before the invalid byte. */
const SHOWN_LENGTH = 20;

/**
 * Yields each line as soon as it ends, and an empty line between CR and LF. Throws FatalError if
 * reading fails.
 */
export async function* readLines(
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<string | HearsayError> {
  /** The current line, one character per byte. Null while the rest of an overlong line is skipped. */
  let begun: string | null = '';
  try {
    for await (const bytes of utf8Of(input)) {
      const [first = '', ...others] = bytes.split(/[\r\n]/);
      if (begun !== null) begun += first;
      for (const next of others) {
        if (begun !== null) yield readLine(begun);
        begun = next;
      }
      if (begun === null || begun.length <= LIMITS.lineBytes) continue;
      yield readLine(begun);
      begun = null;
    }
  } catch (error) {
    if (!(error instanceof HearsayError)) {
      throw new FatalError(`the input cannot be read: ${String(error)}`, { cause: error });
    }
    yield error;
    return;
  }
  if (begun !== null) yield readLine(begun);
}

/** Reads the whole input, with its line ends. Throws HearsayError if it is unreadable, or longer than a line may be. */
export async function readText(input: AsyncIterable<Uint8Array>): Promise<string> {
  let bytes = '';
  for await (const piece of utf8Of(input)) {
    bytes += piece;
    if (bytes.length > LIMITS.lineBytes)
      throw new HearsayError('TOO_LARGE', `the input has more than ${LIMITS.lineBytes} bytes`);
  }
  const text = readLine(bytes, 'the input');
  if (text instanceof HearsayError) throw text;
  return text;
}

/** Converts the input to UTF-8, and yields it as one character per byte. */
async function* utf8Of(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let begin = Buffer.alloc(0);
  let decoder: TextDecoder | null | undefined;
  for await (const chunk of input) {
    begin = Buffer.concat([begin, chunk]);
    if (decoder === undefined && begin.length < 2) continue;
    decoder ??= utf16Decoder(begin);
    yield (decoder === null ? begin : utf8From(decoder, begin)).toString('latin1');
    begin = Buffer.alloc(0);
  }
  yield (decoder ? utf8From(decoder) : begin).toString('latin1');
}

/** Detects UTF-16 by its mark, or by a zero byte: an operation's name starts with an ASCII letter. */
function utf16Decoder([first, second]: Uint8Array): TextDecoder | null {
  const options = { fatal: true };
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) {
    return new TextDecoder('utf-16le', options);
  }
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) {
    return new TextDecoder('utf-16be', options);
  }
  return null;
}

/** Converts a chunk of UTF-16 to UTF-8. Without `bytes`, flushes the decoder. */
function utf8From(decoder: TextDecoder, bytes?: Uint8Array): Buffer {
  try {
    return Buffer.from(decoder.decode(bytes, { stream: bytes !== undefined }));
  } catch {
    const message =
      'the input begins as UTF-16 but is not valid UTF-16 throughout; save it as UTF-8';
    throw new HearsayError('INVALID', message);
  }
}

function readLine(bytes: string, what = 'the line'): string | HearsayError {
  if (bytes.length > LIMITS.lineBytes) {
    return new HearsayError('TOO_LARGE', `a line has more than ${LIMITS.lineBytes} bytes`);
  }
  const buffer = Buffer.from(bytes, 'latin1');
  let line: string;
  try {
    line = UTF8.decode(buffer);
  } catch {
    const before = buffer.toString().split('\uFFFD', 1)[0] ?? '';
    const message =
      `${what} is not UTF-8 after ${JSON.stringify(before.slice(-SHOWN_LENGTH))}: save it as UTF-8, ` +
      'or convert it, as with: iconv -f WINDOWS-1252 -t UTF-8';
    return new HearsayError('INVALID', message);
  }
  const zero = line.indexOf('\0');
  if (zero < 0) return line;
  const message = `${what} has a zero byte at column ${zero + 1}, as text in UTF-16 has; save it as UTF-8`;
  return new HearsayError('INVALID', message);
}
