/** `hearsay/offline` in Node, with a real folder, real sockets and tokens. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs, {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect } from 'chai';
import { ClassicLevel } from 'classic-level';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { type Cluster, connect, createToken, startCluster } from '../../src/index.js';
import {
  countUnsent,
  openStore,
  type Readable,
  type Store,
  type StoreOptions,
} from '../../src/offline-node.js';
import { keyAt } from '../../src/offline/storage/folder-keys.js';
import { errorOf } from './scene.js';
import { OPTIMISTIC, SHOP, type Shop } from './shop.js';

const NOWHERE = 'ws://127.0.0.1:1';
const LIBRARY = new URL('../../src/library/offline-node.js', import.meta.url);

const until = <Value>(
  readable: Readable<Value>,
  isTrue: (value: Value) => boolean,
): Promise<Value> =>
  new Promise((resolve) => readable.subscribe((value) => isTrue(value) && resolve(value)));

describe('a store in a folder', () => {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-offline-'));
  const keyFile = join(root, 'token.key');
  const stores: Store<Shop>[] = [];
  let cluster: Cluster;
  let storage: string;

  const tokenOf = (user: string, ttlSeconds = 600) => createToken({ keyFile, user, ttlSeconds });

  async function open(
    options: Partial<StoreOptions<Shop>> = {},
    where: string | readonly string[] = cluster.frontends,
  ) {
    const usual = { storage, user: 'ann', token: () => tokenOf('ann'), optimistic: OPTIMISTIC };
    const store = await openStore<typeof SHOP>(where, { ...usual, ...options });
    stores.push(store);
    return store;
  }

  async function sold(item: string): Promise<number> {
    const client = await connect<typeof SHOP>(cluster.frontends, { token: await tokenOf('bob') });
    const { value } = await client.query('item', { item });
    await client.close();
    return value.sold;
  }

  const drained = (store: Store<Shop>) =>
    until(store.status, ({ pending }) => pending.length === 0);

  before(async () => {
    writeFileSync(keyFile, `${drawSecret()}\n`);
    cluster = await startCluster({ service: SHOP, replicas: 2, frontends: 2, tokenKey: keyFile });
  });
  beforeEach(() => (storage = mkdtempSync(join(root, 'storage-'))));
  afterEach(() => Promise.all(stores.splice(0).map((store) => store.close())));
  after(async () => {
    await cluster.close();
    rmSync(root, { recursive: true, force: true });
  });

  it('counts the unsent updates of the other users', async () => {
    expect(await countUnsent({ storage })).to.deep.equal({ users: 0, pending: 0, failed: 0 });
    for (const [user, count] of Object.entries({ ann: 1, bob: 2, cy: 0, di: 3000 })) {
      const store = await open({ user }, NOWHERE);
      const sales = Array.from({ length: count }, () => store.update('sell', { item: 'tea' }));
      const [first = ''] = await Promise.all(sales);
      if (user === 'bob') {
        await store.update('ticket', {}, { dependsOn: first });
        await store.withdraw(first);
      }
      if (user !== 'ann') await store.close();
    }
    const others = await countUnsent({ storage, except: 'ann' });
    expect(others).to.deep.equal({ users: 2, pending: 3001, failed: 1 });
    expect(await errorOf(countUnsent({ storage }))).to.match(/^UNAVAILABLE: .* has it open/);
    expect(await errorOf(countUnsent(storage as never))).to.match(/^INVALID: countUnsent needs/);
  });

  it('keeps every stored update when its process is killed while it sends', async () => {
    const program = `
      import { openStore } from ${JSON.stringify(LIBRARY)};
      const store = await openStore(${JSON.stringify(cluster.frontends)}, ${JSON.stringify({ storage, token: await tokenOf('ann') })});
      for (let count = 1; ; count++) console.log(count, await store.update('sell', { item: 'killed' }));`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    const ended = once(child, 'close');
    while ((await sold('killed')) < 100) expect(child.exitCode).to.equal(null);
    expect(await errorOf(open())).to.match(/^UNAVAILABLE: .* is in use by another process/);
    child.kill('SIGKILL');
    await ended;
    const store = await open();
    const last = await store.update('sell', { item: 'killed' });
    expect((await drained(store)).failed).to.deep.equal([]);
    const stored = Number(last.split(':')[1]);
    expect(stored).to.be.above(output.trim().split('\n').length);
    expect(await sold('killed')).to.equal(stored);
  });

  it('pauses for an expired token, a logout and a token of another user, and drops nothing', async () => {
    const expired = await tokenOf('ann', 1);
    let source = async (): Promise<string | null> => expired;
    const store = await open({ token: () => source() });
    await store.outcome(await store.update('sell', { item: 'token' }));
    await until(store.status, ({ connection }) => connection === 'unauthorized');
    await store.update('sell', { item: 'token' });
    source = async () => null;
    await until(store.status, ({ error }) => /log in again/.test(String(error)));
    source = () => tokenOf('bob');
    await until(store.status, ({ error }) => /belongs to user "bob"/.test(String(error)));
    expect(await sold('token')).to.equal(1);
    source = () => Promise.reject(new Error('no network'));
    await until(
      store.status,
      ({ connection, offlineReason }) =>
        connection === 'offline' && /no network/.test(String(offlineReason)),
    );
    source = () => tokenOf('ann');
    expect(await drained(store)).to.deep.include({ failed: [], error: null });
    expect(await sold('token')).to.equal(2);
  });

  it('shows and sends nothing of another user, and leaves no erased answer in its files', async () => {
    const ann = await open();
    await ann.update('label', { item: 'diary', label: 'private words' });
    await until(
      ann.query('item', { item: 'diary' }),
      ({ value, isOptimistic }) => value?.label === 'private words' && !isOptimistic,
    );
    await drained(ann);
    await ann.close();
    const offline = await open({}, NOWHERE);
    await offline.update('sell', { item: 'diary' });
    const bob = await open({ user: 'bob', token: () => tokenOf('bob') });
    expect(bob.query('item', { item: 'diary' }).get().value).to.equal(undefined);
    await bob.outcome(await bob.update('sell', { item: 'other' }));
    expect(await sold('diary')).to.equal(0);
    const texts = () =>
      readdirSync(storage, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile() && entry.name !== 'LOCK')
        .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
        .join();
    expect(texts()).to.contain('private words');
    await offline.erase();
    expect(texts()).not.to.contain('private words');
    await drained(await open());
    expect(await sold('diary')).to.equal(1);
  });

  it('refuses a released folder that has lost an entry, and a path that is a file', async () => {
    const store = await open({}, NOWHERE);
    await store.update('sell', { item: 'lost' });
    await store.update('sell', { item: 'lost' });
    expect(await errorOf(open())).to.match(/this process has it open/);
    await store.close();
    const folder = join(storage, String(readdirSync(storage)[0]));
    rmSync(folder, { recursive: true });
    const level = new ClassicLevel<Buffer>(folder, { keyEncoding: 'buffer' });
    await level.put(keyAt(2), '[1,{"kind":"dismiss","id":"a:1"}]');
    await level.close();
    expect(await errorOf(open())).to.match(/^UNAVAILABLE: .* is damaged: save a copy/);
    expect(await errorOf(open({ storage: keyFile }))).to.match(
      /^UNAVAILABLE: the offline storage cannot be opened/,
    );
  });

  it('closes its folders to other accounts, whatever the umask', async () => {
    const umask = process.umask(0);
    try {
      await open({}, NOWHERE);
      await open({ storage: join(storage, 'new') }, NOWHERE);
    } finally {
      process.umask(umask);
    }
    const modes = readdirSync(storage, { recursive: true, encoding: 'utf8' })
      .map((name) => statSync(join(storage, name)))
      .filter((entry) => entry.isDirectory())
      .map(({ mode }) => (mode & 0o777).toString(8));
    expect([...new Set(modes)]).to.deep.equal(['700']);
  });

  it('opens a folder once by whatever path, and still keeps other processes out', async () => {
    const link = `${storage}-link`;
    symlinkSync(storage, link, 'junction');
    const paths = [storage, storage, relative('.', storage), link];
    const errors = await Promise.all(
      paths.map((path) => errorOf(open({ storage: path }, NOWHERE))),
    );
    expect(errors.filter((error) => /this process has it open/.test(error))).to.have.length(3);
    const program = `
      import { openStore } from ${JSON.stringify(LIBRARY)};
      await (await openStore('${NOWHERE}', ${JSON.stringify({ storage, user: 'ann' })})).close();`;
    const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
    expect(String(stderr)).to.include('is in use by another process');
    await stores.pop()?.close();
    await open({ storage: link }, NOWHERE);
  });

  it('flushes the drive on macOS, and says so if an update may be stored', async () => {
    const store = await open({}, NOWHERE);
    const { fsync } = fs;
    const platform = Object.getOwnPropertyDescriptor(process, 'platform') ?? {};
    Object.assign(fs, {
      fsync: (_: number, done: fs.NoParamCallback) => done(new Error('the drive is gone')),
    });
    syncBuiltinESMExports();
    Object.defineProperty(process, 'platform', { value: 'darwin' });
    const sell = () => store.update('sell', { item: 'flushed' }).catch((error: unknown) => error);
    const [first, second] = [await sell(), await sell()];
    Object.defineProperty(process, 'platform', platform);
    Object.assign(fs, { fsync });
    syncBuiltinESMExports();
    expect(String(first)).to.match(/the update may be stored .* the drive is gone/);
    expect(first).to.include({ definite: false });
    expect(second).to.include({ definite: true });
    await store.close();
    expect((await open({}, NOWHERE)).status.get().pending).to.have.length(1);
  });

  it('shares its keys with HTTP', async () => {
    const token = await tokenOf('ann');
    const client = await connect<typeof SHOP>(cluster.frontends, { token });
    const prepared = await client.prepare('scan', { item: 'http' });
    const headers = {
      Authorization: `Bearer ${token}`,
      'Idempotency-Key': prepared.key,
      'Hearsay-Timestamp': prepared.timestamp,
    };
    const url = `${String(cluster.frontends[1]).replace('ws:', 'http:')}/v1/update/scan`;
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify(prepared.args),
    });
    expect(await response.json()).to.deep.equal({ result: null, copies: 2 });
    await client.send(prepared);
    await client.close();
    expect(await sold('http')).to.equal(1);
  });
});
