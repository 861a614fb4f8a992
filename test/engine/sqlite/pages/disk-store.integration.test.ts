import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { wholeOf } from '../../../../src/base/byte-source.js';
import { FatalError, thrownText } from '../../../../src/base/errors.js';
import { writeCheckedFile } from '../../../../src/platform/files/atomic-file.js';
import {
  type Checkpoint,
  DiskFiles,
  type DiskPlace,
} from '../../../../src/engine/sqlite/pages/disk-files.js';
import { openDiskStore } from '../../../../src/engine/sqlite/pages/disk-store.js';
import { PAGE_BYTES, pagesIn } from '../../../../src/engine/sqlite/pages/page-file.js';
import { openStateIn } from '../../../../src/engine/sqlite/pages/state-places.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';

/** Fills these pages and the head with `value`. */
const filled = (value: number, numbers: number[], pageCount: number): Checkpoint => ({
  ...{ numbers, pageCount, head: Uint8Array.of(value) },
  bytes: new Uint8Array(numbers.length * PAGE_BYTES).fill(value),
});

/** Runs `action` on a disk that fills up halfway through one write. Returns whether `action` got that far. */
async function isTornAt(write: number, action: () => Promise<unknown>): Promise<boolean> {
  const { writeSync } = fs;
  let writes = 0;
  const tearing = (
    file: number,
    bytes: Uint8Array,
    at: number,
    length: number,
    position: number,
  ): number => {
    if (++writes > write) throw new Error('ENOSPC');
    return writeSync(file, bytes, at, writes === write ? length >> 1 : length, position);
  };
  Object.assign(fs, { writeSync: tearing });
  syncBuiltinESMExports();
  const isTorn = await action().then(
    () => false,
    () => true,
  );
  Object.assign(fs, { writeSync });
  syncBuiltinESMExports();
  return isTorn;
}

describe('a state on disk', () => {
  let place: DiskPlace;
  let files: DiskFiles;

  beforeEach(() => {
    place = { folder: fs.mkdtempSync(join(tmpdir(), 'hearsay-pages-')), member: 'rm-1.a' };
    files = new DiskFiles(place);
  });

  afterEach(() => {
    files.close();
    fs.rmSync(place.folder, { recursive: true });
  });

  for (const [change, next, after] of [
    ['grows', filled(2, [0, 2, 4, 5], 6), '2: 2,1,2,1,2,2'],
    ['shrinks', filled(2, [0, 2], 3), '2: 2,1,2'],
  ] as const) {
    it(`has all or nothing of a save that ${change} it, whichever write is torn`, async () => {
      const outcomes = new Set<string>();
      for (let write = 1; ; write++) {
        await files.save(filled(1, [0, 1, 2, 3], 4), 0);
        if (!(await isTornAt(write, () => files.save(next, 4)))) break;
        await isTornAt(1, () => files.recover());
        const found = await files.recover();
        const pages = pagesIn(files.read(0, found?.pageCount ?? 0));
        outcomes.add(`${found?.head}: ${pages.map((page) => [...new Set(page)].join('+'))}`);
      }
      expect([...outcomes]).to.deep.equal(['1: 1,1,1,1', after]);
    });
  }

  it('reports a damaged page instead of returning it', async () => {
    await files.save(filled(1, [0, 1], 2), 0);
    const path = join(place.folder, 'pages');
    fs.writeFileSync(path, fs.readFileSync(path).fill(0, 5000, 5001));
    const store = await openDiskStore(place);
    try {
      expect(store.read(0, 1)).to.have.length(1);
      expect(() => store.read(1, 1)).to.throw(FatalError, /page 1 is damaged.*--replace/);
    } finally {
      store.close();
    }
  });

  it('refuses another owner, a newer format and a damaged checkpoint, and keeps the pages', async () => {
    await files.save(filled(1, [0], 1), 0);
    const refusal = (member = place.member) =>
      openDiskStore({ ...place, member }).then((store) => store.close(), thrownText);
    expect(await refusal('rm-2.b')).to.contain('belongs to rm-1.a, not to rm-2.b');
    const path = join(place.folder, 'checkpoint');
    await writeCheckedFile(path, 'checkpoint', Buffer.from('{"format":2,"pageCount":0}\n'));
    expect(await refusal()).to.contain('has format 2, not format 1; upgrade hearsay');
    fs.appendFileSync(path, 'x');
    expect(await refusal()).to.contain('the checkpoint is damaged');
    expect(files.read(0, 1)).to.have.length(PAGE_BYTES);
  });

  it('keeps a view unchanged while the state changes, shrinks and is saved', async () => {
    const database = await openStateIn('disk', place);
    const kept = database.kept ?? expect.fail();
    try {
      database.exec('CREATE TABLE item (data); INSERT INTO item VALUES (randomblob(2e7))');
      await kept.freeze()(Uint8Array.of(1));
      database.exec('INSERT INTO item VALUES (randomblob(1e5))');
      const [view, before] = [kept.view(), Buffer.from(database.export())];
      for (const sql of ['UPDATE item SET data = randomblob(1e6)', 'DELETE FROM item; VACUUM']) {
        database.exec(sql);
        const saved = kept.freeze()(Uint8Array.of(2));
        expect(before.equals(wholeOf(view))).to.equal(true);
        await saved;
        expect(before.subarray(77, 3e6).equals(view.subarray(77, 3e6))).to.equal(true);
      }
      view.close();
    } finally {
      database.close();
    }
  });

  it('has no state after an interrupted copy', async () => {
    const source = await openSqlDatabase();
    source.exec('CREATE TABLE item (data); INSERT INTO item VALUES (zeroblob(2e7))');
    const image = source.export();
    source.close();
    const subarray = (start: number, end: number): Uint8Array =>
      start === 0 ? image.subarray(start, end) : expect.fail('interrupted');
    const first = await openStateIn('disk', place);
    await first.kept?.replace(image, Uint8Array.of(1));
    const row = first.get('SELECT length(data) AS bytes FROM item');
    const failure = await first.kept
      ?.replace({ length: image.length, subarray }, Uint8Array.of(2))
      .catch(thrownText);
    first.close();
    const second = await openStateIn('disk', place);
    second.close();
    expect([row, failure, second.kept?.head]).to.deep.equal([{ bytes: 2e7 }, 'interrupted', null]);
  });
});
