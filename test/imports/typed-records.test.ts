import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { fillTables } from '../../src/engine/service/fill-tables.js';
import { withRecords } from '../../src/imports/cells/records.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { RecordOptions, Source } from '../../src/platform/ports/source.js';
import { tableRows } from '../../src/imports/formats/table-rows.js';

class TextSource implements Source {
  readonly label = 'data';
  readonly notices: string[] = [];
  readonly notice = (sentence: string): void => void this.notices.push(sentence);
  readings = 0;
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  rows(...[file, ...rest]: Parameters<Source['rows']>): ReturnType<Source['rows']> {
    this.readings++;
    return tableRows([Buffer.from(this.#text)], { label: this.label, file }, ...rest);
  }
}

/** Reads the column `a`, whose cells are separated by `|`. */
function column(a: z.ZodType, cells: string, options?: RecordOptions): unknown[] {
  const source = new TextSource(['n;a', ...cells.split('|').map((cell) => `1;${cell}`)].join('\n'));
  return Array.from(
    withRecords(source).records('t.csv', z.object({ n: z.int(), a }), options),
    (row) => row.a,
  );
}

describe('source.records', () => {
  it("fills a table from a spreadsheet's file, and reports an absent column", async () => {
    const columns = { unitPrice: z.number(), vegan: z.boolean(), note: z.string().default('none') };
    const key = { name: z.string() };
    const service = defineService({
      name: 'shop',
      tables: { items: { key, columns } },
      seed(db, source) {
        for (const item of source.records('items.csv', z.object({ ...key, ...columns }), {
          ignore: ['shelf'],
        }))
          db.put('items', item);
      },
      queries: {},
      updates: {},
    });
    const source = new TextSource(
      '\ufeffPrices;;;\r\nVEGAN; Unit Price ;Shelf;Name\r\nWAHR;1.234,50;7;Café\r\n;;;\r\n',
    );
    const db = await openSqlDatabase();
    await fillTables(service, db, source, () => {});
    expect(db.all('SELECT * FROM items')).to.deep.equal([
      { name: 'Café', unitPrice: 1234.5, vegan: 1, note: 'none' },
    ]);
    expect(source.notices).to.deep.equal(['items.csv lacks the optional column note']);
    db.close();
  });

  it('refuses a value that no field takes, and names a missing column', () => {
    const read = (text: string, options?: RecordOptions) => [
      ...withRecords(new TextSource(text)).records(
        't.csv',
        z.object({ name: z.string() }),
        options,
      ),
    ];
    expect(() => read('id,name\n1,Ann')).to.throw(
      'line 2: the column "id" has a value, but fills no field: to leave it out, pass { ignore: [\'id\'] }',
    );
    expect(() => read('name,\nAnn,\nBob,x')).to.throw('line 3: the column "#2"');
    for (const ignore of [['ID'], ['#1'], ['*']])
      expect(read('id,name\n1,Ann', { ignore })).to.deep.equal([{ name: 'Ann' }]);
    expect(read(',name,note\n0,Ann,\n1,Bob,')).to.have.length(2);
    expect(() => read('id,age\n1,2')).to.throw('lacks name');
  });

  it('reads empty quotes in a row that quotes every cell as no value only beside a quoted number', () => {
    const shape = z.object({ id: z.string(), note: z.string().nullable() });
    const notesIn = (id: string, options?: RecordOptions) =>
      Array.from(
        withRecords(new TextSource(`"id","note"\n"${id}",""`)).records('t.csv', shape, options),
        ({ note }) => note,
      );
    expect(notesIn('7')).to.deep.equal([null]);
    expect(() => notesIn('a')).to.throw('may be no value or empty text');
    expect([...notesIn('a', { null: '' }), ...notesIn('a', { null: 'NA' })]).to.deep.equal([
      null,
      '',
    ]);
  });

  it('requires the column of a z.preprocess that needs text', () => {
    const code = z.preprocess((cell) => String(cell), z.string());
    const rows = withRecords(new TextSource('id,n\n1,2')).records(
      't.csv',
      z.object({ id: z.int(), n: z.int(), code }),
    );
    expect(() => [...rows]).to.throw('lacks code');
  });

  it('lets no other column decide a notation', () => {
    const shape = z.object({ price: z.number(), stock: z.int() });
    for (const row of ['3,49;1,234', '3.49;12.000', '3;2.500'])
      expect(() => [
        ...withRecords(new TextSource(`price;stock\n${row}`)).records('t.csv', shape),
      ]).to.throw(/stock is .*, which may be .*decimal/);
  });

  it('reads a wide file at most twice', () => {
    const names = Array.from({ length: 20 }, (_, at) => `s${at}`);
    const source = new TextSource(
      [names, names.map(() => '21.375'), names.map(() => '0.5')].join('\n'),
    );
    const rows = withRecords(source).records(
      't.csv',
      z.object(Object.fromEntries(names.map((name) => [name, z.number()]))),
    );
    expect(Array.from(rows, (row) => row['s19'])).to.deep.equal([21.375, 0.5]);
    expect(source.readings).to.equal(2);
  });

  let above: unknown;
  let count = 0;
  const accepted: [z.ZodType, string, unknown[], RecordOptions?][] = [
    [z.number(), ' -4,5 |+2|1 234|1,234.5|1e-3|−1', [-4.5, 2, 1234, 1234.5, 0.001, -1]],
    [z.number(), '1,234|0,5|1.234', [1.234, 0.5, 1234]],
    [z.number(), '1,234|1,000,000|51.507', [1234, 1e6, 51.507]],
    [z.number(), '1.250', [1.25], { decimal: '.' }],
    [z.int(), '1,000|1,234|7', [1000, 1234, 7], { decimal: '.' }],
    [z.number(), '(4.25)|4.25-|（７）', [-4.25, -4.25, -7]],
    [z.string(), ' a|b | |CitÃ©|e\u0301\u00a0', [' a', 'b ', ' ', 'CitÃ©', 'e\u0301\u00a0']],
    [z.string().default('x'), '|""', ['x', '']],
    [z.string().nullable(), '\\N|"\\N"|NULL', [null, '\\N', 'NULL'], { null: '\\N' }],
    [z.preprocess((cell) => cell !== '', z.boolean()), 'x|', [true, false]],
    [z.number().nullable().default(1), '|NULL|NA', [null, null, null]],
    [z.number().default(1), '|2', [1, 2]],
    [z.string().optional(), '|NA|007', [undefined, 'NA', '007'], { null: '' }],
    [z.boolean(), 'TRUE|no|0| Yes', [true, false, false, true]],
    [z.coerce.boolean(), 'false', [false]],
    [z.enum(['in-stock', 'A+', 'A-']), 'In Stock|a-', ['in-stock', 'A-']],
    [z.union([z.int(), z.literal('all')]), '3|ALL', [3, 'all']],
    [z.array(z.int()), '[1,2]', [[1, 2]]],
    [z.string().transform((text) => text.split('+')), 'a+b', [['a', 'b']]],
    [
      z.iso.date(),
      '2024/3/14|14.3.2024|3/14/2024|14-Mar-2024|March 14th, 2024|2024-03-14 00:00:00',
      Array(6).fill('2024-03-14'),
    ],
    [z.iso.date(), '03/04/2024|25/04/2024', ['2024-04-03', '2024-04-25']],
    [z.iso.date(), '03/04/2024', ['2024-03-04'], { dates: 'month-first' }],
    [
      z.iso.datetime(),
      '2024-03-14 01:30+01|3/14/2024, 12:30 AM UTC',
      Array(2).fill('2024-03-14T00:30:00Z'),
    ],
    [z.iso.datetime({ local: true }), '14.03.2024 9:05', ['2024-03-14T09:05:00']],
    [z.date().transform(Number), '2 Jan 1970', [86_400_000]],
    [
      z.preprocess((cell) => (above = cell || above), z.string()),
      'Fruit||Veg|',
      ['Fruit', 'Fruit', 'Veg', 'Veg'],
    ],
    [z.preprocess((cell) => cell || `N${++count}`, z.string()), '|X9|', ['N1', 'X9', 'N2']],
    [z.union([z.number(), z.string()]), '12e+07|1E+20|1e3', ['12e+07', '1E+20', 1000]],
    [z.union([z.number(), z.literal('all')]), '2e+06|all', [2e6, 'all']],
    [z.int(), '1e+06|2.5e+07|-3e+09', [1e6, 25e6, -3e9]],
    [z.number(), '1e+06|5.972e+24|5.972E+24|1.23457e+08', [1e6, 5.972e24, 5.972e24, 123_457_000]],
    [z.preprocess((cell) => String(cell).toUpperCase(), z.string()), '|t-1', ['', 'T-1']],
    [z.preprocess((cell) => `${cell}`.split('+'), z.array(z.string())), '|a+b', [[''], ['a', 'b']]],
    [z.preprocess((cell) => (cell === '' ? null : cell), z.string().nullable()), '|x', [null, 'x']],
    [z.preprocess((cell) => (cell as string).replace('-', ''), z.string()), '|1-2', ['', '12']],
    [z.preprocess((cell) => cell || 'none', z.string()), '|y', ['none', 'y']],
    [
      z.preprocess((cell) => (cell ? Number(cell) : undefined), z.number().optional()),
      '|3',
      [undefined, 3],
    ],
    [z.number().min(0).catch(0), 'on request|-1||2.5', [0, 0, 0, 2.5]],
    [z.enum(['tea', 'other']).catch('other'), 'Tea|jam', ['tea', 'other']],
    [z.iso.date().nullable().catch(null), 'soon|14.3.2024', [null, '2024-03-14']],
    [z.boolean().catch(false).optional(), 'maybe|yes', [false, true]],
  ];
  for (const [schema, cells, values, options] of accepted)
    it(`reads ${cells}`, () => void expect(column(schema, cells, options)).to.deep.equal(values));

  const rejected: [z.ZodType, string, string, RecordOptions?][] = [
    [z.number(), '1|', 't.csv in data, line 3: a is empty, but must be a number'],
    [z.coerce.number(), '2|', 'a is empty'],
    [z.number().max(5), '1,234', "may be 1.234 or 1234: pass { decimal: ',' } or { decimal: '.' }"],
    [z.int(), '1.000', 'may be 1 or 1000'],
    [z.int(), '1.234|2.0', 'a cannot be 1.234'],
    [z.int(), '12.000|2.500', 'may be 12 or 12000'],
    [z.number(), '0,5|1,234|2.5', 'line 4: a is "2.5", which has another notation'],
    [z.int(), '10³', 'must be a number'],
    [z.number(), '1.123456789012345678', 'would round'],
    [z.string(), '4.01234E+12', 'has lost digits'],
    [z.string().nullable(), 'NULL', "may be no value or text: pass { null: 'NULL' }"],
    [z.string(), '\\N', 'may be no value or text'],
    [z.int(), '4.00638e+12', 'has lost digits'],
    [z.number(), '4.00638E+12', 'has lost digits'],
    [z.number().catch(0), '1,234', 'may be 1.234 or 1234'],
    [
      z.string().transform((text): unknown => JSON.parse(text)),
      '{',
      'line 2: a function of the schema',
    ],
    [z.number(), '4,5', 'contradicts the option decimal "."', { decimal: '.' }],
    [z.number(), '12345678901234567890', 'would round'],
    [z.number(), '4. Mai', 'a spreadsheet turned into a date'],
    [z.number().nullable(), '5 kg', 'a must be a number, not "5 kg"'],
    [z.number().min(0), '-1', 'line 2: a cannot be -1: Too small'],
    [z.boolean(), 'maybe', 'must be true or false'],
    [z.enum(['mW', 'MW']), 'mw', 'may be "mW" or "MW"'],
    [z.iso.date(), '03/04/2024|05/05/2024', "{ dates: 'day-first' }"],
    [z.iso.date(), '03/04/2024|13/04/2024|04/13/2024', 'may be "2024-04-03" or "2024-03-04"'],
    [z.iso.date(), '30.02.2024', 'must be a date'],
    [z.iso.date(), '14/03/24', 'must be a date'],
    [z.date(), '2024-03-14 10:00', 'a time with its zone'],
  ];
  for (const [schema, cells, cause, options] of rejected)
    it(`rejects ${cells}`, () => void expect(() => column(schema, cells, options)).to.throw(cause));
});
