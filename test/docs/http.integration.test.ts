/** Runs the Python client against a cluster, and compares the reference's HTTP statuses with the code. */

import { execFile, spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { type Cluster, startCluster } from '../../src/index.js';
import { STATUS_OF } from '../../src/server/http/answers.js';
import { movies } from '../../src/services/movies/movies.js';
import { read, ROOT, tableRows } from './pages.js';

const run = promisify(execFile);

const hasPython = spawnSync('python3', ['--version']).status === 0;

/** Between what two commands print. */
const BORDER = '\n=====\n';

describe('HTTP as the pages show it', () => {
  let cluster: Cluster;

  before(async () => {
    cluster = await startCluster({ replicas: 2, frontends: 2, service: movies });
  });

  after(() => cluster.close());

  /** Runs commands in one shell, at the front ends that there are here. */
  async function printed(commands: readonly string[]): Promise<string[]> {
    const [first = '', second = ''] = cluster.frontends.map((url) => url.replace('ws://', ''));
    const script = commands
      .map((command) => `${command}\nprintf '${BORDER.replaceAll('\n', '\\n')}'`)
      .join('\n')
      .replaceAll('127.0.0.1:7100', first)
      .replaceAll('127.0.0.1:7101', second);
    const { stdout } = await run('bash', ['-c', script], { cwd: ROOT });
    return stdout.split(BORDER).slice(0, -1);
  }

  it('has a client in Python that passes by who does not answer, and says what is wrong', async function () {
    if (!hasPython) this.skip();
    const client = 'python3 examples/hearsay.py 127.0.0.1:1,127.0.0.1:7101 42';
    const [updated, wrong] = await printed([
      `${client} update rate '{"movieId": 3, "rating": 4.5}'`,
      `${client} query average '{"movieId": "x"}' 2>&1`,
    ]);
    expect(updated).to.equal('null\n');
    expect(wrong).to.match(/^error INVALID: movieId must be /);
    expect(read('examples/hearsay.py').split('\n').length).to.be.below(200);
  });

  it('has a client in Python that watches, also when its front end goes away', async function () {
    if (!hasPython) this.skip();
    const [first = '', second = ''] = cluster.frontends.map((url) => url.replace('ws://', ''));
    const client = spawn(
      'python3',
      ['examples/hearsay.py', `${first},${second}`, '7', 'watch', 'average', '{"movieId": 5}'],
      { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] },
    );
    try {
      const told = createInterface({ input: client.stdout })[Symbol.asyncIterator]();
      const rate = (rating: number): Promise<string[]> =>
        printed([
          `curl -s '${second}/v1/update/rate?user=7' -d '{"movieId": 5, "rating": ${rating}}'`,
        ]);
      const before: unknown = (await told.next()).value;
      await rate(0.5);
      const low: unknown = (await told.next()).value;
      await cluster.kill('fe-1');
      await rate(5);
      const high: unknown = (await told.next()).value;
      expect(new Set([before, low, high]).size).to.equal(3);
    } finally {
      client.kill();
    }
  });
});

describe('docs/reference/http.md', () => {
  it('has the status of every error', () => {
    const told = tableRows('docs/reference/http.md', 'Errors').filter(([code = '']) =>
      /^[A-Z_]+$/.test(code),
    );
    const real = Object.entries(STATUS_OF).map(([code, status]) => [code, String(status)]);
    expect(told.map(([code, status = '']) => [code, status.slice(0, 3)])).to.deep.equal(real);
  });
});
