/** No backup replaces a better one, and no copy of the data is stale or open to other accounts unasked. */

import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type Cluster, type ClusterOptions, connect, startCluster } from '../../../src/index.js';
import { kv } from '../../../src/services/kv/kv.js';
import { ArchiveWriter } from '../../../src/tools/archive/archive-folder.js';
import { shelf } from '../../server/history/service.js';
import { PROGRAM } from './hearsay-process.js';
import { runCommand } from './run-command.js';

describe('copies of a cluster', () => {
  let folder: string;
  let night: string;
  let cluster: Cluster | undefined;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-earlier-backup-'));
    night = at('night.hearsay');
  });

  afterEach(async () => {
    await stop();
    rmSync(folder, { recursive: true });
  });

  const at = (...names: string[]): string => join(folder, ...names);
  const frontend = (): string => cluster?.frontends[0] ?? '';
  const run = (...words: string[]) => runCommand(...words, '--frontend', frontend());

  async function stop(): Promise<void> {
    await cluster?.close();
    cluster = undefined;
  }

  async function start(data: string, options: Partial<ClusterOptions> = {}): Promise<Cluster> {
    await stop();
    return (cluster = await startCluster({
      service: kv,
      dataDir: at(data),
      replicas: 1,
      ...options,
    }));
  }

  async function sell(): Promise<void> {
    const client = await connect(frontend());
    await client.update('add', { key: 'sales', amount: 1 });
    await client.close();
  }

  async function backUp(...flags: string[]): Promise<void> {
    const { status, stderr } = await run('backup', night, ...flags);
    expect(status, stderr).to.equal(0);
  }

  async function expectKept(cause: RegExp, ...flags: string[]): Promise<void> {
    const before = readFileSync(night);
    const { status, stderr } = await run('backup', night, ...flags);
    expect(stderr).to.match(cause);
    expect(status).not.to.equal(0);
    expect(readFileSync(night).equals(before), 'the file is unchanged').to.equal(true);
  }

  it('replace an earlier backup of their cluster, also after a restart', async () => {
    await start('data');
    await backUp();
    await sell();
    await backUp();
    await start('data');
    const before = readFileSync(night);
    await backUp();
    expect(readFileSync(night).equals(before)).to.equal(false);
  });

  it('replace no backup of another cluster or service, and no damaged one, without --overwrite', async () => {
    await start('first');
    await backUp();
    await start('second');
    await expectKept(/is a backup of the cluster .*--overwrite/);
    await start('third', { service: shelf });
    await expectKept(/is a backup of the service kv, not of shelf/);
    await backUp('--overwrite');
    truncateSync(night, statSync(night).size - 1);
    await expectKept(/cannot be read .*is cut off.*--overwrite/);
  });

  it('replace no backup with updates that the cluster has lost with a disk image', async () => {
    await start('data');
    await stop();
    cpSync(at('data'), at('image'), { recursive: true });
    await start('data');
    await sell();
    await backUp();
    await start('image');
    await sell();
    await expectKept(/has updates that rm-1 lacks/);
  });

  it('are stale only with --allow-stale, which replaces no better backup', async () => {
    const running = await start('data', { replicas: 3 });
    await running.kill('rm-3');
    await sell();
    await backUp();
    await Promise.all([running.kill('rm-1'), running.kill('rm-2')]);
    // A replica that has restarted alone never counts as ready.
    running.start('rm-3').catch(() => {});
    const stale = await run('backup', at('stale.hearsay'), '--allow-stale');
    expect(stale.stderr).to.include('may lack acknowledged updates');
    expect(stale.status).to.equal(0);
    const refusal = /too few replicas answered.*--allow-stale/;
    const [exported, printed, allowed] = await Promise.all([
      run('export', at('kv.sqlite')),
      run('sql', 'SELECT 1', '--all'),
      run('export', at('stale.sqlite'), '--allow-stale'),
      expectKept(refusal),
      expectKept(/has updates that rm-3 lacks/, '--allow-stale'),
    ]);
    for (const { status, stdout, stderr } of [exported, printed]) {
      expect([status, stdout]).to.deep.equal([3, '']);
      expect(stderr).to.match(refusal);
    }
    expect([existsSync(at('kv.sqlite')), allowed.status]).to.deep.equal([false, 0]);
  });

  describe('with the usual umask', () => {
    let umask: number;

    beforeEach(() => {
      umask = process.umask(0o022);
    });

    afterEach(() => process.umask(umask));

    /** The files below `path` that an account other than the owner can read. */
    function openFiles(path: string): string[] {
      const stats = statSync(path);
      if (!stats.isDirectory()) return stats.mode & 0o044 ? [path] : [];
      if ((stats.mode & 0o011) === 0) return [];
      return readdirSync(path).flatMap((name) => openFiles(join(path, name)));
    }

    it('admit only their owner, also in folders that admit everybody', async () => {
      chmodSync(folder, 0o755);
      for (const name of ['data', 'tables', 'archive']) mkdirSync(at(name));
      await start('data');
      await sell();
      await backUp();
      expect((await run('export', at('kv.sqlite'))).status).to.equal(0);
      expect((await run('export', at('tables'), '--format', 'csv')).status).to.equal(0);
      expect((await runCommand('restore', night, '--data', at('restored'))).status).to.equal(0);
      await (await ArchiveWriter.open(at('archive'))).close();
      await stop();
      const open = openFiles(folder).filter((path) => !/\block\b/.test(path.slice(folder.length)));
      expect(open).to.deep.equal([]);
      expect(statSync(at('data')).mode & 0o777, "the user's own folder").to.equal(0o755);
    });

    it('close what was open to everybody, and keep the access of a chosen group', async () => {
      await start('data');
      await backUp();
      await stop();
      const folders = [at('data', 'rm-1'), at('data', 'rm-1.retired-2026-11-21T11-50-07')];
      mkdirSync(folders[1] ?? '');
      for (const each of folders) chmodSync(each, 0o755);
      chmodSync(night, 0o644);
      await start('data');
      await backUp();
      const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);
      expect([...folders, night].map(modeOf)).to.deep.equal(['700', '700', '600']);
      chmodSync(night, 0o640);
      await backUp();
      expect(modeOf(night)).to.equal('640');
    });

    it('close a file that the shell has opened', async () => {
      await start('data');
      await backUp();
      await stop();
      const line = `"$0" "$1" export - --backup "$2" > "$3" 2> /dev/null`;
      execFileSync('sh', ['-c', line, process.execPath, PROGRAM, night, at('kv.sqlite')]);
      expect(openFiles(at('kv.sqlite'))).to.deep.equal([]);
    });
  });
});
