/** `hearsay sim` and `hearsay check` on real files. Each process compiles the simulator anew, so few commands get one. */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { drawPlan } from '../../../lab/sim/plan.js';
import { Summary } from '../../../lab/sim/summary.js';
import { type Ended, HearsayProcess } from './hearsay-process.js';
import { runCommand } from './run-command.js';

/** The seed of a small kv cluster. test/sim/seeds.test.ts plays large ones. */
const SEED = '1101';

/** Returns the first of the two consecutive seeds with the least work. A fixed pair would grow with the simulator. */
function cheapestPair(): number {
  const costOf = (seed: number): number => {
    const { replicas, branches, clients, loadMs, awayDays } = drawPlan(seed);
    return (replicas + branches) ** 2 * (clients + 3) * loadMs * (1 + awayDays);
  };
  const costs = Array.from({ length: 300 }, (_, at) => costOf(at + 1) + costOf(at + 2));
  return 1 + costs.indexOf(Math.min(...costs));
}

const run = (...words: string[]) => new HearsayProcess(...words).ended;

describe('hearsay sim', () => {
  let folder: string;
  let history: string;
  let played: Ended;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'hearsay-sim-'));
    history = join(folder, 'history.jsonl');
    played = await runCommand('sim', '--seed', SEED, '--history', history);
  });
  after(async () => {
    await HearsayProcess.endAll();
    await rm(folder, { recursive: true });
  });

  it('plays one seed and says what it was and what came of it', () => {
    const { status, stdout } = played;
    expect(status).to.equal(0);
    expect(stdout).to.match(/^seed 1101: \d replicas?( \(founded\))?, .* faults: /);
    expect(stdout).to.match(/\ndigest [0-9a-f]{32}\n$/);
  });

  it('plays many seeds in threads, and each as alone', async () => {
    const seed = cheapestPair();
    const { status, stdout } = await run('sim', '--seed', `${seed}`, '--seeds', '2', '--jobs', '2');
    expect(status).to.equal(0);
    expect(stdout).to.match(RegExp(`^2 seeds from ${seed} in [\\d.]+ s, 2 at a time\n`));
    expect(stdout).to.match(/\n0 failed\n$/);
    const summary = new Summary();
    for (const one of [seed, seed + 1]) {
      const { stdout: json } = await runCommand('sim', '--seed', `${one}`, '--json');
      const { figures } = JSON.parse(json) as Summary;
      summary.add({ seed: one, problems: [], figures, features: [], digest: '' });
    }
    const [figures] = summary.text().split('\nfeatures: ');
    expect(stdout).to.include(figures);
  });

  it('tells the same story in another process, for people and for ShiViz', async () => {
    const words = ['sim', '--seed', SEED, '--trace'];
    const [first, second] = [await run(...words), await runCommand(...words)];
    expect(second.stdout).to.equal(first.stdout);
    for (const teller of ['fate', 'c1', 'rm-1', 'fe-1']) {
      expect(first.stdout).to.match(new RegExp(`^\\S+ ${teller} +\\S`, 'm'));
    }
    const { stdout: log } = await runCommand('sim', '--seed', SEED, '--format', 'shiviz');
    // A clock that names two: somebody heard of somebody.
    expect(log).to.match(/^\S+ \{"[^}]+,"[^}]+\}$/m);
  });

  it('writes what clients saw, and check judges it', async () => {
    const good = await runCommand('check', history);
    expect(good.status).to.equal(0);
    expect(good.stdout).to.match(/\nall promises held\n$/);

    // One answer is made to show a value that nobody wrote.
    const lines = (await readFile(history, 'utf8')).split('\n');
    const index = lines.findIndex((line) => /"operation":"get".*"value":"/.test(line));
    expect(index).to.be.greaterThan(0);
    lines[index] = (lines[index] ?? '').replace(/"value":"[^"]*"/, '"value":"made up"');
    await writeFile(history, lines.join('\n'));
    const bad = await run('check', history);
    expect(bad.status).to.equal(1);
    expect(bad.stdout).to.match(/no thin air: .*made up/);
    const json = JSON.parse((await runCommand('check', history, '--json')).stdout) as {
      violations: { promise: string }[];
    };
    expect(json.violations.map(({ promise }) => promise)).to.include('no thin air');
  });

  it('says what is wrong with a file that is no history, and which line', async () => {
    const file = join(folder, 'broken.jsonl');
    await writeFile(file, '{"history":1,"service":"kv","leastCopies":2}\nnonsense\n');
    const broken = await runCommand('check', file);
    expect(broken.status).to.equal(2);
    expect(broken.stderr).to.match(/line 2/);
    const missing = await runCommand('check', join(folder, 'nowhere'));
    expect(missing.status).to.equal(2);
    expect(missing.stderr).to.match(/cannot read the history in .*nowhere/);
  });
});
