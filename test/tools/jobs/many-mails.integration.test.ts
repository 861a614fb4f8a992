/** 10,000 jobs reach their provider while three servers are killed and released. */

import { expect } from 'chai';
import { reservePort } from '../../../lab/processes/ports.js';
import { connect } from '../../../src/index.js';
import { HearsayProcess, until } from '../cli/hearsay-process.js';
import { MailProject, serviceText } from './mail-project.js';

const JOBS = 10_000;
const BATCH = 500;

describe('many jobs', function () {
  this.timeout(900_000);
  const project = new MailProject();

  after(async () => {
    await HearsayProcess.endAll();
    project.close();
  });

  it('sends each mail, repeats it only with its key, and counts it once', async () => {
    await project.open();
    project.write('next.js', serviceText(true));
    const sites = [];
    for (const name of ['a', 'b', 'c'])
      sites.push({
        name,
        listen: `127.0.0.1:${await reservePort()}`,
        clients: `127.0.0.1:${await reservePort()}`,
      });
    const members = sites.map(({ name, listen }) => `${name}=${listen}`).join();
    const running = new Map<string, HearsayProcess>();
    const restart = async (
      site: { name: string; listen: string; clients: string },
      file: string,
      signal: NodeJS.Signals,
    ): Promise<void> => {
      const { name, listen, clients } = site;
      running.get(name)?.kill(signal);
      await running.get(name)?.ended;
      const code = ['--service', project.path(file), '--jobs', project.path('jobs.ts')];
      const place = [
        '--name',
        name,
        '--listen',
        listen,
        '--client-listen',
        clients,
        '--members',
        members,
      ];
      const server = new HearsayProcess('serve', ...place, ...code, '--data', project.path(name));
      running.set(name, server);
      await server.untilSaid(/-fe: is ready/);
    };
    const sent = (): number => new Set(project.mails.map(({ n }) => n)).size;
    const untilSent = async (count: number): Promise<void> => {
      // Each wait has its own patience.
      for (let before = sent(); before < count; before = sent())
        await until('a further mail', () => sent() > before || null);
    };

    await Promise.all(sites.map((site) => restart(site, 'club.js', 'SIGKILL')));
    await using client = await connect(
      sites.map(({ clients }) => `ws://${clients}`),
      { user: 'ann', timeoutMs: 60_000 },
    );
    let scheduled = 0;
    const schedule = async (count: number): Promise<void> => {
      for (const end = scheduled + count; scheduled < end; scheduled += BATCH)
        await client.update('join', { tenant: 'acme', from: scheduled, count: BATCH });
    };
    for (const [file, signal] of [
      ['club.js', 'SIGKILL'],
      ['next.js', 'SIGTERM'],
    ] as const) {
      for (const site of sites) {
        await schedule(1500);
        await untilSent(scheduled - 1300);
        await restart(site, file, signal);
      }
    }
    await schedule(JOBS - scheduled);
    await untilSent(JOBS);
    const counts = async () => (await client.query('counts')).value as { mails: number }[];
    await until('every finish', async () => (await counts())[0]?.mails !== 0 || null);

    expect(await counts()).to.deep.equal([{ mails: 1, count: JOBS }]);
    expect(new Set(project.mails.map(({ n, key }) => `${n} ${key}`)).size).to.equal(JOBS);
    expect(new Set(project.mails.map(({ key }) => key)).size).to.equal(JOBS);
    process.stdout.write(`      ${project.mails.length - JOBS} mails were repeated\n`);
  });
});
