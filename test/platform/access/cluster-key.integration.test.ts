/** Real processes with a cluster key, and one without. */

import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ProcessCluster } from '../../../lab/processes/cluster.js';
import { runLine } from '../../tools/cli/command-line.js';
import { hearsay, HearsayProcess } from '../../tools/cli/hearsay-process.js';

describe('a cluster with a key', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-cluster-key-'));
  const atReplicas = join(folder, 'replicas.key');
  const atFrontends = join(folder, 'frontends.key');
  const make = (action: 'make' | 'add') => runLine(['key', action, atReplicas]);
  let cluster: ProcessCluster;

  before(async () => {
    await make('make');
    copyFileSync(atReplicas, atFrontends);
    cluster = await ProcessCluster.start({
      ...{ replicas: 2, frontends: 1, meet: 'join' },
      replicaWords: ['--cluster-key', atReplicas],
      frontendWords: ['--cluster-key', atFrontends],
    });
  });

  after(async () => {
    await HearsayProcess.endAll();
    await cluster.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('serves, and goes on while the key is changed', async () => {
    const client = await cluster.client();
    await client.update('set', { key: 'a', value: 1 }, { minCopies: 2 });
    await make('add');
    const [young = ''] = readFileSync(atReplicas, 'utf8').trim().split('\n').slice(-1);
    writeFileSync(atFrontends, young);
    await cluster.kill('fe-1');
    await cluster.start('fe-1');
    expect((await client.query('get', { key: 'a' })).value).to.equal(1);
  });

  it('turns a front end away that has no key, which says why', async () => {
    const stranger = new HearsayProcess(
      ...['frontend', '--name', 'fe-2', '--listen', '127.0.0.1:0', '--service', 'kv'],
      ...['--join', cluster.addressOf('rm-1')],
    );
    const [words] = await stranger.untilSaid(/rejected the connection: UNAUTHORIZED.*/);
    expect(words).to.match(/rm-1 asks for a cluster key, but received none: .*--cluster-key FILE/);
  });

  it('takes the file from the environment, and names one that is not there', async () => {
    process.env.HEARSAY_CLUSTER_KEY = join(folder, 'none.key');
    try {
      const words = ['--name', 'fe-2', '--listen', '127.0.0.1:0', '--service', 'kv'];
      const { status, stderr } = await hearsay('frontend', ...words, '--join', '127.0.0.1:1');
      expect(stderr).to.match(/none\.key cannot be read .*"hearsay key make FILE" makes one/);
      expect(status).to.equal(2);
    } finally {
      delete process.env.HEARSAY_CLUSTER_KEY;
    }
  });
});
