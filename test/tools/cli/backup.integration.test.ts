/** Getting data back: a backup of a running cluster, and another one, of another size, that begins with it. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { SessionId } from '../../../src/base/ids.js';
import { type Cluster, connect, startCluster } from '../../../src/index.js';
import { Conversation } from '../../../src/server/shared/ask.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import { kv } from '../../../src/services/kv/kv.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { PROTOCOL_VERSIONS } from '../../../src/wire/codec.js';
import type { ClientUpdate, Message } from '../../../src/wire/messages.js';
import { ROOT } from '../../docs/pages.js';
import { HearsayProcess } from './hearsay-process.js';

const RELEASED = join(ROOT, 'test/compat/releases/12d5f3d1/kv-members.tar.gz');

const PATIENCE_MS = 30_000;

/** Stamps may be ahead of the clock by a minute: what comes after such an update must be later still. */
const AHEAD_MS = 50_000;

describe('backup and restore', () => {
  let folder: string;
  let backup: string;
  const clusters: Cluster[] = [];

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-backup-'));
    backup = join(folder, 'kv.hearsay');
  });

  afterEach(async () => {
    await HearsayProcess.endAll();
    for (const cluster of clusters.splice(0)) await cluster.close();
  });

  after(() => rmSync(folder, { recursive: true, force: true }));

  async function start(data: string, replicas: number): Promise<Cluster> {
    const cluster = await startCluster({ service: kv, dataDir: join(folder, data), replicas });
    clusters.push(cluster);
    return cluster;
  }

  const run = (...words: readonly string[]) => new HearsayProcess(...words).ended;
  const frontendOf = ({ frontends: [first = ''] }: Cluster): string => first;

  /** An update exactly as it is given, which no library would send twice. */
  async function send(cluster: Cluster, update: Partial<ClientUpdate>): Promise<Message> {
    const address = frontendOf(cluster).replace('ws://', '');
    const transport = new WebSocketTransport();
    const conversation = new Conversation(await transport.dial(address), new RealScheduler());
    const hello = {
      kind: 'hello',
      role: 'client',
      protocol: PROTOCOL_VERSIONS,
      service: '',
    } as const;
    conversation.say(hello);
    conversation.say({
      ...{ kind: 'client-update', requestId: 1, session: 'retries-always' as SessionId, n: 1 },
      ...{ answered: 0, attempt: 2, stamp: { physicalMs: Date.now(), logical: 0 } },
      ...{ prev: VectorTimestamp.zero, operation: '', args: {}, user: '', minCopies: 1 },
      ...{ timeoutMs: PATIENCE_MS, ...update },
    });
    for (;;) {
      const answer = await conversation.hear(PATIENCE_MS);
      if (answer.kind === 'hello' || answer.kind === 'frontends') continue;
      conversation.close('done');
      return answer;
    }
  }

  it('brings back all that was acknowledged on a cluster of another size, after every disk was lost', async () => {
    const stamp = { physicalMs: Date.now() + AHEAD_MS, logical: 0 };
    const causal = { n: 1, operation: 'add', args: { key: 'visits', amount: 1 }, stamp };
    const forced = { n: 2, operation: 'take', args: { key: 'seats', amount: 2 }, stamp };
    const old = await start('old', 3);
    const client = await connect<typeof kv>(old.frontends);
    await client.update('set', { key: 'greeting', value: '=1+1' });
    await client.update('stock', { key: 'seats', amount: 5 });
    await send(old, causal);
    const taken = await send(old, forced);
    expect(taken).to.deep.include({ kind: 'updated', result: { taken: 2, left: 3 } });
    await send(old, { n: 3, operation: 'set', args: { key: 'last', value: 'old' }, stamp });
    const made = await run('backup', backup, '--frontend', frontendOf(old));
    expect(made).to.include({ status: 0, stderr: '' });
    expect(made.stdout).to.contain('service  kv');
    await client.close();
    await clusters.pop()?.close();
    rmSync(join(folder, 'old'), { recursive: true });

    const restored = await run('restore', backup, '--data', join(folder, 'new'));
    expect(restored).to.include({ status: 0, stderr: '' });
    const cluster = await start('new', 2);
    const again = await connect<typeof kv>(cluster.frontends);
    const valueOf = async (key: string) => (await again.query('get', { key })).value;
    expect(await valueOf('greeting')).to.equal('=1+1');
    // Both were executed before: they are answered, and change nothing.
    expect(await send(cluster, causal)).to.include({ kind: 'updated' });
    expect(await send(cluster, forced)).to.deep.include({ result: { taken: 2, left: 3 } });
    expect((await again.query('count', { key: 'visits' })).value).to.equal(1);
    expect((await again.query('left', { key: 'seats' })).value).to.equal(3);
    await again.update('set', { key: 'last', value: 'new' });
    expect(await valueOf('last'), 'no clock went back').to.equal('new');
    await again.close();

    await clusters.pop()?.close();
    const refused = await run('restore', backup, '--data', join(folder, 'new'));
    expect(refused.status).to.equal(2);
    expect(refused.stderr).to.contain('holds a cluster (rm-1, rm-2) and was not changed');
  });

  it('is the way out for released data of given members', async () => {
    rmSync(backup, { force: true });
    const data = join(folder, 'fixed');
    mkdirSync(data);
    execFileSync('tar', ['-xzf', RELEASED, '-C', data]);
    const fixed = await start('fixed', 3);
    const made = await run('backup', backup, '--frontend', frontendOf(fixed), '--json');
    expect(made).to.include({ status: 0, stderr: '' });
    expect(JSON.parse(made.stdout)).to.include({ service: 'kv', guarantee: 'fresh' });
    await clusters.pop()?.close();
    await run('restore', backup, '--data', join(folder, 'free'));
    const cluster = await start('free', 1);
    const client = await connect<typeof kv>(cluster.frontends);
    expect((await client.query('get', { key: 'a' })).value).to.equal('two');
    expect((await client.query('forced', { key: 'p' })).value).to.equal('new');
    expect((await client.query('count', { key: 'visits' })).value).to.equal(5);
    expect(await cluster.addReplica()).to.equal('rm-2');
    await client.close();
  });
});
