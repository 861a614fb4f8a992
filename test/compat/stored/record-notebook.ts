/** Writes the fixtures of an ordinary application: rows that a relation selects, a search, jobs, a bulk edit and an added counter. */

import { join } from 'node:path';
import { expect } from 'chai';
import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { openStore } from '../../../src/offline-node.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import { fillInBrowser } from './browser-store.js';
import type { Call } from './fixture.js';
import { end, pack, run, save } from './recording.js';
import { awaited, hasItsRows } from './visit-store.js';

const SERVICE = { name: 'notebook', version: 2 };
/** So many long marks fit into a decision only if the primary compresses it. */
const MARKS = 1600;
/** So many notes of this length make a browser store its rows as a blob. */
const [LONG_NOTES, NOTE_LENGTH] = [70, 65_000];
/** Due after the recording has ended, and before the fixture is opened. */
const SOON_DAYS = 55 / 86_400;

const find = (user: string, words: string) => ['find', { user, words }] as const;
const clientAt = (url: string, user: string) => connectForCommand([url], { ...PATIENT, user });

const STORED: Call[] = [
  ['ann', ...find('ann', 'cafe'), [['Café in Łódź', 3]]],
  ['ann', 'views', { id: 'cafe' }, 1],
  ['ann', 'marked', {}, MARKS],
];
const NEXT: Call[] = [
  ['ann', 'write', { id: 'raced', title: 'Again' }, null],
  ['ann', 'views', { id: 'raced' }, 5],
];

const common = { service: SERVICE, states: { 'rm-1': 'memory' } };

async function starterOf(installation: Installation, data: string) {
  const ports = await reservePorts(2);
  return (version: number) =>
    installation.serve('rm-1', ports, [
      ...['--init', '--data', data],
      ...['--service', installation.serviceFile({ ...SERVICE, version })],
    ]);
}

async function recordBrowser(installation: Installation, folder: string): Promise<void> {
  const data = installation.path('notebook-browser');
  const { process, url } = await (await starterOf(installation, data))(2);
  await using cy = await clientAt(url, 'cy');
  for (let n = 0; n < LONG_NOTES; n++)
    await cy.update('write', { id: `long-${n}`, title: `Long ${n}`, length: NOTE_LENGTH });
  const user = { options: { user: 'cy' }, query: find('cy', 'short') };
  const { id, databases } = await fillInBrowser(SERVICE, {
    ...{ ...user, url, storage: 'notebook' },
    nowhere: `ws://127.0.0.1:${await reservePort()}`,
    update: ['rename', { id: 'long-7', title: 'Short' }],
  });
  expect(JSON.stringify(databases), 'a blob among the rows').to.include('"gzip"');
  const identity = await agreedIdentity(cy);
  await end(process, 'SIGKILL');

  const value = [['Short', NOTE_LENGTH]];
  const offline = { status: { pending: [{ id }] }, answer: { value } };
  const users = [{ ...user, offline, retried: [], outcomes: { [id]: 'done' } }];
  save(folder, 'notebook-browser', {
    ...{ ...common, identity },
    file: pack(data, folder, 'notebook-browser'),
    stored: [['cy', ...user.query, []]],
    device: { storage: 'notebook', databases, hasRows: true, users },
    last: [['cy', ...user.query, value]],
  });
}

export async function recordNotebook(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('notebook'), installation.path('notebook-device')];
  const serve = await starterOf(installation, data);
  const first = await serve(1);
  await using ann = await clientAt(first.url, 'ann');
  await ann.update('write', { id: 'cafe', title: 'Café in Łódź', length: 3 });
  await ann.update('write', { id: 'raced', title: 'Raced' });
  await end(first.process, 'SIGTERM');

  const { process, url } = await serve(2);
  await using bob = await clientAt(url, 'bob');
  await bob.update('view', { id: 'cafe' });
  await bob.update('removeAndView', { id: 'raced' });
  await bob.update('write', { id: 'tea', title: 'Tea' });
  await bob.update('markAll', { count: MARKS });
  const [options, query] = [{ user: 'ann' }, ['tags', { user: 'ann' }] as const];
  const device = onDevice(await installation.loadService(SERVICE));
  let store = await openStore(url, { ...options, storage, device });
  await awaited(store.query(...query), hasItsRows);
  await store.close();
  await using phone = await clientAt(url, 'ann');
  await phone.update('tag', { title: 'Tea' });
  await bob.update('remindIn', { id: 'tea', days: 7 });
  await bob.update('remindIn', { id: 'cafe', days: SOON_DAYS });
  const identity = await agreedIdentity(bob);
  await end(process, 'SIGKILL');

  // The device lacks the phone's tag, so its edit must follow the row that the upsert finds.
  store = await openStore(url, { ...options, storage, device });
  const found = store.query(...query);
  found.subscribe(() => {});
  await awaited(found, ({ value }) => value !== undefined);
  const saved = await store.update('tag', { title: 'Tea' });
  const painted = await store.update('paint', { id: saved, colour: 'green' });
  await store.close();

  const value = [{ title: 'Tea', colour: 'green' }];
  const offline = {
    status: { pending: [{ id: saved }, { id: painted }], failed: [] },
    answer: { value },
  };
  const outcomes = { [saved]: 'done', [painted]: 'done' };
  const calls = { ...common, stored: STORED, next: NEXT };
  const reminded: Call = ['ann', 'reminded', {}, 1];
  save(folder, 'notebook', {
    ...{ ...calls, identity, merged: reminded },
    file: pack(data, folder, 'notebook'),
    device: {
      storage: pack(storage, folder, 'notebook-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes }],
    },
    last: [...STORED, reminded, ['ann', ...query, value]],
  });

  // A backup saves a snapshot, so it follows the kill.
  const last = await serve(2);
  await run('backup', join(folder, 'notebook.hearsay'), '--frontend', url);
  await end(last.process, 'SIGKILL');
  save(folder, 'notebook-backup', {
    ...calls,
    file: 'notebook.hearsay',
    isRestored: true,
    last: [...STORED, ['ann', 'reminded', {}, 0]],
  });
  await recordBrowser(installation, folder);
}
