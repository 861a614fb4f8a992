/** Text in cells of CSV files: what is written is read again as it was, and no spreadsheet runs it. */

import { expect } from 'chai';
import * as fc from 'fast-check';
import type { Source } from '../../src/platform/ports/source.js';
import { CsvTable } from '../../src/imports/cells/table.js';
import { csvLine } from '../../src/imports/cells/text.js';
import { tableRows } from '../../src/imports/formats/table-rows.js';

/** Signs that mean something to spreadsheets, to readers of tables, or to those who mend encodings. */
const SIGNS = [
  ...Array.from('=+-@"\'\\,;|\t \r\n&#%`Ãé©â€™'),
  '=""',
  '="',
  '\\"',
  '""',
  'e\u0301',
  '\u00a0',
  'sep=,',
];

const text = fc
  .array(fc.oneof(fc.constantFrom(...SIGNS), fc.string({ unit: 'grapheme', maxLength: 5 })), {
    maxLength: 12,
  })
  .map((parts) => parts.join(''));

/** Texts of a file with these two in each row, as an import reads them. */
function imported(rows: readonly (readonly [string, string])[]): string[][] {
  const file = [['name', 'words'], ...rows].map((row) => csvLine(row)).join('');
  const source: Source = {
    label: 'here',
    has: () => true,
    rows: (name, isHeader, options) =>
      tableRows([Buffer.from(file)], { file: name, label: 'here', notice: () => {} }, isHeader, {
        ...options,
        quotes: 'double',
      }),
  };
  const table = new CsvTable(source, 'table.csv', ['name', 'words']);
  const asItIs = (field: string): string => field;
  const read = (row: Parameters<CsvTable['field']>[0], column: number): string =>
    table.field(row, column, () => true, 'anything', asItIs);
  return [...table.rows].map((row) => [read(row, 0), read(row, 1)]);
}

describe('text in a CSV file', () => {
  const name = { file: 'table.csv', label: 'here' };

  it("reaches a service's own seed unchanged, and differs from NULL", async () => {
    const value = fc.oneof(text, fc.constantFrom(null, '', `-${'"\\🍵'.repeat(200)}`));
    const tables = fc
      .integer({ min: 1, max: 3 })
      .chain((width) =>
        fc.array(fc.array(value, { minLength: width, maxLength: width }), { minLength: 1 }),
      );
    await fc.assert(
      fc.property(tables, (rows) => {
        const written = [['a', 'b', 'c'].slice(0, rows[0]?.length), ...rows];
        const file = Buffer.from(written.map((row) => csvLine(row)).join(''));
        const read = [
          ...tableRows([file], name, undefined, {
            nulls: true,
            quotes: 'double',
            totals: 'keep',
            header: 1,
          }),
        ];
        expect(read.map(({ fields }) => fields)).to.deep.equal(
          written.map((row) => row.map((cell) => cell ?? '')),
        );
        expect(read.map(({ values }) => values)).to.deep.equal(written);
      }),
    );
  });

  it('reaches a seed as a formula if no export writes it, or on request', () => {
    const file = Buffer.from('a,b\n"=""tea""","=""+44"""');
    const fieldsOf = (keepFormulas: boolean) =>
      [...tableRows([file], name, undefined, { keepFormulas })][1]?.fields;
    expect(fieldsOf(false)).to.deep.equal(['="tea"', '+44']);
    expect(fieldsOf(true)).to.deep.equal(['="tea"', '="+44"']);
  });

  it('stays text in a spreadsheet', () => {
    const cells = ['=1+1', '+44 20', '-1', '@SUM(A1)', '\t=1', ' =1'];
    expect(csvLine(cells)).to.equal(
      '"=""=1+1""","=""+44 20""","=""-1""","=""@SUM(A1)""","=""\t=1""","="" =1"""\r\n',
    );
    expect(csvLine([-1, 0.5, null, 'a-b', 'a,b'])).to.equal('-1,0.5,,a-b,"a,b"\r\n');
  });

  it('is a formula in an export of declared tables if a spreadsheet would change it', () => {
    const changed = [
      '0017',
      '90.750',
      '1e5',
      '123456789012',
      '1,50',
      '3-4',
      '09:30',
      'SEPT2',
      'true',
      '5%',
    ];
    for (const code of changed) {
      const line = csvLine([code], { keepsCodes: true });
      expect(line).to.equal(`"=""${code}"""\r\n`);
      expect([...tableRows([Buffer.from(`a\n${line}`)], name)][1]?.fields).to.deep.equal([code]);
    }
    const kept = ['17', '0', 'A0017', '2026-03-01', '2026-03-01T10:00:00Z', 'March'];
    expect(csvLine([...kept, 0.5], { keepsCodes: true })).to.equal(`${kept.join()},0.5\r\n`);
  });

  it('is a formula only if a spreadsheet would run it', () => {
    const cells = ['Vraiment\u00a0?', 'e\u0301te\u0301', 'CitÃ©'];
    expect(csvLine(cells)).to.equal(`${cells.map((cell) => `"${cell}"`).join()}\r\n`);
  });

  it('is given in parts where a formula has no place for it', () => {
    const long = `=${'x'.repeat(600)}`;
    expect(csvLine([long])).to.contain('""&""');
    expect(imported([['long', long]])).to.deep.equal([['long', long]]);
  });

  it('is read by an import as it was', async () => {
    const rows = fc.array(
      fc.tuple(
        text.map((name) => `n${name}`),
        text,
      ),
      { maxLength: 6 },
    );
    await fc.assert(
      fc.property(rows, (given) => {
        expect(imported(given)).to.deep.equal(given);
      }),
      { numRuns: 500 },
    );
  });
});
