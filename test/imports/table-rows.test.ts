import { expect } from 'chai';
import * as fc from 'fast-check';
import { HearsayError } from '../../src/base/errors.js';
import type { IsHeader, RowOptions } from '../../src/platform/ports/source.js';
import { tableRows } from '../../src/imports/formats/table-rows.js';

describe('rows of a table', () => {
  /** Each row with its line; the file comes in chunks of `size` bytes, in one buffer that is used again. */
  function read(
    content: string | Uint8Array,
    isHeader?: IsHeader,
    size = 7,
    options: RowOptions = {},
  ): [number, ...string[]][] {
    const name = { label: 'the folder', file: 'data.csv' };
    const rows = tableRows(chunksOf(Buffer.from(content), size), name, isHeader, options);
    return Array.from(rows, ({ line, fields }) => [line, ...fields]);
  }

  function* chunksOf(bytes: Buffer, size: number): Generator<Uint8Array> {
    const chunk = Buffer.alloc(size);
    for (let from = 0; from < bytes.length; from += size) {
      yield chunk.subarray(0, bytes.copy(chunk, 0, from, from + size));
    }
  }

  function expectInvalid(act: () => unknown, ...parts: string[]): void {
    let thrown: unknown;
    try {
      act();
    } catch (error) {
      thrown = error;
    }
    if (!(thrown instanceof HearsayError)) throw new Error(`no HearsayError but ${thrown}`);
    expect(thrown.code).to.equal('INVALID');
    for (const part of parts) expect(thrown.message).to.include(part);
  }

  const named =
    (...names: string[]): IsHeader =>
    (fields) =>
      names.every((name) => fields.includes(name));

  it('skips rows of bare separators, unless the caller wants them', () => {
    const linesWith = (options: RowOptions) =>
      read('a,b\n,\n,1\n ,\n', undefined, 7, options).map(([line]) => line);
    expect(linesWith({})).to.deep.equal([1, 3]);
    expect(linesWith({ skipEmpty: false })).to.deep.equal([1, 2, 3, 4]);
  });

  it('reads quotes, commas, doubled quotes and UTF-8', () => {
    const text = 'id,title\n1,"Heat, ""1995"""\n2,Cité\n3,\n';
    expect(read(text)).to.deep.equal([
      [1, 'id', 'title'],
      [2, '1', 'Heat, "1995"'],
      [3, '2', 'Cité'],
      [4, '3', ''],
    ]);
  });

  it('takes every line end, also mixed, a byte order mark and a missing last line end', () => {
    expect(read('\ufeffa,b\r\n1,2\n3,4\r5,6\r\n7,8')).to.deep.equal([
      [1, 'a', 'b'],
      [2, '1', '2'],
      [3, '3', '4'],
      [4, '5', '6'],
      [5, '7', '8'],
    ]);
  });

  it('takes UTF-16, with a byte order mark or an option', () => {
    const text = 'id,title\r\n1,"Cité, 100 €"\r\n';
    const expected = [
      [1, 'id', 'title'],
      [2, '1', 'Cité, 100 €'],
    ];
    const marked = Buffer.from(`\ufeff${text}`, 'utf16le');
    expect(read(marked, undefined, 7, { encoding: 'latin1' })).to.deep.equal(expected);
    expect(read(Buffer.from(marked).swap16())).to.deep.equal(expected);
    expect(read(marked.subarray(2), undefined, 7, { encoding: 'utf-16le' })).to.deep.equal(
      expected,
    );
    expectInvalid(() => read(marked.subarray(2)), 'zero bytes', '--encoding utf-16le');
  });

  it('keeps line breaks in quotes, and counts lines right after them', () => {
    expect(read('a,b\r\n"x\r\n\r\ny",2\r\n3,4\r\n')).to.deep.equal([
      [1, 'a', 'b'],
      [2, 'x\r\n\r\ny', '2'],
      [5, '3', '4'],
    ]);
  });

  it('leaves out empty rows, and empty fields beside the table', () => {
    expect(read('\n a,b \n1,2,\n\n  \n,,,\n3,4,,\n\n')).to.deep.equal([
      [2, ' a', 'b '],
      [3, '1', '2'],
      [7, '3', '4'],
    ]);
    expect(read('a,b,\n1,2\n')).to.deep.equal([
      [1, 'a', 'b', ''],
      [2, '1', '2', ''],
    ]);
  });

  it('finds out what separates fields', () => {
    for (const separator of [';', '\t', '|']) {
      const text = `id,title\n1,"a${separator}b"\n`.replaceAll(',', separator);
      expect(read(text)).to.deep.equal([
        [1, 'id', 'title'],
        [2, '1', `a${separator}b`],
      ]);
    }
    expect(read('sep=;\na\n1;\n')).to.deep.equal([
      [2, 'a'],
      [3, '1'],
    ]);
  });

  const shown = (text: string, options?: RowOptions, isHeader?: IsHeader): string =>
    read(text, isHeader, 7, options)
      .map(([, ...fields]) => fields.join('/'))
      .join(' ');

  /** A file, and its rows with `/` between the fields. */
  const CLEAR: readonly (readonly [string, string])[] = [
    ['Item;Price (EUR, net)\r\nBread;2,20\r\n', 'Item/Price (EUR, net) Bread/2,20'],
    ['Item;Price,net\nBread;2,20\nTea;2\n', 'Item/Price,net Bread/2,20 Tea/2'],
    ['Item\tPrice [EUR, net]\nBread\t2,20\n', 'Item/Price [EUR, net] Bread/2,20'],
    ['id,size (w;h)\n1,2;3\n', 'id/size (w;h) 1/2;3'],
    ['id,\tname\n1,\tx\n', 'id/name 1/x'],
    ['id , name\n1  , "x, y"\n', 'id/name 1/x, y'],
    ['id,name\n 1, x \n', 'id/name  1/ x '],
    ['Name, first;Town\nRoe, Ann;Bonn\nDoe;Ulm\n', 'Name, first/Town Roe, Ann/Bonn Doe/Ulm'],
    ['sep=;\nid,w;h\n1,2;3\n', 'id,w/h 1,2/3'],
    ['a\tb\nPizza 12" thin\t9\nDisc 5"\t1\n', 'a/b Pizza 12" thin/9 Disc 5"/1'],
    ['a,b\n1,"C:\\"\n', 'a/b 1/C:\\'],
    ['a,n\nx,1\ny,2\nz,3\n', 'a/n x/1 y/2 z/3'],
    ['a,n\nx,1\ntotal,7\nz,3\n', 'a/n x/1 total/7 z/3'],
  ];
  for (const [text, rows] of CLEAR)
    it(`reads ${JSON.stringify(text)}`, () => void expect(shown(text)).to.equal(rows));

  /** A file, the words of its refusal, an option that decides, and the rows. */
  const AMBIGUOUS: readonly (readonly [string, string, RowOptions, string])[] = [
    ['id,w;h\n1,2;3\n', 'line 1: may have the separator', { separator: ';' }, 'id,w/h 1,2/3'],
    ['Price\n2,20\n1,50\n', 'line 2: has 2 fields', { separator: ';' }, 'Price 2,20 1,50'],
    ['Prices;\nname;price\nTea;2\n', 'may be a title', { header: 2 }, 'name/price Tea/2'],
    ['Prices\nname;price\nTea;2\n', 'may be a title', { header: 2 }, 'name/price Tea/2'],
    ['a,b\nx,y\na,b\n', 'line 3: repeats the header', { header: 1 }, 'a/b x/y a/b'],
    [
      'a,b\nPizza 12",9\n"x, ""y""",1\n',
      'line 2: a cell has a quote',
      { quotes: 'double' },
      'a/b Pizza 12"/9 x, "y"/1',
    ],
    [
      'a\tb\n12"\t9\n"Heroes"\t1\n',
      'line 2: a cell has a quote',
      { quotes: 'none' },
      'a/b 12"/9 "Heroes"/1',
    ],
    [
      'a\tb\n"Great" pizza\t1\n',
      'line 2: a quote closes',
      { quotes: 'none' },
      'a/b "Great" pizza/1',
    ],
    [
      'a\tb\nSaw\t"\nAxe\t"\n',
      'line 2: a quote joins 2 lines',
      { quotes: 'none' },
      'a/b Saw/" Axe/"',
    ],
    ['a,b\n1,"11\\"01"\n', 'line 2: a quote closes', { quotes: 'backslash' }, 'a/b 1/11"01'],
    [
      'a,n\nx,4\ny,5\nTotal,9\n',
      'line 4: looks like a row of totals',
      { totals: 'skip' },
      'a/n x/4 y/5',
    ],
    ['a;n\nx;4,5\ny;5\n;9,5\n', 'line 4: looks like', { totals: 'skip' }, 'a/n x/4,5 y/5'],
    [
      'a,n\nx,4\ny,5\nSubtotal,9\nz,1\n',
      'line 4: looks like',
      { totals: 'skip' },
      'a/n x/4 y/5 z/1',
    ],
    [
      'a,n\nx,1\ny,2\nz,3\nRazem,6\n',
      'line 5: looks like',
      { totals: 'keep' },
      'a/n x/1 y/2 z/3 Razem/6',
    ],
  ];
  for (const [text, cause, options, rows] of AMBIGUOUS) {
    it(`refuses ${JSON.stringify(text)} without ${JSON.stringify(options)}`, () => {
      const [[option, value] = []] = Object.entries(options);
      expectInvalid(
        () => read(text),
        cause,
        `--${option} `,
        `{ ${option}: ${JSON.stringify(value).replaceAll('"', "'")} }`,
      );
      expect(shown(text, options)).to.equal(rows);
    });
  }

  it('refuses rows above the header, and rows that are wider than the header', () => {
    const [text, isHeader] = ['Apples,A1\nname,shelf\nRice,D1\n', named('name', 'shelf')];
    expectInvalid(() => read(text, isHeader), 'line 1: stands above the header', '--header 2');
    expect(shown(text, { header: 2 }, isHeader)).to.equal('name/shelf Rice/D1');
    expectInvalid(() => read('name,price\nBread,2,20\nTea,1,50\n'), 'line 2: has 3 fields');
  });

  it('chooses the separator by the rows if a header is recognised with several', () => {
    const isHeader: IsHeader = ([first = '']) => first.startsWith('Item');
    expect(read('Prices\nItem;Price (EUR, net)\nBread;2,20\n', isHeader)[1]).to.deep.equal([
      3,
      'Bread',
      '2,20',
    ]);
  });

  it('refuses an inch mark far from the quoted cells, and reads a cell of several pieces', () => {
    const plain = 'x,y\n'.repeat(40_000);
    expectInvalid(
      () => read(`a,b\n12",y\n${plain}"x",y\n`, undefined, 4096),
      'line 2: a cell has a quote',
    );
    expectInvalid(
      () => read(`a,b\n"x",y\n${plain}12",y\n`, undefined, 4096),
      'line 40003: a cell has a quote',
    );
    const long = 'one line\n'.repeat(200_000);
    expect(read(`a,b\n1,"${long}"\n2,z`, undefined, 4096).slice(1)).to.deep.equal([
      [2, '1', long],
      [200_003, '2', 'z'],
    ]);
  });

  it('leaves out what stands above a header that is known by its names', () => {
    const text = 'Films, seen\n\n"a, b";;\nid;title\n1;x\n';
    expect(read(text, named('id', 'title'))).to.deep.equal([
      [4, 'id', 'title'],
      [5, '1', 'x'],
    ]);
    expect(read('a,b\n1,2\n', named('id'))).to.deep.equal([
      [1, 'a', 'b'],
      [2, '1', '2'],
    ]);
  });

  it('names file and line of a row with the wrong number of fields', () => {
    const rest = ['data.csv in the folder', 'has 3 fields where the header has 2'];
    expectInvalid(() => read('a,b\n"x\ny",2\n3,4,5\n'), 'line 4', ...rest);
    expectInvalid(
      () => read('a,b\r\n"x\r\ny",2\r\n3,4,5\r\n'),
      'line 4',
      ...rest,
      '"," in it in quotes',
    );
    expectInvalid(() => read('a,b\n1,2\n\n3\n'), 'line 4', 'has 1 field where', 'nothing for b');
  });

  it('names file and line of a broken quote', () => {
    expectInvalid(
      () => read('a,b\n"x\r\ny",2\n"open,4\n5,6\n'),
      'data.csv',
      'line 4',
      'never closes',
    );
    expectInvalid(() => read('a,b\n1,"x"y\n'), 'line 2', 'closes before its cell ends');
    expectInvalid(() => read('a,b\n1,"x" "y"\n'), 'line 2', 'closes before its cell ends');
    expectInvalid(() => read('a,b\n1,x "y,z"\n'), 'line 2', 'has 3 fields');
    const long = `a,b\n1,2\n"3,4\n${'5,6\n'.repeat(270_000)}`;
    expectInvalid(() => read(long, undefined, 65_536), 'line 3', 'never closes');
  });

  it('reads a code page only if an option names it', () => {
    const bytes = Buffer.from('id,title\n1,"two\nlines"\n2,R\xeega \x80\n', 'latin1');
    expectInvalid(() => read(bytes), 'line 4: is not UTF-8 text', '--encoding windows-1252');
    const titleIn = (encoding: string) => read(bytes, undefined, 7, { encoding }).at(-1)?.[2];
    expect(['windows-1252', 'windows-1257'].map(titleIn)).to.deep.equal(['Rîga €', 'Rīga €']);
    expectInvalid(() => titleIn('ansi'), 'the encoding "ansi" is unknown');
  });

  it('names the line with a letter of a code page in UTF-8', () => {
    const mixed = Buffer.concat([Buffer.from('a\nCité\nPél'), Buffer.from([0xe9, 0x0a])]);
    expectInvalid(() => read(mixed), 'line 3: is not UTF-8 text');
    const long = Buffer.concat([Buffer.from(`a\n${'Cité\n'.repeat(20_000)}`), mixed]);
    expectInvalid(() => read(long, undefined, 1000), 'line 20004: is not UTF-8 text');
  });

  it('names files that are no text', () => {
    const refuse = (bytes: readonly number[], what: string) =>
      expectInvalid(() => read(Buffer.from(bytes)), 'line 1', what, 'save the file as UTF-8');
    refuse([0x50, 0x4b, 3, 4, 20, 0], 'an Excel workbook or a ZIP archive');
    refuse([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0], 'UTF-32');
  });

  it('wants a header', () => {
    for (const text of ['', '\n\n', '\ufeff']) expectInvalid(() => read(text), 'line 1', 'header');
  });

  it('reads back any table that was written by the rules, whatever chunks it comes in', async () => {
    const quoted = (field: string) => `"${field.replaceAll('"', '""')}"`;
    const table = fc
      .integer({ min: 1, max: 4 })
      .chain((width) =>
        fc.array(
          fc.array(
            fc.string({ unit: fc.constantFrom('a', 'é', ',', '"', '\n', '\r', '\r\n', ' ') }),
            { minLength: width, maxLength: width },
          ),
          { minLength: 1, maxLength: 8 },
        ),
      );
    const stated = { skipEmpty: false, quotes: 'double', header: 1 } as const;
    const ending = fc.constantFrom('\n', '\r\n', '\r');
    await fc.assert(
      fc.property(table, ending, fc.integer({ min: 1, max: 9 }), (rows, end, size) => {
        rows[0] = rows[0]?.map((field) => `h${field}`) ?? [];
        const text = rows.map((row) => row.map(quoted).join(',') + end).join('');
        let at = 0;
        const expected = rows.map((row) => {
          const line = text.slice(0, at).split(/\r\n?|\n/).length;
          at += row.map(quoted).join(',').length + end.length;
          return [line, ...row];
        });
        expect(read(text, undefined, size, stated)).to.deep.equal(expected);
      }),
      { numRuns: 200 },
    );
  });

  it('reads long files piece by piece', () => {
    const row = (index: number) => (index % 100 === 0 ? `"${index}\r\n,é",x` : `${index},x`);
    const count = 50_000;
    const text = `a,b\r\n${Array.from({ length: count }, (_, index) => row(index)).join('\r\n')}`;
    const rows = read(text, undefined, 10_000);
    expect(rows).to.have.length(count + 1);
    expect(rows[100]).to.deep.equal([102, '99', 'x']);
    expect(rows[101]).to.deep.equal([103, '100\r\n,é', 'x']);
    expect(rows.at(-1)).to.deep.equal([count + 1 + count / 100, `${count - 1}`, 'x']);
  });
});
