/** Writes the fixture of a device whose unsent updates create rows, and edit them. */

import { expect } from 'chai';
import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { openStore } from '../../../src/offline-node.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import { end, pack, save } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'lottery' };
const options = { user: 'ann' };
const query = ['all', {}] as const;

type Tickets = readonly { readonly id: string; readonly note: string }[];

/**
 * The journal and the outbox each hold an update with final random numbers. A retried edit has gone behind the update that
 * creates its row, which needs log format 5.
 */
export async function recordNewRows(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('new-rows'), installation.path('new-rows-device')];
  const flags = ['--init', '--service', installation.serviceFile(SERVICE), '--data', data];
  const server = await installation.serve('rm-1', await reservePorts(2), flags);
  const device = onDevice(await installation.loadService(SERVICE));
  async function open(url: string, isOnline: boolean) {
    const store = await openStore(url, { ...options, storage, device });
    const all = store.query(...query);
    all.subscribe(() => {});
    await awaited(all, ({ guarantee }) => guarantee === (isOnline ? 'fresh' : 'cached'));
    const shown = async (note: string): Promise<Tickets> => {
      const has = (value: unknown) => (value as Tickets).some((each) => each.note === note);
      return (await awaited(all, ({ value }) => has(value))).value as Tickets;
    };
    return { store, shown };
  }

  await (await open(server.url, true)).store.close();
  const early = (await open(`ws://127.0.0.1:${await reservePort()}`, false)).store;
  const withdrawn = await early.update('issue', { id: 'a' });
  const listed = await early.update('annotate', { id: 'a', note: 'retried' });
  await early.withdraw(withdrawn);
  await early.close();

  const { store, shown } = await open(server.url, true);
  expect(await store.outcome(listed)).to.include({ outcome: 'refused' });
  await store.outcome(await store.update('draw', { note: 'done' }));
  await using client = await connectForCommand([server.url], { ...PATIENT, ...options });
  const stored = (await client.query(...query)).value;
  const identity = await agreedIdentity(client);
  await end(server.process, 'SIGKILL');

  await store.update('issue', { id: 'a' });
  expect(await store.retry(listed)).not.to.be.oneOf([listed, null]);
  await store.update('draw', { note: 'unsent' });
  const drawn = (await shown('unsent')).find(({ note }) => note === 'unsent');
  await store.update('annotate', { id: drawn?.id, note: 'edited' });
  const value = await shown('edited');
  const { pending } = store.status.get();
  await store.close();

  const offline = { status: { pending }, answer: { value, isOptimistic: true } };
  const outcomes = Object.fromEntries(pending.map(({ id }) => [id, 'done']));
  save(folder, 'new-rows', {
    file: pack(data, folder, 'new-rows'),
    service: SERVICE,
    states: { 'rm-1': 'memory' },
    identity,
    stored: [['ann', ...query, stored]],
    device: {
      storage: pack(storage, folder, 'new-rows-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes }],
    },
    last: [['ann', ...query, value]],
  });
}
