/** The benchmark beside a real Redis: it measures, and leaves nothing behind, however it ends. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { measureBeside } from '../../../bench/beside/beside.js';
import { programsOf } from '../../../bench/beside/peers.js';
import { readFlags } from '../../../bench/flags.js';

const PROGRAM = fileURLToPath(new URL('../../../bench/main.js', import.meta.url));

const WORDS = '--beside redis --only updates --sessions single --in-flight 16 --turns 1'.split(' ');

describe('bench --beside redis', () => {
  let data: string;

  before(function () {
    if (programsOf('redis') === null) this.skip();
  });

  beforeEach(() => {
    data = mkdtempSync(join(tmpdir(), 'hearsay-beside-'));
  });

  afterEach(() => rmSync(data, { recursive: true, force: true }));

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
    const command = readFlags([...WORDS, '--serve']);
    if (command.kind !== 'cluster') throw new Error('the flags were not read');
    // The warm-up lasts up to 13 turns, so a turn is shorter than the command line allows.
    const options = { ...command.options, seconds: 0.3 };
    const { signal } = new AbortController();
    const [redis] = await measureBeside({ options, peers: ['redis'], data, say: () => {}, signal });
    if (redis?.kind !== 'measured') throw new Error(`Redis: ${JSON.stringify(redis)}`);
    expect(redis.comparisons.map(({ isCold }) => isCold)).to.deep.equal([true, false]);
    for (const { isCold, ours, theirs } of redis.comparisons) {
      for (const { operations, errors, cpuSecondsPer10000 } of [...ours, ...theirs]) {
        expect(errors).to.equal(0);
        // A cold turn may end before its first answer.
        if (isCold) continue;
        expect(operations).to.be.above(0);
        expect(cpuSecondsPer10000).to.be.above(0);
      }
    }
    expect(servers()).to.deep.equal([]);
  });

  it('ends its servers and removes its folder when it is interrupted', async () => {
    const words = [PROGRAM, ...WORDS, '--seconds', '1', '--data', data];
    const bench = spawn(process.execPath, words, { stdio: 'ignore' });
    const ended = once(bench, 'exit');
    while (servers().length < 3 && bench.exitCode === null) await sleep(20);
    expect(servers()).to.have.length(3);
    bench.kill('SIGINT');
    expect(await ended).to.deep.equal([130, null]);
    expect(servers()).to.deep.equal([]);
    expect(readdirSync(data)).to.deep.equal([]);
  });
});
