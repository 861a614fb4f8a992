/** Writes the fixtures with files: a member's folder, a backup, an archive and two offline stores. */

import { join } from 'node:path';
import { reservePort, reservePorts } from '../../../lab/processes/ports.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { addFile, openStore, type ScopedFile, withFiles } from '../../../src/offline-node.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { runCommand } from '../../tools/cli/run-command.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import { fillInBrowser } from './browser-store.js';
import type { Call, Device } from './fixture.js';
import { end, pack, run, save, TEXT } from './recording.js';
import { awaited } from './visit-store.js';

const SERVICE = { name: 'album' };
const options = { user: 'ann' };
const [scope, key] = ['ofTeam', { team: TEXT }];
const query = ['all', key] as const;

/** The browser holds an unsent file of another team. */
async function recordBrowser(url: string): Promise<Device> {
  const [storage, team] = ['files', { team: 'other' }];
  const user = { options, query: ['all', team] } as const;
  const { id, files, databases } = await fillInBrowser(SERVICE, {
    ...user,
    storage,
    url,
    nowhere: `ws://127.0.0.1:${await reservePort()}`,
    update: ['attach', { ...team, id: 'a' }],
    attachment: { argument: 'image', scope, key: team },
  });
  const offline = { status: { pending: [{ id }] }, answer: { value: [{ id: 'a' }] } };
  const users = [{ ...user, offline, retried: [], outcomes: { [id]: 'done' }, files }];
  return { storage, databases, hasRows: true, users };
}

/** The journal and the archive each hold an update with recorded writes. The device has a cached and an unsent file. */
export async function recordFiles(installation: Installation, folder: string): Promise<void> {
  const [data, storage] = [installation.path('files'), installation.path('files-device')];
  const archive = installation.path('files-archive');
  const ports = await reservePorts(2);
  const flags = ['--init', '--service', installation.serviceFile(SERVICE), '--data', data];
  const { process, url } = await installation.serve('rm-1', ports, flags);
  const archiver = installation.start('archive', archive, '--frontend', url);
  await until('the archive to begin', () => /begins at/.exec(archiver.stdout + archiver.stderr));

  const device = onDevice(await installation.loadService(SERVICE));
  const store = await openStore(url, { ...options, storage, device, files: withFiles() });
  const all = store.query(...query);
  all.subscribe(() => {});
  await awaited(all, ({ guarantee }) => guarantee === 'fresh');
  async function attach(id: string): Promise<ScopedFile> {
    const file = await addFile(
      store,
      new File([id, TEXT], TEXT, { type: 'image/png' }),
      scope,
      key,
    );
    await store.update('attach', { ...key, id, image: file });
    return { file, scope, key };
  }

  const sent = await attach('sent');
  await awaited(store.status, ({ files }) => files?.unsent.length === 0);
  await until('the archive to catch up', async () =>
    /files +1 .*updates +1 /s.exec((await runCommand('verify', archive)).stdout),
  );
  await end(archiver, 'SIGTERM');
  await using client = await connectForCommand([url], { ...PATIENT, ...options });
  const stored: Call[] = [['ann', ...query, (await client.query(...query)).value]];
  const identity = await agreedIdentity(client);
  const inBrowser = await recordBrowser(url);
  await end(process, 'SIGKILL');

  const unsent = await attach('unsent');
  const { value } = await awaited(all, (answer) => (answer.value as unknown[]).length === 2);
  const { pending } = store.status.get();
  await store.close();
  const offline = { status: { pending }, answer: { value } };
  const outcomes = Object.fromEntries(pending.map(({ id }) => [id, 'done']));
  const common = { service: SERVICE, states: { 'rm-1': 'memory' }, stored, files: [sent] };
  const cluster = { ...common, file: pack(data, folder, 'files'), identity };
  save(folder, 'files-browser', { ...cluster, device: inBrowser, last: stored });
  save(folder, 'files', {
    ...cluster,
    device: {
      storage: pack(storage, folder, 'files-device'),
      hasRows: true,
      users: [{ options, query, offline, retried: [], outcomes, files: [sent, unsent] }],
    },
    last: [['ann', ...query, value]],
  });

  // A backup saves a snapshot, so it follows the kill.
  const last = await installation.serve('rm-1', ports, flags);
  await run('backup', join(folder, 'files.hearsay'), '--frontend', url);
  await end(last.process, 'SIGKILL');
  const restored = { ...common, isRestored: true, last: stored };
  save(folder, 'files-backup', { file: 'files.hearsay', ...restored });
  save(folder, 'files-archive', { file: pack(archive, folder, 'files-archive'), ...restored });
}
