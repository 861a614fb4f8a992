/** Follows the recipes for jobs and backfills, and then tries the mishaps that they promise to survive. */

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
  const requests: { key: unknown; to: string }[] = [];
  const keysFor = (to: string) => requests.filter((each) => each.to === to).map(({ key }) => key);

  /** Rejects the first mail to one address. */
  const provider = createServer((request, response) => {
    void json(request).then((mail) => {
      const { to } = mail as { to: string };
      requests.push({ key: request.headers['idempotency-key'], to });
      response.writeHead(to === 'bad@example.com' && keysFor(to).length === 1 ? 503 : 200).end();
    });
  });

  before(async function () {
    if (!hasPrograms) return this.skip();
    project = await projectOf(PAGE);
    await once(provider.listen(portFor(8025), '127.0.0.1'), 'listening');
  });

  after(async () => {
    provider.close().closeAllConnections();
    await client?.close();
    await project?.stopAll();
    project?.remove();
  });

  it('runs as the page shows', () => project.follow(PAGE));

  it('repeats only a failing job, and sends no delayed job early', async () => {
    const ann = (client = await connect(`ws://127.0.0.1:${portFor(7100)}`, { user: 'ann' }));
    const others = Array.from({ length: 40 }, (_, n) => `member-${n}@example.com`);
    await Promise.all(['bad@example.com', ...others].map((email) => ann.update('join', { email })));
    const sql = 'SELECT count(*) FROM members WHERE mails = 1';
    await until('all welcomes', async () => {
      const url = `http://127.0.0.1:${portFor(7100)}/v1/sql`;
      const answer = await fetch(url, { method: 'POST', body: JSON.stringify({ sql }) });
      const { value } = (await answer.json()) as { value: { rows: number[][] } };
      return value.rows.join() === '42' || null;
    });
    const [key] = keysFor('bad@example.com');
    expect(keysFor('bad@example.com')).to.deep.equal([key, key]);
    for (const to of ['ann@example.com', ...others]) expect(keysFor(to), to).to.have.length(1);
  });
});

describe('docs/coding/backfills.md', () => {
  const PAGE = 'docs/coding/backfills.md';
  let project: ExampleProject;

  before(async function () {
    if (!hasPrograms) return this.skip();
    project = await projectOf(PAGE);
    copyFileSync(project.path('market.js'), project.path('market-1.js'));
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
    const pass = async (changed: number): Promise<void> => {
      const at = `--frontend ${office.url}`;
      await project.type(`hearsay update backfill --user admin ${at}`);
      await project.type(`until hearsay jobs ${at} | grep -x 'no jobs'; do sleep 1; done`);
      const latest = 'SELECT changed || char(120) FROM passes ORDER BY stamp DESC LIMIT 1';
      await project.type(`hearsay sql '${latest}' ${at} | grep -w ${changed}x`);
    };
    const prices = new Map(Array.from({ length: 450 }, (_, n) => [`north/i${1000 + n}`, n]));
    const edit = async (client: Client, changed: string, removed: string): Promise<void> => {
      await client.update('offer', { code: changed, euros: 9.99 });
      await client.update('withdraw', { code: removed });
      prices.set(changed, 9.99).delete(removed);
    };

    await office.start('market-1.js');
    await office.use((client) =>
      Promise.all([...prices].map(([code, euros]) => client.update('offer', { code, euros }))),
    );
    await shop.start('market-1.js');
    await office.stop();
    await shop.use((client) => edit(client, 'north/i1001', 'north/i1449'));
    await shop.stop();
    await shop.start('market.js');
    await shop.use((client) => edit(client, 'north/i1300', 'north/i1000'));
    await shop.stop();

    await office.start('market.js');
    await pass(450);
    await shop.start('market.js');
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
