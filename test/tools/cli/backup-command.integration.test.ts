import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { BackupClient } from '../../../src/client/api.js';
import { EMPTY_SNAPSHOT } from '../../../src/replica/state.js';
import { encodeSnapshot, NO_DATABASE } from '../../../src/server/replica/disk/snapshot.js';
import { outputOf, runLine } from './command-line.js';
import { fakeClient, FakeSurroundings } from './fake-surroundings.js';

describe('hearsay backup', () => {
  let folder: string;
  let file: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-backup-command-'));
    file = join(folder, 'kv.hearsay');
  });

  after(() => rmSync(folder, { recursive: true, force: true }));

  /** Backs up a replica with this database, and returns stderr. */
  async function backUp(database: Uint8Array, awaited: string[] = []): Promise<string> {
    const bytes = encodeSnapshot(EMPTY_SNAPSHOT, database);
    const hash = createHash('sha256').update(bytes).digest('hex');
    const surroundings = new FakeSurroundings();
    surroundings.client = fakeClient({
      query: async () => ({ timestamp: {}, guarantee: 'fresh' }),
      status: async () => ({ members: [{ name: 'rm-1', valueTS: {}, awaited }] }),
      snapshotPart: async () => ({ hash, digest: hash, size: bytes.length, offset: 0, bytes }),
    } as unknown as BackupClient);
    await runLine(['backup', file, '--frontend', 'ws://127.0.0.1:7100'], surroundings);
    return surroundings.stderr.text;
  }

  it('keeps the earlier backup if SQLite cannot read the new state', async () => {
    expect(await backUp(NO_DATABASE)).to.equal('');
    const earlier = readFileSync(file);
    expect(await backUp(new Uint8Array(4096).fill(7))).to.include('cannot be read');
    expect(readFileSync(file).equals(earlier), 'the file is unchanged').to.equal(true);
  });

  it('warns of an absent replica, and so does verify', async () => {
    expect(await backUp(NO_DATABASE, ['rm-3'])).to.match(/^warning: .*lacks.*rm-3/);
    expect(await outputOf(['verify', file])).to.match(/lacks.*rm-3/);
  });
});
