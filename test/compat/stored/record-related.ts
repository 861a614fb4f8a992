/** Writes the fixtures of related rows: an import, a cascade, a changed default, and a store whose edits rest on predictions. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { openStore } from '../../../src/offline-node.js';
import { agreedIdentity, feedOf, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import type { Call } from './fixture.js';
import { end, pack, run, save, TEXT } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'venue', version: 2 };
const options = { user: 'ann' };
const query = ['meals', { hall: 'main' }] as const;
const PLAN = { rows: [1, { text: TEXT }] };

const IMPORTED = {
  halls: [{ hall: 'main', plan: PLAN }, { hall: 'gone' }],
  signs: ['main', 'gone'].map((hall) => ({ hall, id: 'a', text: TEXT, likes: 3 })),
  seats: [{ hall: 'gone', n: 1, user: 'cy', meal: 'none' }],
};
const HALLS = [
  { hall: 'main', size: 'small', plan: JSON.stringify(PLAN) },
  { hall: 'side', size: 'large', plan: null },
];
const SIGN = { hall: 'main', id: 'a', text: TEXT, likes: 3 };
const seat = (hall: string, n: number, user: string, meal = 'none') => ({ hall, n, user, meal });

const STORED: Call[] = [
  ['ann', 'halls', {}, HALLS],
  ['ann', 'signs', {}, [SIGN]],
  ['ann', 'seats', {}, [seat('main', 1, 'ann'), seat('side', 1, 'bob')]],
];
const NEXT: Call[] = [['ann', 'hang', { hall: 'gone', id: 'b', text: '' }, { code: 'REFUSED' }]];

/** Bob has got the seat that Ann's device predicts in the side hall, so his meal must stay. */
const UNSENT = [
  ['book', { hall: 'main' }, 'done'],
  ['order', { hall: 'main', n: 2, meal: TEXT }, 'done'],
  ['book', { hall: 'side' }, 'done'],
  ['order', { hall: 'side', n: 1, meal: 'fish' }, 'refused'],
  ['build', { hall: 'annex' }, 'done'],
  ['hang', { hall: 'annex', id: 'a', text: TEXT }, 'done'],
] as const;
const SEATS = [
  ...[seat('main', 1, 'ann'), seat('main', 2, 'ann', TEXT)],
  ...[seat('side', 1, 'bob'), seat('side', 2, 'ann')],
];
const LAST: Call[] = [
  ['ann', 'halls', {}, [{ hall: 'annex', size: 'large' }, ...HALLS]],
  ['ann', 'signs', {}, [{ ...SIGN, hall: 'annex', likes: 0 }, SIGN]],
  ['ann', 'seats', {}, SEATS],
];

async function importRows(installation: Installation, url: string): Promise<void> {
  const input = installation.path('related-input');
  mkdirSync(input);
  for (const [table, rows] of Object.entries(IMPORTED))
    writeFileSync(join(input, `${table}.jsonl`), rows.map((row) => JSON.stringify(row)).join('\n'));
  const service = installation.serviceFile({ ...SERVICE, version: 1 });
  await installation.run('import', input, '--service', service, '--frontend', url);
}

export async function recordRelated(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('related'), installation.path('related-device')];
  const ports = await reservePorts(2);
  const serve = (version: number) =>
    installation.serve('rm-1', ports, [
      ...['--init', '--data', data],
      ...['--service', installation.serviceFile({ ...SERVICE, version })],
    ]);
  const first = await serve(1);
  await importRows(installation, first.url);
  await end(first.process, 'SIGTERM');

  const { process, url } = await serve(2);
  const bob = await connectForCommand([url], { ...PATIENT, user: 'bob' });
  await bob.update('demolish', { hall: 'gone' });
  await bob.update('build', { hall: 'side' });
  const device = onDevice(await installation.loadService(SERVICE));
  let store = await openStore(url, { ...options, storage, device });
  await store.outcome(await store.update('book', { hall: 'main' }));
  for (const { hall } of HALLS)
    await awaited(store.query('meals', { hall }), ({ guarantee }) => guarantee === 'fresh');
  await store.close();
  await bob.update('book', { hall: 'side' });
  const [identity, feed] = [await agreedIdentity(bob), await feedOf(bob)];
  await bob.close();
  await end(process, 'SIGKILL');

  store = await openStore(url, { ...options, storage, device });
  for (const { hall } of HALLS) {
    const meals = store.query('meals', { hall });
    meals.subscribe(() => {});
    await awaited(meals, ({ value }) => value !== undefined);
  }
  const outcomes: Record<string, string> = {};
  for (const [operation, args, outcome] of UNSENT)
    outcomes[await store.update(operation, args)] = outcome;
  await store.close();

  const offline = {
    status: { pending: Object.keys(outcomes).map((id) => ({ id })), failed: [] },
    answer: { value: [{ meal: 'none' }, { meal: TEXT }] },
  };
  const common = { service: SERVICE, states: { 'rm-1': 'memory' }, stored: STORED, next: NEXT };
  save(folder, 'related', {
    ...common,
    file: pack(data, folder, 'related'),
    identity,
    feed: feed.map((each) => ({ ...each, error: undefined })),
    device: {
      storage: pack(storage, folder, 'related-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes }],
    },
    last: LAST,
  });

  // A backup saves a snapshot, so it follows the kill.
  const last = await serve(2);
  await run('backup', join(folder, 'related.hearsay'), '--frontend', url);
  await end(last.process, 'SIGKILL');
  save(folder, 'related-backup', {
    ...common,
    file: 'related.hearsay',
    isRestored: true,
    last: STORED,
  });
}
