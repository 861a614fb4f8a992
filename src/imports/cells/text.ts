/**
 * Writes and reads the text of CSV cells, so that an export imports unchanged. Spreadsheets run a cell that begins
 * with `=`, `+`, `-` or `@`, so such text is written as a string formula: `="+44 20"`. That form also keeps a code such as `0017`.
 */

import type { SqlValue } from '../../platform/ports/database.js';
import { isChangedBySpreadsheet } from './spreadsheet-codes.js';

/** Some programs skip blanks and line ends before they look for a formula. */
const TAKEN_FOR_FORMULA = /^[\s]*[=+\-@]|^[\t\r\n]/;

/** Needs no quotes. */
const PLAIN = /^[A-Za-z0-9_](?:[A-Za-z0-9_ .:()'-]*[A-Za-z0-9_.:()'-])?$/;

/** Excel refuses a longer text within a formula. */
const PART_LENGTH = 255;

const PART = '"(?:[^"]|"")*"';
const FORMULA = new RegExp(`^\\s*=(${PART}(?:&${PART})*)\\s*$`);

/** Returns a line of a table, with its end. With `keepsCodes`, its texts also survive a spreadsheet's saving. */
export const csvLine = (
  values: readonly (SqlValue | bigint)[],
  { keepsCodes = false } = {},
): string => `${values.map((value) => cellOf(value, keepsCodes)).join(',')}\r\n`;

function cellOf(value: SqlValue | bigint, keepsCodes: boolean): string {
  if (value === null) return '';
  if (value instanceof Uint8Array) return Array.from(value, hexOf).join('');
  if (typeof value !== 'string') return String(value);
  const isFormula = TAKEN_FOR_FORMULA.test(value) || (keepsCodes && isChangedBySpreadsheet(value));
  if (!isFormula && PLAIN.test(value)) return value;
  return `"${(isFormula ? formulaOf(value) : value).replaceAll('"', '""')}"`;
}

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

/** Undoes the formula that an export writes. A cell that no export writes, such as `="tea"`, stays as it is. */
export function exportedText(cell: string): string {
  const text = textOfFormula(cell);
  if (text === null || formulaOf(text) !== cell) return cell;
  return TAKEN_FOR_FORMULA.test(text) || isChangedBySpreadsheet(text) ? text : cell;
}
