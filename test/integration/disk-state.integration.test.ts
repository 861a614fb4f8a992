/** `--state disk` with real processes. A single replica has no peer that could hide a loss. */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { Client } from '../../src/client/api.js';
import { PROGRAM } from '../../src/tools/cli/package.js';

const ON_DISK = ['--state', 'disk'];
/** Short enough that several updates arrive while the joiner receives the state. */
const LOAD_PAUSE_MS = 30;
/** 6 MB, so a transfer has a dozen parts. */
const FIRST_WRITES = 100;
const valueOf = (n: number): string => `${n}`.padEnd(60_000, '.');

describe('a replica with --state disk', () => {
  let cluster: ProcessCluster;
  let client: Client;
  let folder: string;
  let acknowledged = 0;

  async function start(name: string, ...words: string[]): Promise<void> {
    cluster.part(name).start(...words);
    await cluster.ready(name);
  }

  async function write(): Promise<void> {
    await Promise.all([
      client.update('set', { key: `k${acknowledged}`, value: valueOf(acknowledged) }),
      client.update('add', { key: 'writes', amount: 1 }),
    ]);
    acknowledged++;
  }

  /** Writes until rm-1 dies, restarts it, and returns what it printed. */
  async function writeThroughCrash(): Promise<string> {
    const load = { isOn: true };
    const writing = (async () => {
      while (load.isOn) await write();
    })();
    const { stderr } = await cluster.part('rm-1').ended();
    load.isOn = false;
    await start('rm-1', ...ON_DISK);
    await writing;
    return stderr;
  }

  async function expectAllWrites(step = 1): Promise<void> {
    expect((await client.query('count', { key: 'writes' })).value).to.equal(acknowledged);
    for (let n = acknowledged - 1; n >= 0; n -= step) {
      const { value } = await client.query('get', { key: `k${n}` });
      expect(value === valueOf(n), `k${n}`).to.equal(true);
    }
  }

  before(async () => {
    cluster = await ProcessCluster.open({ replicas: 2, frontends: 1, meet: 'join', founders: 1 });
    folder = join(cluster.dataDir, 'rm-1', 'state');
    await Promise.all([
      start('rm-1', '--cluster-id', 'ondisk0123456789', ...ON_DISK),
      start('fe-1'),
    ]);
    client = await cluster.client([], { timeoutMs: 60_000 });
    while (acknowledged < FIRST_WRITES) await write();
  });

  after(() => cluster.close());

  it('moves to memory and back at restarts', async () => {
    for (const state of ['memory', 'memory', 'disk']) {
      await write();
      await cluster.kill('rm-1');
      await start('rm-1', '--state', state);
      expect(existsSync(folder)).to.equal(state === 'disk');
      await expectAllWrites(10);
    }
  });

  it('gives its state to a replica that joins under load', async () => {
    const joiner = { isReady: false };
    const joining = start('rm-2', ...ON_DISK).finally(() => (joiner.isReady = true));
    for (let n = 0; !joiner.isReady; n++) {
      await client.update('add', { key: `c${n}`, amount: 1 });
      await sleep(LOAD_PAUSE_MS);
    }
    await joining;
    await cluster.agreed('rm-1', 'rm-2');
  });

  it('gives a backup that restores through a pipe', async () => {
    const [file, data] = [join(cluster.dataDir, 'backup'), join(cluster.dataDir, 'restored')];
    execFileSync(process.execPath, [PROGRAM, 'backup', file, '--frontend', cluster.urls.join()]);
    await cluster.kill('rm-1', 'rm-2', 'fe-1');
    const restore = spawnSync(process.execPath, [PROGRAM, 'restore', '-', '--data', data], {
      input: readFileSync(file),
    });
    expect(restore.status, String(restore.stderr)).to.equal(0);
    cluster.stranger('rm-1', { name: 'rm-1', data });
    await start('rm-1', '--cluster-id', 'ondisk9876543210', ...ON_DISK);
    await start('fe-1');
    folder = join(data, 'rm-1', 'state');
    client = await cluster.client([], { timeoutMs: 60_000 });
    await expectAllWrites(10);
  });

  // These tests make the state large, so they come last.
  it('loses and repeats nothing after kill -9 during a checkpoint', async () => {
    const watcher = watch(folder, (_, name) => {
      if (name !== 'checkpoint') return;
      watcher.close();
      cluster.part('rm-1').killNow();
    });
    await writeThroughCrash();
    await expectAllWrites();
  });

  it('stops with a remedy when a checkpoint does not fit, and loses nothing', async () => {
    const limit = statSync(join(folder, 'pages')).size + 1_000_000;
    execFileSync('prlimit', [`--pid=${cluster.part('rm-1').pid}`, `--fsize=${limit}`]);
    expect(await writeThroughCrash()).to.match(/cannot write a checkpoint.*free space/);
    await expectAllWrites();
  });
});
