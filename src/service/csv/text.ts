/**
 * Text in cells of CSV files. A spreadsheet takes what begins with `=`, `+`, `-` or `@` for a formula, and runs it: such text is
 * written as a formula that gives the text, `="+44 20"`. An import takes that for the text, exactly as it is; of
 * other cells it mends what programs did to them. So what is written here is read as it was.
 */

import type { SqlValue } from '../../ports/database.js';

/** Some programs skip blanks and line ends before they look for a formula. */
const TAKEN_FOR_FORMULA = /^[\s]*[=+\-@]|^[\t\r\n]/;

/** Needs no quotes. */
const PLAIN = /^[A-Za-z0-9_](?:[A-Za-z0-9_ .:()'-]*[A-Za-z0-9_.:()'-])?$/;

/** Excel refuses a longer text within a formula. */
const PART_LENGTH = 255;

const PART = '"(?:[^"]|"")*"';
const FORMULA = new RegExp(`^\\s*=(${PART}(?:&${PART})*)\\s*$`);
/** How people write it who do not double the quotes in it. */
const LOOSE_FORMULA = /^\s*="(.*)"\s*$/s;

/** A line of a table, with its end. */
export const csvLine = (values: readonly (SqlValue | bigint)[]): string =>
  `${values.map(cellOf).join(',')}\r\n`;

function cellOf(value: SqlValue | bigint): string {
  if (value === null) return '';
  if (value instanceof Uint8Array) return Array.from(value, hexOf).join('');
  if (typeof value !== 'string') return String(value);
  if (PLAIN.test(value)) return value;
  const isSafe = !TAKEN_FOR_FORMULA.test(value) && isReadAsItIs(value);
  return `"${(isSafe ? value : formulaOf(value)).replaceAll('"', '""')}"`;
}

const isReadAsItIs = (text: string): boolean =>
  tidied(withoutMisreading(writtenText(text))) === text;

const hexOf = (byte: number): string => byte.toString(16).padStart(2, '0');

function formulaOf(text: string): string {
  const parts = text.match(new RegExp(`[^]{1,${PART_LENGTH}}`, 'gu')) ?? [''];
  return `=${parts.map((part) => `"${part.replaceAll('"', '""')}"`).join('&')}`;
}

/** The text that a formula of this kind gives; null where a cell is no such formula. */
export function textOfFormula(cell: string): string | null {
  if (!cell.includes('="')) return null;
  const [, parts] = FORMULA.exec(cell) ?? [];
  if (parts === undefined) return null;
  const texts = [...parts.matchAll(new RegExp(PART, 'g'))].map(([part]) => part.slice(1, -1));
  return texts.join('').replaceAll('""', '"');
}

/** What stands in any other cell. */
export const writtenText = (cell: string): string => LOOSE_FORMULA.exec(cell)?.[1] ?? cell;

/** One spelling for each character: accents may be characters of their own, and blanks of another kind. */
export const tidied = (text: string): string => text.normalize('NFC').replaceAll('\u00a0', ' ');

/**
 * Text in UTF-8 that a program took for windows-1252 and saved so: `CitÃ©` for `Cité`. Excel does that to a
 * file without a byte order mark. Nothing is lost by it.
 */

/** What windows-1252 has from 0x80 on; the rest is that of Unicode. */
const SIGNS = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';
const FIRST_SIGN = 0x80;

/** The first byte of an accented letter of Latin, Greek or Cyrillic, of a sign, or of a letter of the East. */
const MARK = /[ÂÃÄÅÎÏÐÑà-ïð]/;
/** What comes of a capital before a sign, as in CAFÉ… and IRÃ…, more often than of UTF-8. */
const UNLIKELY = /[\u0180-\u02ff]|\p{Lu}Å(?!\p{L})/u;

const decoder = new TextDecoder('utf-8', { fatal: true });

/** The text as it was, or the same text where it was not misread. */
export function withoutMisreading(text: string): string {
  if (!MARK.test(text)) return text;
  const bytes = Array.from(text, (character) => {
    const sign = SIGNS.indexOf(character);
    return sign < 0 ? character.charCodeAt(0) : FIRST_SIGN + sign;
  });
  if (bytes.some((byte) => byte > 0xff)) return text;
  try {
    const original = decoder.decode(Uint8Array.from(bytes));
    return UNLIKELY.test(original) ? text : original;
  } catch {
    return text;
  }
}
