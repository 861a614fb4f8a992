import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { movies } from '../../../src/services/movies/movies.js';
import { tableRows } from '../../../src/imports/formats/table-rows.js';
import { openService } from '../../engine/support.js';

type File = 'movies.csv' | 'links.csv' | 'ratings.csv' | 'tags.csv';
type Content = string | Uint8Array;

const FILES: Readonly<Record<File, string>> = {
  'movies.csv':
    'movieId,title,genres\n' +
    '1,Toy Story (1995),Adventure|Comedy\n' +
    '29,"Cité des enfants perdus, La (1995)",Adventure\n' +
    '862,Black Mirror,(no genres listed)\n',
  'links.csv': 'movieId,imdbId,tmdbId\n1,0114709,862\n29,0112682,\n862,10193036,42009\n',
  'ratings.csv':
    'userId,movieId,rating,timestamp\n' +
    '1,1,4.0,964982703\n1,29,4.5,964981247\n100000,862,0.5,964982224\n',
  'tags.csv': 'userId,movieId,tag,timestamp\n1,29,"dark, wet",1139045764\n2,1,fun,1139045765\n',
};

describe('MovieLens tables as people save them', () => {
  const told: string[] = [];
  beforeEach(() => told.splice(0));

  async function stateWith(changed: Readonly<Partial<Record<File, Content>>>): Promise<string> {
    const files: Readonly<Record<string, Content>> = { ...FILES, ...changed };
    const notice = (sentence: string): void => void told.push(sentence);
    const opened = await openService(movies, {
      label: 'the test',
      notice,
      rows: (file, isHeader, options) =>
        tableRows(
          [Buffer.from(files[file] ?? '')],
          { label: 'the test', file, notice },
          isHeader,
          options,
        ),
    });
    const hash = opened.hash();
    opened.db.close();
    return hash;
  }

  const rewritten = (file: File, change: (text: string) => Content): [File, Content] => [
    file,
    change(FILES[file]),
  ];
  const lines = (file: File, change: (line: string, index: number) => string): [File, Content] =>
    rewritten(file, (text) => text.trimEnd().split('\n').map(change).join('\n'));

  const same: Readonly<Record<string, [File, Content]>> = {
    'Excel’s Unicode Text': rewritten('links.csv', (text) =>
      Buffer.from(`\ufeff${text.replaceAll(',', '\t').replaceAll('\n', '\r\n')}`, 'utf16le'),
    ),
    'names in words, in another order, beside further columns': [
      'ratings.csv',
      'Rating;;Movie ID;note;user_id\n4,0;;1;x;1\n4,5;;29;;1\n,5;;862;"a;b";100000\n',
    ],
    'a title and details above the header': rewritten(
      'movies.csv',
      (text) => `My films, by year\n# Exported: 2020-01-01\n,,\n${text}`,
    ),
    'blanks after commas': lines('movies.csv', (line) => line.replaceAll(/,(?! )/g, ', ')),
    'blanks around a title': rewritten('movies.csv', (text) =>
      text.replace('Toy Story (1995)', ' $& '),
    ),
    'blanks and nothing between genres': rewritten('movies.csv', (text) =>
      text.replace('Adventure|Comedy', 'Adventure | Comedy|').replace('(no genres listed)', ''),
    ),
    'separators below and beside': lines('movies.csv', (line) => `${line},,`),
    'the index of pandas, with numbers that became decimal': [
      'links.csv',
      ',movieId,imdbId,tmdbId\n0,1,114709,862.0\n1,29,112682,\n2,862,10193036,42009.0\n',
    ],
    'what R writes': [
      'ratings.csv',
      '"","userId","movieId","rating","timestamp"\n"1",1,1,4,964982703\n"2",1,29,4.5,964981247\n"3",1e+05,862,0.5,964982224\n',
    ],
    'ids as IMDb has them, and NA': [
      'links.csv',
      'movieId,imdbId,tmdbId\n1,tt0114709,862\n29,"=""0112682""",NA\n862,tt10193036,42009\n',
    ],
    'signs between thousands': [
      'links.csv',
      'movieId,imdbId,tmdbId\n1,"114,709",862\n29,112 682,\n862,10.193.036,"42,009"\n',
    ],
    'numbers of numpy': [
      'ratings.csv',
      '# userId,movieId,rating,timestamp\n1.000000000000000000e+00,1.0e+00,4.0e+00,9.64e+08\n' +
        '1.0e+00,2.9e+01,4.5e+00,9.64e+08\n1.00000e+05,8.62e+02,5.0e-01,9.64e+08\n',
    ],
    'times of the day': lines('tags.csv', (line, index) =>
      line.replace(
        /[0-9]+$/,
        ['', '2006-02-04 09:36:04', '4.2.2006 9:36', '02/04/06 9:36 AM'][index] ?? '',
      ),
    ),
    'no times': lines('ratings.csv', (line) => line.replace(/,[^,]*$/, '')),
    'tags without text': rewritten('tags.csv', (text) => `${text}2,29,,1139045766\n2,29,"  ",1\n`),
  };
  for (const [spelling, [file, content]] of Object.entries(same)) {
    it(`reads ${file} with ${spelling}`, async () => {
      expect(await stateWith({ [file]: content })).to.equal(await stateWith({}));
    });
  }

  it('keeps a blank at the end of a title, which MovieLens has', async () => {
    const [, content] = rewritten('movies.csv', (text) => text.replace('Mirror', 'Mirror '));
    expect(await stateWith({ 'movies.csv': content })).not.to.equal(await stateWith({}));
  });

  it('says what was left out', async () => {
    await stateWith({
      'tags.csv': `${FILES['tags.csv']}2,29,,1139045766\n2,1,11-Sep,1\n`,
    });
    expect(told).to.deep.equal([
      'tags.csv in the test: tags without text left out: 1',
      'tags.csv in the test: tags that a spreadsheet may have changed: 1, such as "11-Sep" on line 5',
    ]);
  });

  const wrong: readonly [file: File, row: string, message: string][] = [
    [
      'ratings.csv',
      '2,"1,000",4.0,1',
      'movieId must be a whole number from 1, not "1,000", which may be 1 or 1000',
    ],
    ['ratings.csv', '1.2E+05,1,4.0,1', 'not "1.2E+05", which has lost digits'],
    [
      'ratings.csv',
      '2,1,5. Apr,1',
      'rating must be 0.5 to 5 in steps of 0.5, not "5. Apr", which a spreadsheet turned into a date',
    ],
    ['ratings.csv', '2,1,,1', 'rating must be 0.5 to 5 in steps of 0.5, not ""'],
    [
      'links.csv',
      '862,1.23457E+17,1',
      'imdbId must be digits or nothing, not "1.23457E+17", which has lost digits',
    ],
    [
      'movies.csv',
      '2,14-Nov,Comedy',
      'title must be printable text, not "14-Nov", which a spreadsheet turned into a date',
    ],
    ['movies.csv', '2,#NAME?,Comedy', 'not "#NAME?", which is a spreadsheet error'],
    ['movies.csv', '2,Ape, The,Comedy', 'has 4 fields where the header has 3'],
  ];
  for (const [file, row, message] of wrong) {
    it(`refuses ${row} in ${file}`, async () => {
      const rows = FILES[file].trimEnd().split('\n');
      const content = [...rows, row].join('\n');
      const failure = await stateWith({ [file]: content }).catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(HearsayError).with.property('code', 'INVALID');
      expect(String(failure)).to.contain(`${file} in the test, line ${rows.length + 1}: `);
      expect(String(failure)).to.contain(message);
    });
  }

  it('says which columns a header lacks, or has twice', async () => {
    const messageWith = (header: string): Promise<string> =>
      stateWith({ 'tags.csv': `${header}\n1,1,x,1\n` }).then(String, String);
    expect(await messageWith('user,movie,tag,timestamp')).to.contain(
      'line 1: the header must be userId,movieId,tag,timestamp, not "user,movie,tag,timestamp", ' +
        'which lacks userId,movieId',
    );
    expect(await messageWith('userId,movieId,TAG,Tag')).to.contain(
      'has both "TAG" and "Tag" for tag',
    );
  });
});
