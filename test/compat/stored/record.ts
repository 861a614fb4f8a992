/** Writes the fixtures of one replica with this build: its data after a kill, a backup, an archive and offline stores. */

import { join } from 'node:path';
import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import type { BackupClient } from '../../../src/client/api.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { openStore } from '../../../src/offline-node.js';
import type { Optimistic } from '../../../src/offline/api.js';
import { openFolder } from '../../../src/offline/storage/folder.js';
import { entryText } from '../../../src/offline/log/format.js';
import { numberIn } from '../../../src/offline/log/state.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { agreedIdentity, feedOf, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import type { Call, Device, StoredUser } from './fixture.js';
import { end, pack, run, save, TEXT } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'till' };
const publicKeyOf = (name: string): string => name.padEnd(43, 'B');

/** Sells one tea, among updates of every kind. The update `spoil` fails. Enrols two branches, and revokes one. */
async function writeRound(client: BackupClient, round: number): Promise<void> {
  const id = `${TEXT} ${round}`;
  await Promise.all([
    client.update('put', { id, title: 'First' }),
    client.update('rename', { id, title: TEXT }),
    client.update('remove', { id: 'gone' }),
    client.update('note', { text: TEXT }),
    client.update('compute', { x: round + 0.5 }),
  ]);
  await client.update('charge', { card: 'a', amount: 10 });
  await client.update('pay', { sale: id, item: 'tea', total: 3 });
  await client.update('spoil', { id }).catch(() => {});
  for (const name of [`shop-${round}`, `stolen-${round}`])
    await client.setCredential(name, publicKeyOf(name));
  await client.setCredential(`stolen-${round}`, null);
}

/** Leaves both entries of log format 4: an update that is to be sent again, and a dependant of a forgotten failure. */
async function recordResend(storage: string, url: string, nowhere: string): Promise<StoredUser> {
  const options = { user: 'bob' };
  const sale = ['sell', { id: 'resent' }] as const;
  let store = await openStore(url, { ...options, storage });
  await store.update(...sale);
  const failure = await store.update('sell', { id: 7 });
  await store.outcome(await store.update(...sale));
  await store.dismiss(failure);
  await store.erase();
  store = await openStore(url, { ...options, storage });
  const resent = await store.update(...sale);
  await store.outcome(resent);
  await store.close();

  // A store appends this entry if a branch has lost the update. The erasure has begun era 1.
  const log = await openFolder(storage, options.user);
  await log.exchange(0, [
    entryText({ kind: 'resend', era: 1, lost: [numberIn(resent)], runs: [] }),
  ]);
  await log.close();
  store = await openStore(nowhere, { ...options, storage });
  const dependant = await store.update(...sale, { dependsOn: failure });
  await store.close();
  return {
    options,
    query: ['sold', { id: 'resent' }],
    offline: { status: { pending: [{ id: resent }], failed: [{ id: dependant }] } },
    retried: [],
    outcomes: { [resent]: 'done', [dependant]: 'refused' },
  };
}

/** Leaves a cached answer, a refused update, and two unsent updates that sell 100 teas each. */
async function recordDevice(
  installation: Installation,
  folder: string,
  state: string,
  url: string,
): Promise<Device> {
  const { optimistic } = await installation.load<{ optimistic: Optimistic }>('./optimistic.mjs');
  const options = { user: 'ann', order: 'dependencies', cacheVersion: 1 } as const;
  const storage = installation.path(`${state}-device`);
  const query = ['sold', { id: 'tea' }] as const;
  let store = await openStore(url, { ...options, storage, optimistic });
  await store.outcome(await store.update('sell', { id: 7 }));
  await awaited(store.query(...query), ({ guarantee }) => guarantee === 'fresh');
  await store.close();
  const nowhere = `ws://127.0.0.1:${await reservePort()}`;
  store = await openStore(nowhere, { ...options, storage, optimistic });
  const first = await store.update('sell', { id: 'tea', by: 100 });
  const second = await store.update('sell', { id: 'tea', by: 100 }, { dependsOn: first });
  const { pending, failed } = store.status.get();
  await store.close();
  const offline = { status: { pending, failed }, answer: { value: 202, guarantee: 'cached' } };
  const outcomes = { [first]: 'done', [second]: 'done' };
  const users = [
    { options, query, offline, retried: [], outcomes },
    await recordResend(storage, url, nowhere),
  ];
  return { storage: pack(storage, folder, `${state}-device`), users };
}

/** A snapshot holds the first round, and only the journal holds the second. */
export async function recordFixtures(
  installation: Installation,
  folder: string,
  state: 'memory' | 'disk',
): Promise<void> {
  const [data, archive] = [installation.path(state), installation.path(`${state}-archive`)];
  const ports = await reservePorts(2);
  const flags = [
    '--init',
    '--service',
    installation.serviceFile(SERVICE),
    '--data',
    data,
    '--state',
    state,
  ];
  const first = await installation.serve('rm-1', ports, flags);
  const client = await connectForCommand([first.url], { ...PATIENT, user: 'ann' });
  try {
    // The first is never sent, and is older than a stored remove. The second has taken effect.
    const prepared = [
      await client.prepare('sell', { id: 'gone' }),
      await client.prepare('sell', { id: 'once' }),
    ] as const;
    await client.send(prepared[1]);
    await writeRound(client, 1);
    await end(first.process, 'SIGTERM');

    const { process, url } = await installation.serve('rm-1', ports, flags);
    const archiver = installation.start('archive', archive, '--frontend', url);
    await until('the archive to begin', () => /begins at/.exec(archiver.stdout + archiver.stderr));
    const earlier = await feedOf(client);
    await writeRound(client, 2);
    const device = await recordDevice(installation, folder, state, url);
    const feed = await feedOf(client);
    await until('the archive to catch up', async () => {
      const { updates } = JSON.parse(await run('verify', archive, '--json')) as {
        updates: number;
      };
      return updates === feed.length - earlier.length || null;
    });
    await end(archiver, 'SIGTERM');
    const stored: Call[] = [['ann', 'all', {}, (await client.query('all')).value]];
    const failed = (await client.failedUpdatesAt('rm-1', '')).updates.map((each) => ({
      ...each,
      error: undefined,
    }));
    const identity = await agreedIdentity(client);
    await end(process, 'SIGKILL');
    const file = pack(data, folder, state);

    // A backup saves a snapshot, so it follows the kill.
    const last = await installation.serve('rm-1', ports, flags);
    await run('backup', join(folder, `${state}.hearsay`), '--frontend', url);
    await end(last.process, 'SIGKILL');

    const common = {
      service: SERVICE,
      states: { 'rm-1': state },
      stored,
      failed,
      credentials: { enrolled: ['shop-1', 'shop-2'], revoked: ['stolen-1', 'stolen-2'] },
    };
    const sold = Object.entries({ tea: 202, once: 1, gone: 0, resent: 3 }).map(
      ([id, count]): Call => ['ann', 'sold', { id }, count],
    );
    const restored = { ...common, isRestored: true, last: stored };
    const fixtures = {
      killed: {
        file,
        ...common,
        identity,
        prepared,
        device,
        last: sold,
        feed: feed.map((each) => ({ ...each, error: undefined })),
      },
      backup: { file: `${state}.hearsay`, ...restored },
      archive: {
        ...{ file: pack(archive, folder, `${state}-archive`), ...restored },
        // The change feed has no enrolments, so an archive has only those of its backup.
        credentials: { enrolled: ['shop-1'], revoked: ['stolen-1'] },
      },
    };
    for (const [name, fixture] of Object.entries(fixtures))
      save(folder, `${state}-${name}`, fixture);
  } finally {
    await client.close();
  }
}
