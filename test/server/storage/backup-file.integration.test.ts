import {
  chmodSync,
  readFileSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { wholeOf } from '../../../src/base/byte-source.js';
import { HearsayError } from '../../../src/base/errors.js';
import {
  type BackupHeader,
  readBackup,
  writeBackup,
} from '../../../src/server/storage/backup-file.js';

const SNAPSHOT = new Uint8Array(3000).fill(7);

const HEADER: BackupHeader = {
  ...{ service: 'kv', schemaHash: 'a1', clusterId: 'c1', replica: 'rm-2' },
  ...{ takenAt: '2026-11-21T10:00:00.000Z', guarantee: 'fresh', bytes: SNAPSHOT.length },
};

describe('a backup file', () => {
  let folder: string;
  let file: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-backup-file-'));
    file = join(folder, 'kv.hearsay');
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  async function refusal(of: Promise<unknown>): Promise<string> {
    const error: unknown = await of.then(
      () => null,
      (reason: unknown) => reason,
    );
    expect(error).to.be.instanceOf(HearsayError);
    expect(error).to.have.property('code', 'INVALID');
    return (error as HearsayError).message;
  }

  it('is read as it was written, and replaces an earlier one', async () => {
    await writeBackup(file, { ...HEADER, replica: 'rm-1' }, SNAPSHOT);
    const hash = await writeBackup(file, HEADER, SNAPSHOT);
    const { header, snapshot, hash: found } = await readBackup(file);
    expect({ header, found }).to.deep.equal({ header: HEADER, found: hash });
    expect(Buffer.compare(wholeOf(snapshot), SNAPSHOT)).to.equal(0);
    expect(readdirSync(folder)).to.deep.equal(['kv.hearsay']);
  });

  it('is refused with the reason wherever it is damaged or cut off', async () => {
    await writeBackup(file, HEADER, SNAPSHOT);
    const whole = readFileSync(file);
    const copy = join(folder, 'copy');
    const lineEnd = whole.indexOf('\n') + 1;
    for (const at of [0, 20, lineEnd, lineEnd + 60, whole.length - 1]) {
      const flipped = Uint8Array.from(whole);
      flipped[at] = (flipped[at] ?? 0) ^ 1;
      writeFileSync(copy, flipped);
      expect(await refusal(readBackup(copy)), `byte ${at}`).to.match(
        /is damaged|not a hearsay backup|upgrade hearsay/,
      );
    }
    for (const length of [lineEnd, lineEnd + 60, whole.length - 1]) {
      writeFileSync(copy, whole.subarray(0, length));
      expect(await refusal(readBackup(copy)), `${length} bytes`).to.contain('is cut off');
    }
    writeFileSync(copy, '');
    expect(await refusal(readBackup(copy))).to.contain('is not a hearsay backup');
    expect(await refusal(readBackup(folder))).to.contain('is a folder');
    expect(await refusal(readBackup(join(folder, 'none')))).to.contain('there is no file');
  });

  it('takes the place of nothing else', async () => {
    writeFileSync(file, 'notes of mine');
    expect(await refusal(writeBackup(file, HEADER, SNAPSHOT))).to.contain('was not overwritten');
    expect(await refusal(writeBackup(folder, HEADER, SNAPSHOT))).to.contain('was not overwritten');
    expect(readFileSync(file, 'utf8')).to.equal('notes of mine');
  });

  it('keeps the mode of an earlier backup, but gives everybody and another group no permissions', async () => {
    const handle = await open(file, 'w');
    await handle.close();
    const handles = Object.getPrototypeOf(handle) as { chown: (uid: number) => Promise<void> };
    const { chown } = handles;
    try {
      for (const [mayKeepGroup, earlier, expected] of [
        [true, '640', '640'],
        [true, '664', '600'],
        [false, '640', '600'],
        [false, '660', '600'],
      ] as const) {
        // Imitates a writer that does not own the file, because the system refuses nothing to root.
        handles.chown = (uid) =>
          uid === -1 && mayKeepGroup ? Promise.resolve() : Promise.reject(new Error('EPERM'));
        chmodSync(file, earlier);
        await writeBackup(file, HEADER, SNAPSHOT);
        expect((statSync(file).mode & 0o777).toString(8)).to.equal(expected);
      }
    } finally {
      handles.chown = chown;
    }
  });
});
