/** Where the files of an import are found, and what is said where they are not. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { strToU8, zipSync } from 'fflate';
import { HearsayError } from '../../src/base/errors.js';
import { findImportFiles } from '../../src/imports/seed/find.js';
import { FoundFiles } from '../../src/imports/formats/files.js';

const RATINGS = 'userId,movieId,rating,timestamp\n1,1,4.0,964982703\n';

describe('finding the files of an import', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-import-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(files: Readonly<Record<string, string | Uint8Array>>): void {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), content);
    }
  }

  const textOf = (files: FoundFiles, name: string): string =>
    Buffer.concat([...files.chunks(name)]).toString();

  async function refusal(act: () => unknown): Promise<string> {
    try {
      await act();
    } catch (error) {
      if (error instanceof HearsayError) return `${error.code} ${error.message}`;
      throw error;
    }
    throw new Error('nothing was refused');
  }

  const zip = (files: Readonly<Record<string, string>>): Buffer =>
    Buffer.from(
      zipSync(
        Object.fromEntries(Object.entries(files).map(([name, text]) => [name, strToU8(text)])),
      ),
    );

  for (const [how, files, path] of [
    ['in the folder itself', { 'ratings.csv': RATINGS }, ''],
    ['with other capitals', { 'Ratings.CSV': RATINGS }, ''],
    ['compressed', { 'ratings.csv.gz': gzipSync(RATINGS) }, ''],
    [
      'compressed in two members',
      {
        'ratings.csv.gz': Buffer.concat([
          gzipSync(RATINGS.slice(0, 9)),
          gzipSync(RATINGS.slice(9)),
        ]),
      },
      '',
    ],
    ['one level down', { 'ml-latest-small/ratings.csv': RATINGS, 'README.txt': '' }, ''],
    ['in a zip', { 'ml.zip': zip({ 'ml-latest-small/ratings.csv': RATINGS }) }, 'ml.zip'],
    ['in a zip whose names begin with ./', { ml: zip({ './ml/./ratings.csv': RATINGS }) }, 'ml'],
    ['in a zip without its ending', { ml: zip({ 'ratings.csv': RATINGS }) }, 'ml'],
    ['in a folder with nothing but a zip', { 'ml.zip': zip({ 'ml/ratings.csv': RATINGS }) }, ''],
    [
      'beside the zip that it came in',
      { 'ml.zip': zip({ 'ml/ratings.csv': '' }), 'ml/ratings.csv': RATINGS },
      '',
    ],
    [
      'beside what macOS adds',
      {
        'ml/ratings.csv': RATINGS,
        'ml/._ratings.csv': 'Mac OS X',
        '__MACOSX/ml/._ratings.csv': 'Mac OS X',
        '.Trashes/old.csv': '',
      },
      '',
    ],
    [
      'in a zip that macOS made',
      { 'ml.zip': zip({ 'ml/ratings.csv': RATINGS, '__MACOSX/ml/ratings.csv': 'Mac OS X' }) },
      'ml.zip',
    ],
  ] as const) {
    it(`finds them ${how}`, async () => {
      write(files);
      const found = await findImportFiles(join(folder, path));
      expect(found.has('ratings.csv')).to.equal(true);
      expect(textOf(found, 'ratings.csv')).to.equal(RATINGS);
      expect(found.shareRead).to.equal(1);
      expect(found.has('users.csv')).to.equal(false);
    });
  }

  it('reads a database in another folder, but does not report it to `has`', async () => {
    write({ 'csv/ratings.csv': RATINGS, 'old/films.db': 'outdated' });
    const found = await findImportFiles(folder);
    expect(found.has('films.db')).to.equal(false);
    expect(textOf(found, 'films.db')).to.equal('outdated');
  });

  it('prefers the name as it was asked for', async () => {
    write({ 'RATINGS.csv': 'other', 'ratings.csv': RATINGS, 'ratings.csv.gz': gzipSync('old') });
    expect(textOf(await findImportFiles(folder), 'ratings.csv')).to.equal(RATINGS);
  });

  it('names the sets of tables where there are several, and what is there where there is none', async () => {
    write({ 'ml-1m/movies.dat': '', 'ml-100k/u.item': '', 'notes.txt': '' });
    const several = await refusal(() => findImportFiles(folder));
    expect(several).to.contain('INVALID').and.to.contain('several');
    expect(several).to.contain(join(folder, 'ml-1m')).and.to.contain(join(folder, 'ml-100k'));
    const none = await refusal(async () => {
      rmSync(join(folder, 'ml-1m'), { recursive: true });
      rmSync(join(folder, 'ml-100k', 'u.item'));
      await findImportFiles(folder);
    });
    expect(none).to.contain('no tables').and.to.contain('ml-100k/, notes.txt');
  });

  it('says which file is missing, and which are there', async () => {
    write({ 'films.csv': '', 'ratings.csv': '' });
    const found = await findImportFiles(folder);
    const words = await refusal(() => textOf(found, 'movies.csv'));
    expect(words).to.contain('movies.csv').and.to.contain('it holds films.csv, ratings.csv');
  });

  it('says what to name instead of a file, or of nothing', async () => {
    write({ 'ratings.csv': RATINGS });
    const file = await refusal(() => findImportFiles(join(folder, 'ratings.csv')));
    expect(file).to.contain('is neither a folder nor a zip file');
    expect(await refusal(() => findImportFiles(join(folder, 'ml')))).to.contain('there is none');
  });

  describe('a zip that cannot be read', () => {
    const whole = zip({ 'ratings.csv': RATINGS.repeat(100) });
    /** Offset of a field in the entry of the directory, which ends the zip. */
    const directory = whole.lastIndexOf('PK\u0001\u0002', 'latin1');
    const changed = (change: (bytes: Buffer) => void): Buffer => {
      const bytes = Buffer.from(whole);
      change(bytes);
      return bytes;
    };
    for (const [what, bytes, words] of [
      ['cut off', whole.subarray(0, 100), 'is damaged or not a zip file'],
      ['damaged within', changed((zipped) => zipped.fill(7, 60, 70)), 'is damaged'],
      [
        'of another checksum',
        changed((zipped) => zipped.writeUInt32LE(1, directory + 16)),
        'checksum',
      ],
      ['with a password', changed((zipped) => zipped.writeUInt16LE(1, directory + 8)), 'password'],
      [
        'packed in another way',
        changed((zipped) => zipped.writeUInt16LE(9, directory + 10)),
        '(9)',
      ],
    ] as const) {
      it(`${what} is refused with a way out`, async () => {
        write({ 'ml.zip': bytes });
        const refused = await refusal(async () => {
          textOf(await findImportFiles(join(folder, 'ml.zip')), 'ratings.csv');
        });
        expect(refused).to.contain('INVALID').and.to.contain('ml.zip').and.to.contain(words);
        expect(refused).to.match(/get (?:it|the zip) again|unpack it/);
      });
    }
  });

  it('refuses a compressed file that is cut off or changed', async () => {
    const whole = gzipSync(RATINGS);
    for (const bytes of [
      whole.subarray(0, -9),
      whole.subarray(0, -3),
      Buffer.concat([whole.subarray(0, -8), Buffer.alloc(8)]),
    ]) {
      write({ 'ratings.csv.gz': bytes });
      const found = await findImportFiles(folder);
      const words = await refusal(() => textOf(found, 'ratings.csv'));
      expect(words).to.contain('ratings.csv.gz').and.to.contain('is damaged');
    }
  });

  it('refuses what is too large at once, and says what to do', async () => {
    const file = (bytes: number) => ({
      ...{ name: 'ratings.csv', storedBytes: 10, bytes },
      *stored() {
        yield Buffer.alloc(10);
      },
      content: (pieces: Iterable<Uint8Array>) => pieces,
    });
    expect(textOf(new FoundFiles('here', [file(10)], 10), 'ratings.csv')).to.have.length(10);
    for (const [bytes, most] of [
      [11, 10],
      // A compressed file may hold more than it says.
      [5, 9],
    ] as const) {
      const found = new FoundFiles('here', [file(bytes)], most);
      const words = await refusal(() => textOf(found, 'ratings.csv'));
      expect(words).to.contain('TOO_LARGE').and.to.contain('copy some of its lines');
    }
  });

  it('checks each member of a gzip file, and refuses an empty one', async () => {
    const [first, second] = [gzipSync(RATINGS), gzipSync('2,1,3.0,1\n')];
    const read = async (bytes: Uint8Array): Promise<string> => {
      write({ 'ratings.csv.gz': bytes });
      return textOf(await findImportFiles(folder), 'ratings.csv');
    };
    expect(await read(Buffer.concat([first, second]))).to.equal(`${RATINGS}2,1,3.0,1\n`);
    const damaged = (member: Buffer) =>
      Buffer.from(member).fill(0, member.length - 8, member.length - 4);
    for (const members of [[damaged(first), second], [first, damaged(second)], []])
      expect(await refusal(() => read(Buffer.concat(members)))).to.match(
        /ratings.csv.gz in .* is damaged/,
      );
  });

  it('knows the same files again by their bytes, and by what was not there', async () => {
    write({ 'ratings.csv': RATINGS });
    const first = await findImportFiles(folder);
    first.has('tags.csv');
    // The rest of a file that was read in part counts as well.
    for (const _ of first.chunks('ratings.csv')) break;
    const readings = first.readings();
    const isKnown = async () => (await findImportFiles(folder)).answersLike(readings);
    expect(await isKnown()).to.equal(true);
    write({ 'tags.csv': '' });
    expect(await isKnown()).to.equal(false);
    rmSync(join(folder, 'tags.csv'));
    write({ 'ratings.csv': RATINGS.replace('4.0', '5.0') });
    expect(await isKnown()).to.equal(false);
    rmSync(join(folder, 'ratings.csv'));
    write({ 'movies.csv': '' });
    expect(await isKnown()).to.equal(false);
  });
});
