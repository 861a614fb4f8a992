/** Decodes a key, token or certificate file, also as Windows tools save it. */

import { markedEncoding } from '../../base/text/byte-order-mark.js';

/**
 * Byte order marks, the end-of-file character that `copy` appends, and zero bytes. Zero bytes remain when `>>` in
 * Windows PowerShell appends UTF-16 to UTF-8.
 */
const IGNORED = ['\ufeff', '\x1a', '\0'];

/** Returns the text of UTF-8 bytes, or of UTF-16 with a byte order mark, with LF at the ends of lines. */
export function secretText(bytes: Uint8Array): string {
  // Streaming drops half a character at the end of a file that is still being copied.
  const text = new TextDecoder(markedEncoding(bytes)).decode(bytes, { stream: true });
  return IGNORED.reduce((rest, each) => rest.replaceAll(each, ''), text).replace(/\r\n?/g, '\n');
}
