/** Earlier releases read the feed of this build's cluster, whose update has the mark of rule A24. */

import { resolve } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import type * as Library from '../../src/index.js';
import { withMark } from '../../src/wire/random-mark.js';
import { until } from '../tools/cli/hearsay-process.js';
import { PATIENT } from './answers.js';
import { Installation } from './installation.js';

const SERVICE = { name: 'raffle' };

function testReaders(checkout: string | undefined): void {
  let old: Installation;
  let now: Installation;
  let client: Library.Client;
  let tickets: unknown;
  const opened: { close(): Promise<void> }[] = [];

  async function serve(data: string) {
    const flags = ['--init', '--service', now.serviceFile(SERVICE), '--data', data];
    const { url } = await now.serve('rm-1', await reservePorts(2), flags);
    const { connect } = await old.load<typeof Library>('hearsay');
    const reader = await connect(url, { ...PATIENT, user: 'ann' });
    opened.push(reader);
    return { url, reader };
  }

  /** Returns the restored tickets, or the error message. */
  async function restoreWith(build: Installation): Promise<unknown> {
    const data = build.path('restored');
    const flags = ['--service', build.serviceFile(SERVICE), '--data', data];
    const { status, stderr } = await build.start('restore', old.path('archive'), ...flags).ended;
    if (status !== 0) return stderr;
    const { reader } = await serve(data);
    return (await reader.query('all')).value;
  }

  before(async function () {
    if (!checkout) return this.skip();
    [old, now] = [new Installation(resolve(checkout)), new Installation()];
    opened.push(old, now);
    const { url, reader } = await serve(now.path('data'));
    client = reader;
    const archiver = old.start('archive', old.path('archive'), '--frontend', url);
    await until('the archive to begin', () => /begins at/.exec(archiver.stdout + archiver.stderr));
    await client.update('draw', withMark({ note: 'first' }));
    tickets = (await client.query('all')).value;
    expect(tickets).to.have.length(1);
    await until('the archive to catch up', async () => {
      const report = await old.run('verify', old.path('archive'), '--json');
      return (JSON.parse(report) as { updates: number }).updates === 1 || null;
    });
  });

  after(async () => {
    for (const each of opened.reverse()) await each.close();
  });

  it('reaches a follower of that release without its mark', async () => {
    const args: unknown[] = [];
    for await (const change of client.changes({ follow: true })) {
      args.push(change.args);
      break;
    }
    expect(args).to.deep.equal([{ note: 'first' }]);
  });

  it('is restored exactly from an archive that that release has written', async () => {
    expect(await restoreWith(now)).to.deep.equal(tickets);
  });

  it('is never restored with other numbers by that release', async () => {
    const outcome = await restoreWith(old);
    if (typeof outcome === 'string') expect(outcome).to.match(/cannot be replayed.*!random/);
    else expect(outcome).to.deep.equal(tickets);
  });
}

// 0.4.0 is the last release that does not know the mark.
for (const variable of ['RELEASE_0_4_0', 'PREVIOUS_RELEASE'])
  describe(`with the build in ${variable}, an update with final random numbers`, () =>
    testReaders(process.env[variable]));
