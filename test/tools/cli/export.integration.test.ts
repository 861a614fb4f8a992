/** A service's data as files for other programs; an import reads them again. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { wholeOf } from '../../../src/base/byte-source.js';
import { prepareInitialState } from '../../../src/server/process/initial-state.js';
import { encodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { EMPTY_SNAPSHOT } from '../../../src/replica/state.js';
import type { Service } from '../../../src/engine/service/define.js';
import { serviceByName } from '../../../src/services/registry.js';
import { writeBackup } from '../../../src/server/storage/backup-file.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { runLine } from './command-line.js';
import { PROGRAM } from './hearsay-process.js';

const TAGS = [
  '=HYPERLINK("x")',
  '+1',
  '-',
  '@all',
  '"',
  'a"b\\',
  'CitÃ©',
  'e\u0301',
  '007',
  'x'.repeat(255),
];

describe('hearsay export', () => {
  let folder: string;
  let backup: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-export-'));
    backup = join(folder, 'backup');
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const initial = (service: Service, importFrom: string | null) =>
    prepareInitialState({ service, data: null, importFrom, onProgress: () => {} });

  /** Makes a backup of the shipped data after these updates; answers the hash of the state. */
  async function made(
    service: Service,
    updates: readonly (readonly [name: string, args: Readonly<Record<string, unknown>>])[],
  ): Promise<string> {
    const database = await openSqlDatabase();
    database.load(wholeOf((await initial(service, null)).database));
    for (const [n, [name, args]] of updates.entries()) {
      const context = { user: '7', stamp: `00000000${n}`, id: `session-1:${n}` };
      const parsed = service.parse('update', name, args, '7');
      if (service.orderingOf(name) === 'causal') service.apply(database, name, parsed, context);
      else service.applyForced(database, name, parsed, context);
    }
    const snapshot = encodeSnapshot(EMPTY_SNAPSHOT, database.export());
    const stateHash = service.stateHash(database);
    database.close();
    const { name, schemaHash } = service;
    const header = { service: name, schemaHash, clusterId: 'c', replica: 'rm-1', takenAt: 'then' };
    await writeBackup(backup, { ...header, guarantee: 'fresh', bytes: snapshot.length }, snapshot);
    return stateHash;
  }

  const run = (to: string, format: 'sqlite' | 'csv') =>
    runLine(['export', to, '--format', format, '--backup', backup]);

  it('gives tables that an import reads as the same state', async () => {
    const movies = serviceByName('movies');
    const tags = TAGS.map((tag) => ['tag', { movieId: 1, tag }] as const);
    const rated = ['rate', { movieId: 1, rating: 4.5 }] as const;
    const stateHash = await made(movies, [...tags, rated]);
    const to = join(folder, 'tables');
    expect(await run(to, 'csv')).to.equal(0);
    expect(readdirSync(to).toSorted()).to.deep.equal([
      ...['links.csv', 'movies.csv', 'ratings.csv', 'tags.csv'],
    ]);
    expect((await initial(movies, to)).stateHash).to.equal(stateHash);
    for (const line of readFileSync(join(to, 'tags.csv'), 'utf8').split('\r\n')) {
      expect(line).not.to.match(/(?:^|,)"?(?:[+\-@]|=(?!"))/);
    }
  });

  const DELETIONS = {
    kv: [
      ['set', { key: 'withdrawn-9', value: 1 }],
      ['delete', { key: 'withdrawn-9' }],
      ['set', { key: 'kept', value: 1 }],
    ],
    movies: [
      ['tag', { movieId: 1, tag: 'withdrawn-9' }],
      ['untag', { movieId: 1, tag: 'withdrawn-9' }],
      ['rate', { movieId: 1, rating: 4.5 }],
      ['delete', { movieId: 1 }],
    ],
  } as const;

  for (const [name, updates] of Object.entries(DELETIONS))
    it(`omits what was deleted in ${name}, and gives a file that "hearsay new" takes`, async () => {
      const service = serviceByName(name);
      const stateHash = await made(service, updates);
      const to = join(folder, 'data.sqlite');
      await run(to, 'sqlite');
      expect(readFileSync(to).includes('withdrawn-9')).to.equal(false);
      const database = await openSqlDatabase();
      database.load(readFileSync(to));
      expect(service.stateHash(database)).to.equal(stateHash);
      if (name === 'movies')
        expect(database.all('SELECT * FROM ratings WHERE half_stars IS NULL')).to.eql([]);
      database.close();
      expect(await runLine(['new', join(folder, 'next'), '--from', to])).to.equal(0);
      expect(readFileSync(join(folder, 'next/next.js'), 'utf8')).not.to.include('hearsay_');
    });

  it('gives the menu of a shop as the same menu', async () => {
    const hungry = serviceByName('hungry');
    const stateHash = await made(hungry, []);
    const to = join(folder, 'shop');
    await run(to, 'csv');
    expect((await initial(hungry, to)).stateHash).to.equal(stateHash);
  });

  it('leaves nothing behind where the disk is full, and the backup can be restored elsewhere', async function () {
    await made(serviceByName('kv'), []);
    const to = join(folder, 'new');
    const words = [process.execPath, PROGRAM, 'restore', backup, '--data', to];
    const full = spawnSync('sh', ['-c', 'ulimit -f 8; exec "$@"', 'sh', ...words]);
    expect(full.status).to.equal(4);
    expect(String(full.stderr)).to.contain('cannot write the initial state').and.contain('EFBIG');
    expect(readdirSync(to)).to.deep.equal(['lock']);
    const restored = await runLine(['restore', backup, '--data', to]);
    expect(restored).to.equal(0);
  });

  it('writes long integers with all their digits', async () => {
    const kv = serviceByName('kv');
    const insert = "INSERT INTO stocks (key, amount) VALUES ('a', 1234567890123456789)";
    await made({ ...kv, orderingOf: () => 'causal', apply: (db) => void db.run(insert) }, [
      ['set', { key: 'a', value: 1 }],
    ]);
    await run(join(folder, 'csv'), 'csv');
    expect(readFileSync(join(folder, 'csv/stocks.csv'), 'utf8')).to.include(
      'a,1234567890123456789\r\n',
    );
  });

  it('gives an SQLite file, and replaces nothing', async () => {
    const kv = serviceByName('kv');
    const stateHash = await made(kv, [['put', { key: 'a', value: '=1' }]]);
    const to = join(folder, 'kv.sqlite');
    await run(to, 'sqlite');
    const database = await openSqlDatabase();
    database.load(readFileSync(to));
    expect(kv.stateHash(database)).to.equal(stateHash);
    database.close();
    for (const format of ['sqlite', 'csv'] as const) {
      const refusal: unknown = await run(to, format).catch((error: unknown) => error);
      expect(refusal)
        .to.have.property('message')
        .that.contains('already exists and was not changed');
    }
    writeFileSync(backup, 'no backup');
    const error: unknown = await run(join(folder, 'new'), 'csv').catch((each: unknown) => each);
    expect(error).to.have.property('code', 'INVALID');
    expect(existsSync(join(folder, 'new'))).to.equal(false);
  });
});
