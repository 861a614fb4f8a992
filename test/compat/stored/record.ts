/** Writes the fixtures of a release with this build: killed replicas and sites, a backup, an archive and offline stores. */

import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import type { Client } from '../../../src/client/api.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { openStore } from '../../../src/offline-node.js';
import type { Optimistic } from '../../../src/offline/api.js';
import { type HearsayProcess, until } from '../../tools/cli/hearsay-process.js';
import { agreedIdentity, feedOf, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import type { Call, Device, Fixture } from './fixture.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'till' };
const TEXT = 'Zoë 😀 東京 "x"';

/** Omits the logs for people, which name the machine. */
function pack(source: string, folder: string, name: string): string {
  const file = `${name}.tar.gz`;
  const omitted = ['./log', 'LOG', 'LOG.old'].map((each) => `--exclude=${each}`);
  execFileSync('tar', [
    '-czf',
    join(folder, file),
    '--numeric-owner',
    ...omitted,
    '-C',
    source,
    '.',
  ]);
  return file;
}

async function end(process: HearsayProcess, signal: NodeJS.Signals): Promise<void> {
  process.kill(signal);
  await process.ended;
}

/** Sells one tea, among updates of every kind. The update `spoil` fails. */
async function writeRound(client: Client, round: number): Promise<void> {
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
  store = await openStore(`ws://127.0.0.1:${await reservePort()}`, {
    ...options,
    storage,
    optimistic,
  });
  const first = await store.update('sell', { id: 'tea', by: 100 });
  const second = await store.update('sell', { id: 'tea', by: 100 }, { dependsOn: first });
  const { pending, failed } = store.status.get();
  await store.close();
  const offline = { status: { pending, failed }, answer: { value: 202, guarantee: 'cached' } };
  const outcomes = { [first]: 'done', [second]: 'done' };
  return {
    storage: pack(storage, folder, `${state}-device`),
    users: [{ options, query, offline, retried: [], outcomes }],
  };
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
      const { updates } = JSON.parse(await installation.run('verify', archive, '--json')) as {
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
    await installation.run('backup', join(folder, `${state}.hearsay`), '--frontend', url);
    await end(last.process, 'SIGKILL');

    const common = {
      service: SERVICE,
      states: { 'rm-1': state },
      openedAtMs: Date.now() + 60_000,
      stored,
      failed,
    };
    const sold = Object.entries({ tea: 202, once: 1, gone: 0 }).map(
      ([id, count]): Call => ['ann', 'sold', { id }, count],
    );
    const restored = { ...common, isRestored: true, last: stored };
    const fixtures: Record<string, Fixture> = {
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
      archive: { file: pack(archive, folder, `${state}-archive`), ...restored },
    };
    for (const [name, fixture] of Object.entries(fixtures))
      writeFileSync(join(folder, `${state}-${name}.json`), `${JSON.stringify(fixture)}\n`);
  } finally {
    await client.close();
  }
}

const OFFICE_SALES = 300;
const BRANCH_SALES = 7;

async function sellTea(url: string, count: number): Promise<void> {
  const client = await connectForCommand([url], { timeoutMs: PATIENT.timeoutMs, user: 'ann' });
  try {
    for (let sale = 0; sale < count; sale++) await client.update('sell', { id: 'tea' });
  } finally {
    await client.close();
  }
}

/** rm-1 has a backlog for rm-2 and for a branch. The branch has sales that it has not sent. */
export async function recordSites(installation: Installation, folder: string): Promise<void> {
  const data = installation.path('sites');
  const ports = await reservePorts(6);
  const flags = ['--service', installation.serviceFile(SERVICE), '--data', data];
  const joining = [...flags, '--join', `127.0.0.1:${ports[0]}`];
  const startBranch = () => installation.serve('br-1', ports.slice(4), [...joining, '--branch']);
  const office = await installation.serve('rm-1', ports, [
    ...flags,
    '--init',
    '--log-limit',
    '100',
  ]);
  const absent = [await installation.serve('rm-2', ports.slice(2), joining), await startBranch()];
  await using client = await connectForCommand([office.url], PATIENT);
  const identity = await agreedIdentity(client);
  for (const { process } of absent) await end(process, 'SIGKILL');
  await sellTea(office.url, OFFICE_SALES);
  await until('a backlog', () => readdirSync(join(data, 'rm-1/backlog')).length > 1 || null);
  await end(office.process, 'SIGKILL');
  const branch = await startBranch();
  await sellTea(branch.url, BRANCH_SALES);
  await end(branch.process, 'SIGKILL');

  const sold: Call = ['ann', 'sold', { id: 'tea' }, OFFICE_SALES + BRANCH_SALES];
  const fixture: Fixture = {
    file: pack(data, folder, 'sites'),
    service: SERVICE,
    states: { 'rm-1': 'memory', 'rm-2': 'memory', 'br-1': 'memory' },
    branches: ['br-1'],
    openedAtMs: Date.now() + 60_000,
    identity,
    merged: sold,
    stored: [],
    last: [sold],
  };
  writeFileSync(join(folder, 'sites.json'), `${JSON.stringify(fixture)}\n`);
}

/** Six pages of this length make a device store an image of its rows. */
const PAGE_LENGTH = 60_000;

/** A device holds rows and two unsent updates. A removal has passed its outbox at the quota, which needs log format 3. */
export async function recordRows(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('rows'), installation.path('rows-device')];
  const service = { name: 'wiki' };
  const ports = await reservePorts(2);
  const flags = ['--init', '--service', installation.serviceFile(service), '--data', data];
  const [team, text] = [TEXT, 'x'.repeat(PAGE_LENGTH)];
  const unlimited = await installation.serve('rm-1', ports, flags);
  await using client = await connectForCommand([unlimited.url], { ...PATIENT, user: 'ann' });
  for (const id of 'abcdef') await client.update('write', { team, id, text });
  const identity = await agreedIdentity(client);
  await end(unlimited.process, 'SIGTERM');

  const full = await installation.serve('rm-1', ports, [...flags, '--quota', '100KiB']);
  const options = { user: 'ann' };
  const device = onDevice(await installation.loadService(service));
  const store = await openStore(full.url, { ...options, storage, device });
  const query = ['totals', { team }] as const;
  const totals = store.query(...query);
  const shows = (ids: string): Promise<unknown> =>
    awaited(totals, ({ value }) => (value as { ids: string } | undefined)?.ids === ids);
  await shows('abcdef');
  const write = await store.update('write', { team, id: 'g', text: 'new' });
  await store.outcome(await store.update('remove', { team, id: 'a' }));
  // Another client's removal reaches the device only with the cluster's rows, as a step after the image.
  await client.update('remove', { team, id: 'c' });
  await shows('bdefg');
  await end(full.process, 'SIGKILL');
  const like = await store.update('like', { team, id: 'b' });
  const { pending } = store.status.get();
  await store.close();

  const value = { ids: 'bdefg', length: 4 * PAGE_LENGTH + 3, likes: 1 };
  const offline = { status: { pending }, answer: { value, isOptimistic: true } };
  const outcomes = { [write]: 'done', [like]: 'done' };
  const fixture: Fixture = {
    file: pack(data, folder, 'rows'),
    service,
    states: { 'rm-1': 'memory' },
    openedAtMs: Date.now() + 60_000,
    identity,
    stored: [['ann', ...query, { ids: 'bdef', likes: 0 }]],
    device: {
      storage: pack(storage, folder, 'rows-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes }],
    },
    last: [['ann', ...query, value]],
  };
  writeFileSync(join(folder, 'rows.json'), `${JSON.stringify(fixture)}\n`);
}
