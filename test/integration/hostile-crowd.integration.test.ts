/** Opens 10,000 silent connections to a front end, and one connection that never reads. */

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { encodeFrames } from '../../src/wire/codec.js';
import type { SessionId } from '../../src/base/ids.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { CROWD_MODES, CrowdReport } from '../platform/transport/silent-crowd.js';
import { clientFrame, OPCODE, RawPeer } from '../platform/transport/support.js';
import { HostileCluster } from './hostile-cluster.js';
import { CLIENT_HELLO } from './hostile-peer.js';
import { until } from '../../lab/processes/until.js';

const CROWD = fileURLToPath(new URL('../platform/transport/silent-crowd.js', import.meta.url));
const CROWD_SIZE = 10_000;

describe('hostile crowds', () => {
  let cluster: HostileCluster;
  const children: ChildProcess[] = [];

  before(async () => {
    cluster = await HostileCluster.start({ replicas: 1 });
  });

  afterEach(async () => {
    for (const child of children.splice(0)) child.kill('SIGKILL');
    await cluster.isUnharmed();
  });

  after(() => cluster?.close());

  /** Sends connections to a part; gives what is known of them at any time. */
  function sendCrowd(
    address: string,
    size: number,
    mode: keyof typeof CROWD_MODES,
  ): () => CrowdReport {
    let report: CrowdReport = { connected: 0, ended: 0 };
    const child = fork(CROWD, [address, `${size}`, mode], { execArgv: [] });
    children.push(child);
    child.on('message', (latest) => {
      report = latest as CrowdReport;
    });
    return () => report;
  }

  it('that send nothing are closed at the deadline, while clients are served', async () => {
    const part = cluster.part('fe-1');
    const crowds = (['nothing', 'no-hello'] as const).map((mode) =>
      sendCrowd(part.address, CROWD_SIZE / 2, mode),
    );
    await until('all to have come', async () => {
      return crowds.every((crowd) => crowd().connected >= CROWD_SIZE / 2);
    });
    await cluster.isServed();
    const newcomer = await cluster.connect();
    await newcomer.query('get', { key: 'witness' });
    await cluster.isUnharmed();
    await until('all to be gone', async () => {
      return crowds.every((crowd) => crowd().ended >= CROWD_SIZE / 2);
    });
    await part.says(/within 5000 ms: closed/);
    await part.says(/\d+ more connections/);
  });

  it('that never read their answers are closed and logged', async () => {
    const client = await cluster.connect();
    await client.update('set', { key: 'large', value: 'v'.repeat(60_000) });
    const part = cluster.part('fe-1');
    const peer = await RawPeer.upgrade(part.address);
    peer.socket.pause();
    const queries = Array.from({ length: 100 }, (_, requestId) => ({
      kind: 'client-query' as const,
      requestId,
      session: 'never-reads' as SessionId,
      prev: VectorTimestamp.zero,
      consistency: 'causal' as const,
      operation: 'get',
      args: { key: 'large' },
      user: '1',
      timeoutMs: 10_000,
    }));
    const [hello] = encodeFrames([CLIENT_HELLO]).map((bytes) => clientFrame(OPCODE.binary, bytes));
    const [ask] = encodeFrames(queries).map((bytes) => clientFrame(OPCODE.binary, bytes));
    peer.socket.write(hello ?? '');
    // Each asks for 6 MB; 32 MB may wait for a reader.
    try {
      for (let round = 0; round < 20 && !/reads too slowly/.test(part.said); round++) {
        peer.socket.write(ask ?? '');
        await cluster.isServed();
      }
      await part.says(/reads too slowly/);
    } finally {
      peer.socket.destroy();
    }
  });
});
