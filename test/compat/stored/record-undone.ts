/** Writes the fixtures of an undone release: spare values, transactions, notes of files, and a store whose retry has yielded. */

import { join } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { describeFile, uploadFile } from '../../../src/index.js';
import { addFile, openStore, withFiles } from '../../../src/offline-node.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import type { Call } from './fixture.js';
import { end, pack, run, save, TEXT } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'lending', version: 2 };
const options = { user: 'ann' };
const [scope, key] = ['ofTeam', { team: 'north' }];
const query = ['texts', key] as const;
const [UNSENT, ERASED] = [new Blob(['unsent']), new Blob(['erased'])];

/** Only the book b was listed and lent by version 2. */
const STORED: Call[] = [
  ['ann', 'books', {}, [0, 7, 0].map((shelf) => ({ shelf }))],
  ['ann', 'loans', {}, [0, 14, 0].map((days, at) => ({ n: 2 * at, text: TEXT, days }))],
  ['ann', 'totals', {}, [{ books: 1 }]],
];
const NEXT: Call[] = [['ann', 'lend', { ...key, id: 'b' }, { code: 'REFUSED' }]];

/** Leaves an erasure, and two copies that wait for their original's upload. The second copy has joint sources. */
async function leaveNotes(url: string) {
  await using client = await connectForCommand([url], { ...PATIENT, ...options });
  const [unsent, erased] = [await describeFile(UNSENT), await describeFile(ERASED)];
  const teams = [key.team, 'south', 'west'];
  for (const team of teams) await client.update('cover', { team, id: 'a', image: unsent });
  await client.update('cover', { ...key, id: 'b', image: erased });
  await uploadFile(client, ERASED, scope, key);
  await client.update('cover', { ...key, id: 'b', image: null });
  await run('erase', erased.hash, '--frontend', url);
  await client.update('cover', { ...key, id: 'b', image: erased });
  return {
    files: teams.map((team) => ({ file: unsent, scope, key: { team } })),
    erased: [{ file: erased, scope, key }],
  };
}

export async function recordUndone(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('undone'), installation.path('undone-device')];
  const ports = await reservePorts(2);
  const serve = (version: number) =>
    installation.serve('rm-1', ports, [
      '--init',
      '--service',
      installation.serviceFile({ ...SERVICE, version }),
      '--data',
      data,
    ]);
  async function lend(version: number, id: string) {
    const server = await serve(version);
    await using client = await connectForCommand([server.url], { ...PATIENT, ...options });
    await client.update('list', { ...key, id, text: TEXT });
    await client.update('lend', { ...key, id });
    return { ...server, identity: await agreedIdentity(client) };
  }
  await end((await lend(1, 'a')).process, 'SIGTERM');
  await end((await lend(2, 'b')).process, 'SIGTERM');
  const { process, url, identity } = await lend(1, 'c');
  const { files, erased } = await leaveNotes(url);

  const device = onDevice(await installation.loadService({ ...SERVICE, version: 1 }));
  const store = await openStore(url, { ...options, storage, device, files: withFiles() });
  const write = (text: string) =>
    store.update('describe', { ...key, id: 'a', text }, { replaces: 'a' });
  await awaited(store.query(...query), ({ guarantee }) => guarantee === 'fresh');
  const refused = await write('');
  await store.outcome(refused);
  await end(process, 'SIGKILL');
  const later = await write('later');
  expect(await store.retry(refused)).to.equal(later);
  await addFile(store, UNSENT, scope, key);
  await store.close();

  const value = ['later', TEXT, TEXT].map((text) => ({ text }));
  const offline = { status: { pending: [{ id: later }], failed: [] }, answer: { value } };
  const common = {
    service: SERVICE,
    states: { 'rm-1': 'memory' },
    stored: STORED,
    erased,
    next: NEXT,
  };
  save(folder, 'undone', {
    ...common,
    file: pack(data, folder, 'undone'),
    identity,
    device: {
      storage: pack(storage, folder, 'undone-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes: { [later]: 'done' }, files }],
    },
    last: [...STORED, ['ann', ...query, value]],
  });

  // A backup saves a snapshot, so it follows the kill.
  const last = await serve(1);
  await run('backup', join(folder, 'undone.hearsay'), '--frontend', url);
  await end(last.process, 'SIGKILL');
  save(folder, 'undone-backup', {
    ...common,
    file: 'undone.hearsay',
    isRestored: true,
    last: STORED,
  });
}
