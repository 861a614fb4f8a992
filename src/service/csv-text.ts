/**
 * Text in cells of CSV files. A spreadsheet takes what begins with `=`, `+`, `-` or `@` for a formula, and runs it: such text is
 * written as a formula that gives the text, `="+44 20"`. An import takes that for the text, exactly as it is; of
 * other cells it mends what programs did to them. So what is written here is read as it was.
 */

import type { SqlValue } from '../ports/database.js';
import { withoutMisreading } from './misread-text.js';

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
