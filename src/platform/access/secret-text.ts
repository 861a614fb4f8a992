/** Decodes a key, token or certificate file, also as Windows tools save it. */

/**
 * Byte order marks, the end-of-file character that `copy` appends, and zero bytes. Zero bytes remain when `>>` in
 * Windows PowerShell appends UTF-16 to UTF-8.
 */
const IGNORED = ['\ufeff', '\x1a', '\0'];

/** Returns the text of UTF-8 or UTF-16 bytes, with LF at the ends of lines. */
export function secretText(bytes: Uint8Array): string {
  // Streaming drops half a character at the end of a file that is still being copied.
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes, { stream: true });
  return IGNORED.reduce((rest, each) => rest.replaceAll(each, ''), text).replace(/\r\n?/g, '\n');
}

/** These files begin with an ASCII character, so a zero byte indicates UTF-16 without a mark. */
function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff || second === 0) return 'utf-16le';
  return first === 0xfe || first === 0 ? 'utf-16be' : 'utf-8';
}
