/** `startCluster`: a cluster in this process whose replicas come, go and lose what they had. */

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import {
  type Client,
  type Cluster,
  connect,
  HearsayError,
  kv,
  startCluster,
} from '../../../src/index.js';
import { hearsay, until } from './hearsay-process.js';

describe('startCluster', () => {
  let cluster: Cluster;
  let client: Client;

  async function start(options: Partial<Parameters<typeof startCluster>[0]> = {}): Promise<void> {
    cluster = await startCluster({ service: kv, ...options });
    client = await connect(cluster.frontends, { timeoutMs: 60_000 });
  }

  async function stop(): Promise<void> {
    await client.close();
    await cluster.close();
  }

  const memberNames = async (): Promise<string[]> =>
    (await client.status()).members.map(({ name }) => name).sort();

  const membersAre = (...names: string[]): Promise<true> =>
    until(`the members to be ${names.join(' ')}`, async () => {
      const found = await memberNames();
      return found.join(' ') === names.join(' ') ? true : null;
    });

  it('listens from HEARSAY_FIRST_PORT, where a command without --frontend finds it', async () => {
    await start({ replicas: 1 });
    try {
      expect(cluster.frontends).to.deep.equal([`ws://127.0.0.1:${process.env.HEARSAY_FIRST_PORT}`]);
      await client.update('set', { key: 'a', value: 1 });
      expect(await hearsay('query', 'get', 'key=a')).to.include({ status: 0, stdout: '1\n' });
    } finally {
      await stop();
    }
  });

  it('keeps the ports of killed processes from other clusters and from a new replica', async () => {
    await start();
    let other: Cluster | undefined;
    try {
      for (const name of ['rm-2', 'fe-1']) await cluster.kill(name);
      other = await startCluster({ service: kv, replicas: 1 });
      await cluster.addReplica();
      for (const name of ['rm-2', 'fe-1']) await cluster.start(name);
      await membersAre('rm-1', 'rm-2', 'rm-3', 'rm-4');
    } finally {
      await other?.close();
      await stop();
    }
  });

  it('starts beside others that go for the same ports', async () => {
    const starts = Array.from({ length: 4 }, () => startCluster({ service: kv, replicas: 2 }));
    const all = await Promise.allSettled(starts);
    for (const each of all) if (each.status === 'fulfilled') await each.value.close();
    expect(all.map(({ status }) => status)).to.deep.equal(Array(4).fill('fulfilled'));
  });

  it('grows by a replica and shrinks by another one, with all that was written', async () => {
    await start({ replicas: 2 });
    await client.update('set', { key: 'a', value: 1 });
    expect(await cluster.addReplica()).to.equal('rm-3');
    await membersAre('rm-1', 'rm-2', 'rm-3');
    await cluster.retire('rm-1');
    await membersAre('rm-2', 'rm-3');
    expect(cluster.parts).to.deep.equal(['rm-2', 'rm-3', 'fe-1']);
    await client.update('put', { key: 'b', value: 2 });
    expect((await client.query('get', { key: 'a' }, { consistency: 'fresh' })).value).to.equal(1);
    await stop();
  });

  it('gives a replica that had kept nothing its place again, with what the others have', async () => {
    await start();
    await client.update('set', { key: 'a', value: 1 });
    const before = (await client.status()).members.find(({ name }) => name === 'rm-2')?.id;
    await cluster.kill('rm-2');
    await cluster.start('rm-2');
    await until('rm-2 to be another member', async () => {
      const now = (await client.status()).members.find(({ name }) => name === 'rm-2');
      return now?.counted === true && now.id !== before ? true : null;
    });
    await membersAre('rm-1', 'rm-2', 'rm-3');
    await stop();
  });

  it('does not pretend to have what nobody has any more', async () => {
    await start({ replicas: 1 });
    await cluster.kill('rm-1');
    const error: unknown = await cluster.start('rm-1').catch((reason: unknown) => reason);
    expect(error).to.be.instanceOf(HearsayError).with.property('code', 'INVALID');
    expect(error)
      .to.have.property('message')
      .that.contains('rm-1 lost its data, and no running replica has a copy');
    await stop();
  });

  describe('with data that are kept', () => {
    let dataDir: string;

    beforeEach(() => {
      dataDir = mkdtempSync(join(tmpdir(), 'hearsay-in-process-'));
    });

    afterEach(() => {
      rmSync(dataDir, { recursive: true, force: true });
    });

    it('goes on where it was, and takes out what is too much', async () => {
      await start({ dataDir });
      await client.update('set', { key: 'a', value: 1 });
      await stop();
      await start({ dataDir, replicas: 2 });
      expect(cluster.parts).to.deep.equal(['rm-1', 'rm-2', 'fe-1']);
      await membersAre('rm-1', 'rm-2');
      expect((await client.query('get', { key: 'a' })).value).to.equal(1);
      await stop();
      const folders = readdirSync(dataDir).filter((name) => name.startsWith('rm-3'));
      expect(folders.join()).to.match(/^rm-3\.retired-/);
    });

    it('keeps another cluster out of its folder', async () => {
      await start({ dataDir, replicas: 1 });
      const error: unknown = await startCluster({ service: kv, dataDir }).catch(
        (reason: unknown) => reason,
      );
      expect(error).to.be.instanceOf(Error).with.property('message').that.contains('in use');
      await stop();
    });
  });
});
