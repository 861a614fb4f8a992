/** Reads the rows of a CSV file as objects of a zod schema. A cell with two meanings is an error, and never a guess. */

import { z } from 'zod';
import { assert } from '../../base/assert.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import { placeOf, show } from '../../base/text/phrases.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import { isOptional } from './absent-cells.js';
import type { RecordOptions } from './record-options.js';
import { CsvTable } from './table.js';
import { TypedColumn } from './typed-column.js';

export type { RecordOptions };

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
  assert(
    OPTIONS.safeParse(options).success,
    `the options of source.records are decimal ('.' or ',') and dates ('day-first' or 'month-first'), not ${show(options)}`,
  );
  const fields = Object.entries<z.core.$ZodType>(schema.shape);
  const names = fields.map(([name]) => name);
  const optional = fields.filter(([, field]) => isOptional(field)).map(([name]) => name);
  const table = new CsvTable(source, file, names, optional, true);
  for (const name of table.absent) source.notice?.(`${file} lacks the optional column ${name}`);
  const columns = TypedColumn.allOf(table, fields, options);
  const parse = (row: SourceRow, values: object): z.ZodSafeParseResult<z.output<Row>> => {
    try {
      return schema.safeParse(values);
    } catch (thrown) {
      if (thrown instanceof HearsayError) throw thrown;
      throw table.wrong(row, `a function of the schema has thrown: ${thrownText(thrown)}`);
    }
  };
  for (const row of table.rows) {
    const entries = columns.map((column) => [column.name, column.valueIn(row)] as const);
    const parsed = parse(
      row,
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
