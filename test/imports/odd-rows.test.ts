import { expect } from 'chai';
import { notingOddRows } from '../../src/imports/formats/odd-rows.js';

describe('the notes about the rows of an import', () => {
  const cases: [text: string, notes: string[]][] = [
    ['name;kg|tea;1|rice;2|salt;3', []],
    ['name;kg|tea;n/a|rice;2|Total Recall;3', []],
    ['name;kg|tea;1|rice;2|Total;3', ['line 4 of a.csv looks like a row of totals']],
    [
      'name;mass|;kg|tea;1,5|rice;2|;3,5',
      ['line 2 of a.csv looks like a row of units', 'line 5 of a.csv looks like a row of totals'],
    ],
    ['name;kg|tea;1|rice;2|;7', []],
    ['name; kind|tea; green|rice; long', ['a.csv has a space after each separator']],
    ['name;kind|tea; green|rice;long', []],
  ];
  for (const [text, expected] of cases) {
    it(`are ${expected.length} for ${text}, whose cells stay`, () => {
      const read = () =>
        text.split('|').map((row, at) => ({ line: at + 1, fields: row.split(';') }));
      const notes: string[] = [];
      expect([...notingOddRows('a.csv', read(), (note) => notes.push(note))]).to.deep.equal(read());
      expect(notes.map((note) => note.split(',')[0])).to.deep.equal(expected);
    });
  }
});
