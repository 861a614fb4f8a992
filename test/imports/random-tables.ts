/** Draws a service with random tables, and the rows of two tenants, from a seed. */

import * as fc from 'fast-check';
import { z } from 'zod';
import { defineService, type Service } from '../../src/index.js';

type Row = Record<string, unknown>;
/** A later build has the `stricter` schema. */
type Kind = readonly [schema: z.ZodType, values: fc.Arbitrary<unknown>, stricter?: z.ZodType];

/** What a reader of CSV might trim, repair or misread. */
const TRAPS = [
  ...[
    '',
    ' ',
    ' a ',
    '007',
    '1,5',
    '1.234',
    'NULL',
    '\\N',
    '=1',
    '="x"',
    '-',
    "'1",
    'sep=;',
    '```',
    'Total',
    'NA',
    '4.01234E+12',
  ],
  ...[
    'a\r\nb',
    '\n',
    '\r',
    '\t',
    '"',
    '\\"x',
    'C:\\',
    ';',
    '|',
    'CitÃ©',
    'e\u0301',
    '\u00a0',
    '\ufeff',
  ],
];

const text = fc.oneof(
  fc.constantFrom(...TRAPS),
  fc.array(fc.constantFrom(...TRAPS, 'a'), { maxLength: 4 }).map((parts) => parts.join('')),
  fc.string({ unit: 'grapheme' }),
);
const real = fc.oneof(
  fc.constantFrom(1.234, -12.345, 1e21, 1e17, 1.5e-7),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
);

const KEYS: readonly Kind[] = [
  [z.string(), text],
  [z.int(), fc.maxSafeInteger()],
  [z.boolean(), fc.boolean()],
  [z.enum(['null', 'a b', 'A B', '1']), fc.constantFrom('null', 'a b', 'A B', '1')],
];

const VALUES: readonly Kind[] = [
  ...KEYS,
  [z.number(), real],
  [
    z
      .number()
      .transform((euros) => Math.round(euros * 100))
      .pipe(z.int()),
    fc.constantFrom(12.5, 3, -0.25),
  ],
  [
    z
      .string()
      .transform((name) => `${name}!`)
      .pipe(z.string()),
    text,
  ],
  [z.number(), fc.constantFrom(1.234, 5.678)],
  [z.iso.date(), fc.constantFrom('2024-03-04', '1999-12-31')],
  [z.iso.datetime({ offset: true }), fc.constantFrom('2024-03-04T01:02:03+01:00')],
  [z.array(z.string()), fc.array(text, { maxLength: 2 })],
  [z.json(), fc.oneof(text, real, fc.boolean(), fc.record({ a: text }, { noNullPrototype: true }))],
];

const column = fc.constantFrom(...VALUES).chain(([schema, values]) =>
  fc.oneof(
    fc.constant<Kind>([schema, values]),
    fc.constant<Kind>([schema.nullable(), fc.option(values)]),
    fc.constant<Kind>([schema.optional(), fc.option(values, { nil: undefined })]),
    values.map(
      (fallback): Kind => [schema.nullable().default(schema.parse(fallback)), fc.option(values)],
    ),
    fc.constant<Kind>([
      z.enum(['open', 'retired']),
      fc.constantFrom('open', 'retired'),
      z.enum(['open']),
    ]),
    fc.constant<Kind>([z.json().default({ days: 7 }), fc.constantFrom(null, undefined, [1])]),
  ),
);

const named = <Value>(prefix: string, values: readonly Value[]): Record<string, Value> =>
  Object.fromEntries(values.map((value, at) => [`${prefix}${at}`, value]));

const schemasOf = (kinds: readonly Kind[], isLater: boolean) =>
  kinds.map(([schema, , stricter]) => (isLater && stricter) || schema);

const TENANT: Kind = [z.string(), fc.constantFrom('acme', 'globex')];

const table = fc
  .record({
    key: fc.array(fc.constantFrom(...KEYS), { minLength: 1, maxLength: 2 }),
    columns: fc.array(column, { maxLength: 5 }),
    counters: fc.constantFrom([], ['count']),
    ordering: fc.constantFrom('causal', 'forced'),
  })
  .chain(({ key, columns, counters, ordering }) => {
    const all = { tenant: TENANT, ...named('key', key), ...named('column', columns) };
    const row = fc.record<Row>({
      ...Object.fromEntries(Object.entries(all).map(([name, [, values]]) => [name, values])),
      ...Object.fromEntries(counters.map((name) => [name, fc.integer()])),
    });
    const selector = (each: Row) =>
      JSON.stringify([each['tenant'], key.map((_, at) => each[`key${at}`])]);
    return fc.record({
      definition: fc.constant((isLater: boolean) => ({
        key: { tenant: z.string(), ...named('key', schemasOf(key, isLater)) },
        columns: named('column', schemasOf(columns, isLater)),
        ...{ counters, ordering },
      })),
      rows: fc.uniqueArray(row, { selector, maxLength: 20, size: 'max' }),
    });
  });

const TABLES = 25;

const board = { tenant: z.string(), board: z.int() };
const boardRow = fc.record<Row>({ tenant: TENANT[1], board: fc.nat(9) });

/** The later build retires an enum value, and declares a reference that stored rows break. */
export async function randomTables(
  seed: number,
  isLater = false,
): Promise<{ service: Service; rows: Record<string, Row[]> }> {
  const drawn = await fc.sample(fc.noBias(table), { seed, numRuns: TABLES });
  const service = defineService({
    name: 'random',
    tables: {
      ...named(
        'table',
        drawn.map(({ definition }) => definition(isLater)),
      ),
      boards: { key: board },
      cards: {
        key: { ...board, card: z.int() },
        references: isLater
          ? [{ columns: ['tenant', 'board'], table: 'boards', onRemove: 'refuse' }]
          : [],
      },
    },
    queries: {},
    updates: {
      fill: {
        ordering: 'forced',
        args: z.object({ name: z.string(), rows: z.array(z.record(z.string(), z.unknown())) }),
        apply(db, { name, rows }) {
          for (const row of rows) db.put(name as 'boards', row as never);
        },
      },
    },
  });
  const rows = drawn.map((each) => JSON.parse(JSON.stringify(each.rows)) as Row[]);
  const [boards = []] = await fc.sample(
    fc.uniqueArray(boardRow, {
      selector: (row) => JSON.stringify(row),
      minLength: 6,
      maxLength: 8,
    }),
    { seed, numRuns: 1 },
  );
  const cards = Array.from({ length: 20 }, (_, card) => ({
    tenant: 'acme',
    board: card % 10,
    card,
  }));
  return { service, rows: { ...named('table', rows), boards, cards } };
}
