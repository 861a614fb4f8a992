/** Follows the recipes for jobs and backfills, and then tries the mishaps that they promise to survive. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect } from 'chai';
import { reservePort } from '../../lab/processes/ports.js';
import { type Client, connect } from '../../src/index.js';
import { HearsayProcess, until } from '../tools/cli/hearsay-process.js';
import { hasPrograms } from './coding-pages.js';
import { ExampleProject, portFor } from './example-project.js';

async function projectOf(page: string): Promise<ExampleProject> {
  const project = new ExampleProject([page]);
  project.write('package.json', '{ "type": "module" }');
  await project.type('npm install ../hearsay-*.tgz zod');
  return project;
}

describe('docs/coding/jobs.md', () => {
  const PAGE = 'docs/coding/jobs.md';
  let project: ExampleProject;
  let client: Client | undefined;
  const workers: ChildProcess[] = [];
  const requests: { key: unknown; to: string }[] = [];
  const keysFor = (to: string) => requests.filter((each) => each.to === to).map(({ key }) => key);

  /** Kills the first worker while it waits for this answer, and always rejects one address. */
  const provider = createServer((request, response) => {
    void json(request).then((mail) => {
      const { to } = mail as { to: string };
      requests.push({ key: request.headers['idempotency-key'], to });
      if (to === 'cut@example.com' && keysFor(to).length === 1) workers[0]?.kill('SIGKILL');
      else response.writeHead(to === 'bad@example.com' ? 422 : 200).end();
    });
  });

  function startWorker(leaseMs: number): ChildProcess {
    const env = { ...process.env, LEASE_MS: String(leaseMs) };
    const options = { cwd: project.folder, env, stdio: 'ignore' } as const;
    const worker = spawn(process.execPath, ['worker.js'], options);
    workers.push(worker);
    return worker;
  }

  before(async function () {
    if (!hasPrograms) return this.skip();
    project = await projectOf(PAGE);
    await once(provider.listen(portFor(8025), '127.0.0.1'), 'listening');
  });

  after(async () => {
    for (const worker of workers) worker.kill('SIGKILL');
    provider.close().closeAllConnections();
    await client?.close();
    await project?.stopAll();
    project?.remove();
  });

  it('runs as the page shows', () => project.follow(PAGE));

  it("repeats only a killed worker's job and a failing job, and sends no delayed job early", async () => {
    const ann = (client = await connect(`ws://127.0.0.1:${portFor(7100)}`, { user: 'ann' }));
    await ann.update('join', { email: 'cut@example.com' });
    await once(startWorker(4000), 'exit');
    const others = Array.from({ length: 40 }, (_, n) => `member-${n}@example.com`);
    await Promise.all(['bad@example.com', ...others].map((email) => ann.update('join', { email })));
    for (let count = 0; count < 3; count++) startWorker(60_000);

    const welcomes = `SELECT email, error FROM jobs WHERE subject = 'Welcome'`;
    await until('all jobs but the failing one', async () => {
      const url = `http://127.0.0.1:${portFor(7100)}/v1/sql`;
      const answer = await fetch(url, { method: 'POST', body: JSON.stringify({ sql: welcomes }) });
      const { value } = (await answer.json()) as { value: { rows: string[][] } };
      return value.rows.join() === 'bad@example.com,Error: 422 ' || null;
    });
    await until('a second attempt', () => keysFor('bad@example.com').length > 1 || null);
    const [key] = keysFor('cut@example.com');
    expect(keysFor('cut@example.com')).to.deep.equal([key, key]);
    for (const to of ['ann@example.com', ...others]) expect(keysFor(to), to).to.have.length(1);
  });
});

describe('docs/coding/backfills.md', () => {
  const PAGE = 'docs/coding/backfills.md';
  let project: ExampleProject;

  before(async function () {
    if (!hasPrograms) return this.skip();
    project = await projectOf(PAGE);
    copyFileSync(project.path('till.js'), project.path('till-1.js'));
  });

  after(async () => {
    await HearsayProcess.endAll();
    await project?.stopAll();
    project?.remove();
  });

  it('runs as the page shows', async () => {
    await project.follow(PAGE);
    await project.stopAll();
  });

  /** Returns a `hearsay serve` that keeps its ports and data across starts. */
  async function siteOf(name: string, ...flags: string[]) {
    const url = `ws://127.0.0.1:${await reservePort()}`;
    let running: HearsayProcess | undefined;
    return {
      url,
      async start(file: string): Promise<void> {
        const own = ['--service', project.path(file), '--data', project.path(name)];
        const listening = ['--client-listen', new URL(url).host];
        running = new HearsayProcess('serve', '--name', name, ...own, ...listening, ...flags);
        await running.untilSaid(/-fe: is ready/);
      },
      async stop(): Promise<void> {
        running?.kill('SIGTERM');
        await running?.ended;
      },
      async use<Result>(work: (client: Client) => Promise<Result>): Promise<Result> {
        const client = await connect(url, { user: 'ann' });
        try {
          return await work(client);
        } finally {
          await client.close();
        }
      },
    };
  }

  it('loses no edit or removal that a cut-off branch has made under either version', async () => {
    const address = `127.0.0.1:${await reservePort()}`;
    const office = await siteOf('office', '--listen', address, '--init');
    const shop = await siteOf('shop', '--branch', '--join', address);
    const pass = (changed: number): Promise<void> =>
      project.type(`node backfill.js ${office.url} | grep -x 'changed ${changed} rows'`);
    const prices = new Map(Array.from({ length: 450 }, (_, n) => [`north/i${1000 + n}`, n]));
    const edit = async (client: Client, changed: string, removed: string): Promise<void> => {
      await client.update('offer', { code: changed, euros: 9.99 });
      await client.update('withdraw', { code: removed });
      prices.set(changed, 9.99).delete(removed);
    };

    await office.start('till-1.js');
    await office.use((client) =>
      Promise.all([...prices].map(([code, euros]) => client.update('offer', { code, euros }))),
    );
    await shop.start('till-1.js');
    await office.stop();
    await shop.use((client) => edit(client, 'north/i1001', 'north/i1449'));
    await shop.stop();
    await shop.start('till.js');
    await shop.use((client) => edit(client, 'north/i1300', 'north/i1000'));
    await shop.stop();

    await office.start('till.js');
    await pass(450);
    await shop.start('till.js');
    const arrival = `hearsay sql 'SELECT count(*) FROM items' --frontend ${office.url} | grep -w 448`;
    await until('the late edits', () =>
      project.type(arrival).then(
        () => true,
        () => null,
      ),
    );
    await pass(4);
    await pass(0);
    const expected = Array.from(prices, ([code, euros]) => ({ code, euros }));
    expect((await office.use((client) => client.query('prices'))).value).to.deep.equal(expected);
  });
});
