/** Reads the rows of a CSV file as objects of a zod schema. A cell with two meanings is an error, and never a guess. */

import { z } from 'zod';
import { assert } from '../../base/assert.js';
import { placeOf, show } from '../../base/text/phrases.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import { type CellType, cellTypesOf, isNullable } from './cell-types.js';
import type { Meaning, Notation } from './notations.js';
import { lossIn } from './numbers.js';
import { CsvTable } from './table.js';

export interface RecordOptions {
  /** The decimal sign, which decides what `1,234` means. @default the sign that the column's other values prove */
  readonly decimal?: '.' | ',';
  /** Decides what `03/04/2024` means. @default the order that the column's other values prove */
  readonly dates?: 'day-first' | 'month-first';
}

/** The source that `seed` gets. */
export interface SeedSource extends Source {
  /**
   * Yields the rows of a CSV file, validated and typed by `schema`, whose fields name the columns. Throws HearsayError
   * INVALID with file, line, column and cause.
   */
  records<Row extends z.ZodObject>(
    file: string,
    schema: Row,
    options?: RecordOptions,
  ): Iterable<z.output<Row>>;
}

const OPTIONS = z.strictObject({
  decimal: z.enum(['.', ',']).optional(),
  dates: z.enum(['day-first', 'month-first']).optional(),
});

/** A test's own source may be an instance of any class, whose methods need that instance. */
export function withRecords(source: Source): SeedSource {
  const records: SeedSource['records'] = (file, schema, options = {}) => ({
    [Symbol.iterator]: () => recordsOf(source, file, schema, options),
  });
  return new Proxy(
    { records, ...source },
    {
      get(copy, name): unknown {
        const member: unknown = Reflect.get(name in Object(source) ? source : copy, name);
        return typeof member === 'function' ? member.bind(source) : member;
      },
    },
  );
}

const isOptional = ({ _zod: { optin } }: z.core.$ZodType): boolean => optin !== undefined;

function* recordsOf<Row extends z.ZodObject>(
  source: Source,
  file: string,
  schema: Row,
  options: RecordOptions,
): Generator<z.output<Row>> {
  assert(
    schema instanceof z.ZodObject,
    'source.records needs a schema of the form z.object({ … })',
  );
  assert(
    OPTIONS.safeParse(options).success,
    `the options of source.records are decimal ('.' or ',') and dates ('day-first' or 'month-first'), not ${show(options)}`,
  );
  const fields = Object.entries<z.core.$ZodType>(schema.shape);
  const names = fields.map(([name]) => name);
  const optional = fields.filter(([, field]) => isOptional(field)).map(([name]) => name);
  const table = new CsvTable(source, file, names, optional, true);
  for (const name of table.absent) source.notice?.(`${file} lacks the optional column ${name}`);
  const columns = fields
    .map(([name, field], at) => new TypedColumn(table, at, name, field, options))
    .filter(({ name }) => !table.absent.includes(name));
  for (const row of table.rows) {
    const entries = columns.map((column) => [column.name, column.valueIn(row)] as const);
    const parsed = schema.safeParse(
      Object.fromEntries(entries.filter(([, value]) => value !== undefined)),
    );
    if (!parsed.success) {
      const { path = [], message = '' } = parsed.error.issues[0] ?? {};
      const cell = row.fields[names.indexOf(String(path[0]))];
      throw table.wrong(
        row,
        cell === undefined ? message : `${placeOf(path)} cannot be ${show(cell)}: ${message}`,
      );
    }
    yield parsed.data;
  }
}

/** How databases, R and spreadsheets write a missing value. In a column of text, these words are values. */
const NO_VALUE = /^(?:|null|none|nan|n\/?a|\\N)$/i;

const optionFor = (notation: Notation): keyof RecordOptions =>
  notation === '.' || notation === ',' ? 'decimal' : 'dates';

class TypedColumn {
  readonly name: string;
  readonly #table: CsvTable;
  readonly #at: number;
  readonly #schema: z.core.$ZodType;
  readonly #types: readonly CellType[];
  readonly #options: RecordOptions;
  #proven: ReadonlySet<Notation | undefined> | undefined;

  constructor(
    table: CsvTable,
    at: number,
    name: string,
    schema: z.core.$ZodType,
    options: RecordOptions,
  ) {
    this.name = name;
    this.#table = table;
    this.#at = at;
    this.#schema = schema;
    this.#types = cellTypesOf(schema);
    this.#options = options;
  }

  /** Returns undefined for an empty cell of an optional column. */
  valueIn(row: SourceRow): unknown {
    const text = this.#table.text(row, this.#at);
    const meanings = this.#meaningsOf(text);
    if (text === '' || (meanings.length === 0 && NO_VALUE.test(text))) {
      if (isNullable(this.#schema)) return null;
      if (isOptional(this.#schema)) return undefined;
    }
    if (meanings.length === 0) throw this.#unreadable(row, text);
    if (
      /^-?\d+$/.test(text) &&
      meanings.some(({ value }) => typeof value === 'number' && !Number.isSafeInteger(value))
    )
      throw this.#table.wrong(
        row,
        `${this.name} is ${show(text)}, which a number would round: declare it as z.string()`,
      );
    const [meaning, rival] = meanings.length === 1 ? meanings : this.#likeOtherRows(meanings);
    if (meaning !== undefined && rival === undefined) return meaning.value;
    const values = meanings.map(({ value }) => show(value)).join(' or ');
    const options = meanings.flatMap(({ notation }) =>
      notation ? `{ ${optionFor(notation)}: '${notation}' }` : [],
    );
    const remedy =
      options.length === 0
        ? 'write one of those'
        : `pass ${options.join(' or ')} to source.records`;
    throw this.#table.wrong(
      row,
      `${this.name} is ${show(text)}, which may be ${values}: ${remedy}`,
    );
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
      if (
        this.#types.length === 1 ||
        meanings.some(({ value }) => type.schema.safeParse(value).success)
      )
        return meanings;
      if (rejected.length === 0) rejected = meanings;
    }
    return rejected;
  }

  /** Keeps the meanings whose notation another cell of the column proves. The first call reads the file once more. */
  #likeOtherRows(meanings: readonly Meaning[]): readonly Meaning[] {
    const proven = (this.#proven ??= this.#provenNotations());
    return meanings.filter(({ notation }) => proven.has(notation));
  }

  #provenNotations(): ReadonlySet<Notation> {
    const proven = new Set<Notation>();
    const ofWholeNumbers = new Set<Notation>();
    const isWhole = this.#types.every(({ schema }) =>
      (schema as z.ZodNumber).format?.includes('int'),
    );
    for (const row of this.#table.rows) {
      const meanings = this.#meaningsOf(this.#table.text(row, this.#at));
      const whole = meanings.filter(({ value }) => isWhole && Number.isInteger(value));
      if (meanings.length === 1 && meanings[0]?.notation) proven.add(meanings[0].notation);
      else if (whole.length === 1 && whole[0]?.notation) ofWholeNumbers.add(whole[0].notation);
    }
    return proven.size > 0 ? proven : ofWholeNumbers;
  }

  #unreadable(row: SourceRow, text: string): Error {
    const allowed = [...new Set(this.#types.map((type) => type.allowed))].join(' or ');
    if (text === '')
      return this.#table.wrong(
        row,
        `${this.name} is empty, but must be ${allowed}: fill it in, or give its schema .nullable() or .default(…)`,
      );
    const isExcluded = this.#types.some((type) => type.meaningsOf(text).length > 0);
    const loss = this.#types.some(({ schema }) => schema.def.type === 'number') ? lossIn(text) : '';
    return this.#table.wrongValue(
      row,
      this.#at,
      allowed,
      isExcluded ? `, which contradicts ${show(this.#options)}` : loss,
    );
  }
}
