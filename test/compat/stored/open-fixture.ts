/** Opens a fixture with today's code, compares its answers, writes to it, and opens it again. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import type { LonePostgres } from '../../../bench/beside/lone-postgres.js';
import { reservePort } from '../../../lab/processes/ports.js';
import { HearsayError } from '../../../src/base/errors.js';
import type { BackupClient, Client } from '../../../src/client/api.js';
import { connect, connectForCommand } from '../../../src/client/connect.js';
import { onDevice } from '../../../src/device-node.js';
import { downloadFile } from '../../../src/index.js';
import * as library from '../../../src/offline-node.js';
import type { Optimistic } from '../../../src/offline/api.js';
import { services } from '../../../src/services/registry.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { agreedIdentity, feedOf, PATIENT } from '../answers.js';
import { expectKept } from '../expect-kept.js';
import { type Installation, OLD_EDITIONS, type ServiceChoice } from '../installation.js';
import { hadEditions } from '../releases.js';
import { visitInBrowser } from './browser-store.js';
import { clusterOf } from './cluster.js';
import { heritageIn, startsIn } from './directory.js';
import type { Call, Device, Fixture } from './fixture.js';
import { expectCredentials, expectHealth, expectLogins, expectRefillable } from './open-sites.js';
import { run } from './recording.js';
import { visitFiles } from './visit-files.js';
import { visitStore } from './visit-store.js';

export interface Site {
  /** The folder that holds the fixture's files. */
  readonly folder: string;
  readonly installation: Installation;
  readonly postgres?: LonePostgres | null;
}

export const fixturesIn = (folder: string): [name: string, fixture: Fixture][] =>
  readdirSync(folder)
    .filter((file) => file.endsWith('.json'))
    .map((file) => [file, JSON.parse(readFileSync(join(folder, file), 'utf8')) as Fixture]);

function unpack({ folder, installation }: Site, file: string): string {
  if (!file.endsWith('.tar.gz')) return join(folder, file);
  const target = mkdtempSync(installation.path('unpacked-'));
  execFileSync('tar', ['-xzmf', join(folder, file), '-C', target]);
  return target;
}

async function answerOf(client: Client, [, operation, args]: Call): Promise<unknown> {
  const isQuery = client.operations.some(
    ({ name, kind }) => name === operation && kind === 'query',
  );
  try {
    return isQuery
      ? (await client.query(operation, args)).value
      : (await client.update(operation, args)).result;
  } catch (error) {
    if (error instanceof HearsayError && error.code === 'REFUSED') return { code: error.code };
    throw error;
  }
}

async function expectAnswers(url: string, calls: readonly Call[]): Promise<void> {
  const clients = new Map<string, Client>();
  try {
    for (const call of calls) {
      const [user, operation, args, answer] = call;
      const client = clients.get(user) ?? (await connect(url, { ...PATIENT, user }));
      clients.set(user, client);
      expectKept(await answerOf(client, call), answer, `${operation} ${JSON.stringify(args)}`);
    }
  } finally {
    for (const client of clients.values()) await client.close();
  }
}

async function expectSession(
  url: string,
  seen: string,
  [user, query, args, value]: Call,
): Promise<void> {
  const response = await fetch(
    `${url.replace('ws', 'http')}/v1/query/${query}?user=${user}&consistency=causal`,
    {
      method: 'POST',
      headers: { 'Hearsay-Timestamp': seen },
      body: JSON.stringify(args),
    },
  );
  expectKept(await response.json(), { value }, 'the answer to a stored Hearsay-Timestamp');
}

/** Each stored cursor must give exactly the later changes. Their order and their new cursors may differ. */
async function expectFeed(client: Client, feed: NonNullable<Fixture['feed']>): Promise<void> {
  const comparable = (changes: typeof feed): object[] =>
    changes
      .map((change) => ({ ...change, cursor: '' }))
      .sort((one, other) => (one.id < other.id ? -1 : 1));
  for (let start = 0; start <= feed.length; start++) {
    const changes = await feedOf(client, feed[start - 1]?.cursor);
    expectKept(
      comparable(changes),
      comparable(feed.slice(start)),
      `the feed after ${start} changes`,
    );
  }
}

/** Each download verifies the file's hash. */
async function expectFiles(client: Client, files: Fixture['files'] = []): Promise<void> {
  for (const { file, scope, key } of files) await downloadFile(client, file, scope, key);
}

async function expectDevice(
  site: Site,
  url: string,
  client: Client,
  device: Device,
  service: ServiceChoice,
): Promise<void> {
  const { databases, users } = device;
  const code = device.hasRows
    ? { device: onDevice(await site.installation.loadService(service)) }
    : await site.installation.load<{ optimistic: Optimistic }>('./optimistic.mjs');
  const storage = databases ? device.storage : unpack(site, device.storage);
  const nowhere = `ws://127.0.0.1:${await reservePort()}`;
  for (const user of users) {
    const { offline, outcomes } = user;
    const visit = { ...user, storage, url, nowhere };
    const found = await (databases
      ? visitInBrowser(device.hasRows ? service : null, databases, visit)
      : visitStore(library.openStore, code, visit));
    expectKept(found, { offline, outcomes, pending: [] }, `the store of ${user.options.user}`);
    const done = Object.keys(outcomes).filter((id) => outcomes[id] === 'done');
    const executed = (await feedOf(client)).map(({ id }) => id).filter((id) => done.includes(id));
    expect(executed, 'each update runs once, under its stored id').to.have.members(done);
    if (!databases) await visitFiles(library, visit);
    await expectFiles(client, user.files);
  }
}

async function expectContents(
  site: Site,
  fixture: Fixture,
  url: string,
  client: BackupClient,
): Promise<void> {
  const { merged, stored, seen, failed, feed, prepared = [], device, next = [] } = fixture;
  if (merged)
    await until(
      "the branches' updates",
      async () => (await answerOf(client, merged)) === merged[3] || null,
    );
  if (fixture.health) await expectHealth(client, fixture.health);
  await expectAnswers(url, stored);
  await expectFiles(client, fixture.files);
  for (const each of fixture.erased ?? [])
    expect(await expectFiles(client, [each]).catch((error: unknown) => error)).to.include({
      code: 'EXPIRED',
    });
  if (fixture.credentials) await expectCredentials(client, fixture.credentials);
  if (seen && stored[0]) await expectSession(url, seen, stored[0]);
  if (failed)
    expectKept((await client.failedUpdatesAt('rm-1', '')).updates, failed, 'failed updates');
  if (feed) await expectFeed(client, feed);
  for (const update of [...prepared, ...prepared]) await client.send(update);
  if (device) await expectDevice(site, url, client, device, fixture.service);
  await expectAnswers(url, next);
}

/** Lists the folders in which a start has saved damaged files. They move if their identity is archived. */
const damageIn = (data: string): string[] =>
  readdirSync(data, { recursive: true, encoding: 'utf8' })
    .map((file) => basename(file))
    .filter((name) => name.includes('damaged'));

export async function openFixture(site: Site, fixture: Fixture): Promise<void> {
  const { folder, installation, postgres } = site;
  const edition = hadEditions(basename(folder)) ? OLD_EDITIONS[fixture.service.name] : undefined;
  const builtIn = services.get(fixture.service.name);
  const code =
    builtIn?.name ??
    installation.serviceFile(fixture.service, edition === undefined ? undefined : false);
  const service = builtIn ?? (await installation.loadService(fixture.service));
  const source = unpack(site, fixture.file);
  const data = fixture.isRestored ? mkdtempSync(installation.path('restored-')) : source;
  const time = fixture.until ? ['--until', fixture.until] : [];
  if (fixture.isRestored) await run('restore', source, '--data', data, '--service', code, ...time);
  if (fixture.postgres)
    await postgres?.ask(gunzipSync(readFileSync(join(folder, fixture.postgres))).toString());

  const { backup, logins, storedHealth, starts } = fixture;
  if (backup) await expectRefillable(installation, join(folder, backup.file), backup.branches);
  for (const [name, inherited] of Object.entries(fixture.inherited ?? {}))
    expectKept(await heritageIn({ data, service: service.name, name }), inherited, name);
  const recordedDamage = damageIn(data);
  const cluster = await clusterOf(fixture, service, data, fixture.postgres && postgres?.url);
  if (edition !== undefined && !fixture.isRestored) await cluster.upgrade(code, edition);
  if (logins) await cluster.branchAlone(logins, (url) => expectLogins(url, data, logins));
  let { identity } = fixture;
  const withClient =
    (use: (url: string, client: BackupClient) => Promise<void>) => async (url: string) => {
      await using client = await connectForCommand([url], { ...PATIENT, user: 'ann' });
      const atStart = await agreedIdentity(client);
      identity ??= atStart;
      await use(url, client);
      expect(await agreedIdentity(client)).to.deep.equal(identity);
    };
  await cluster.whole(
    withClient((url, client) => expectContents(site, fixture, url, client)),
    storedHealth && withClient((_, client) => expectHealth(client, storedHealth)),
  );
  await cluster.whole(withClient((url) => expectAnswers(url, fixture.last)));
  expect(damageIn(data)).to.deep.equal(recordedDamage);
  if (starts) {
    const found = await startsIn({ data, service: service.name, name: 'rm-1' });
    expect(found.slice(0, starts.length), 'the starts of rm-1').to.deep.equal(starts);
  }
}
