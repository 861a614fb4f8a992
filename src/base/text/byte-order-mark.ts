/** Reads the mark with which a text declares its encoding. */

const UTF16_MARKS: Readonly<Record<string, string>> = {
  '255,254': 'utf-16le',
  '254,255': 'utf-16be',
};

/** Returns the encoding that a byte order mark at the start of a text names. */
export const markedEncoding = ([first, second, third]: Uint8Array): string | undefined =>
  first === 0xef && second === 0xbb && third === 0xbf ? 'utf-8' : UTF16_MARKS[`${first},${second}`];
