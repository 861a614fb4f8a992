/** Reads the rows of a CSV file as objects of a zod schema. A cell with two meanings is an error, and never a guess. */

import { z } from 'zod';
import { assert } from '../../base/assert.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import { placeOf, show } from '../../base/text/phrases.js';
import type { RecordOptions, Source } from '../../platform/ports/source.js';
import { mayBeAbsent } from './absent-cells.js';
import { type TableName, Unreadable, wrongAt } from './faults.js';
import { matchHeadings } from './headings.js';
import type { TypedField } from './typed-column.js';
import { typedRows, type TypedTable } from './typed-rows.js';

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

const OPTIONS = z
  .strictObject({
    encoding: z.string(),
    separator: z.string().length(1),
    quotes: z.enum(['double', 'backslash', 'none']),
    header: z.int().min(1),
    totals: z.enum(['skip', 'keep']),
    decimal: z.enum(['.', ',']),
    dates: z.enum(['day-first', 'month-first']),
    null: z.string(),
    ignore: z.array(z.string()),
  })
  .partial();

/** `replaced` overrides members. A test's own source may be an instance of any class, whose methods need that instance. */
export function withRecords(source: Source, replaced: Partial<Source> = {}): SeedSource {
  const records: SeedSource['records'] = (file, schema, options = {}) => ({
    [Symbol.iterator]: () => recordsOf(whole, file, schema, options),
  });
  const whole = new Proxy(
    { records, ...source, ...replaced },
    {
      get(copy, name): unknown {
        const isOwn = name in Object(source) && !Object.hasOwn(replaced, name);
        const member: unknown = Reflect.get(isOwn ? source : copy, name);
        return typeof member === 'function' ? member.bind(source) : member;
      },
    },
  );
  return whole;
}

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
  const [mistake] = OPTIONS.safeParse(options).error?.issues ?? [];
  assert(
    mistake === undefined,
    `the options of source.records cannot be ${show(options)}: ${mistake?.message}`,
  );
  const name = { file, label: source.label, notice: source.notice };
  const all = { ...options, ...source.options };
  const rows = typedRows(
    name,
    (...rest) => source.rows(file, ...rest),
    tableOf(name, schema, all),
    all,
  );
  for (const { line, fields } of rows) {
    const values = Object.entries(fields).filter(([, value]) => value !== undefined);
    for (const [, value] of values)
      if (value instanceof Unreadable) throw wrongAt(name, line, value.why);
    let parsed: z.ZodSafeParseResult<z.output<Row>>;
    try {
      parsed = schema.safeParse(Object.fromEntries(values));
    } catch (thrown) {
      throw thrown instanceof HearsayError
        ? thrown
        : wrongAt(name, line, `a function of the schema has thrown: ${thrownText(thrown)}`);
    }
    if (!parsed.success) {
      const { path = [], message = '' } = parsed.error.issues[0] ?? {};
      const value = fields[String(path[0])];
      throw wrongAt(
        name,
        line,
        value === undefined ? message : `${placeOf(path)} cannot be ${show(value)}: ${message}`,
      );
    }
    yield parsed.data;
  }
}

function tableOf(
  file: TableName,
  { shape }: z.ZodObject,
  { ignore }: RecordOptions,
): TypedTable<TypedField> {
  const fields = Object.entries<z.core.$ZodType>(shape).map(([name, schema]) => ({ name, schema }));
  const required = fields.filter(({ schema }) => !mayBeAbsent(schema));
  return {
    required,
    match: (headings) => matchHeadings(file, headings, fields, { ignore }),
    onHeader({ line, fields: headings }, filled) {
      const absent = (all: readonly TypedField[]): string[] =>
        all.flatMap((field) => (filled.includes(field) ? [] : field.name));
      if (absent(required).length > 0)
        throw wrongAt(
          file,
          line,
          `the header ${show(headings.join())} lacks ${absent(required).join(', ')}: correct the headings`,
        );
      for (const name of absent(fields))
        file.notice?.(`${file.file} lacks the optional column ${name}`);
    },
  };
}
