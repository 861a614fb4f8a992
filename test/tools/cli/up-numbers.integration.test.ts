/** `hearsay up` again on the same data: with more replicas, with fewer, and with some of it gone. */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePort } from '../../../lab/processes/ports.js';
import { HearsayProcess, until } from './hearsay-process.js';
import { runCommand } from './run-command.js';

describe('hearsay up on data of before', () => {
  let folder: string;
  const parent = mkdtempSync(join(tmpdir(), 'hearsay-up-'));

  beforeEach(() => {
    folder = mkdtempSync(join(parent, 'data-'));
  });

  afterEach(() => HearsayProcess.endAll());

  after(() => rmSync(parent, { recursive: true, force: true }));

  const up = (replicas: number, ...words: string[]): HearsayProcess =>
    new HearsayProcess(
      'up',
      '1',
      `${replicas}`,
      '7',
      ...words,
      '--service',
      'kv',
      '--data',
      folder,
    );

  /** Runs lines to the end, and gives what it said. */
  async function answers(replicas: number, lines: string): Promise<HearsayProcess & Said> {
    const started = up(replicas);
    started.input(lines);
    const { status, stdout, stderr } = await started.ended;
    expect(status, stderr).to.equal(0);
    await started.untilAllEnded();
    const parts = [...started.pids().keys()].sort();
    return Object.assign(started, { answered: stdout, parts });
  }

  interface Said {
    readonly answered: string;
    readonly parts: readonly string[];
  }

  const replicaFolders = (): string[] =>
    readdirSync(folder)
      .filter((name) => name.startsWith('rm-'))
      .map((name) => name.replace(/(\.retired-).*/, '$1'))
      .sort();

  describe('that the tests share in this order', () => {
    beforeEach(() => {
      folder = join(parent, 'shared');
    });

    it('grows, with all that was written', async () => {
      expect((await answers(1, 'set key=a value=1\n')).answered).to.equal('null\n');
      const grown = await answers(3, 'get key=a\nset key=b value=2\n');
      expect(grown.answered).to.equal('1\nnull\n');
      expect(grown.parts).to.deep.equal(['fe-1', 'rm-1', 'rm-2', 'rm-3']);
    });

    it('brings the founder back, whose folder is gone, but not a replica that an operator retires', async () => {
      const founded = readFileSync(join(folder, 'cluster.json'), 'utf8');
      rmSync(join(folder, 'rm-1'), { recursive: true });
      const running = up(3, '--no-client');
      await running.untilSaid(/^ready$/m);
      expect(replicaFolders()).to.deep.equal(['rm-1', 'rm-2', 'rm-3']);
      expect(readFileSync(join(folder, 'cluster.json'), 'utf8')).to.equal(founded);

      const [frontend = ''] = running.urls('fe');
      const { status, stderr } = await runCommand('retire', 'rm-3', '--frontend', frontend);
      expect(status, stderr).to.equal(0);
      await running.untilSaid(/^rm-3 is out of the cluster; it is not started again$/m);
      const looked = await runCommand('status', '--json', '--frontend', frontend);
      const { members } = JSON.parse(looked.stdout) as { members: { name: string }[] };
      expect(members.map(({ name }) => name)).to.have.members(['rm-1', 'rm-2']);
      running.kill('SIGINT');
      expect((await running.ended).status).to.equal(0);
      expect(replicaFolders()).to.deep.equal(['rm-1', 'rm-2', 'rm-3.retired-']);
    });

    it('shrinks to the lowest numbers, with all that was written', async () => {
      const shrunk = await answers(1, 'get key=a\nget key=b\n');
      expect(shrunk.answered).to.equal('1\n2\n');
      expect(shrunk.stderr).to.match(/holds 2 replicas[^]*^rm-2 is out of the cluster[^]*^ready$/m);
      expect(replicaFolders()).to.deep.equal(['rm-1', 'rm-2.retired-', 'rm-3.retired-']);
      const after = await answers(1, 'get key=b\n');
      expect(after.parts).to.deep.equal(['fe-1', 'rm-1']);
      expect(after.answered).to.equal('2\n');
    });
  });

  it('goes on with members that --members gave', async () => {
    const port = await reservePort();
    const address = `127.0.0.1:${port}`;
    const place = ['--name', 'rm-1', '--listen', address, '--service', 'kv', '--data', folder];
    const given = new HearsayProcess('replica', ...place, '--members', `rm-1=${address}`);
    await until(`${address} to be ready`, async () => {
      const answer = await fetch(`http://${address}/readyz`).catch(() => null);
      return answer?.status === 200 ? true : null;
    });
    given.kill('SIGTERM');
    expect((await given.ended).status).to.equal(0);
    const said = await answers(3, 'set key=a value=1\nget key=a\n');
    expect(said.parts).to.deep.equal(['fe-1', 'rm-1']);
    expect(said.stderr).to.contain('were given by --members and stay rm-1;');
    expect(said.answered).to.equal('null\n1\n');
  });
});
