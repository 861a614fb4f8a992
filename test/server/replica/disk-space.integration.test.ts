import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ProcessCluster } from '../../../lab/processes/cluster.js';
import { deleteNineTenths } from '../../../lab/processes/deletion.js';
import { HearsayError } from '../../../src/base/errors.js';
import { runCommand } from '../../tools/cli/run-command.js';

const CLUSTERS = [
  { disks: 'three equal disks are', replicas: 3, state: ['memory'] },
  { disks: 'the disk is', replicas: 1, state: ['disk', '--keep-history', '1h'] },
];

/** Runs the words that follow with a small file system of their own. Needs the right to mount (root, Linux). */
const onSmallDisk = (folder: string): string[] => [
  ...['unshare', '--mount', 'sh', '-c'],
  ...['mount -t tmpfs -o size=48m none "$0" && exec "$@"', folder],
];

async function hearsay(cluster: ProcessCluster, ...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(...words, '--frontend', cluster.urls.join());
  expect(status, stderr).to.equal(0);
  return stdout;
}

describe('the disk space of replicas', () => {
  let cluster: ProcessCluster | undefined;
  afterEach(() => cluster?.close());

  it('shrinks below twice the live data after nine tenths are deleted', async () => {
    cluster = await ProcessCluster.start({
      replicas: 1,
      frontends: 1,
      isServe: true,
      replicaWords: ['--state', 'disk'],
    });
    // The live data must exceed the 4 MiB of free pages that a state may keep.
    const deletion = { bytes: 60e6, valueBytes: 20_000, patienceMs: 60_000 };
    const { liveBytes, fullBytes, finalBytes } = await deleteNineTenths(cluster, deletion);
    expect(fullBytes).to.be.above(deletion.bytes);
    expect(finalBytes).to.be.below(2 * liveBytes);
  });

  for (const { disks, replicas, state } of CLUSTERS) {
    it(`refuses growth before ${disks} full, and recovers by deletes (${state.join(' ')})`, async function () {
      if (spawnSync('env', [...onSmallDisk(tmpdir()), 'true']).status !== 0) this.skip();
      const small = await ProcessCluster.open({
        replicas,
        frontends: replicas,
        isServe: true,
        replicaWords: ['--state', ...state],
      });
      cluster = small;
      const names = small.names('replica');
      for (const name of names) small.part(name).startBy(onSmallDisk(small.dataDir));
      await small.ready(...names);
      const client = await small.client();
      const keys: string[] = [];
      const refused = new Set<string>();
      const isStored = async (word: string): Promise<boolean> => {
        const key = `key-${keys.length}`;
        keys.push(key);
        try {
          await client.update('set', { key, value: word + randomBytes(30_000).toString('base64') });
          return true;
        } catch (error) {
          if (!(error instanceof HearsayError) || error.code !== 'TOO_LARGE') throw error;
          expect(error.message).to.match(/the disk of rm-\d is nearly full/);
          if (error.definite) refused.add(key);
          return false;
        }
      };
      const fill = async (): Promise<void> => {
        while (await isStored('private-note'));
      };
      await Promise.all(Array.from({ length: 8 }, fill));
      expect(keys.length).to.be.above(100);
      for (const name of names) await small.part(name).says(/the disk of rm-\d is nearly full/);
      expect(await hearsay(small, 'status')).to.match(/DISK (LOW|FULL): rm-1 has/);
      expect(await small.part('rm-1').metric('hearsay_disk_low')).to.equal(1);
      expect((await client.query('get', { key: 'key-0' })).value).to.match(/^private-note/);
      const backup = join(small.dataDir, 'backup');
      await hearsay(small, 'backup', backup);
      expect(readFileSync(backup).includes('private-note')).to.equal(true);

      // An overwrite adds no data, but it adds to the history.
      for (let left = state.length > 1 ? 500 : 0; left > 0; left--)
        await client.update('set', { key: 'key-0', value: randomBytes(30_000).toString('base64') });

      // The delete of a missing key only adds a tombstone, which a full disk refuses.
      for (const key of keys) if (!refused.has(key)) await client.update('delete', { key });
      // The history keeps its share of the disk.
      const tooLow = state.length > 1 ? ['full'] : ['full', 'low'];
      while (
        (await client.status()).members.some(({ disk }) => tooLow.includes(disk?.level ?? 'full'))
      )
        await sleep(100);
      expect(await isStored('later')).to.equal(true);
      await hearsay(small, 'backup', backup);
      expect(readFileSync(backup).includes('private-note')).to.equal(false);
      for (const name of names) expect(small.part(name).pid, name).to.not.equal(null);
    });
  }
});
