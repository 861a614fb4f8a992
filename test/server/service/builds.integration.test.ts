/** Real processes know their service's files, their time zone and their locale (rule A35). */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { HearsayProcess } from '../../tools/cli/hearsay-process.js';
import { runCommand } from '../../tools/cli/run-command.js';

const SERVICE = `import { defineService } from 'hearsay';
  import { z } from 'zod';
  import { cents } from './price.js';
  export default defineService({
    name: 'till', version: 1, queries: {},
    tables: { sales: { key: { id: z.string() }, columns: { cents: z.int() } } },
    updates: { sell: { about: 'Sells', anonymous: true, ordering: 'causal', logs: 'call', args: z.object({}),
      apply: (db, _, { id }) => db.put('sales', { id, cents }) } },
  });`;

describe('the build of a replica', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-builds-'));
  });
  afterEach(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Each start has its service in a new folder. */
  async function serve(name: string, cents: number, flags: string[], env = {}) {
    const release = mkdtempSync(join(folder, 'release-'));
    writeFileSync(join(release, 'till.ts'), SERVICE);
    writeFileSync(join(release, 'price.ts'), `export const cents = ${cents};`);
    const ownEnv = process.env;
    process.env = { ...ownEnv, TZ: 'UTC', LC_ALL: 'en_US.UTF-8', ...env };
    const server = new HearsayProcess(
      ...['serve', '--name', name, '--data', join(folder, name), ...flags],
      ...['--service', join(release, 'till.ts')],
      ...['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'],
    );
    process.env = ownEnv;
    const [, address = ''] = await server.untilSaid(/\d: is ready at ws:..(\S+)/);
    const [, url = ''] = await server.untilSaid(/-fe: is ready at (\S+)/);
    return { server, address, url };
  }

  it('changes with an imported constant, and not with its folder', async () => {
    const { url } = await serve('rm-1', 100, ['--init']);
    await runCommand('update', 'sell', '--frontend', url);
    await HearsayProcess.endAll();
    expect((await serve('rm-1', 100, [])).server.stderr).not.to.include('CODE CHANGED');
    await HearsayProcess.endAll();
    expect((await serve('rm-1', 120, [])).server.stderr).to.include('CODE CHANGED');
  });

  it('explains a divergence in the log and in the status', async () => {
    const { server, address, url } = await serve('rm-1', 100, ['--init']);
    const peer = await serve('rm-2', 120, ['--join', address], {
      TZ: 'America/New_York',
      LC_ALL: 'de_DE.UTF-8',
    });
    await runCommand('update', 'sell', '--frontend', url);
    const causes =
      /DIVERGED.*builds of the service differ.*time zones differ.*UTC-5\/UTC-4.*locales differ.*\bde\b/;
    await Promise.all([server.untilSaid(causes), peer.server.untilSaid(causes)]);
    const { stdout } = await runCommand('status', '--frontend', url);
    expect(stdout.replaceAll(/\s+/g, ' ')).to.match(causes);
    expect(stdout).to.include("the service's code differs between rm-1 and rm-2");
  });
});
