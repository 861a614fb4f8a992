/** Reads the cells of one CSV column by its zod schema. The file decides between a cell's meanings, and each such choice is reported. */

import type { z } from 'zod';
import { show } from '../../base/text/phrases.js';
import type { SourceRow } from '../../platform/ports/source.js';
import { hasFallback, isNullable } from './absent-cells.js';
import { type CellType, cellTypesOf, isWhole } from './cell-types.js';
import type { Meaning, Notation } from './notations.js';
import { lossIn, mayBeRounded } from './numbers.js';
import type { RecordOptions } from './record-options.js';
import type { CsvTable } from './table.js';

/** How databases, R and spreadsheets write a missing value. In a column of text, these words are values. */
const NO_VALUE = /^(?:|null|none|nan|n\/?a|\\N)$/i;

const optionFor = (notation: Notation | undefined): keyof RecordOptions =>
  notation === '.' || notation === ',' ? 'decimal' : 'dates';

/** For each notation, the first reason to assume it. A reason completes "… was read as …, because". */
type Reasons = ReadonlyMap<Notation | undefined, string>;

/** What the cells of a column show about its notation. */
interface Evidence {
  /** From cells that have only one meaning. */
  readonly proven: Reasons;
  /** From cells that have only one whole number among their meanings. */
  readonly ofWholeNumbers: Reasons;
}

export interface ColumnPolicy {
  /** Whether an empty cell counts as no value. */
  isOptional(schema: z.ZodType): boolean;
  /** In a column of whole numbers, 2.500 is 2500 even if another column has a decimal point. The report then warns. */
  readonly prefersWholeNumbers: boolean;
}

export class TypedColumn {
  readonly name: string;
  readonly #table: CsvTable;
  readonly #at: number;
  readonly #schema: z.core.$ZodType;
  readonly #types: readonly CellType[];
  readonly #isOptional: boolean;
  readonly #policy: ColumnPolicy;
  readonly #options: RecordOptions;
  readonly #neighbours: readonly TypedColumn[];
  readonly #reported = new Set<string>();
  #evidence: Evidence | undefined;
  #reasons: Reasons | undefined;

  /** Returns a column for each field that the file has. `table` has the fields' names, in their order. */
  static allOf(
    table: CsvTable,
    fields: readonly (readonly [name: string, schema: z.core.$ZodType])[],
    options: RecordOptions,
    policy: ColumnPolicy,
  ): readonly TypedColumn[] {
    const columns: TypedColumn[] = [];
    for (const [at, [name, schema]] of fields.entries())
      if (!table.absent.includes(name))
        columns.push(new TypedColumn(table, at, name, schema, options, policy, columns));
    return columns;
  }

  private constructor(
    table: CsvTable,
    at: number,
    name: string,
    schema: z.core.$ZodType,
    options: RecordOptions,
    policy: ColumnPolicy,
    neighbours: readonly TypedColumn[],
  ) {
    this.name = name;
    this.#table = table;
    this.#at = at;
    this.#schema = schema;
    this.#types = cellTypesOf(schema);
    this.#isOptional = policy.isOptional(schema as z.ZodType);
    this.#policy = policy;
    this.#options = options;
    this.#neighbours = neighbours;
  }

  /** Returns undefined for an empty cell of an optional column. */
  valueIn(row: SourceRow): unknown {
    const text = this.#table.text(row, this.#at);
    const meanings = this.#meaningsOf(text);
    if (text === '' || (meanings.length === 0 && NO_VALUE.test(text))) {
      if (isNullable(this.#schema)) return null;
      if (this.#isOptional) return undefined;
    }
    if (meanings.length === 0) return this.#unreadable(row, text);
    if (
      /^-?\d+$/.test(text) &&
      meanings.some(({ value }) => typeof value === 'number' && !Number.isSafeInteger(value))
    )
      throw this.#table.wrong(
        row,
        `${this.name} is ${show(text)}, which a number would round: declare it as z.string()`,
      );
    if (meanings.length > 1) return this.#chosenAmong(meanings, row, text);
    const value = meanings[0]?.value;
    if (typeof value === 'number' && mayBeRounded(text))
      this.#reportOnce(
        'exponent',
        row,
        `${this.name} is ${show(text)}, which was read as ${value}: if the export has rounded it, export all digits`,
      );
    return value;
  }

  #chosenAmong(meanings: readonly Meaning[], row: SourceRow, text: string): unknown {
    const reasons = (this.#reasons ??= this.#findReasons());
    const [meaning, rival] = meanings.filter(({ notation }) => reasons.has(notation));
    const cell = `${this.name} is ${show(text)}`;
    if (meaning !== undefined && rival === undefined) {
      const { value, notation } = meaning;
      const reading = `${cell}, which reads as ${show(value)}, because ${reasons.get(notation)}`;
      if (typeof value === 'number' && this.#isWhole && !Number.isInteger(value))
        throw this.#table.wrong(
          row,
          `${reading}; but it must be whole: correct it, or declare it as z.number()`,
        );
      this.#reportOnce('notation', row, reading);
      return value;
    }
    const values = meanings.map(({ value }) => show(value)).join(' or ');
    const options = meanings.flatMap(({ notation }) =>
      notation ? `{ ${optionFor(notation)}: '${notation}' }` : [],
    );
    const remedy =
      options.length === 0
        ? 'write one of those'
        : `pass ${options.join(' or ')} to source.records`;
    throw this.#table.wrong(row, `${cell}, which may be ${values}: ${remedy}`);
  }

  /** In a union, the first alternative that accepts the cell decides. */
  #meaningsOf(text: string): readonly Meaning[] {
    let rejected: readonly Meaning[] = [];
    for (const type of this.#types) {
      const meanings = type
        .meaningsOf(text)
        .filter(
          ({ notation }) =>
            !notation || notation === (this.#options[optionFor(notation)] ?? notation),
        );
      if (this.#types.length === 1) return meanings;
      // A code such as 12e+07 stays text if a later alternative takes text.
      const isDoubtful = type.schema.def.type === 'number' && mayBeRounded(text);
      if (!isDoubtful && meanings.some(({ value }) => type.schema.safeParse(value).success))
        return meanings;
      if (rejected.length === 0) rejected = meanings;
    }
    return rejected;
  }

  get #isWhole(): boolean {
    return this.#types.every(({ schema }) => isWhole(schema));
  }

  /** The column's own cells count first. The policy decides between the other columns' decimal sign and a whole number. */
  #findReasons(): Reasons {
    const { proven, ofWholeNumbers } = this.#findEvidence();
    if (proven.size > 0 || !this.#hasNumbers) return proven;
    const signs = new Map(
      this.#neighbours
        .filter((column) => column.#hasNumbers)
        .flatMap((column) => [...column.#findEvidence().proven])
        .filter(([notation]) => optionFor(notation) === 'decimal'),
    );
    if (signs.size !== 1) return ofWholeNumbers;
    const [[sign, proof] = []] = signs;
    const [[rival, reason] = [], third] = ofWholeNumbers;
    if (!this.#policy.prefersWholeNumbers || !rival || rival === sign || third) return signs;
    const doubt = `warning: ${proof}, so check this column, or pass { decimal: '${sign}' } to source.records`;
    return new Map([[rival, `${reason}; ${doubt}`]]);
  }

  get #hasNumbers(): boolean {
    return this.#types.some(({ schema }) => schema.def.type === 'number');
  }

  /** The first call reads the file once more. */
  #findEvidence(): Evidence {
    if (this.#evidence !== undefined) return this.#evidence;
    const proven = new Map<Notation, string>();
    const ofWholeNumbers = new Map<Notation, string>();
    const mustBeWhole = this.#isWhole;
    for (const row of this.#table.rows) {
      const text = this.#table.text(row, this.#at);
      const meanings = this.#meaningsOf(text);
      const isProof = meanings.length === 1;
      const [meaning, rival] = meanings.filter(
        ({ value }) => isProof || (mustBeWhole && Number.isInteger(value)),
      );
      const reasons = isProof ? proven : ofWholeNumbers;
      if (!meaning?.notation || rival !== undefined || reasons.has(meaning.notation)) continue;
      const cell = `${show(text)} in line ${row.line}`;
      reasons.set(meaning.notation, isProof ? `${this.name} is ${cell}` : `${cell} must be whole`);
    }
    return (this.#evidence = { proven, ofWholeNumbers });
  }

  /** Throws, unless the schema has a fallback. Then it returns the text, for zod to replace. */
  #unreadable(row: SourceRow, text: string): string {
    const allowed = [...new Set(this.#types.map((type) => type.allowed))].join(' or ');
    if (hasFallback(this.#schema)) {
      const cause = `${this.name} is ${show(text)}, but must be ${allowed}`;
      this.#reportOnce('fallback', row, `${cause}, so such cells get the fallback of .catch()`);
      return text;
    }
    if (text === '')
      throw this.#table.wrong(
        row,
        `${this.name} is empty, but must be ${allowed}: fill it in, or give its schema .nullable() or .default(…)`,
      );
    const isExcluded = this.#types.some((type) => type.meaningsOf(text).length > 0);
    const loss = this.#hasNumbers ? lossIn(text) : '';
    throw this.#table.wrongValue(
      row,
      this.#at,
      allowed,
      isExcluded ? `, which contradicts ${show(this.#options)}` : loss,
    );
  }

  #reportOnce(topic: string, row: SourceRow, what: string): void {
    if (this.#reported.has(topic)) return;
    this.#reported.add(topic);
    this.#table.report(row, what);
  }
}
