/** A branch refills an office that was restored from an archive (rule L6). */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { HearsayProcess } from '../tools/cli/hearsay-process.js';
import { runCommand } from '../tools/cli/run-command.js';

describe('an office that is restored from an archive', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-archive-refill-'));
  const path = (name: string): string => join(folder, name);

  async function serve(name: string, data: string, ...words: string[]): Promise<HearsayProcess> {
    const common = ['--name', name, '--service', 'kv', '--data', path(data)];
    const process = new HearsayProcess('serve', ...common, ...words);
    await process.untilSaid(/-fe: is ready/);
    return process;
  }

  async function stop(process: HearsayProcess): Promise<void> {
    process.kill('SIGTERM');
    await process.ended;
  }

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true });
  });

  it('gets only the later sales from its branch', async () => {
    const [peers = '', atOffice = '', atShop = ''] = (await reservePorts(3)).map(
      (port) => `127.0.0.1:${port}`,
    );
    const officeWords = ['--init', '--listen', peers, '--client-listen', atOffice];
    const sell = (at: string, amount: number) =>
      runCommand('update', 'add', 'key=sold', `amount=${amount}`, '--frontend', at);
    const untilSold = (at: string, count: number) =>
      until(`${count} sold`, async () => {
        const { stdout } = await runCommand('query', 'count', 'key=sold', '--frontend', at);
        return stdout === `${count}\n`;
      });

    const office = await serve('office', 'office', ...officeWords, '--keep-history', '1d');
    const shop = await serve(
      'shop',
      'shop',
      '--branch',
      '--join',
      peers,
      '--client-listen',
      atShop,
    );
    await sell(atShop, 1);
    await untilSold(atOffice, 1);
    const archiver = new HearsayProcess('archive', path('archive'), '--frontend', atOffice);
    let restores = 0;
    const restore = (data = `rehearsal-${restores++}`) =>
      runCommand('restore', path('archive'), '--refill', '--data', path(data));
    await until('the backup of the archive', async () => (await restore()).status === 0);
    await Promise.all([sell(atShop, 10), sell(atOffice, 100)]);
    await until('the archived sales', async () => /\b2 updates/.test((await restore()).stdout));
    await stop(archiver);
    await Promise.all([sell(atShop, 1000), sell(atOffice, 10_000)]);
    await untilSold(atShop, 11_111);
    await stop(office);
    await sell(atShop, 100_000);

    expect((await restore('restored')).stdout).to.include('shop');
    await serve('office', 'restored', ...officeWords);
    await shop.untilSaid(/: 3 updates of the previous identity/);
    await untilSold(atOffice, 111_111);
  });
});
