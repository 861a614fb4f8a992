/** Reads the rows of a CSV file as objects of a zod schema. A cell with two meanings is an error, and never a guess. */

import { z } from 'zod';
import { assert } from '../../base/assert.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import { placeOf, show } from '../../base/text/phrases.js';
import type { Source } from '../../platform/ports/source.js';
import { isMadeFromWord, isPreprocessed, mayBeAbsent } from './absent-cells.js';
import type { RecordOptions } from './record-options.js';
import { CsvTable } from './table.js';
import { type ColumnPolicy, TypedColumn } from './typed-column.js';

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

/** A seed that an earlier release has read rightly must keep its values. */
const OF_SEEDS: ColumnPolicy = { isOptional: mayBeAbsent, prefersWholeNumbers: true };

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
  const optional = fields.filter(([, field]) => mayBeAbsent(field)).map(([name]) => name);
  const table = new CsvTable(source, file, names, optional, true);
  for (const name of table.absent) source.notice?.(`${file} lacks the optional column ${name}`);
  const columns = TypedColumn.allOf(table, fields, options, OF_SEEDS);
  const preprocessed = fields.filter(([, field]) => isPreprocessed(field)).map(([name]) => name);
  for (const row of table.rows) {
    const entries = columns.map((column) => [column.name, column.valueIn(row)] as const);
    const values = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
    let parsed = parse(schema, values);
    // Such a function may count or remember, so it runs again only if it cannot do without text.
    const needText = preprocessed.filter(
      (name) => !(name in values) && needsText(parsed, name, schema),
    );
    const lacking = needText.find((name) => table.absent.includes(name));
    if (lacking !== undefined && !('thrown' in parsed))
      throw table.wrong(undefined, `the header lacks ${lacking}, whose z.preprocess needs text`);
    if (needText.length > 0) {
      const empty = needText.filter((name) => !table.absent.includes(name));
      parsed = parse(schema, { ...values, ...Object.fromEntries(empty.map((name) => [name, ''])) });
    }
    if ('thrown' in parsed)
      throw table.wrong(row, `a function of the schema has thrown: ${thrownText(parsed.thrown)}`);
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

type Parsed<Value> = z.ZodSafeParseResult<Value> | { readonly thrown: unknown };

function parse<Row extends z.ZodObject>(schema: Row, values: object): Parsed<z.output<Row>> {
  try {
    return schema.safeParse(values);
  } catch (thrown) {
    if (thrown instanceof HearsayError) throw thrown;
    return { thrown };
  }
}

/** Whether a field has failed without a value, or has taken it for the text "undefined". A thrown error counts for each field. */
function needsText(
  parsed: Parsed<Record<string, unknown>>,
  name: string,
  { shape }: z.ZodObject,
): boolean {
  if ('thrown' in parsed) return true;
  if (!parsed.success) return parsed.error.issues.some(({ path }) => path[0] === name);
  return isMadeFromWord(shape[name] as z.ZodType, parsed.data[name]);
}
