/**
 * Reads piped lines in UTF-8, or in the encoding of a byte order mark, ended by LF, CR LF or CR.
 * An unreadable line yields an error, so that no input is silently changed or dropped.
 */

import { FatalError, HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { markedEncoding } from '../../base/text/byte-order-mark.js';

/** An error message quotes this many characters before the invalid byte. */
const SHOWN_LENGTH = 20;

/**
 * Yields each line as soon as it ends, and an empty line between CR and LF. Throws FatalError if
 * reading fails.
 */
export async function* readLines(
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<string | HearsayError> {
  /** Null while the rest of an overlong line is skipped. */
  let begun: string | null = '';
  try {
    for await (const text of decoded(input)) {
      const [first = '', ...others] = text.split(/[\r\n]/);
      if (begun !== null) begun += first;
      for (const next of others) {
        if (begun !== null) yield checked(begun);
        begun = next;
      }
      if (begun === null || begun.length <= LIMITS.lineBytes) continue;
      yield checked(begun);
      begun = null;
    }
  } catch (error) {
    throw new FatalError(`the input cannot be read: ${String(error)}`, { cause: error });
  }
  if (begun !== null) yield checked(begun);
}

/** Reads the whole input, with its line ends. Throws HearsayError if it is unreadable, or longer than a line may be. */
export async function readText(input: AsyncIterable<Uint8Array>): Promise<string> {
  let whole = '';
  for await (const piece of decoded(input)) if ((whole += piece).length > LIMITS.lineBytes) break;
  const text = checked(whole, 'the input');
  if (text instanceof HearsayError) throw text;
  return text;
}

async function* decoded(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let held = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of input) {
    held = Buffer.concat([held, chunk]);
    if (decoder === undefined && held.length < 2) continue;
    decoder ??= new TextDecoder(markedEncoding(held));
    yield decoder.decode(held, { stream: true });
    held = Buffer.alloc(0);
  }
  yield (decoder ?? new TextDecoder()).decode(held);
}

/** The decoder puts U+FFFD for invalid bytes, so that only their line fails. */
function checked(text: string, what = 'the line'): string | HearsayError {
  if (Buffer.byteLength(text) > LIMITS.lineBytes)
    return new HearsayError(
      'TOO_LARGE',
      `${what === 'the line' ? 'a line' : what} has more than ${LIMITS.lineBytes} bytes`,
    );
  const at = text.search(/[\0\ufffd]/);
  // Each of two joined files may begin with a mark.
  if (at < 0) return text.replace(/^\ufeff/, '');
  const before = JSON.stringify(text.slice(0, at).slice(-SHOWN_LENGTH));
  const [problem, encoding] =
    text[at] === '\0'
      ? ['has a zero byte, as UTF-16 has,', 'UTF-16LE']
      : ['is not UTF-8', 'WINDOWS-1252'];
  return new HearsayError(
    'INVALID',
    `${what} ${problem} after ${before}: save it as UTF-8, or convert it, as with: iconv -f ${encoding} -t UTF-8`,
  );
}
