import { expect } from 'chai';
import fc from 'fast-check';
import { HearsayError } from '../../src/base/errors.js';
import type { IsHeader } from '../../src/platform/ports/source.js';
import { tableRows } from '../../src/imports/formats/table-rows.js';

describe('rows of a table', () => {
  /** Each row with its line; the file comes in chunks of `size` bytes, in one buffer that is used again. */
  function read(
    content: string | Uint8Array,
    isHeader?: IsHeader,
    size = 7,
    notice?: (sentence: string) => void,
  ): [number, ...string[]][] {
    const name = { label: 'the folder', file: 'data.csv', notice };
    const rows = tableRows(chunksOf(Buffer.from(content), size), name, isHeader);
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

  it('reports rows of bare separators once, unless the caller decides about them', () => {
    for (const [skipEmpty, lines, reported] of [
      [undefined, [1, 2, 3, 4], [true]],
      [false, [1, 2, 3, 4], []],
      [true, [1, 3], []],
    ] as const) {
      const notices: string[] = [];
      const name = {
        label: 'the folder',
        file: 'data.csv',
        notice: (line: string) => notices.push(line),
      };
      const rows = tableRows(
        [Buffer.from('a,b\n,\n,1\n ,\n')],
        name,
        undefined,
        skipEmpty === undefined ? {} : { skipEmpty },
      );
      expect(Array.from(rows, ({ line }) => line)).to.deep.equal(lines);
      expect(notices.map((line) => line.includes('empty row at line 2'))).to.deep.equal(reported);
    }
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

  it('takes UTF-16, with a byte order mark and without', () => {
    const text = 'id,title\r\n1,"Cité, 100 €"\r\n';
    const expected = [
      [1, 'id', 'title'],
      [2, '1', 'Cité, 100 €'],
    ];
    for (const start of ['\ufeff', '']) {
      const littleEndian = Buffer.from(start + text, 'utf16le');
      expect(read(littleEndian)).to.deep.equal(expected);
      expect(read(Buffer.from(littleEndian).swap16())).to.deep.equal(expected);
    }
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

  /** A file, its rows with `/` between the fields, and the words of its only notice. */
  const GUESSES: readonly (readonly [string, string, string?])[] = [
    ['Item;Price (EUR, net)\r\nBread;2,20\r\n', 'Item/Price (EUR, net) Bread/2,20'],
    ['Item;Price,net\nBread;2,20\nTea;2\n', 'Item/Price,net Bread/2,20 Tea/2'],
    ['Item\tPrice [EUR, net]\nBread\t2,20\n', 'Item/Price [EUR, net] Bread/2,20'],
    ['id,size (w;h)\n1,2;3\n', 'id/size (w;h) 1/2;3'],
    ['id,\tname\n1,\tx\n', 'id/\tname 1/\tx'],
    ['name, size;unit\nTea, 3;kg\n', 'name/ size;unit Tea/ 3;kg', 'was split at ",", but ";"'],
    ['Name, first;Town\nRoe, Ann;Bonn\nDoe;Ulm\n', 'Name, first/Town Roe, Ann/Bonn Doe/Ulm'],
    ['id,w;h\n1,2;3\n', 'id/w;h 1/2;3', 'add the first line "sep=;"'],
    ['id, w|h\n1, 2|3\n', 'id/ w|h 1/ 2|3', 'but "|" fits'],
    ['sep=;\nid,w;h\n1,2;3\n', 'id,w/h 1,2/3'],
    ['Price\n2,20\n1,50\n', 'Price 2,20 1,50', 'decimal commas'],
    ['n\n0,5\n1,7\n2,9\n', '/n 0/5 1/7 2/9', 'one field more'],
    ['Price (EUR, net)\n2,20\n3\n', 'Price (EUR, net) 2,20 3', 'decimal commas'],
    ['name,price\nBread,2,20\nTea,1,50\n', '/name/price Bread/2/20 Tea/1/50', 'one field more'],
    ['x\n1,5\n2,7\n', '/x 1/5 2/7', 'one field more'],
    ['"x"\n"1",5\n"2",7\n', '/x 1/5 2/7'],
    [
      '"Prices"\n"name","price"\n"Tea","2"\n',
      '/Prices name/price Tea/2',
      'if that line is a title',
    ],
    ['Prices;\nname;price\nTea;2\n', 'Prices/ name/price Tea/2', 'if that line is a title'],
    ['Prices;\nMay;\nname;price\n', 'Prices/ May/ name/price', 'if that line is a title'],
    ['Prices\nname;price\nTea;2\n', 'Prices name;price Tea;2', 'if that line is a title'],
    ['a\tb\nPizza 12" thin\t9\nDisc 5"\t1\n', 'a/b Pizza 12" thin/9 Disc 5"/1'],
    ['a,b\nPizza 12",9\n"x, ""y""",1\n', 'a/b Pizza 12"/9 x, "y"/1'],
    ['a\tb\n"Great" pizza\t{"k":"x\\"y"}\n', 'a/b "Great" pizza/{"k":"x\\"y"}'],
    ['a\tb\n12"\t9\n"Heroes"\t1\n', 'a/b 12"/9 Heroes/1', 'read it with source.plainRows'],
  ];
  for (const [text, rows, notice] of GUESSES) {
    it(`reads ${JSON.stringify(text)} ${notice === undefined ? 'without' : 'with'} a notice`, () => {
      const notices: string[] = [];
      const found = read(text, undefined, 7, (sentence) => notices.push(sentence));
      expect(found.map(([, ...fields]) => fields.join('/')).join(' ')).to.equal(rows);
      expect(notices).to.have.length(notice === undefined ? 0 : 1);
      expect(notices.join()).to.include(notice ?? '');
    });
  }

  it('chooses the separator by the rows if a header is recognised with several', () => {
    const isHeader: IsHeader = ([first = '']) => first.startsWith('Item');
    expect(read('Prices\nItem;Price (EUR, net)\nBread;2,20\n', isHeader)[1]).to.deep.equal([
      3,
      'Bread',
      '2,20',
    ]);
  });

  it('keeps rows apart after an inch mark, in every piece of a long file', () => {
    const rows = read(`a,b\n${'12" pizza,"x\ny"\n'.repeat(10_001)}`, undefined, 4096);
    expect(rows).to.have.length(10_002);
    expect(rows.at(-1)).to.deep.equal([20_002, '12" pizza', 'x\ny']);
  });

  it('takes blanks around quotes, and keeps them around other values', () => {
    expect(read('a, b\n "1, ""x""" , "2" \n" 3 ", 4\n')).to.deep.equal([
      [1, 'a', ' b'],
      [2, '1, "x"', '2'],
      [3, ' 3 ', ' 4'],
    ]);
  });

  it('reads what R writes: names of rows, and backslashes before quotes', () => {
    const text = '"id" "title"\n"1" 1 "11\'09\\"01"\n"2" 2 "5\\" disc"\n\n';
    expect(read(text, named('id', 'title'))).to.deep.equal([
      [1, '', 'id', 'title'],
      [2, '1', '1', '11\'09"01'],
      [3, '2', '2', '5" disc'],
    ]);
    expect(read('a,b\n1,"C:\\"\n')).to.deep.equal([
      [1, 'a', 'b'],
      [2, '1', 'C:\\'],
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
    expectInvalid(() => read('a,b\n1,"x"y\n'), 'line 2', 'closes before its value ends');
    expectInvalid(() => read('a,b\n1,"x" "y"\n'), 'line 2', 'closes before its value ends');
    expectInvalid(() => read('a,b\n1,x "y,z"\n'), 'line 2', 'has 3 fields');
    const long = `a,b\n1,2\n"3,4\n${'5,6\n'.repeat(270_000)}`;
    expectInvalid(() => read(long, undefined, 65_536), 'line 3', 'never closes');
  });

  it('reads windows-1252 where no other code page gives words, and says so', () => {
    const told: string[] = [];
    const text = 'id,title\n1,Amelie\n2,"Cité, La"\n3,Déjà vu\n4,Père\n5,Niño\n6,Singin\x92\n';
    const rows = read(Buffer.from(text, 'latin1'), undefined, 7, (sentence) => told.push(sentence));
    expect(rows.slice(3)).to.deep.equal([
      [4, '3', 'Déjà vu'],
      [5, '4', 'Père'],
      [6, '5', 'Niño'],
      [7, '6', 'Singin’'],
    ]);
    expect(told).to.deep.equal([
      'data.csv in the folder is not UTF-8 text and was read as windows-1252, as in "Cité"',
    ]);
  });

  it('names file, line and readings of text that could be in several code pages', () => {
    const bytes = (text: string) => Buffer.from(text, 'latin1');
    const refuse = (text: string, ...parts: string[]) =>
      expectInvalid(() => read(bytes(`id,title\n1,"two\nlines"\n${text}`)), 'data.csv', ...parts);
    const both = 'it may say "Père" (windows-1252) or "Pčre" (windows-1250)';
    refuse('2,Père\n', 'line 4: is not UTF-8 text', both, 'save the file as UTF-8');
    refuse('2,Cit\x8e\n', 'line 4', 'it may say "Cité" (macintosh)');
    refuse('2,\xd1\xf2\xe0\xeb\xea\xe5\xf0\n', 'line 4', '"Сталкер" (windows-1251)');
    refuse('2,Cit\x82\n', 'line 4: is not UTF-8 text; save');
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
    refuse([0x1f, 0x8b, 8, 0], 'gzip');
    refuse([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0], 'UTF-32');
  });

  it('wants a header', () => {
    for (const text of ['', '\n\n', '\ufeff']) expectInvalid(() => read(text), 'line 1', 'header');
  });

  it('reads back any table that was written by the rules, whatever chunks it comes in', () => {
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
    const ending = fc.constantFrom('\n', '\r\n', '\r');
    fc.assert(
      fc.property(table, ending, fc.integer({ min: 1, max: 9 }), (rows, end, size) => {
        const text = rows.map((row) => row.map(quoted).join(',') + end).join('');
        let at = 0;
        const expected = rows.map((row) => {
          const line = text.slice(0, at).split(/\r\n?|\n/).length;
          at += row.map(quoted).join(',').length + end.length;
          return [line, ...row];
        });
        expect(read(text, undefined, size)).to.deep.equal(expected);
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
