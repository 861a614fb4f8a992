/**
 * A cluster on addresses of its own: each part in a network namespace, as on a machine, joined by a bridge in
 * another one. Nothing of this machine's network is touched. One replica is reached at another address than the
 * one it listens on, as behind a published port of a container.
 */

import { type ChildProcess, execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import { Machines } from '../../lab/processes/machines.js';

const PROGRAM = fileURLToPath(new URL('../../src/program/main.js', import.meta.url));
const run = promisify(execFile);

/** Lets `at` be reached at `from`, as a container's published port is. */
const RELAY = `
  const net = require('node:net');
  const [from, at] = process.argv.slice(1).map((each) => each.split(':'));
  net.createServer((near) => {
    const far = net.connect(Number(at[1]), at[0]);
    near.pipe(far).pipe(near);
    for (const one of [near, far]) one.on('error', () => { near.destroy(); far.destroy(); });
  }).listen(Number(from[1]), from[0]);`;

describe('a cluster on real addresses (left out where no network namespace may be made)', () => {
  const machines = new Machines('10.77.0.');
  const data = mkdtempSync(join(tmpdir(), 'hearsay-machines-'));
  const key = join(data, 'cluster.key');
  const common = ['--service', 'kv', '--cluster-key', key];
  let token = '';
  const hearsay = (...words: readonly string[]): Promise<string> =>
    machines.ask(4, [
      process.execPath,
      PROGRAM,
      ...words,
      '--frontend',
      'ws://10.77.0.4:7100',
      '--token',
      token,
    ]);

  before(async function () {
    try {
      await machines.make();
    } catch {
      return this.skip();
    }
    await run(process.execPath, [PROGRAM, 'key', 'make', key]);
    const made = ['token', 'make', '--user', 'eve', '--role', 'admin', '--token-key', key];
    token = (await run(process.execPath, [PROGRAM, ...made])).stdout.trim();
    const replica = (number: number, words: readonly string[]): ChildProcess =>
      machines.start(number, [
        ...[
          process.execPath,
          PROGRAM,
          'replica',
          '--name',
          `rm-${number}`,
          '--data',
          data,
          ...common,
          ...words,
        ],
      ]);
    replica(1, ['--listen', '10.77.0.1:7200', '--init']);
    const join1 = ['--join', '10.77.0.1:7200'];
    replica(2, ['--listen', '0.0.0.0:7200', '--advertise', '10.77.0.2:7200', ...join1]);
    // Nobody else reaches where this one listens.
    machines.start(3, [process.execPath, '-e', RELAY, '10.77.0.3:17200', '127.0.0.1:7200']);
    replica(3, ['--listen', '127.0.0.1:7200', '--advertise', '10.77.0.3:17200', ...join1]);
    machines.start(4, [
      ...[
        process.execPath,
        PROGRAM,
        'frontend',
        '--name',
        'fe-1',
        '--listen',
        '10.77.0.4:7100',
        ...common,
      ],
      ...['--join', '10.77.0.2:7200'],
    ]);
    await until('all members', async () => (await members()).length === 3, 200);
  });

  after(async () => {
    await machines.close();
    rmSync(data, { recursive: true, force: true });
  });

  async function members(): Promise<readonly string[]> {
    const status = await hearsay('status', '--json').catch(() => '{}');
    return [...new Set(status.match(/10\.77\.0\.[123]:1?7200/g) ?? [])].sort();
  }

  it('knows each replica by the address where others reach it', async () => {
    expect(await members()).to.deep.equal([
      ...['10.77.0.1:7200', '10.77.0.2:7200', '10.77.0.3:17200'],
    ]);
  });

  it('goes on while a machine is off the network, which then catches up', async () => {
    await hearsay('update', 'add', 'key=visits', 'amount=1');
    await machines.plug(1, 'down');
    await hearsay('update', 'add', 'key=visits', 'amount=1', '--min-copies', '2');
    await machines.plug(1, 'up');
    await machines.plug(2, 'down');
    // Only the two others are left to say what one of them has missed.
    const fresh = ['--consistency', 'fresh', '--timeout', '60000'];
    expect(await hearsay('query', 'count', 'key=visits', ...fresh)).to.equal('2');
  });
});
