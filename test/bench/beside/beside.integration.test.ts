/** The benchmark beside a real Redis: it measures, and leaves nothing behind, however it ends. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import type { PeerResult } from '../../../bench/beside/beside.js';
import { programsOf } from '../../../bench/beside/peers.js';

const PROGRAM = fileURLToPath(new URL('../../../bench/main.js', import.meta.url));

const WORDS =
  '--beside redis --only updates --sessions single --in-flight 16 --seconds 1 --turns 1';

describe('bench --beside redis', () => {
  let folder: string;
  let data: string;

  before(function () {
    if (programsOf('redis') === null) return this.skip();
    folder = mkdtempSync(join(tmpdir(), 'hearsay-beside-'));
    data = join(folder, 'data');
  });

  after(() => {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
  });

  const start = (...words: string[]): ChildProcess =>
    spawn(process.execPath, [PROGRAM, ...WORDS.split(' '), '--data', data, ...words], {
      stdio: 'ignore',
    });

  /** Processes that are at home in the folder of the run. */
  const servers = (): string[] =>
    readdirSync('/proc').filter((pid) => {
      try {
        return /^\d+$/.test(pid) && readlinkSync(`/proc/${pid}/cwd`).startsWith(data);
      } catch {
        return false;
      }
    });

  it('measures both, each with updates that two nodes have', async () => {
    const file = join(folder, 'results.json');
    const [status] = (await once(start('--json', file), 'exit')) as [number | null];
    expect(status).to.equal(0);
    const { beside } = JSON.parse(readFileSync(file, 'utf8')) as { beside: PeerResult[] };
    const [redis] = beside;
    if (redis?.kind !== 'measured') throw new Error(`Redis: ${JSON.stringify(redis)}`);
    expect(redis.comparisons.map(({ isCold }) => isCold)).to.deep.equal([true, false]);
    for (const { ours, theirs } of redis.comparisons) {
      for (const { operations, errors, cpuSecondsPer10000 } of [...ours, ...theirs]) {
        expect(operations).to.be.above(0);
        expect(errors).to.equal(0);
        expect(cpuSecondsPer10000).to.be.above(0);
      }
    }
    expect(servers()).to.deep.equal([]);
    expect(readdirSync(data)).to.deep.equal([]);
  });

  it('ends its servers and removes its folder when it is interrupted', async () => {
    const bench = start();
    const ended = once(bench, 'exit');
    while (servers().length < 3 && bench.exitCode === null) await sleep(20);
    expect(servers()).to.have.length(3);
    bench.kill('SIGINT');
    expect(await ended).to.deep.equal([130, null]);
    expect(servers()).to.deep.equal([]);
    expect(readdirSync(data)).to.deep.equal([]);
  });
});
