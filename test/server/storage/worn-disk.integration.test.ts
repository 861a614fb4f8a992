/** A bad sector or a flipped bit in each kind of a replica's files costs only what it hits, and never passes unnoticed. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import * as z from 'zod';
import { until } from '../../../lab/processes/until.js';
import { FatalError } from '../../../src/base/errors.js';
import { DiskFiles } from '../../../src/engine/sqlite/pages/disk-files.js';
import { PAGE_BYTES } from '../../../src/engine/sqlite/pages/page-file.js';
import { KeptFile } from '../../../src/platform/files/kept-file.js';
import { readKeptUpdates, writeKeptUpdates } from '../../../src/server/storage/kept-updates.js';
import {
  type DataDirectory,
  openDataDirectory,
} from '../../../src/server/storage/replica-directory.js';
import { aBody } from '../../log/support.js';
import { bytesOf, groupsOf, snapshotsOf } from '../../platform/contract/journal-contract.js';
import { badSector, SECTOR_BYTES } from '../../platform/files/bad-sector.js';

const IDENTITY = { nonce: 'x7k2m9qp', initialHash: 'a1b2', clusterId: 'c1', generation: 0 };
const GROUPS = Array.from({ length: 20 }, (_, index) => `group ${index + 1}`.padEnd(3000, '.'));

const damageOf = (error: unknown) => (error instanceof FatalError ? error.damage : error);

/** Yields each text that differs from `bytes` in one bit. */
function* flipsOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at++) {
    const flipped = Buffer.from(bytes);
    flipped.writeUInt8(bytes.readUInt8(at) ^ (1 << (at % 7)), at);
    yield flipped;
  }
}

describe('the files of a replica on a worn disk', () => {
  let path: string;
  let directory: DataDirectory;

  async function reopen(): Promise<void> {
    await directory.close();
    directory = await openDataDirectory({ path, service: 'kv', name: 'rm-1' });
  }

  function levelFile(pattern: RegExp): string {
    const folder = join(path, 'journal', 'groups');
    return join(folder, readdirSync(folder).find((name) => pattern.test(name)) ?? '');
  }

  beforeEach(async () => {
    path = mkdtempSync(join(tmpdir(), 'hearsay-worn-'));
    directory = await openDataDirectory({ path, service: 'kv', name: 'rm-1' });
    const metadata = new Map([['boot', bytesOf('1')]]);
    await directory.create({ identity: IDENTITY, snapshot: bytesOf('initial'), metadata });
    for (const text of GROUPS) await directory.journal.append(bytesOf(text));
  });

  afterEach(async () => {
    await directory.close();
    rmSync(path, { recursive: true });
  });

  for (const kind of ['log', 'ldb']) {
    it(`lose only the groups in a bad sector of a .${kind} file`, async () => {
      if (kind === 'ldb') await reopen();
      using _ = await badSector(levelFile(new RegExp(`\\.${kind}$`)), 5 * SECTOR_BYTES);
      await reopen();
      const { damage } = directory.journal;
      expect(damage?.reason).to.include('cannot read a sector');
      expect(await groupsOf(directory.journal)).to.deep.equal(GROUPS.slice(0, 6));
      expect(damage?.readable.map(({ number }) => number)).to.deep.equal([
        10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20,
      ]);
    });
  }

  for (const [name, fileOf] of [
    ['the manifest', () => levelFile(/^MANIFEST/)],
    ['CURRENT', () => levelFile(/^CURRENT/)],
    ['the tail mark', () => join(path, 'journal', 'tail')],
    ['hearsay.json', () => join(path, 'hearsay.json')],
    ['the copy of hearsay.json', () => join(path, 'journal', 'identity.json')],
  ] as const) {
    it(`lose nothing to a bad sector in ${name}`, async () => {
      using _ = await badSector(fileOf(), 0);
      await reopen();
      expect(directory.journal.damage?.groupsLost).to.not.equal(true);
      await directory.journal.append(bytesOf('next'));
      await reopen();
      expect([directory.identity, directory.journal.damage]).to.deep.equal([IDENTITY, null]);
      expect(await groupsOf(directory.journal)).to.deep.equal([...GROUPS, 'next']);
    });
  }

  it('fall back on the older snapshot', async () => {
    await directory.journal.saveSnapshot({ throughGroup: 20, bytes: bytesOf(GROUPS.join()) });
    using _ = await badSector(
      join(path, 'journal/snapshots/0000000000000020.snapshot'),
      SECTOR_BYTES,
    );
    expect((await snapshotsOf(directory.journal)).map((each) => each.throughGroup)).to.deep.equal([
      0,
    ]);
  });

  it('report unreadable metadata as damage', async () => {
    using _ = await badSector(join(path, 'journal/metadata/boot'), 0);
    expect(await directory.journal.readMeta('boot').catch(damageOf)).to.include({ key: 'boot' });
  });

  it('lose one segment of the backlog or history', async () => {
    const { backlog } = directory;
    const content = bytesOf(GROUPS.join());
    for (const number of [1, 2]) await backlog.write(number, bytesOf('head'), content);
    for (const at of [0, SECTOR_BYTES]) {
      using _ = await badSector(join(path, 'backlog/1.segment'), at);
      expect((await backlog.list()).map(({ head }) => head !== null)).to.deep.equal([at > 0, true]);
      expect(await backlog.read(1)).to.equal(null);
      expect(await backlog.read(2)).to.have.length(content.length);
    }
  });

  it('report an unreadable page as damage, and read the other pages', async () => {
    const files = new DiskFiles({ folder: path, member: 'rm-1' });
    const bytes = new Uint8Array(2 * PAGE_BYTES).fill(7);
    await files.save({ head: bytesOf(''), pageCount: 2, numbers: [0, 1], bytes }, 0);
    using _ = await badSector(join(path, 'pages'), PAGE_BYTES);
    expect(files.read(0, 1)).to.have.length(PAGE_BYTES);
    const read = async () => files.read(1, 1);
    expect(await read().catch(damageOf)).to.include({ what: 'page 1 is damaged' });
    files.close();
  });

  it('never return a changed unsettled update, and read those of release 0.4.0', async () => {
    const [file, updates] = [join(path, 'unsettled.json'), [aBody(0, 1)]];
    await writeKeptUpdates(file, updates);
    const written = readFileSync(file, 'utf8');
    for (const flipped of flipsOf(Buffer.from(written))) {
      writeFileSync(file, flipped);
      expect(await readKeptUpdates(file).catch(() => updates)).to.deep.equal(updates);
    }
    writeFileSync(file, written.replace('checksum', 'checksul'));
    expect(await readKeptUpdates(file).catch(String)).to.include(
      'number 1 does not match its checksum',
    );
    for (const edited of [updates, updates.map((each) => ({ ...each, isChecked: true }))]) {
      writeFileSync(file, JSON.stringify(edited));
      expect(await readKeptUpdates(file)).to.deep.equal(edited);
    }
  });

  it('never return changed public keys, and read those of release 0.4.0', async () => {
    const [file, value] = [join(path, 'keys.json'), { key: 'abcdef' }];
    const read = () => new KeptFile(file).read(z.object({ key: z.string() }));
    new KeptFile(file).write(value, (words) => expect.fail(words));
    await until('the file', async () => read() !== null);
    for (const flipped of flipsOf(readFileSync(file).subarray(0, -1))) {
      writeFileSync(file, flipped);
      expect(read(), flipped.toString()).to.equal(null);
    }
    writeFileSync(file, JSON.stringify(value));
    expect(read()).to.deep.equal(value);
  });

  it('are not disturbed by the files of other programs', async () => {
    await directory.backlog.write(1, bytesOf('head'), bytesOf('content'));
    const folders = readdirSync(path, { recursive: true, withFileTypes: true }).filter((each) =>
      each.isDirectory(),
    );
    for (const folder of [path, ...folders.map(({ parentPath, name }) => join(parentPath, name))])
      for (const name of [
        '.DS_Store',
        '._000005.ldb',
        '000005 (copy).ldb',
        'scan.log',
        '000099.ldb',
        '._1.segment',
      ])
        writeFileSync(join(folder, name), 'foreign');
    await reopen();
    expect(directory.journal.damage).to.equal(null);
    expect(await groupsOf(directory.journal)).to.deep.equal(GROUPS);
    expect(await directory.backlog.list()).to.have.length(1);
  });
});
