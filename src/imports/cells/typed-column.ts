/** Reads the cells of one CSV column by its zod schema. Only an option or the column's own cells decide between a cell's meanings. */

import type { z } from 'zod';
import { lossOfNumber } from '../../base/json/number-loss.js';
import { jsonIn, orElse } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import type { RecordOptions, SourceRow } from '../../platform/ports/source.js';
import { hasFallback, isNullable, isOptional } from './absent-cells.js';
import { type CellType, cellTypesOf, JSON_CELL, TEXT_CELL } from './cell-types.js';
import { located, passing, type TableName, Unreadable } from './faults.js';
import { exactJsonIn, isPrintedNumber } from './json-values.js';
import type { Meaning, Notation } from './notations.js';
import { lossIn, mayBeRounded } from './numbers.js';
import { textOfFormula } from './text.js';

/** How databases, R and spreadsheets write a missing value. */
const NO_VALUE = /^(?:|null|none|nan|n\/?a|\\N)$/i;
/** The words that programs also write for a missing text, always without quotes. */
const NO_TEXT = /^(?:NULL|NA|\\N)$/;
/** A spreadsheet shows a barcode so, and saves only the digits that it shows. */
const ROUNDED_CODE = /^\d[.,]\d+E\+\d\d$/;
/** A number of 15 digits survives parsing. */
const LONG_NUMBER = /^-?(?=[\d.,]{16})\d+(?:[.,]\d+)?$/;

const optionFor = (notation: Notation | undefined): 'decimal' | 'dates' =>
  notation === '.' || notation === ',' ? 'decimal' : 'dates';

export interface TypedField {
  readonly name: string;
  readonly schema: z.core.$ZodType;
}

export interface TypedFile {
  readonly name: TableName;
  readonly options: RecordOptions;
  readonly header: SourceRow;
  /** Passes all rows to `collectProof` of all columns, unless that has happened before. */
  readAhead(): void;
}

export class TypedColumn {
  readonly name: string;
  readonly at: number;
  readonly #file: TypedFile;
  readonly #schema: z.core.$ZodType;
  readonly #types: readonly CellType[];
  readonly #hasText: boolean;
  readonly #hasJson: boolean;
  readonly #mayLackValue: boolean;
  /** For each notation, the first cell that has a meaning only in that notation. */
  readonly #proofs = new Map<Notation | undefined, string>();
  /** The first cell whose meaning rests on a proof. */
  #decided: string | undefined;
  #hasReportedFallback = false;

  constructor(file: TypedFile, at: number, { name, schema }: TypedField) {
    this.name = name;
    this.at = at;
    this.#file = file;
    this.#schema = schema;
    this.#types = cellTypesOf(schema);
    this.#hasText = this.#types.some(({ allowed }) => allowed === TEXT_CELL);
    this.#hasJson = this.#types.some(({ allowed }) => allowed === JSON_CELL);
    this.#mayLackValue = isNullable(schema) || isOptional(schema);
  }

  /** Returns the cell's value, which the schema has yet to check. It may be Unreadable, and is undefined for the default. */
  valueIn(row: SourceRow): unknown {
    const written = row.fields[this.at] ?? '';
    const formula = textOfFormula(written);
    const cell = formula ?? written;
    const isQuoted = formula !== null || row.quotings?.[this.at] === true;
    const marker = this.#file.options.null;
    if (cell === marker && marker !== '' && !isQuoted)
      return this.#mayLackValue ? this.#noValue : this.#unreadable(row, '');
    if (cell === '' && this.#mayLackValue && formula === null)
      return isQuoted ? this.#ofEmptyQuotes(row) : this.#noValue;
    if (this.#hasJson && jsonIn(cell) !== undefined) {
      const value = exactJsonIn(this.name, cell);
      if (value instanceof Unreadable || !this.#hasText || this.#accepts(value)) return value;
    }
    const meanings = this.#meaningsOf(cell);
    const [meaning] = meanings;
    if (meaning === undefined)
      return this.#mayLackValue && NO_VALUE.test(cell.trim())
        ? this.#noValue
        : this.#unreadable(row, cell.trim());
    const doubt =
      meaning.value === cell && !isQuoted
        ? this.#doubtAboutText(cell)
        : this.#doubtAboutNumber(cell.trim(), meaning);
    if (doubt !== undefined) return this.#fault(cell, doubt);
    if (meanings.length > 1) return this.#chosenAmong(meanings, cell, row);
    if (!this.#noteProof(meaning, cell, row) || this.#decided === undefined) return meaning.value;
    const other = `which has another notation than the earlier cells, so ${this.#decided} has two meanings`;
    return this.#fault(cell, `${other}: write all cells alike`);
  }

  collectProof(row: SourceRow): void {
    const cell = row.fields[this.at] ?? '';
    const [meaning, rival] = this.#meaningsOf(cell);
    if (meaning !== undefined && rival === undefined) this.#noteProof(meaning, cell, row);
  }

  /** Returns whether the cell is the first to prove its notation. */
  #noteProof({ notation }: Meaning, cell: string, { line }: SourceRow): boolean {
    if (notation === undefined || this.#proofs.has(notation)) return false;
    this.#proofs.set(notation, `${show(cell)} in line ${line}`);
    return true;
  }

  get #noValue(): null | undefined {
    return isNullable(this.#schema) ? null : undefined;
  }

  /** `""` is empty text, unless a program has quoted every cell. Only a quoted number proves that it has. */
  #ofEmptyQuotes({ fields, quotings = [] }: SourceRow): unknown {
    const { name, options, header } = this.#file;
    if (options.null === '' || !this.#hasText || !this.#accepts('')) return this.#noValue;
    const areAllQuoted = quotings.every(Boolean) && header.quotings?.every(Boolean) === true;
    if (options.null !== undefined || !areAllQuoted) return '';
    if (fields.some((field) => /^-?\d[\d.,]*$/.test(field))) return this.#noValue;
    return this.#fault(
      '',
      `in a row that quotes every cell, so it may be no value or empty text: ${passing(name, 'null', '', 'NULL')}`,
    );
  }

  #doubtAboutText(cell: string): string | undefined {
    const { name, options } = this.#file;
    if (!this.#hasText) return undefined;
    if (ROUNDED_CODE.test(cell) && mayBeRounded(cell))
      return 'which has lost digits: take the column from the original, as text, or put the cell in quotes';
    const mayBeNull =
      options.null === undefined && NO_TEXT.test(cell) && (this.#mayLackValue || cell === '\\N');
    return mayBeNull
      ? `which may be no value or text: ${passing(name, 'null', cell, '')}`
      : undefined;
  }

  #doubtAboutNumber(text: string, { value }: Meaning): string | undefined {
    if (
      typeof value !== 'number' ||
      (!LONG_NUMBER.test(text) && Math.abs(value) <= Number.MAX_SAFE_INTEGER)
    )
      return undefined;
    if (isPrintedNumber(text)) return undefined;
    const digits = LONG_NUMBER.test(text) ? text.replace(',', '.') : String(value);
    return lossOfNumber(digits) === undefined
      ? undefined
      : 'which a number would round: declare it as z.string()';
  }

  #chosenAmong(meanings: readonly Meaning[], cell: string, { line }: SourceRow): unknown {
    if (this.#proofs.size === 0) this.#file.readAhead();
    const [meaning, rival] = meanings.filter(({ notation }) => this.#proofs.has(notation));
    if (meaning !== undefined && rival === undefined) {
      this.#decided ??= `${show(cell)} in line ${line}`;
      return meaning.value;
    }
    const notations = meanings.flatMap(({ notation }) => notation ?? []);
    const remedy =
      notations.length === 0
        ? 'write one of those'
        : passing(this.#file.name, optionFor(notations[0]), ...notations);
    return this.#fault(
      cell,
      `which may be ${meanings.map(({ value }) => show(value)).join(' or ')}: ${remedy}`,
    );
  }

  /** In a union, the first alternative that accepts the cell decides. */
  #meaningsOf(cell: string): readonly Meaning[] {
    const { options } = this.#file;
    let rejected: readonly Meaning[] = [];
    for (const type of this.#types) {
      const meanings = type
        .meaningsOf(type.allowed === TEXT_CELL ? cell : cell.trim())
        .filter(
          ({ notation }) => !notation || notation === (options[optionFor(notation)] ?? notation),
        );
      if (this.#types.length === 1) return meanings;
      // A code such as 12e+07 stays text if a later alternative takes text.
      const isDoubtful = type.schema.def.type === 'number' && mayBeRounded(cell);
      if (!isDoubtful && meanings.some(({ value }) => accepts(type.schema, value))) return meanings;
      if (rejected.length === 0) rejected = meanings;
    }
    return rejected;
  }

  #accepts(value: unknown): boolean {
    return this.#types.some(({ schema }) => accepts(schema, value));
  }

  /** Returns the text if the schema has a fallback, for zod to replace. */
  #unreadable({ line }: SourceRow, text: string): string | Unreadable {
    const { name: file, options } = this.#file;
    const allowed = [...new Set(this.#types.map((type) => type.allowed))].join(' or ');
    if (hasFallback(this.#schema)) {
      const cause = `${this.name} is ${show(text)}, but must be ${allowed}`;
      if (!this.#hasReportedFallback)
        file.notice?.(located(file, line, `${cause}, so such cells get the fallback of .catch()`));
      this.#hasReportedFallback = true;
      return text;
    }
    if (text === '')
      return new Unreadable(
        `${this.name} is empty, but must be ${allowed}: fill it in, or give its schema .nullable() or .default(…)`,
      );
    const [excluded] = this.#types.flatMap((type) => type.meaningsOf(text));
    const option = optionFor(excluded?.notation);
    const loss = this.#types.some(({ schema }) => schema.def.type === 'number') ? lossIn(text) : '';
    const doubt =
      excluded === undefined
        ? loss
        : `, which contradicts the option ${option} ${show(options[option])}`;
    return new Unreadable(`${this.name} must be ${allowed}, not ${show(text)}${doubt}`);
  }

  #fault(cell: string, doubt: string): Unreadable {
    return new Unreadable(`${this.name} is ${show(cell)}, ${doubt}`);
  }
}

/** A function of the schema may throw. */
export const accepts = (schema: z.ZodType, value: unknown): boolean =>
  orElse(() => schema.safeParse(value).success, false);
