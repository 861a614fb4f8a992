import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import { LIMITS } from '../../src/base/limits.js';
import { HeldFiles } from '../../src/files/held-files.js';
import { describeFile, downloadFile } from '../../src/index.js';
import {
  addFile,
  countUnsent,
  keepFile,
  openStore,
  releaseFile,
  watchFile,
} from '../../src/offline-node.js';
import { runCommand } from '../tools/cli/run-command.js';
import { deviceAt } from './device.js';
import { userAt } from './either-store.js';
import { add, ANN, cleanUp, copiesIn, expectSame, expectStored, photo, start } from './support.js';

const SHARED = ['ofTeam', { team: 'ann+bob' }] as const;

describe('the files of a device', function () {
  this.timeout(120_000);
  afterEach(cleanUp);

  it('follow an offline move without a second upload, and are unsent meanwhile', async () => {
    const { url } = await start({ replicas: 1 });
    const [ann, bob] = [await deviceAt(url, 'ann'), await userAt(url, 'bob')];
    const [sent, unsent] = [photo(), photo(9000)];
    const image = await ann.attach('ann', 'a', sent);
    await ann.drain();
    ann.relay.set(false);
    await ann.store.update('move', { team: 'ann', id: 'a', image, to: 'ann+bob' });
    expect(ann.files().unsent.map(({ key }) => key)).to.deep.equal([SHARED[1]]);
    const later = await ann.attach('ann', 'b', unsent);
    await ann.store.update('move', { team: 'ann', id: 'b', image: later, to: 'ann+bob' });
    ann.relay.up = 0;
    await ann.drain();
    expect(ann.files().unattached).to.deep.equal([]);
    expect(ann.relay.up).to.be.below(sent.size / 4);
    await expectSame(await downloadFile(bob, image, ...SHARED), sent);
    await expectSame(await downloadFile(bob, later, ...SHARED), unsent);
  });

  it('arrive after a colleague has moved their row, also through a restore', async () => {
    const { url, ann: office, cluster } = await start({ replicas: 1 });
    const [ann, blob] = [await deviceAt(url, 'ann'), photo()];
    const image = await describeFile(blob);
    await office.update('attach', { team: 'ann+bob', id: 'a', image });
    const bob = await userAt(url, 'bob');
    await bob.update('move', { team: 'ann+bob', id: 'a', image, to: 'bob' });
    await runCommand('backup', `${ann.storage}.backup`, '--frontend', url);
    await cluster.close();
    await runCommand('restore', `${ann.storage}.backup`, '--data', `${ann.storage}.data`);
    ann.relay.to = (await start({ replicas: 1, dataDir: `${ann.storage}.data` })).url;
    await addFile(ann.store, blob, ...SHARED);
    await ann.drain();
    const reader = await userAt(ann.relay.to, 'bob');
    await expectSame(await downloadFile(reader, image, 'ofTeam', { team: 'bob' }), blob);
  });

  /** Leaves a removed, a withdrawn and an abandoned file unattached, and one that only another scope's row names. */
  async function withUnattached() {
    const { url, ann: office } = await start({ replicas: 1 });
    const ann = await deviceAt(url, 'ann');
    const blobs = [photo(99), photo(99), photo(99), photo(99)] as const;
    const [removed, withdrawn, abandoned, elsewhere] = blobs;
    ann.relay.set(false);
    await ann.reopen();
    await ann.attach('ann', 'a', removed);
    await ann.attach('ann', 'b', withdrawn);
    await ann.store.withdraw(ann.store.status.get().pending.at(-1)?.id ?? '');
    await ann.store.update('attach', { team: 'ann', id: 'a', image: null });
    await addFile(ann.store, abandoned, ...ANN);
    await addFile(ann.store, elsewhere, ...ANN);
    await ann.attach('ann+bob', 'c', elsewhere);
    await ann.drain();
    expect(ann.files().unattached).to.have.length(4);
    return { ann, office, blobs };
  }

  it('outlast a logout while they are unattached, and count if an update has named them', async () => {
    const { ann, office, blobs } = await withUnattached();
    await ann.store.erase();
    expect(await countUnsent({ storage: ann.storage })).to.deep.equal({
      users: 0,
      pending: 0,
      failed: 0,
      files: 3,
    });
    await ann.reopen();
    for (const { file } of ann.files().unattached)
      await ann.store.update('attach', { team: 'ann', id: file.hash, image: file });
    await ann.drain();
    await expectStored(office, ...blobs);
  });

  it('leave at a logout that asks for it, unless a row or an update names them', async () => {
    const { ann, blobs } = await withUnattached();
    ann.relay.set(false);
    await ann.reopen();
    const queued = photo(99);
    for (const id of ['d', 'e']) await ann.attach('ann', id, queued);
    await ann.store.withdraw(ann.store.status.get().pending.at(-1)?.id ?? '');
    await ann.store.erase({ unattached: true });
    const copies = await Promise.all([...blobs, queued].map((blob) => copiesIn(ann.storage, blob)));
    expect(copies.map(({ length }) => length)).to.deep.equal([0, 0, 0, 1, 1]);
  });

  it('stay for an update that a store without files has queued', async () => {
    const { ann, blobs } = await withUnattached();
    await ann.store.close();
    ann.relay.set(false);
    const store = await openStore(ann.relay.url, { storage: ann.storage, user: 'ann' });
    await store.update('attach', { team: 'ann', id: 'a', image: await describeFile(blobs[0]) });
    await store.erase({ unattached: true });
    const copies = await Promise.all(blobs.map((blob) => copiesIn(ann.storage, blob)));
    expect(copies.map(({ length }) => length)).to.deep.equal([1, 0, 0, 1]);
  });

  it('are unsent again once the cluster accepts their bytes', async () => {
    const { url, ann: office } = await start({ replicas: 1 });
    const [ann, video] = [await deviceAt(url, 'ann'), photo(5e6)];
    const image = await addFile(ann.store, video, ...ANN);
    await ann.drain();
    watchFile(ann.store, image, ...ANN).subscribe(
      ({ progress }) => void (progress && ann.relay.set(false)),
    );
    await office.update('attach', { team: 'ann', id: 'a', image });
    await until('the upload to begin', async () => !ann.relay.isUp);
    await ann.store.erase({ unattached: true });
    expect(await countUnsent({ storage: ann.storage })).to.include({ users: 1, files: 1 });
  });

  it('are kept for offline use, until their row is gone', async () => {
    const { url, ann: office } = await start({ replicas: 1 });
    const [ann, plan, old] = [await deviceAt(url, 'ann'), await add(office), await add(office)];
    const [image, gone] = [await describeFile(plan), await describeFile(old)];
    for (const each of [image, gone]) await keepFile(ann.store, each, ...ANN);
    await office.update('attach', { team: 'ann', id: gone.hash, image: null });
    await ann.reopen();
    await until('the review', async () => (await copiesIn(ann.storage, old)).length === 0);
    ann.relay.set(false);
    await ann.reopen();
    expect(ann.files().kept?.map(({ file }) => file)).to.deep.equal([image]);
    await keepFile(ann.store, image, ...ANN);
    await releaseFile(ann.store, image, ...ANN);
    expect(ann.files().kept).to.equal(undefined);
  });

  it('continue a broken download after a restart', async () => {
    const { url, ann: office } = await start({ replicas: 1 });
    const [ann, video] = [await deviceAt(url, 'ann'), await add(office, photo(6e6))];
    const image = await describeFile(video);
    ann.relay.cutsAfter = 5e6;
    watchFile(ann.store, image, ...ANN).subscribe(() => {});
    await until('the cut', async () => !ann.relay.isUp);
    await ann.reopen();
    ann.relay.down = 0;
    ann.relay.set(true);
    const view = watchFile(ann.store, image, ...ANN);
    view.subscribe(() => {});
    await until('the download', async () => view.get().state === 'ready');
    await expectSame(view.get().blob, video);
    expect(ann.relay.down).to.be.below(2.5e6);
    expect(await copiesIn(ann.storage, video)).to.have.length(1);
  });

  it('are evicted by their last use, unless they are open or kept', async () => {
    let nowMs = 0;
    const ignore = async (): Promise<void> => {};
    const storage = { put: ignore, delete: ignore, touch: ignore } as never;
    const held = new HeldFiles({ storage, wallMs: () => ++nowMs, onChange() {} });
    const bytes = Math.floor(LIMITS.cachedFileBytes / 4.5);
    const fileOf = (hash: string) => ({ file: { hash, bytes, type: '' }, scope: '', key: {} });
    const cache = (hash: string) => held.cache(fileOf(hash), new Blob([]), 'c');
    await held.keep(fileOf('kept'), new Blob([]), 'c');
    for (const hash of ['open', 'used', 'unused']) await cache(hash);
    held.open('open');
    await cache('later');
    held.open('used')();
    for (const hash of ['new', 'newest']) await cache(hash);
    expect(held.all.map(({ file }) => file.hash)).to.have.members([
      'kept',
      'open',
      'used',
      'new',
      'newest',
    ]);
  });
});
