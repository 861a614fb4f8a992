import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { fillTables } from '../../src/engine/service/fill-tables.js';
import { type RecordOptions, withRecords } from '../../src/imports/cells/records.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { Source } from '../../src/platform/ports/source.js';
import { tableRows } from '../../src/imports/formats/table-rows.js';

class TextSource implements Source {
  readonly label = 'data';
  readonly notices: string[] = [];
  readonly notice = (sentence: string): void => void this.notices.push(sentence);
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  rows(...[file, ...rest]: Parameters<Source['rows']>): ReturnType<Source['rows']> {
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
        expect([...source.rows('items.csv')]).not.to.have.length(0);
        for (const item of source.records('items.csv', z.object({ ...key, ...columns })))
          db.put('items', item);
      },
      queries: {},
      updates: {},
    });
    const source = new TextSource(
      '\ufeffPrices;;;\r\nVEGAN; Unit Price ;Shelf;Name\r\nWAHR;1.234,50;7; Café \r\n;;;\r\n',
    );
    const db = await openSqlDatabase();
    await fillTables(service, db, source, () => {});
    expect(db.all('SELECT * FROM items')).to.deep.equal([
      { name: 'Café', unitPrice: 1234.5, vegan: 1, note: 'none' },
    ]);
    expect(source.notices).to.deep.equal(['items.csv lacks the optional column note']);
    db.close();
  });

  it('reads one column among others, and names a missing column', () => {
    const source = withRecords(new TextSource('id,name\n1,Ann'));
    expect([...source.records('t.csv', z.object({ name: z.string() }))]).to.deep.equal([
      { name: 'Ann' },
    ]);
    expect(() => [...source.records('t.csv', z.object({ id: z.int(), age: z.int() }))]).to.throw(
      'lacks age',
    );
  });

  it('requires the column of a z.preprocess that needs text', () => {
    const code = z.preprocess((cell) => String(cell), z.string());
    const rows = withRecords(new TextSource('id,n\n1,2')).records(
      't.csv',
      z.object({ id: z.int(), n: z.int(), code }),
    );
    expect(() => [...rows]).to.throw('lacks code');
  });

  describe('with an ambiguous number', () => {
    function read(text: string, stock: z.ZodType = z.int()) {
      const source = new TextSource(`price;stock\n${text}`);
      const rows = withRecords(source).records('t.csv', z.object({ price: z.number(), stock }));
      return { stocks: Array.from(rows, (row) => row.stock), notices: source.notices };
    }

    it("follows the other columns' decimal sign, and reports that once", () => {
      expect(read('3.49;12.000\n2;7.000')).to.deep.equal({
        stocks: [12, 7],
        notices: [
          't.csv in data, line 2: stock is "12.000", which reads as 12, because price is "3.49" in line 2',
        ],
      });
      expect(read('3,49;12.000\n2;2.500').stocks).to.deep.equal([12_000, 2500]);
      expect(read('3,49;1,250', z.number()).stocks).to.deep.equal([1.25]);
    });

    it('warns if a whole number contradicts that sign', () => {
      for (const stock of [z.int(), z.int().catch(0)]) {
        const { stocks, notices } = read('52.52;12.000\n2;2.500', stock);
        expect(stocks).to.deep.equal([12_000, 2500]);
        expect(notices.join()).to.match(
          /reads as 12000, .*; warning: price is "52.52" in line 2, so check/,
        );
      }
      expect(read('3,49;2,500').notices.join()).to.include("pass { decimal: ',' }");
    });

    it('reports a reading that only the schema supports', () => {
      expect(read('3;2.500').notices).to.deep.equal([
        't.csv in data, line 2: stock is "2.500", which reads as 2500, because "2.500" in line 2 must be whole',
      ]);
    });

    it('reports an exponent and a fallback', () => {
      expect(read('1e+06;many\n2e+06;few', z.int().catch(0)).notices.join('\n')).to.match(
        /^.*line 2: price is "1e\+06", which was read as 1000000.*\n.*line 2: stock is "many".*fallback.*$/,
      );
    });
  });

  let above: unknown;
  let count = 0;
  const accepted: [z.ZodType, string, unknown[], RecordOptions?][] = [
    [z.number(), ' -4,5 |+2|1 234|1,234.5|1e-3|−1', [-4.5, 2, 1234, 1234.5, 0.001, -1]],
    [z.number(), '1,234|0,5|1.234', [1.234, 0.5, 1234]],
    [z.number(), '1,234|1,000,000|51.507', [1234, 1e6, 51.507]],
    [z.number(), '1.250', [1.25], { decimal: '.' }],
    [z.int(), '1,000|1,234|7', [1000, 1234, 7]],
    [z.number().int(), '1.234', [1234]],
    [z.number().nullable().default(1), '|NULL|NA', [null, null, null]],
    [z.number().default(1), '|2', [1, 2]],
    [z.string().optional(), '|NA|007', [undefined, 'NA', '007']],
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
      z.preprocess((cell) => (above = cell ?? above), z.string()),
      'Fruit||Veg|',
      ['Fruit', 'Fruit', 'Veg', 'Veg'],
    ],
    [z.preprocess((cell) => cell ?? `N${++count}`, z.string()), '|X9|', ['N1', 'X9', 'N2']],
    [z.union([z.number(), z.string()]), '12e+07|1E+20|1e3', ['12e+07', '1E+20', 1000]],
    [z.union([z.number(), z.literal('all')]), '2e+06|all', [2e6, 'all']],
    [z.int(), '1e+06|2.5e+07|-3e+09', [1e6, 25e6, -3e9]],
    [z.number(), '1e+06|5.972e+24|5.972E+24|1.23457e+08', [1e6, 5.972e24, 5.972e24, 123_457_000]],
    [z.preprocess((cell) => String(cell).toUpperCase(), z.string()), '|t-1', ['', 'T-1']],
    [z.preprocess((cell) => `${cell}`.split('+'), z.array(z.string())), '|a+b', [[''], ['a', 'b']]],
    [z.preprocess((cell) => (cell === '' ? null : cell), z.string().nullable()), '|x', [null, 'x']],
    [z.preprocess((cell) => (cell as string).replace('-', ''), z.string()), '|1-2', ['', '12']],
    [z.preprocess((cell) => cell ?? 'Undefined', z.string()), '|z', ['Undefined', 'z']],
    [z.preprocess((cell) => cell ?? 'none', z.string()), '|y', ['none', 'y']],
    [z.preprocess((cell) => cell && Number(cell), z.number().optional()), '|3', [undefined, 3]],
    [z.preprocess((cell) => (Number(cell) >= 0 ? Number(cell) : -1), z.int()), '|4', [-1, 4]],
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
    [z.int(), '1.234|2.0', 'reads as 1.234, because a is "2.0" in line 3; but it must be whole'],
    [z.int(), '4.00638e+12', 'has lost digits'],
    [z.number(), '4.00638E+12', 'has lost digits'],
    [z.number().catch(0), '1,234', 'may be 1.234 or 1234'],
    [
      z.string().transform((text): unknown => JSON.parse(text)),
      '{',
      'line 2: a function of the schema',
    ],
    [z.number(), '4,5', 'contradicts {"decimal":"."}', { decimal: '.' }],
    [z.number(), '12345678901234567890', 'would round'],
    [z.number(), '4. Mai', 'a spreadsheet turned into a date'],
    [z.number().nullable(), '5 kg', 'a must be a number, not "5 kg"'],
    [z.number().min(0), '-1', 'line 2: a cannot be "-1": Too small'],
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
