/** Writes the fixture of a shop: unsent decisions of its home, and a late write of a column that the office has converted. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import type { Call } from './fixture.js';
import { end, pack, save } from './recording.js';

const SERVICE = { name: 'chain', version: 2 };
const SHOP = 'br-1';
/** So many removals make a decision abbreviate them. */
const CANCELLED_LINES = 300;

const IMPORTED = {
  prices: [
    { item: 'jam', euros: 3.2 },
    { item: 'tea', euros: 2.5 },
  ],
  orders: [{ order: 'cancelled' }, { order: 'kept' }],
  lines: Array.from({ length: CANCELLED_LINES + 1 }, (_, at) => ({
    id: `${at}`.padStart(36, '0'),
    order: at === 0 ? 'kept' : 'cancelled',
  })),
};
const receipt = (shop: string, number: number, item: string) => ({ shop, number, item });
const AT_SHOP = [receipt(SHOP, 1, 'tea'), receipt(SHOP, 2, 'jam')];

const STORED: Call[] = [
  [
    'ann',
    'prices',
    {},
    [
      { item: 'jam', cents: 320 },
      { item: 'tea', cents: 275 },
    ],
  ],
  ['ann', 'lines', {}, 1],
];

const clientAt = (url: string) => connectForCommand([url], { ...PATIENT, user: 'ann' });

export async function recordShops(installation: Installation, folder: string): Promise<void> {
  const [data, input] = [installation.path('shops'), installation.path('shops-input')];
  const ports = await reservePorts(4);
  const fileOf = (version: number): string => installation.serviceFile({ ...SERVICE, version });
  const serveOffice = (version: number) =>
    installation.serve('rm-1', ports, ['--init', '--data', data, '--service', fileOf(version)]);
  mkdirSync(input);
  for (const [table, rows] of Object.entries(IMPORTED))
    writeFileSync(join(input, `${table}.jsonl`), rows.map((row) => JSON.stringify(row)).join('\n'));

  const first = await serveOffice(1);
  await installation.run('import', input, '--service', fileOf(1), '--frontend', first.url);
  const shop = await installation.serve(SHOP, ports.slice(2), [
    ...['--branch', '--join', `127.0.0.1:${ports[0]}`],
    ...['--data', data, '--service', fileOf(1)],
  ]);
  await using till = await clientAt(shop.url);
  await till.update('sell', { shop: SHOP, item: 'tea' }, { minCopies: 2 });
  await end(first.process, 'SIGTERM');
  const unsent = await till.prepare('sell', { shop: SHOP, item: 'jam' });
  await till.update('setPrice', { item: 'tea', euros: 2.75 });
  await till.send(unsent);
  await end(shop.process, 'SIGKILL');

  const office = await serveOffice(2);
  await using clerk = await clientAt(office.url);
  await clerk.update('sell', { shop: 'web', item: 'tea' });
  await clerk.update('cancel', { order: 'cancelled' });
  const identity = await agreedIdentity(clerk);
  await end(office.process, 'SIGKILL');

  save(folder, 'shops', {
    file: pack(data, folder, 'shops'),
    service: SERVICE,
    states: { 'rm-1': 'memory', [SHOP]: 'memory' },
    branches: [SHOP],
    identity,
    merged: ['ann', 'sold', {}, 3],
    stored: STORED,
    prepared: [unsent],
    next: [['ann', 'sell', { shop: 'web', item: 'jam' }, 2]],
    last: [
      ...STORED,
      ['ann', 'receipts', {}, [...AT_SHOP, receipt('web', 1, 'tea'), receipt('web', 2, 'jam')]],
    ],
  });
}
