/** The ways in which editors and shells save a text file. */

const crlf = (text: string): string => text.replaceAll('\n', '\r\n');
const utf16 = (text: string): Buffer => Buffer.from(crlf(text), 'utf16le');

export const SAVED_FORMS: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8 with a mark': (text) => Buffer.from(`\ufeff${crlf(text)}`),
  'UTF-16 from PowerShell': (text) => utf16(`\ufeff${text}`),
  'UTF-16 without a mark': utf16,
  'big-endian UTF-16': (text) => utf16(`\ufeff${text}`).swap16(),
  'UTF-8 with UTF-16 appended': (text) =>
    Buffer.concat([Buffer.from(text.slice(0, 20)), utf16(text.slice(20))]),
  'text with an end-of-file character': (text) => Buffer.from(`${crlf(text)}\x1a`),
  'lines that end in CR': (text) => Buffer.from(text.replaceAll('\n', '\r')),
};
