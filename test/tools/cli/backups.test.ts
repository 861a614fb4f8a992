import { createHash } from 'node:crypto';
import { expect } from 'chai';
import { MemorySpool } from '../../../src/base/byte-source.js';
import { HearsayError } from '../../../src/base/errors.js';
import type { BackupClient } from '../../../src/client/api.js';
import { takeBackup } from '../../../src/tools/cli/backups.js';
import { EMPTY_SNAPSHOT } from '../../../src/replica/state.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import {
  decodeSnapshot,
  encodeSnapshot,
  NO_DATABASE,
} from '../../../src/server/replica/disk/snapshot.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { ORIGINS } from '../../log/support.js';

const [ORIGIN] = ORIGINS as [(typeof ORIGINS)[0]];

/**
 * Takes a backup of a cluster that has acknowledged update 5 at time 5, and one more update before each retry.
 * `offered` has the last update of each snapshot that the replica sends, or null for a timeout.
 */
async function backUp(
  ...offered: (number | null | 'leaves the branch')[]
): Promise<{ updates: number; atMs: number }> {
  let acknowledged = 5;
  const client = {
    cluster: { service: 'kv', schemaHash: '', clusterId: 'one' },
    query: async () => ({ timestamp: { [ORIGIN]: acknowledged }, guarantee: 'fresh' }),
    status: async () => ({
      members: [{ name: 'rm-1', valueTS: { [ORIGIN]: acknowledged } }],
      ...(offered[0] === 'leaves the branch' && { branch: { name: 'br-1' } }),
    }),
    async snapshotPart() {
      acknowledged++;
      const last = offered.shift();
      if (last === 'leaves the branch')
        throw new HearsayError('INVALID', 'there is no replica br-1');
      if (last === null) throw new HearsayError('TIMEOUT', 'the snapshot takes long');
      const valueTimestamp = VectorTimestamp.of([
        [ORIGIN, last ?? expect.fail('too many attempts')],
      ]);
      const bytes = encodeSnapshot({ ...EMPTY_SNAPSHOT, valueTimestamp }, NO_DATABASE);
      const hash = createHash('sha256').update(bytes).digest('hex');
      return { hash, digest: hash, size: bytes.length, offset: 0, bytes };
    },
  };
  const { header, snapshot } = await takeBackup(
    client as unknown as BackupClient,
    Object.assign(new RealScheduler(0), { wallMs: () => acknowledged }),
    { newSpool: () => new MemorySpool(), progressOf: () => () => {}, warn: () => {} },
  );
  const updates = decodeSnapshot(snapshot).state.valueTimestamp.get(ORIGIN);
  return { updates, atMs: Date.parse(header.takenAt) };
}

describe('the snapshot in a backup', () => {
  it('is not one that an abandoned backup left at the replica', async () => {
    expect(await backUp(3, 6)).to.deep.equal({ updates: 6, atMs: 6 });
  });

  it("comes from a member if the client has moved away from a branch's front end", async () => {
    expect(await backUp('leaves the branch', 6)).to.deep.equal({ updates: 6, atMs: 6 });
  });

  it('may come from an attempt that timed out, and then has the time of that attempt', async () => {
    expect(await backUp(null, 5)).to.deep.equal({ updates: 5, atMs: 5 });
  });
});
