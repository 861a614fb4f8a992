import { expect } from 'chai';
import type { SqlCell } from '../../src/base/sql-query.js';
import { sqlTable } from '../../src/tools/lines/sql-table.js';

const linesOf = (columns: string[], rows: SqlCell[][], width?: number): string[] =>
  sqlTable({ columns, rows, truncated: false, warnings: [] }, width).split('\n');

describe('the table of hearsay sql', () => {
  it('aligns wide characters, marks and numbers', () => {
    const rows: SqlCell[][] = [
      ['日本', 1],
      ['e\u0301🍕', { integer: '9007199254740993' }],
      [{ blob: '00' }, null],
    ];
    expect(linesOf(['a', 'a'], rows)).to.deep.equal([
      'a      a',
      '-----  ----------------',
      '日本                  1',
      'e\u0301🍕    9007199254740993',
      "x'00'  NULL",
      '(3 rows)',
    ]);
  });

  it('escapes control characters, and quotes text that could be misread', () => {
    const texts = ['\x1b[2J\u202ea\nb', 'NULL', '', 'a ', "x'00'"];
    const lines = linesOf(
      ['\x07'],
      texts.map((text) => [text]),
    );
    expect([lines[0], ...lines.slice(2, -1)]).to.deep.equal([
      ...['\\u0007', '\\u001b[2J\\u202ea\\nb', "'NULL'", "''", "'a '", "'x''00'''"],
    ]);
  });

  it('cuts text only in a terminal, and never a number', () => {
    const rows: SqlCell[][] = [['日'.repeat(50), { integer: '-9223372036854775808' }]];
    expect(linesOf(['text', 'n'], rows, 36).slice(2)).to.deep.equal([
      '日日日日日日…   -9223372036854775808',
      '(1 row; --json shows the cells that end in …)',
    ]);
    expect(linesOf(['text', 'n'], rows)[2]).to.equal(`${'日'.repeat(50)}  -9223372036854775808`);
  });
});
