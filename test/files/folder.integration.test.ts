import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { addFile, countUnsent, discardFile, openStore, watchFile } from '../../src/offline-node.js';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { connectForCommand } from '../../src/client/connect.js';
import { createToken, describeFile, fileUrl, startCluster, uploadFile } from '../../src/index.js';
import { requestOf } from '../../src/server/files/pieces.js';
import { storeAt, testEitherStore, urlOf } from './either-store.js';
import { service } from './photos-service.js';
import {
  add,
  ANN,
  attach,
  cleanUp,
  closedLater,
  expectSame,
  expectStored,
  failureOf,
  newFolder,
  photo,
  start,
  untilAllHave,
} from './support.js';

describe("files in members' folders", function () {
  this.timeout(120_000);
  afterEach(cleanUp);

  testEitherStore(async () => ({}));

  it('can be discarded while no row names them', async () => {
    const store = await storeAt((await start({ replicas: 1 })).url);
    const kept = await addFile(store, photo(9), ...ANN);
    await discardFile(store, await addFile(store, photo(10), ...ANN), ...ANN);
    const { unsent = [], unattached = [] } = store.status.get().files ?? {};
    expect([...unsent, ...unattached].map(({ file }) => file)).to.deep.equal([kept]);
  });

  it('count as unsent without a pending update', async () => {
    const storage = newFolder();
    const store = await storeAt(`ws://127.0.0.1:${await reservePort()}`, storage);
    await addFile(store, photo(9), ...ANN);
    await store.erase();
    expect(await countUnsent({ storage })).to.include({ users: 1, pending: 0, files: 1 });
    expect(await countUnsent({ storage, except: 'ann' })).to.include({ users: 0 });
  });

  it('are erased by a store that is open without them', async () => {
    const [storage, url] = [newFolder(), `ws://127.0.0.1:${await reservePort()}`];
    const store = await storeAt(url, storage);
    await addFile(store, photo(9), ...ANN);
    await store.close();
    for (const updates of [false, true]) {
      await (await openStore(url, { storage, user: 'ann' })).erase({ updates });
      expect((await countUnsent({ storage })).files ?? 0).to.equal(updates ? 0 : 1);
    }
  });

  it('work behind a proxy of their store, as in reactive state', async () => {
    const reactive = <Value>(value: Value): Value =>
      typeof value === 'object' && value !== null
        ? new Proxy(value, { get: (target, key, self) => reactive(Reflect.get(target, key, self)) })
        : value;
    const store = await storeAt(`ws://127.0.0.1:${await reservePort()}`);
    const file = await addFile(reactive(store), photo(9), ...ANN);
    watchFile(reactive(store), reactive(file), ...ANN).subscribe(() => {})();
    await discardFile(reactive(store), reactive(file), ...ANN);
    expect(store.status.get().files).to.deep.equal({ unsent: [], unattached: [] });
  });

  it("return from a device's cache when its update names a deleted file", async () => {
    const { cluster, url, ann, dataDir } = await start({ replicas: 1 });
    const [store, blob] = [await storeAt(url), photo()];
    const row = { team: 'ann', id: 'a', image: await addFile(store, blob, ...ANN) };
    await store.update('attach', row);
    await until('the upload', async () => store.status.get().files?.unsent.length === 0);
    await cluster.kill('rm-1');
    rmSync(join(dataDir, 'rm-1.files'), { recursive: true });
    await cluster.start('rm-1');
    await store.update('attach', row);
    await untilAllHave(ann, 1);
    await expectStored(ann, blob);
  });

  it('stay on the device until two members have them, and survive damage and a retirement', async () => {
    const { cluster, url, ann, dataDir } = await start({ replicas: 2 });
    const [store, blob] = [await storeAt(url), photo()];
    await attach(ann, blob);
    await cluster.kill('rm-2');
    await addFile(store, blob, ...ANN);
    const unsent = () => store.status.get().files?.unsent[0];
    await until('the attempt', async () => unsent()?.error !== null);
    expect(unsent()?.error?.message).to.include('too few members');
    await cluster.start('rm-2');
    await until('the upload', async () => unsent() === undefined);

    await cluster.kill('rm-2');
    const whole = join(dataDir, 'rm-1.files', 'whole');
    for (const id of readdirSync(whole)) writeFileSync(join(whole, id), randomBytes(blob.size));
    expect(await failureOf(expectStored(ann, blob))).to.include('no reachable member');
    await cluster.start('rm-2');
    await untilAllHave(ann, 1);
    expect((await ann.status()).members.map(({ files }) => files?.damaged)).to.deep.equal([1, 0]);

    const later = await add(ann);
    await cluster.kill('rm-1');
    rmSync(whole, { recursive: true });
    await cluster.start('rm-1');
    await cluster.retire('rm-2');
    await expectStored(ann, blob, later);
  });

  it('show as awaited until their upload, and leave a device whose scope is refused', async () => {
    const { cluster, url, ann } = await start({ replicas: 1 });
    const [storage, blob] = [newFolder(), new Blob(['<svg/>'], { type: 'image/svg+xml' })];
    const view = watchFile(await storeAt(url, storage), await attach(ann, blob), ...ANN);
    view.subscribe(() => {});
    await until('the answer', async () => view.get().state === 'awaited');
    await uploadFile(ann, blob, ...ANN);
    await until('the download', async () => view.get().state === 'ready');
    await expectSame(view.get().blob, blob);
    expect(view.get().blob?.type).to.equal('application/octet-stream');
    const isCached = (): boolean =>
      readdirSync(storage, { recursive: true }).join().includes('cached-');
    expect(isCached()).to.equal(true);
    await ann.update('bar', { team: 'ann' });
    await cluster.kill('fe-1');
    await cluster.start('fe-1');
    await until('the refusal', async () => view.get().state === 'failed');
    expect(isCached()).to.equal(false);
  });

  it("follow the token's user, are listed only for an operator, and have URLs without a token", async () => {
    const keyFile = join(newFolder(), 'token.key');
    writeFileSync(keyFile, randomBytes(32).toString('base64url'), { mode: 0o600 });
    const [url = ''] = closedLater(
      await startCluster({ service, replicas: 1, tokenKey: keyFile }),
    ).frontends;
    const token = await createToken({ keyFile, user: 'ann' });
    const [ann, body] = [closedLater(await connectForCommand(url, { token })), photo()];
    const address = urlOf(url, (await attach(ann, body)).hash);
    const bearing = (text: string) => ({ headers: { Authorization: `Bearer ${text}` } });
    expect((await fetch(address, { method: 'PUT', body, ...bearing(token) })).status).to.equal(200);
    expect((await fetch(address)).status).to.equal(403);
    expect(
      (await fetch(address, bearing(await createToken({ keyFile, user: 'eve' })))).status,
    ).to.equal(403);
    expect(await failureOf(ann.askFile(requestOf('list', '')))).to.include('role admin');

    const image = await describeFile(body);
    const link = await fileUrl(ann, image, ...ANN);
    const part = await fetch(link, { headers: { Range: 'bytes=5-9', Origin: 'http://localhost' } });
    await expectSame(part, body.slice(5, 10));
    expect(link).not.to.include(token.split('.')[2]);
    expect(part.headers.get('cache-control')).to.match(/^private, max-age=\d{4}, immutable$/);
    expect(part.headers.get('access-control-expose-headers')).to.include('Content-Range');
    const known = { headers: { 'If-None-Match': part.headers.get('etag') ?? '' } };
    expect((await fetch(link, known)).status).to.equal(304);
    const other = await describeFile(await add(ann));
    for (const wrong of [
      link.replace(image.hash, other.hash),
      link.replace('ticket=W', 'ticket=X'),
    ])
      expect((await fetch(wrong)).status).to.equal(403);
    expect((await fetch(link, { method: 'PUT', body })).status).to.equal(400);
    expect((await fetch(link, { headers: { Origin: 'http://other.example' } })).status).to.equal(
      403,
    );
    const linking = async (user: string) =>
      fetch(address.replace('?user=ann', '/url?validMs=1'), {
        method: 'POST',
        ...bearing(await createToken({ keyFile, user })),
      });
    expect((await linking('eve')).status).to.equal(403);
    const { path } = (await (await linking('ann')).json()) as { path: string };
    await until('the expiry', async () =>
      (await (await fetch(new URL(path, link))).text()).includes('has expired'),
    );
  });
});
