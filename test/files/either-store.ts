/** The tests that hold for members' folders and for an object store. */

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import {
  type Client,
  type ClusterOptions,
  connect,
  describeFile,
  downloadFile,
  uploadFile,
} from '../../src/index.js';
import { addFile, countUnsent, openStore, watchFile, withFiles } from '../../src/offline-node.js';
import { runCommand } from '../tools/cli/run-command.js';
import {
  add,
  ANN,
  attach,
  closedLater,
  copiesIn,
  expectSame,
  expectStored,
  failureOf,
  newFolder,
  photo,
  start,
  untilAllHave,
} from './support.js';

export const urlOf = (frontend: string, hash: string, team = 'ann', user = team): string =>
  `${frontend.replace('ws', 'http')}/v1/files/ofTeam/${hash}?user=${user}&args=${encodeURIComponent(JSON.stringify({ team }))}`;

export const userAt = async (url: string, user: string) =>
  closedLater(await connect(url, { user }));

export const storeAt = async (url: string, storage = newFolder()) =>
  closedLater(await openStore(url, { storage, user: 'ann', files: withFiles() }));

export function testEitherStore(optionsOf: () => Promise<Partial<ClusterOptions>>): void {
  const alone = async (more: Partial<ClusterOptions> = {}) =>
    start({ replicas: 1, ...(await optionsOf()), ...more });

  it('opens a file only to the scope of its row, whoever knows the hash', async () => {
    const { url, ann } = await alone();
    const blob = await add(ann);
    const eve = closedLater(await connect(url, { user: 'eve' }));
    const image = await attach(eve, blob);
    expect(await failureOf(downloadFile(eve, image, ...ANN))).to.match(/^UNAUTHORIZED/);
    expect(await failureOf(uploadFile(eve, blob, ...ANN))).to.match(/^UNAUTHORIZED/);
    expect(await failureOf(downloadFile(eve, image, 'ofTeam', { team: 'eve' }))).to.include(
      'no reachable member has the bytes',
    );
    expect((await fetch(urlOf(url, image.hash, 'ann', 'eve'))).status).to.equal(403);
    await expectStored(ann, blob);
    await ann.update('attach', { team: 'ann', id: image.hash, image: null });
    expect(await failureOf(downloadFile(ann, image, ...ANN))).to.include('no row');
  });

  it('verifies and resumes an upload over HTTP, and serves no page', async () => {
    const { url, ann } = await alone();
    const page = new File([photo(1_300_000)], 'a"\r\nX: \'ü.html', { type: 'text/html' });
    const address = urlOf(url, (await attach(ann, page)).hash);
    const put = (body: Blob, offset = 0) =>
      fetch(address, { method: 'PUT', body, headers: { 'Upload-Offset': `${offset}` } });
    expect((await put(photo(page.size))).status).to.equal(400);
    expect((await put(photo(900_000))).status).to.equal(202);
    expect((await put(page.slice(0, 5))).status).to.equal(202);
    expect((await put(photo(2), page.size - 1)).status).to.equal(413);
    expect((await put(page.slice(9), 9)).status).to.equal(409);
    expect(await (await put(page.slice(0, 70))).json()).to.deep.equal({
      durable: false,
      offset: 70,
    });
    expect((await fetch(address)).status).to.equal(503);
    expect((await put(page.slice(70), 70)).status).to.equal(200);
    const whole = await fetch(address);
    await expectSame(whole, page);
    expect(Object.fromEntries(whole.headers)).to.include({
      'content-type': 'application/octet-stream',
      'content-disposition': `attachment; filename="a___X_ __.html"; filename*=UTF-8''a%22%0D%0AX%3A%20%27%C3%BC.html`,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    });
    await expectSame(await fetch(address, { headers: { Range: 'bytes=5-9' } }), page.slice(5, 10));
  });

  it('lets the bytes follow a row, but only for a caller who may read them', async () => {
    const { url, ann } = await alone();
    const [blob, bob, eve] = [await add(ann), await userAt(url, 'bob'), await userAt(url, 'eve')];
    const image = await describeFile(blob);
    const row = { team: 'ann', id: image.hash, image };
    const read = (client: Client, team: string) => downloadFile(client, image, 'ofTeam', { team });
    await eve.update('attach', { ...row, team: 'ann+eve' });
    await eve.update('copyStored', { team: 'ann', id: row.id, to: 'eve' });
    // Ann's edit of the planted row brings no file into it.
    await ann.update('attach', { ...row, team: 'ann+eve' });
    // Her move of such a row brings none either.
    await eve.update('attach', { ...row, team: 'ann+eve', id: 'bait' });
    await ann.update('move', { ...row, team: 'ann+eve', id: 'bait', to: 'eve' });
    // Nor does her copy, in that scope or into another, even after the planted row has gone.
    await ann.update('copyStored', { team: 'ann+eve', id: row.id, to: 'cy+eve' });
    await ann.update('attach', { ...row, team: 'ann+eve', id: 'twin' });
    for (const id of [row.id, 'twin'])
      await eve.update('attach', { team: 'ann+eve', id, image: null });
    await ann.update('attach', { ...row, team: 'bo+eve' });
    await ann.update('attach', { ...row, team: 'ann+eve' });
    await ann.update('move', { ...row, to: 'ann+bob' });
    await expectSame(await read(bob, 'ann+bob'), blob);
    await bob.update('copyStored', { team: 'ann+bob', id: row.id, to: 'bob' });
    await expectSame(await read(bob, 'bob'), blob);
    // An offline copy may arrive after the removal of its source.
    await bob.update('attach', { ...row, team: 'ann+bob', image: null });
    await bob.update('attach', { ...row, team: 'bob', image: null });
    await bob.update('attach', { ...row, team: 'ann+cy' });
    await expectSame(await read(ann, 'ann+cy'), blob);
    await untilAllHave(ann, 4);
    // A move may overtake the update that gives its row this file.
    const late = photo(99);
    const next = { team: 'ann+cy', id: row.id, image: await describeFile(late) };
    await ann.update('move', { ...next, to: 'ann' });
    await uploadFile(ann, late, 'ofTeam', { team: next.team });
    await expectStored(ann, late);
    for (const team of ['eve', 'ann+eve', 'cy+eve', 'bo+eve'])
      expect((await fetch(urlOf(url, image.hash, team, 'eve'))).status).to.equal(503);
  });

  it('copies a file whose upload has followed its moved row', async () => {
    const { ann } = await alone();
    const blob = photo(9);
    const image = await attach(ann, blob);
    const row = { team: 'ann', id: image.hash, image };
    await ann.update('move', { ...row, to: 'ann+bob' });
    await uploadFile(ann, blob, 'ofTeam', { team: 'ann+bob' });
    for (const team of ['ann+cy', 'ann']) {
      await ann.update('attach', { ...row, team });
      await expectSame(await downloadFile(ann, image, 'ofTeam', { team }), blob);
    }
  });

  it('copies a file that many scopes name', async () => {
    const { url, ann } = await alone();
    const [blob, zed] = [photo(9), await userAt(url, 'zed')];
    const image = await describeFile(await add(ann, blob));
    const teams = ['zed+ann', ...Array.from({ length: 20 }, (_, n) => `ann+${n}`)];
    await Promise.all(teams.map((team) => ann.update('attach', { team, id: 'logo', image })));
    await zed.update('attach', { team: 'zed', id: 'logo', image });
    await expectSame(await downloadFile(zed, image, 'ofTeam', { team: 'zed' }), blob);
    await untilAllHave(ann, 23);
  });

  it('erases a file at all members, also at an absent one, and never stores it again', async () => {
    const options = await optionsOf();
    const { cluster, url, ann, dataDir } = await start(options);
    const [blob, other] = [await add(ann), await add(ann)];
    const image = await describeFile(blob);
    const erase = (...words: string[]) =>
      runCommand('erase', ...words, '--frontend', url, '--json');
    await untilAllHave(ann, 2);
    expect((await erase(image.hash)).stdout).to.include('a row of the scope ofTeam');
    await ann.update('attach', { team: 'ann', id: image.hash, image: null });
    await cluster.kill('rm-3');
    expect(JSON.parse((await erase('--list')).stdout)).to.deep.equal({
      files: [{ hash: image.hash, bytes: blob.size }],
    });
    expect(JSON.parse((await erase(image.hash)).stdout)).to.deep.include({
      freedBytes: blob.size,
      absent: ['rm-3'],
    });
    await cluster.start('rm-3');
    await untilAllHave(ann, 1);
    expect((await ann.status()).members[2]?.files?.bytes).to.equal(other.size);
    expect(await copiesIn(dataDir, blob)).to.deep.equal([]);
    await attach(ann, blob);
    expect(await failureOf(uploadFile(ann, blob, ...ANN))).to.match(/^EXPIRED.*erased/);
    const [folder, restored] = [newFolder(), newFolder()];
    const backup = join(folder, 'backup');
    expect(await runCommand('backup', backup, '--require-files', '--frontend', url)).to.include({
      status: 0,
    });
    expect(await copiesIn(folder, blob)).to.deep.equal([]);
    await runCommand('restore', backup, '--data', restored);
    const second = await start({ ...options, replicas: 1, dataDir: restored });
    expect(await failureOf(uploadFile(second.ann, blob, ...ANN))).to.include('erased');

    await second.ann.update('attach', {
      team: 'ann',
      id: (await describeFile(other)).hash,
      image: null,
    });
    await runCommand('erase', (await describeFile(other)).hash, '--frontend', second.url);
    expect(await copiesIn(restored, other)).to.deep.equal([]);
    await second.cluster.kill('rm-1');
    await second.cluster.start('rm-1');
    await untilAllHave(second.ann, 0);
  });

  it('keeps offline files across a logout, and keeps a file beyond the quota', async () => {
    const { cluster, url, ann } = await alone({ fileQuotaBytes: 400_000 });
    const [storage, large, small] = [newFolder(), photo(500_000), photo()];
    await cluster.kill('fe-1');
    const offline = await storeAt(url, storage);
    for (const blob of [large, small])
      await offline.update('attach', {
        team: 'ann',
        id: `${blob.size}`,
        image: await addFile(offline, blob, ...ANN),
      });
    await addFile(offline, photo(9), ...ANN);
    await offline.erase();
    expect(await countUnsent({ storage })).to.deep.equal({
      users: 1,
      pending: 2,
      failed: 0,
      files: 3,
    });
    const store = await storeAt(url, storage);
    expect(store.status.get().files?.unsent).to.have.length(3);
    const view = watchFile(store, await describeFile(small), ...ANN);
    view.subscribe(() => {});
    await until('the photo', async () => view.get().state === 'unsent');
    await expectSame(view.get().blob, small);
    await cluster.start('fe-1');
    await until('the upload', async () => store.status.get().files?.unsent.length === 1);
    expect(view.get().state).to.equal('ready');
    expect(store.status.get().error?.message).to.include('--file-quota');
    expect(store.status.get().files?.unattached).to.have.length(1);
    await expectStored(ann, small);
  });

  it('has its files after a lost disk and after a restore, and reports those that a backup lacks', async () => {
    const options = await optionsOf();
    const { cluster, url, ann, dataDir } = await start(options);
    const blobs = [await add(ann), await add(ann, photo(0))];
    await attach(ann, photo(5));
    await cluster.kill('rm-2');
    rmSync(join(dataDir, 'rm-2.files'), { recursive: true });
    await expectStored(ann, ...blobs);
    await cluster.start('rm-2');
    await untilAllHave(ann, 2);
    const [backup, restored] = [join(newFolder(), 'backup'), newFolder()];
    expect((await runCommand('backup', backup, '--frontend', url)).stderr).to.include(
      'lacks 1 of the files',
    );
    expect((await runCommand('verify', backup)).stdout).to.include('files    2 (');
    expect((await runCommand('restore', backup, '--data', restored)).stderr).to.include(
      'lacks 1 of the files',
    );
    const second = await start({ ...options, replicas: 1, dataDir: restored });
    await expectStored(second.ann, ...blobs);
    await untilAllHave(second.ann, 2);
    const bytes = readFileSync(backup);
    writeFileSync(backup, bytes.fill(0, bytes.length - 900, bytes.length - 800));
    expect((await runCommand('verify', backup)).stderr).to.include('is damaged');
  });
}
