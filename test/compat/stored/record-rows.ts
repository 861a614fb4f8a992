/** Writes the fixtures of devices with rows: one in a folder, and one in IndexedDB. */

import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { openStore } from '../../../src/offline-node.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import { fillInBrowser } from './browser-store.js';
import type { Call, Device } from './fixture.js';
import { end, pack, save, TEXT } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'handbook', version: 2 };
/** Six pages of this length make a device store an image of its rows. */
const PAGE_LENGTH = 60_000;
const team = TEXT;
const options = { user: 'ann' };

/** The browser holds one scope, and an unsent update. */
async function recordBrowser(url: string): Promise<Device> {
  const nowhere = `ws://127.0.0.1:${await reservePort()}`;
  const user = { options, query: ['likes', { team: 'other' }] } as const;
  const update = ['like', { team: 'other', id: 'z' }] as const;
  const storage = 'rows';
  const { id, databases } = await fillInBrowser(SERVICE, {
    ...user,
    storage,
    url,
    nowhere,
    update,
  });
  const answer = { value: { pages: 1, likes: 1 }, isOptimistic: true };
  const offline = { status: { pending: [{ id }] }, answer };
  const users = [{ ...user, offline, retried: [], outcomes: { [id]: 'done' } }];
  return { storage, databases, hasRows: true, users };
}

/**
 * The folder holds a group of three scopes, and two unsent updates. Its page is older than the cluster, so it stores a
 * value that it has no column for. A removal has passed its outbox at the quota, which needs log format 3.
 */
export async function recordRows(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('rows'), installation.path('rows-device')];
  const ports = await reservePorts(2);
  const flags = ['--init', '--service', installation.serviceFile(SERVICE), '--data', data];
  const text = 'x'.repeat(PAGE_LENGTH);
  const unlimited = await installation.serve('rm-1', ports, flags);
  await using client = await connectForCommand([unlimited.url], { ...PATIENT, ...options });
  for (const id of 'abcdef') await client.update('write', { team, id, text });
  await client.update('write', { team: 'other', id: 'z', text: '' });
  await client.update('label', { team, id: 'b', label: 'draft' });
  await client.update('hire', { team, id: 'zoe', name: TEXT });
  const identity = await agreedIdentity(client);
  await end(unlimited.process, 'SIGTERM');

  const full = await installation.serve('rm-1', ports, [...flags, '--quota', '100KiB']);
  const device = onDevice(await installation.loadService({ ...SERVICE, version: 1 }));
  const store = await openStore(full.url, { ...options, storage, device });
  const query = ['totals', { teams: [team, 'other'] }] as const;
  const totals = store.query(...query);
  const shows = (ids: string): Promise<unknown> =>
    awaited(totals, ({ value }) => (value as { ids: string } | undefined)?.ids === ids);
  await shows('abcdefz');
  const write = await store.update('write', { team, id: 'g', text: 'new' });
  await store.outcome(await store.update('remove', { team, id: 'a' }));
  // Another client's removal reaches the device only with the cluster's rows, as a step after the image.
  await client.update('remove', { team, id: 'c' });
  await shows('bdefgz');
  const inBrowser = await recordBrowser(full.url);
  await end(full.process, 'SIGKILL');
  const like = await store.update('like', { team, id: 'b' });
  const { pending } = store.status.get();
  await store.close();

  const length = 4 * PAGE_LENGTH + 3;
  const value = { ids: 'bdefgz', length, likes: 1, label: 'draft', author: TEXT };
  const offline = { status: { pending }, answer: { value, isOptimistic: true } };
  const outcomes = { [write]: 'done', [like]: 'done' };
  const stored: Call[] = [['ann', ...query, { ids: 'bdefz', likes: 0 }]];
  const file = pack(data, folder, 'rows');
  const cluster = { file, service: SERVICE, states: { 'rm-1': 'memory' }, identity, stored };
  save(folder, 'rows', {
    ...cluster,
    device: {
      storage: pack(storage, folder, 'rows-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes }],
    },
    last: [['ann', ...query, value]],
  });
  save(folder, 'rows-browser', {
    ...cluster,
    device: inBrowser,
    last: [['ann', ...query, { ids: 'bdefz', likes: 1 }]],
  });
}
