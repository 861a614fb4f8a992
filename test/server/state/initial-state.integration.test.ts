/** The state that a cluster begins with: built once from an import, and known again afterwards. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { strToU8, zipSync } from 'fflate';
import { prepareInitialState, readImport } from '../../../src/server/process/initial-state.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { kv } from '../../../src/services/kv/kv.js';
import { movies } from '../../../src/services/movies/movies.js';
import { writeInitialState } from '../../../src/server/storage/initial-state.js';

const FILES = {
  'movies.csv': 'movieId,title,genres\n1,Toy Story (1995),Comedy\n',
  'links.csv': 'movieId,imdbId,tmdbId\n',
  'ratings.csv': 'userId,movieId,rating,timestamp\n1,1,4.0,964982703\n',
  'tags.csv': 'userId,movieId,tag,timestamp\n1,1,,964982703\n',
};

describe('the initial state of an import', () => {
  let folder: string;
  const at = (name: string): string => join(folder, name);

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-initial-'));
    mkdirSync(at('ml'));
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(at('ml'), name), text);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** The state's hash, what was told of progress, and what in sentences. */
  async function prepare(from: string, data: string | null = at('data')) {
    const progress: number[] = [];
    const notices: string[] = [];
    const { stateHash } = await prepareInitialState({
      service: movies,
      data,
      importFrom: from,
      onProgress: (done) => progress.push(done),
      onNotice: (sentence) => notices.push(sentence),
    });
    return { stateHash, progress, notices };
  }

  it('is built once: the same files are known, wherever they lie', async () => {
    const first = await prepare(at('ml'));
    expect(first.progress[0]).to.equal(0);
    expect(first.progress.at(-1)).to.equal(1);
    expect(first.notices.filter((line) => !line.startsWith('read '))).to.have.length(1);
    const { stateHash } = first;
    expect(await prepare(at('ml'))).to.deep.equal({ stateHash, progress: [], notices: [] });
    // An archive has other bytes, and is known from the second time on.
    const entries: Record<string, Uint8Array> = {};
    for (const [name, text] of Object.entries(FILES)) entries[`ml/${name}`] = strToU8(text);
    writeFileSync(at('ml.zip'), zipSync(entries));
    expect((await prepare(at('ml.zip'))).progress).not.to.deep.equal([]);
    expect(await prepare(at('ml.zip'))).to.deep.equal({ stateHash, progress: [], notices: [] });
  });

  it('is refused where other files give another one', async () => {
    const { stateHash } = await prepare(at('ml'));
    writeFileSync(at('ml/ratings.csv'), FILES['ratings.csv'].replace('4.0', '4.5'));
    const error: unknown = await prepare(at('ml')).catch((reason: unknown) => reason);
    expect(String(error)).to.contain(stateHash).and.to.contain('choose another --data');
  });

  it('stays the one that an earlier version made of the same files', async () => {
    // That version kept a title with the blank before it, and did not note what it had read.
    const current = await prepareInitialState({
      service: movies,
      data: null,
      importFrom: at('ml'),
      onProgress: () => {},
    });
    const { readings: _, ...earlier } = { ...current, stateHash: '0'.repeat(32) };
    await writeInitialState(at('data'), earlier);
    const { stateHash, notices } = await prepare(at('ml'));
    expect(stateHash).to.equal(earlier.stateHash);
    expect(notices.at(-1)).to.contain('an earlier version');
    expect(await prepare(at('ml'))).to.deep.equal({ stateHash, progress: [], notices: [] });

    await writeInitialState(at('data'), earlier);
    writeFileSync(at('ml/ratings.csv'), `${FILES['ratings.csv']}2,1,4.0,1\n`);
    const error: unknown = await prepare(at('ml')).catch((reason: unknown) => reason);
    expect(String(error)).to.contain('choose another --data');
  });

  it('is not needed by a replica of an existing cluster, if this release rejects the files', async () => {
    const notices: string[] = [];
    const wanted = {
      ...{ service: movies, data: null, importFrom: at('ml'), onProgress: () => {} },
      onNotice: (sentence: string) => notices.push(sentence),
    };
    const { filesHash } = await readImport(wanted);
    const stricter = {
      ...movies,
      seed(...given: Parameters<typeof movies.seed>) {
        movies.seed(...given);
        throw new Error('a new rule');
      },
    };
    expect(await readImport({ ...wanted, service: stricter })).to.deep.equal({
      stateHash: null,
      filesHash,
    });
    expect(notices.at(-1)).to.contain('a new rule');
    writeFileSync(at('ml/ratings.csv'), FILES['ratings.csv'].replace('4.0', '4.5'));
    expect((await readImport(wanted)).filesHash)
      .to.be.a('string')
      .and.not.equal(filesHash);
  });

  it('is taken from the data of an earlier import', async () => {
    const { stateHash } = await prepare(at('ml'));
    expect(await prepare(at('data'), null)).to.deep.equal({ stateHash, progress: [], notices: [] });
    expect((await prepare(at('data'), at('other'))).stateHash).to.equal(stateHash);
  });

  it('is none for a service that begins empty, whatever lies there', async () => {
    const wanted = { service: kv, data: null, importFrom: at('ml'), onProgress: () => {} };
    const error: unknown = await prepareInitialState(wanted).catch((reason: unknown) => reason);
    expect(String(error)).to.contain('there is nothing to import');
  });

  it('stays the same for a later version of the service, whose tables are others', async () => {
    const titles = (version: number, columns = '', migrations = {}) =>
      defineService({
        ...{ name: 'titles', version, migrations, queries: {}, updates: {} },
        schema: { causal: `CREATE TABLE titles (title TEXT PRIMARY KEY${columns}) WITHOUT ROWID` },
        visibleState: ['SELECT * FROM titles ORDER BY title'],
        seed(db, source) {
          for (const { line, fields } of source.rows('movies.csv')) {
            if (line > 1) db.run('INSERT INTO titles (title) VALUES (?)', [fields[1] ?? '']);
          }
        },
      });
    const prepareFor = (service: Service, importFrom: string | null) =>
      prepareInitialState({ service, data: at('data'), importFrom, onProgress: () => {} });
    const ADDED = ', year INTEGER';
    const second = titles(2, ADDED, { 2: 'ALTER TABLE titles ADD COLUMN year INTEGER' });
    const { stateHash } = await prepareFor(titles(1), at('ml'));
    expect((await prepareFor(second, null)).stateHash).to.equal(stateHash);
    expect((await prepareFor(second, at('ml'))).stateHash).to.equal(stateHash);
    // An archive of the same files is read, and is known to be the same once the tables are brought forward.
    writeFileSync(at('ml.zip'), zipSync({ 'movies.csv': strToU8(FILES['movies.csv']) }));
    expect((await prepareFor(second, at('ml.zip'))).stateHash).to.equal(stateHash);
    const error: unknown = await prepareFor(titles(1, ADDED), null).catch(
      (reason: unknown) => reason,
    );
    expect(String(error)).to.contain(`cannot use ${at('data')}: these data have other`);
  });
});
