/** Writes the fixture of a migrated service, and of a device with a replaced update. */

import { expect } from 'chai';
import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { openStore } from '../../../src/offline-node.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import type { Call } from './fixture.js';
import { end, pack, save } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'cellar', version: 2 };
const options = { user: 'ann' };
const query = ['wines', {}] as const;

const winesWith = (text: string): object[] => [
  { id: 'a', text, bottles: 17 },
  { id: 'b', text: 'dry', bottles: 17 },
];

/** The snapshot and the journal each hold additions and a forced decision. Another `apply` opens them. */
export async function recordWrites(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('writes'), installation.path('writes-device')];
  const ports = await reservePorts(2);
  async function fill(version: number, id: string) {
    const service = installation.serviceFile({ ...SERVICE, version });
    const server = await installation.serve('rm-1', ports, [
      '--init',
      '--service',
      service,
      '--data',
      data,
    ]);
    await using client = await connectForCommand([server.url], { ...PATIENT, ...options });
    await client.update('list', { id, text: ' dry ' });
    await Promise.all([1, 2, 3].map(() => client.update('deliver', { id })));
    await client.update('book', { id });
    expect(await client.update('book', { id }).catch((error: unknown) => error)).to.include({
      code: 'REFUSED',
    });
    return { ...server, identity: await agreedIdentity(client) };
  }
  await end((await fill(1, 'a')).process, 'SIGTERM');
  const { process, url, identity } = await fill(2, 'b');

  const device = onDevice(await installation.loadService(SERVICE));
  let store = await openStore(url, { ...options, storage, device });
  await awaited(store.query(...query), ({ guarantee }) => guarantee === 'fresh');
  await store.close();
  await end(process, 'SIGKILL');
  store = await openStore(`ws://127.0.0.1:${await reservePort()}`, { ...options, storage, device });
  for (const text of ['swe', 'sweet'])
    await store.update('describe', { id: 'a', text }, { replaces: 'a' });
  const { pending } = store.status.get();
  expect(pending).to.have.length(1);
  await store.close();

  const offline = { status: { pending }, answer: { value: winesWith('sweet') } };
  const outcomes = Object.fromEntries(pending.map(({ id }) => [id, 'done']));
  const bookings: Call = [
    'ann',
    'bookings',
    {},
    ['a', 'b'].map((id) => ({ id, bottles: 6, guests: 2 })),
  ];
  save(folder, 'writes', {
    file: pack(data, folder, 'writes'),
    service: { ...SERVICE, options: { bottles: 12 } },
    states: { 'rm-1': 'memory' },
    identity,
    stored: [['ann', ...query, winesWith('dry')], bookings],
    device: {
      storage: pack(storage, folder, 'writes-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes }],
    },
    last: [['ann', ...query, winesWith('sweet')], bookings],
  });
}
