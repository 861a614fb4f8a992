/** `hearsay/device` in Node, with a real folder, tokens, a state on disk and a migration. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { trackerOf } from '../../lab/device/tracker.js';
import { onDevice } from '../../src/device-node.js';
import {
  connect,
  createToken,
  defineService,
  kv,
  refuse,
  type Service,
  startCluster,
} from '../../src/index.js';
import { FOLDER_ROWS } from '../../src/offline/storage/folder.js';
import { keyAt } from '../../src/offline/storage/folder-keys.js';
import { openLevel } from '../../src/platform/journal/level-database.js';
import { closing } from '../../src/offline/storage/row-platform.js';
import { openStore, type QueryState, type Store } from '../../src/offline-node.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import type { TextExchange } from '../../src/platform/ports/text-store.js';
import { errorOf } from '../offline/scene.js';

const { openLog: openRowLog } = FOLDER_ROWS;

describe('rows in a folder', () => {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-rows-'));
  const [keyFile, storage] = [join(root, 'token.key'), join(root, 'device')];
  after(() => rmSync(root, { recursive: true, force: true }));

  const serve = (service: Service) =>
    startCluster({
      service,
      replicas: 1,
      tokenKey: keyFile,
      dataDir: join(root, 'data'),
      state: 'disk',
    });

  const open = (where: readonly string[], service: Service): Promise<Store> =>
    openStore(where, {
      ...{ storage, user: 'ann', device: onDevice(service) },
      token: () => createToken({ keyFile, user: 'ann' }),
    });

  const issueOnce = (store: Store, isTrue: (state: QueryState) => boolean): Promise<unknown> =>
    new Promise((resolve) =>
      store
        .query('detail', { ws: 'w', id: 'i1' })
        .subscribe((state) => isTrue(state) && resolve(state.value)),
    );

  const isConfirmed = ({ value, isOptimistic }: QueryState): boolean => !!value && !isOptimistic;

  const filesWith = (text: string): string[] =>
    readdirSync(storage, { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(log|ldb)$/.test(name))
      .filter((name) => readFileSync(join(storage, name), 'latin1').includes(text));

  it('follow a migration, keep an offline edit across it, and leave the files at a logout', async () => {
    writeFileSync(keyFile, `${drawSecret()}\n`);
    const [first, second] = [
      trackerOf({ defineService, refuse }),
      trackerOf({ defineService, refuse }, true),
    ];
    {
      await using cluster = await serve(first);
      await using store = await open(cluster.frontends, first);
      await store.update('fill', { ws: 'w', from: 0, count: 3 });
      expect(await issueOnce(store, isConfirmed)).to.not.have.property('label');
    }
    {
      await using store = await open(['ws://127.0.0.1:1'], first);
      await store.update('vote', { ws: 'w', id: 'i1' });
      expect(await issueOnce(store, ({ value }) => !!value)).to.include({ votes: 1 });
    }
    await using cluster = await serve(second);
    const store = await open(cluster.frontends, second);
    expect(await issueOnce(store, isConfirmed)).to.include({ votes: 1, label: 'none' });
    expect(filesWith('Tuesday')).to.not.deep.equal([]);
    await store.erase();
    expect(filesWith('Tuesday')).to.deep.equal([]);
  });

  it('leave the files when the right ends', async () => {
    const service = trackerOf({ defineService, refuse });
    await using cluster = await startCluster({ service, replicas: 1 });
    const options = { storage, user: 'eve', device: onDevice(service) };
    await using store = await openStore(cluster.frontends, options);
    await store.update('fill', { ws: 'w', from: 0, count: 3 });
    await issueOnce(store, isConfirmed);
    expect(filesWith('Tuesday')).to.not.deep.equal([]);
    await using operator = await connect(cluster.frontends);
    const [replica] = (await operator.status()).members;
    const metrics = await (await fetch(`http://${replica?.address}/metrics`)).text();
    expect(metrics).to.match(/^hearsay_scope_fill_ratio{scope="workspace",.*} 0\.0+[1-9]/m);
    await store.update('ban', { ws: 'w', user: 'eve' });
    await issueOnce(store, ({ error }) => error?.code === 'UNAUTHORIZED');
    await store.close();
    expect(filesWith('Tuesday')).to.deep.equal([]);
  });

  it('stay a log without gaps through deletions and damage', async () => {
    const folder = join(root, 'texts');
    const exchange = async (request: TextExchange) => {
      const texts = await FOLDER_ROWS.openTexts(folder, 'ann');
      return closing(texts, texts.exchange(request));
    };
    const put = (key: string) => ({ key, text: `é\n${key}` });
    await exchange({ changes: ['b1', 'a2', 'a1', 'c', 'b2'].map(put) });
    await exchange({ changes: [{ deleted: 'a' }, put('a3')] });
    const level = await openLevel(join(folder, ...readdirSync(folder)), false);
    await closing(level, level.del(keyAt(4)));
    const [found = []] = await exchange({
      changes: [put('d')],
      reads: [{ prefix: '', hasTexts: true }],
    });
    expect([...found]).to.deep.equal(['a3', 'b1', 'b2', 'd'].map((key) => [key, put(key).text]));
    const log = await openRowLog(folder, 'ann');
    expect(await closing(log, log.exchange(0, []))).to.have.length(5);
  });

  it('refuse a service that another copy of the package has built', async () => {
    const library = new URL('../../src/library/index.js', import.meta.url).href;
    const other = trackerOf((await import(library)) as Parameters<typeof trackerOf>[0]);
    expect(() => onDevice(other)).to.throw('tracker imports a second copy of hearsay');
  });

  it('need a service with scopes, passed through onDevice', async () => {
    expect(() => onDevice(kv)).to.throw('onDevice takes a service that declares `scopes`');
    const options = { storage, device: trackerOf({ defineService, refuse }) as never };
    expect(await errorOf(openStore('ws://127.0.0.1:1', options))).to.include(
      'must be onDevice(service)',
    );
  });
});
