/** Writes the fixtures of an office and its branches: as they were killed, and before the branches refill the office. */

import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../../lab/processes/ports.js';
import type { SessionId } from '../../../src/base/ids.js';
import type { Client } from '../../../src/client/api.js';
import { connectForCommand } from '../../../src/client/connect.js';
import { readKeys, signingKey } from '../../../src/platform/access/shared-keys.js';
import { makeToken } from '../../../src/platform/access/tokens.js';
import { writeMetadata } from '../../../src/server/replica/metadata.js';
import { bodyDigest } from '../../../src/wire/digest.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { agreedIdentity, PATIENT } from '../answers.js';
import type { Installation } from '../installation.js';
import { heritageIn, inDirectory, startsIn } from './directory.js';
import { type Call, keyFileOf } from './fixture.js';
import { startProvider } from './provider.js';
import { end, pack, run, save } from './recording.js';

const SERVICE = { name: 'till' };
/** The teas that are sold, in this order. */
const SALES = {
  beforeBackup: 3,
  afterBackup: 5,
  backlog: 300,
  unsent: 7,
  besideDamage: 20,
  standIn: 1,
};
/** The title of the sale whose record is damaged. */
const DAMAGED = 'an unreadable sale';

const sold = (count: number): Call => ['ann', 'sold', { id: 'tea' }, count];

async function sellTea(client: Client, count: number): Promise<void> {
  for (let sale = 0; sale < count; sale++) await client.update('sell', { id: 'tea' });
}

const clientAt = (url: string, login: { user: string } | { token: string } = { user: 'ann' }) =>
  connectForCommand([url], { timeoutMs: PATIENT.timeoutMs, ...login });

const untilWritten = (file: string, text: string): Promise<unknown> =>
  until(
    `${text} in ${file}`,
    () => (existsSync(file) && readFileSync(file).includes(text)) || null,
  );

/** The verification reads the machine's own clock, so the token must outlast the fixture. `createToken` stops at ten years. */
function tokenOf(user: string, keyFile: string): Promise<string> {
  const key = signingKey(readKeys(readFileSync(keyFile, 'utf8'), keyFile));
  return makeToken(key, { user, role: 'user', untilMs: Date.UTC(2200) }, user);
}

/** Closed branches then recognise the office only by the line in which the old key has signed the new one. */
async function replaceKey(file: string): Promise<void> {
  const [, oldKey = ''] = readFileSync(file, 'utf8').split('\n');
  await run('key', 'add', file);
  writeFileSync(file, readFileSync(file, 'utf8').replace(`${oldKey}\n`, ''));
}

function damageSale(directory: string): void {
  const groups = join(directory, 'journal/groups');
  const file = join(groups, readdirSync(groups).find((name) => name.endsWith('.log')) ?? '');
  const bytes = readFileSync(file);
  bytes.write('!', bytes.indexOf(DAMAGED));
  writeFileSync(file, bytes);
}

/** Writes what an earlier rejoin leaves: a count of lost updates, and an unsettled update. */
function noteEarlierReturn(data: string, name: string): Promise<void> {
  const session = 'A'.repeat(20) as SessionId;
  const [operation, args, user] = ['sell', { id: 'tea', by: 1 }, 'ann'] as const;
  const stamp = { physicalMs: Date.UTC(2020), logical: 0 };
  const digest = bodyDigest(operation, args, user, stamp, session);
  return inDirectory({ data, service: SERVICE.name, name }, async ({ journal }, place) => {
    await writeMetadata(journal, 'last-return', { atMs: Date.now(), lost: 3, historyFromMs: 1 });
    await place.saveUnsettled([{ session, n: 1, digest, stamp, operation, args, user }]);
  });
}

/**
 * rm-1 has a backlog for rm-2 and the branches. br-1 has unsent sales, a history and stored keys. br-2 stands in after
 * damage to its journal. rm-2 has only the copy of its `hearsay.json`.
 */
export async function recordSites(installation: Installation, folder: string): Promise<void> {
  const data = installation.path('sites');
  const ports = await reservePorts(8);
  const keyOf = (name: string): string => join(data, keyFileOf(name, name.startsWith('br')));
  const clusterKey = keyOf('rm-1');
  const serve = (name: string, at: number, ...flags: readonly string[]) =>
    installation.serve(name, ports.slice(at), [
      ...['--service', installation.serviceFile(SERVICE), '--data', data],
      ...['--cluster-key', keyOf(name), ...flags],
      ...(at === 0 ? [] : ['--join', `127.0.0.1:${ports[0]}`]),
    ]);
  await using provider = await startProvider();
  const startFirst = () =>
    serve('br-1', 4, '--branch', '--token-key', keyOf('br-1'), ...provider.flags);
  const startSecond = () => serve('br-2', 6, '--branch');

  mkdirSync(data);
  await run('key', 'make', clusterKey);
  const [token, revoked] = [await tokenOf('ann', clusterKey), await tokenOf('eve', clusterKey)];
  await run('token', 'revoke', '--user', 'eve', '--token-key', clusterKey);
  const office = await serve('rm-1', 0, '--init', '--log-limit', '100');
  const atOffice = ['--frontend', office.url];
  for (const name of ['br-1', 'br-2'])
    await run('enrol', name, keyOf(name), '--cluster-key', clusterKey, ...atOffice);
  const [member, first, second] = [await serve('rm-2', 2), await startFirst(), await startSecond()];
  await using client = await clientAt(office.url);
  const identity = await agreedIdentity(client);
  await sellTea(client, SALES.beforeBackup);
  const backup = 'sites.hearsay';
  await run('backup', join(folder, backup), ...atOffice);
  await sellTea(client, SALES.afterBackup);
  {
    await using till = await clientAt(first.url, { token });
    await till.query('sold', { id: 'tea' }, { consistency: 'fresh' });
  }
  for (const name of ['br-1', 'br-2'])
    await untilWritten(join(data, 'rm-1/journal/metadata/branch-reports'), name);
  await untilWritten(join(data, 'br-1.provider-keys.json'), 'keys');
  // An orderly stop writes the history's open segment.
  await end(first.process, 'SIGTERM');
  for (const { process } of [member, second]) await end(process, 'SIGKILL');
  await sellTea(client, SALES.backlog);
  await until('a backlog', () => readdirSync(join(data, 'rm-1/backlog')).length > 1 || null);
  await end(office.process, 'SIGKILL');
  await replaceKey(clusterKey);
  rmSync(join(data, 'rm-2/hearsay.json'));

  await noteEarlierReturn(data, 'br-1');
  const [unsent, damaged] = await Promise.all([startFirst(), startSecond()]);
  {
    await using till = await clientAt(unsent.url, { token });
    await sellTea(till, SALES.unsent);
    await using other = await clientAt(damaged.url);
    await sellTea(other, SALES.besideDamage / 2);
    await other.update('sell', { id: 'tea', title: DAMAGED });
    await sellTea(other, SALES.besideDamage / 2);
  }
  for (const { process } of [unsent, damaged]) await end(process, 'SIGKILL');
  damageSale(join(data, 'br-2'));
  const standIn = await startSecond();
  {
    // This write deletes the journal's own note of the damage.
    await using till = await clientAt(standIn.url);
    await sellTea(till, SALES.standIn);
  }
  await end(standIn.process, 'SIGKILL');
  expect(readdirSync(join(data, 'br-2/journal/metadata'))).to.include.members([
    'misfit',
    'salvaged',
  ]);

  const refilled = installation.path('refill');
  await run('restore', join(folder, backup), '--refill', '--data', refilled);
  for (const name of ['br-1', keyFileOf('br-1', true), keyFileOf('rm-1', false)])
    cpSync(join(data, name), join(refilled, name), { recursive: true });
  const common = { service: SERVICE, hasKeys: true, stored: [] };
  const refill = sold(SALES.beforeBackup + SALES.afterBackup + SALES.unsent);
  save(folder, 'refill', {
    ...common,
    file: pack(refilled, folder, 'refill'),
    states: { 'rm-1': 'memory', 'br-1': 'memory' },
    branches: ['br-1'],
    backup: { file: backup, branches: ['br-1', 'br-2'] },
    merged: refill,
    last: [refill],
  });

  const heritageOf = (name: string) => heritageIn({ data, service: SERVICE.name, name });
  const all = sold(Object.values(SALES).reduce((sum, count) => sum + count));
  save(folder, 'sites', {
    ...common,
    file: pack(data, folder, 'sites'),
    states: { 'rm-1': 'memory', 'rm-2': 'memory', 'br-1': 'memory', 'br-2': 'memory' },
    branches: ['br-1', 'br-2'],
    inherited: { 'br-1': await heritageOf('br-1'), 'br-2': await heritageOf('br-2') },
    logins: {
      branch: 'br-1',
      identityProvider: provider.options,
      users: { ann: token, pat: await provider.tokenOf('pat') },
      revoked: { eve: revoked },
    },
    identity,
    storedHealth: { 'br-1': { lostUpdates: 0 }, 'br-2': { lostUpdates: 0 } },
    merged: all,
    health: {
      'br-1': { lostUpdates: 3, historyFromMs: 1, unsettledUpdates: 1 },
      'br-2': { lostUpdates: 1 },
    },
    last: [all],
    starts: await startsIn({ data, service: SERVICE.name, name: 'rm-1' }),
  });
}
