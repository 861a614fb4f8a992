/**
 * Writes and reads the text of CSV cells, so that an export imports unchanged. Spreadsheets run a cell that begins
 * with `=`, `+`, `-` or `@`, so such text is written as a string formula: `="+44 20"`. The import reads string
 * formulas verbatim, and repairs common damage in other cells.
 */

import { orElse } from '../../base/or-else.js';
import type { SqlValue } from '../../platform/ports/database.js';

/** Some programs skip blanks and line ends before they look for a formula. */
const TAKEN_FOR_FORMULA = /^[\s]*[=+\-@]|^[\t\r\n]/;

/** Needs no quotes. */
const PLAIN = /^[A-Za-z0-9_](?:[A-Za-z0-9_ .:()'-]*[A-Za-z0-9_.:()'-])?$/;

/** Excel refuses a longer text within a formula. */
const PART_LENGTH = 255;

const PART = '"(?:[^"]|"")*"';
const FORMULA = new RegExp(`^\\s*=(${PART}(?:&${PART})*)\\s*$`);
/** A hand-written string formula, whose inner quotes are not doubled. */
const LOOSE_FORMULA = /^\s*="(.*)"\s*$/s;

/** A line of a table, with its end. If it is `forImport`, text that the import would repair is a string formula too. */
export const csvLine = (values: readonly (SqlValue | bigint)[], forImport = false): string =>
  `${values.map((value) => cellOf(value, forImport)).join(',')}\r\n`;

function cellOf(value: SqlValue | bigint, forImport: boolean): string {
  if (value === null) return '';
  if (value instanceof Uint8Array) return Array.from(value, hexOf).join('');
  if (typeof value !== 'string') return String(value);
  if (PLAIN.test(value)) return value;
  return `"${(needsFormula(value, forImport) ? formulaOf(value) : value).replaceAll('"', '""')}"`;
}

const needsFormula = (text: string, forImport: boolean): boolean =>
  TAKEN_FOR_FORMULA.test(text) || (forImport && !isReadAsItIs(text));

const isReadAsItIs = (text: string): boolean =>
  tidied(withoutMisreading(writtenText(text))) === text;

const hexOf = (byte: number): string => byte.toString(16).padStart(2, '0');

function formulaOf(text: string): string {
  const parts = text.match(new RegExp(`[^]{1,${PART_LENGTH}}`, 'gu')) ?? [''];
  return `=${parts.map((part) => `"${part.replaceAll('"', '""')}"`).join('&')}`;
}

/** Returns the value of a string formula, or null for any other cell. */
export function textOfFormula(cell: string): string | null {
  if (!cell.includes('="')) return null;
  const [, parts] = FORMULA.exec(cell) ?? [];
  if (parts === undefined) return null;
  const texts = [...parts.matchAll(new RegExp(PART, 'g'))].map(([part]) => part.slice(1, -1));
  return texts.join('').replaceAll('""', '"');
}

/** Undoes the formula that an export writes. A cell that no export writes, such as `="007"`, stays as it is. */
export function exportedText(cell: string): string {
  const text = textOfFormula(cell);
  return text !== null && needsFormula(text, true) && formulaOf(text) === cell ? text : cell;
}

/** Returns the text of a cell that is not a well-formed string formula. */
export const writtenText = (cell: string): string => LOOSE_FORMULA.exec(cell)?.[1] ?? cell;

/** Normalises combining accents and no-break spaces. */
export const tidied = (text: string): string => text.normalize('NFC').replaceAll('\u00a0', ' ');

/** The characters 0x80 to 0x9f of windows-1252. All others match Unicode. */
const SIGNS = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';
const FIRST_SIGN = 0x80;

/** UTF-8 lead bytes of common scripts and symbols, read as windows-1252. */
const MARK = /[ÂÃÄÅÎÏÐÑà-ïð]/;
/** These more likely come from a capital before punctuation, as in CAFÉ… and IRÃ…, than from UTF-8. */
const UNLIKELY = /[\u0180-\u02ff]|\p{Lu}Å(?!\p{L})/u;

const decoder = new TextDecoder('utf-8', { fatal: true });

/** Repairs UTF-8 that was read as windows-1252 (`CitÃ©` for `Cité`), as Excel does without a byte order mark. */
export function withoutMisreading(text: string): string {
  if (!MARK.test(text)) return text;
  const bytes = Array.from(text, (character) => {
    const sign = SIGNS.indexOf(character);
    return sign < 0 ? character.charCodeAt(0) : FIRST_SIGN + sign;
  });
  if (bytes.some((byte) => byte > 0xff)) return text;
  const original = orElse(() => decoder.decode(Uint8Array.from(bytes)), text);
  return UNLIKELY.test(original) ? text : original;
}
