/**
 * Replaces three servers of the previous release one by one, under the load of that release's clients.
 * PREVIOUS_RELEASE names the build, which scripts/build-previous.mjs makes.
 */

import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { reservePorts } from '../../lab/processes/ports.js';
import { CLUSTER_VERSIONS, HEARSAY_VERSION } from '../../src/compat/release.js';
import type * as Library from '../../src/index.js';
import type * as Offline from '../../src/offline-node.js';
import { read } from '../docs/pages.js';
import { until } from '../tools/cli/hearsay-process.js';
import { agreedIdentity, feedOf, type Identity, PATIENT } from './answers.js';
import { Installation, type Server } from './installation.js';
import { RELEASED } from './releases.js';

const BUILD = process.env['PREVIOUS_RELEASE'];
const INDEXES = [0, 1, 2];
const ROUND_PAUSE_MS = 800;
const TENANTS = ['old', 'new', 'stored'] as const;

describe('a rolling upgrade from the build in PREVIOUS_RELEASE', function () {
  this.bail(true);
  let old: Installation;
  let now: Installation;
  let ports: number[][];
  let identity: Identity;
  let admin: Library.Client;
  let clients: Record<'old' | 'new', Library.Client>;
  let store: Offline.Store;
  const servers: Server[] = [];
  const rounds = { old: 0, new: 0, stored: 0 };
  const watched = new Map<Library.Client, unknown>();
  const followedIds: string[] = [];
  const faults: unknown[] = [];
  const opened: { close(): Promise<void> }[] = [];

  async function start(build: Installation, index: number): Promise<void> {
    const key = old.path('cluster.key');
    // One upgraded server keeps a service that imports the old package.
    const service = (index === 2 ? old : build).serviceFile({ name: 'threads' });
    const peers = ports.map(([port]) => `127.0.0.1:${port}`).join();
    servers[index] = await build.serve(`rm-${index + 1}`, ports[index] ?? [], [
      ...(index === 0 ? ['--init'] : ['--join', peers]),
      ...[
        '--service',
        service,
        '--data',
        old.path('data'),
        '--state',
        index === 1 ? 'disk' : 'memory',
      ],
      ...['--cluster-key', key, '--token-key', key],
    ]);
  }

  async function stop(index: number, signal: NodeJS.Signals): Promise<void> {
    servers[index]?.process.kill(signal);
    await servers[index]?.process.ended;
  }

  function follow<Item>(items: AsyncIterable<Item>, onItem: (item: Item) => void): void {
    void (async () => {
      for await (const item of items) onItem(item);
    })().catch((error: unknown) => faults.push(error));
  }

  const listAfter = (likes: number): unknown => [{ id: 'liked', text: '', likes }];

  /** Adds one like. A lost or doubled update shows in the count, or in the refusal of a second `close`. */
  async function playRound(tenant: (typeof TENANTS)[number]): Promise<void> {
    const liked = { tenant, ticket: 1, id: 'liked' };
    if (tenant === 'stored') {
      expect(await store.outcome(await store.update('like', liked))).to.include({
        outcome: 'done',
      });
    } else {
      const client = clients[tenant];
      const row = { tenant, ticket: 2, id: 'brief', text: 'Zoë 😀 '.repeat(2000) };
      // Each check must see the update before it, although they travel together.
      const outcomes = await Promise.all(
        [
          client.update('put', row),
          client.update('edit', row),
          client.update('dropTicket', { tenant, ticket: 2 }),
          client.update('edit', row),
          client.update('like', liked),
          client.update('draw', { id: tenant }),
        ].map((update) =>
          update.then(
            () => 'done',
            ({ code }: Library.HearsayError) => code,
          ),
        ),
      );
      expect(outcomes).to.deep.equal(['done', 'done', 'done', 'REFUSED', 'done', 'done']);
      await client.update('close', { tenant: `${tenant} ${rounds[tenant]}` });
    }
    rounds[tenant]++;
    const { value, guarantee } = await admin.query('list', { tenant });
    if (guarantee === 'fresh') expect(value, tenant).to.deep.equal(listAfter(rounds[tenant]));
  }

  async function underLoad(change: () => Promise<void>): Promise<void> {
    let isChanged = false;
    const loads = TENANTS.map(async (tenant) => {
      for (let left = 2; left > 0; await sleep(ROUND_PAUSE_MS)) {
        if (isChanged) left--;
        await playRound(tenant);
      }
    });
    await Promise.all([...loads, change().finally(() => (isChanged = true))]);
    expect(await agreedIdentity(admin)).to.deep.equal(identity);
    for (const tenant of TENANTS)
      expect((await admin.query('list', { tenant })).value).to.deep.equal(
        listAfter(rounds[tenant]),
      );
    const wanted = JSON.stringify(listAfter(rounds.old));
    await until('the watches to show the last like', () => {
      expect(faults).to.deep.equal([]);
      return [...watched.values()].every((value) => JSON.stringify(value) === wanted) || null;
    });
  }

  before(async function () {
    if (!BUILD) return this.skip();
    [old, now] = [new Installation(resolve(BUILD)), new Installation()];
    opened.push(old, now);
    ports = await Promise.all(INDEXES.map(() => reservePorts(2)));
    const keyFile = old.path('cluster.key');
    await old.run('key', 'make', keyFile);
    await start(old, 0);
    await Promise.all([start(old, 1), start(old, 2)]);

    const urls = servers.map(({ url }) => url);
    const released = await old.load<typeof Library>('hearsay');
    const current = await now.load<typeof Library>('hearsay');
    const { openStore } = await old.load<typeof Offline>('hearsay/offline');
    const login = { keyFile, user: 'ann', claims: { shop: 'north' } };
    const options = { ...PATIENT, token: await released.createToken(login) };
    admin = await released.connect(urls, {
      ...PATIENT,
      token: await released.createToken({ ...login, role: 'admin' }),
    });
    clients = {
      old: await released.connect(urls, options),
      new: await current.connect(urls.toReversed(), options),
    };
    store = await openStore(urls, { ...options, user: 'ann', storage: old.path('device') });
    opened.push(admin, clients.old, clients.new, store);
    // Each library watches at each server, so every pair of versions meets.
    for (const { connect } of [released, current]) {
      for (const url of urls) {
        const watcher = await connect(url, options);
        opened.push(watcher);
        watched.set(watcher, null);
        follow(watcher.watchQuery('list', { tenant: 'old' }), ({ value }) =>
          watched.set(watcher, value),
        );
      }
    }
    follow(admin.changes({ follow: true }), ({ id }) => followedIds.push(id));
    identity = await agreedIdentity(admin);
  });

  after(async () => {
    for (const each of opened.reverse()) await each.close();
  });

  it('starts from the newest release', async () => {
    const isRelease = !/^## Unreleased/m.test(read('CHANGELOG.md'));
    const allowed = isRelease ? RELEASED.slice(-2) : [HEARSAY_VERSION];
    const [member] = (await admin.status()).members;
    expect(member?.hearsayVersion, 'update previous-commit.txt').to.be.oneOf(allowed);
  });

  for (const [index, signal] of (['SIGTERM', 'SIGKILL', 'SIGTERM'] as const).entries()) {
    it(`replaces rm-${index + 1} after ${signal}`, () =>
      underLoad(async () => {
        await stop(index, signal);
        await start(now, index);
      }));
  }

  it('raises the cluster version, and survives a crash of all servers', () =>
    underLoad(async () => {
      await until('the newest cluster version', async () => {
        const { members } = await admin.status();
        return (
          members.every((each) => Reflect.get(each, 'clusterVersion') === CLUSTER_VERSIONS[1]) ||
          null
        );
      });
      await Promise.all(INDEXES.map((index) => stop(index, 'SIGKILL')));
      await Promise.all(INDEXES.map((index) => start(now, index)));
    }));

  it('has delivered each update once to a follower of the feed', async () => {
    const ids = (await feedOf(admin)).map(({ id }) => id);
    expect(ids).to.have.length(6 * (rounds.old + rounds.new) + rounds.stored);
    await until('the follower to catch up', () => followedIds.length >= ids.length || null);
    expect(followedIds.toSorted()).to.deep.equal(ids.toSorted());
  });
});
