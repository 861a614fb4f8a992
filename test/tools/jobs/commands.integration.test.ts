/** The commands load, reload and move a service's jobs. */

import { expect } from 'chai';
import { hearsay, HearsayProcess, until } from '../cli/hearsay-process.js';
import { MailProject } from './mail-project.js';

describe('jobs under the commands', function () {
  this.timeout(240_000);
  let project: MailProject;
  let service: string[];

  beforeEach(async () => {
    await (project = new MailProject()).open();
    service = ['--service', project.path('club.js')];
  });

  afterEach(async () => {
    await HearsayProcess.endAll();
    project.close();
  });

  async function up(data: string, ...flags: string[]) {
    const cluster = new HearsayProcess(
      'up',
      '1',
      '1',
      ...service,
      '--data',
      project.path(data),
      ...flags,
    );
    await cluster.untilSaid(/^ready$/m);
    const run = async (...words: string[]): Promise<string> => {
      const { status, stdout, stderr } = await hearsay(
        ...words,
        '--frontend',
        cluster.urls('fe')[0] ?? '',
      );
      expect(status, stderr).to.equal(0);
      return stdout + stderr;
    };
    const join = (tenant: string) =>
      run('update', 'join', `tenant=${tenant}`, 'from=0', 'count=1', '--user', 'ann');
    return { cluster, run, join };
  }

  it('starts no server without the code of a job', async () => {
    project.write('empty.js', 'export default {};');
    project.write('broken.js', "throw new Error('no API key');");
    const serve = [
      'serve',
      '--name',
      'a',
      '--init',
      '--ephemeral',
      '--listen',
      '127.0.0.1:0',
      '--client-listen',
      '127.0.0.1:0',
    ];
    const starts: [string[], RegExp][] = [
      [serve, /declares the job mail.*pass --jobs FILE, or pass --jobs-elsewhere/],
      [[...serve, '--jobs', project.path('empty.js')], /add each function to the default export/],
      [
        ['up', '--ephemeral', '--jobs', project.path('broken.js')],
        /cannot load the jobs.*no API key/,
      ],
    ];
    for (const [words, message] of starts) {
      const { status, stderr } = await hearsay(...words, ...service);
      expect(stderr).to.match(message);
      expect(status).to.equal(2);
    }
  });

  it('survives a crash of the jobs, and reloads them unless they are broken', async () => {
    const { cluster, join } = await up('data', '--watch', '--jobs', project.path('jobs.ts'));
    await join('crash');
    await until('a second attempt', () => project.mails[0] ?? null);
    project.write('jobs.ts', "throw new Error('half saved');");
    await cluster.untilSaid(/half saved\n.*the last good version keeps running/);
    project.writeJobs('changed');
    await cluster.untilSaid(/reloaded club/);
    await join('acme');
    await until('the next mail', () => project.mails[1] ?? null);
    expect(project.mails.map(({ text }) => text)).to.deep.equal(['hello', 'changed']);
  });

  it("moves a tenant's jobs, but only on request", async () => {
    const north = await up('north', '--no-client', '--jobs-elsewhere');
    const south = await up('south', '--no-client', '--jobs', project.path('jobs.ts'));
    await Promise.all(['acme', 'other'].map(north.join));
    const file = project.path('acme.sqlite');
    await north.run('export', file, '--where', 'tenant=acme', ...service);
    expect(await south.run('import', file, ...service)).to.include('--table hearsayJobs');
    expect(await south.run('jobs')).to.equal('no jobs\n');
    expect(await north.run('jobs', 'cancel', '--where', 'tenant=acme')).to.equal('1 cancelled\n');
    expect(await north.run('jobs')).to.match(/^mail: 1 waiting, 0 running, 0 failed; next at/);
    await south.run('import', file, '--table', 'hearsayJobs', ...service);
    await until(
      'the end of the job',
      async () => (await south.run('jobs')) === 'no jobs\n' || null,
    );
    expect(project.mails.map(({ tenant }) => tenant)).to.deep.equal(['acme']);
  });
});
