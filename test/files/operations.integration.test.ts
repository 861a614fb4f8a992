import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { addFile, watchFile } from '../../src/offline-node.js';
import { z } from 'zod';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { connect, defineService, describeFile, downloadFile, file } from '../../src/index.js';
import { HearsayProcess } from '../tools/cli/hearsay-process.js';
import { runCommand } from '../tools/cli/run-command.js';
import { storeAt, urlOf } from './either-store.js';
import {
  add,
  ANN,
  attach,
  cleanUp,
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

const SERVICE = fileURLToPath(new URL('./photos-service.js', import.meta.url));

async function serve(name: string, flags: readonly string[], data = newFolder(), peers?: string) {
  const listen = peers ?? `127.0.0.1:${await reservePort()}`;
  const clients = `127.0.0.1:${await reservePort()}`;
  const addresses = ['--listen', listen, '--client-listen', clients];
  const own = ['--name', name, '--service', SERVICE, '--data', data];
  const server = new HearsayProcess('serve', ...own, ...addresses, ...flags);
  for (const each of [listen, clients])
    await until(
      name,
      () =>
        fetch(`http://${each}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        ),
      100,
    );
  const url = `ws://${clients}`;
  const kill = async (): Promise<void> => {
    server.kill('SIGKILL');
    await server.ended;
  };
  return {
    url,
    listen,
    kill,
    folder: join(data, `${name}.files`),
    ann: closedLater(await connect(url, { user: 'ann' })),
  };
}

describe('operating a cluster with files', function () {
  this.timeout(180_000);
  afterEach(async () => {
    await HearsayProcess.endAll();
    await cleanUp();
  });

  it('archives earlier and later files, and notices a deleted one', async () => {
    const { url, ann } = await start({ replicas: 1, keepHistoryMs: 600_000 });
    const [archive, dataDir, earlier] = [newFolder(), newFolder(), await add(ann)];
    const archiver = new HearsayProcess('archive', archive, '--frontend', url);
    const shows = (pattern: RegExp) =>
      until(
        `${pattern}`,
        async () => pattern.test((await runCommand('verify', archive)).stdout),
        300,
        // Less than the timeout of a request to a closed client.
        25_000,
      );
    await shows(/files +1 /);
    const later = await add(ann);
    await shows(/files +2 .*updates +1 /s);
    archiver.kill('SIGTERM');
    expect((await archiver.ended).status).to.equal(0);
    expect(
      await runCommand('restore', archive, '--data', dataDir, '--service', SERVICE),
    ).to.include({ status: 0 });
    await expectStored((await start({ replicas: 1, dataDir })).ann, earlier, later);
    const whole = join(archive, 'files', 'whole');
    rmSync(join(whole, readdirSync(whole)[0] ?? ''));
    expect((await runCommand('verify', archive)).stderr).to.include('damaged or gone');
  });

  it('keeps an earlier backup that has a file which the cluster has lost', async () => {
    const [backup, dataDir] = [join(newFolder(), 'backup'), newFolder()];
    const first = await start({ replicas: 1, dataDir });
    await add(first.ann);
    expect(await runCommand('backup', backup, '--frontend', first.url)).to.include({ status: 0 });
    await first.cluster.close();
    rmSync(join(dataDir, 'rm-1.files'), { recursive: true });
    const { url } = await start({ replicas: 1, dataDir });
    const { status, stderr } = await runCommand('backup', backup, '--frontend', url);
    expect(stderr).to.include(`the new backup is ${backup}.incomplete`);
    expect(status).to.equal(1);
    expect(await runCommand('verify', backup, '--require-files')).to.include({ status: 0 });
  });

  it('gets a file again from its device, after a restore has lost it', async () => {
    const { cluster, url } = await start({ replicas: 1 });
    const [backup, dataDir, storage, blob] = [
      join(newFolder(), 'backup'),
      newFolder(),
      newFolder(),
      photo(),
    ];
    await runCommand('backup', backup, '--frontend', url);
    let store = await storeAt(url, storage);
    const sent = () =>
      until('the upload', async () => store.status.get().files?.unsent.length === 0);
    const id = await store.update('attach', {
      team: 'ann',
      id: 'a',
      image: await addFile(store, blob, ...ANN),
    });
    await sent();
    await Promise.all([store.close(), cluster.close()]);
    await runCommand('restore', backup, '--data', dataDir);
    const restored = await start({ replicas: 1, dataDir });
    store = await storeAt(restored.url, storage);
    await until('the loss', async () => store.status.get().failed.length > 0);
    await store.retry(id);
    await sent();
    await expectStored(restored.ann, blob);
  });

  it('gets the files of refilled rows from a branch and from a device', async () => {
    const office = await serve('office', ['--init']);
    const shop = await serve('shop', ['--branch', '--join', office.listen]);
    const [backup, data, storage] = [join(newFolder(), 'backup'), newFolder(), newFolder()];
    await runCommand('backup', backup, '--frontend', office.url);
    const [ofBranch, ofDevice] = [await add(shop.ann), await add(office.ann)];
    const store = await storeAt(office.url, storage);
    const view = watchFile(store, await describeFile(ofDevice), ...ANN);
    view.subscribe(() => {});
    await until('the download', async () => view.get().state === 'ready');
    await shop.ann.query('photos', ANN[1], { consistency: 'fresh' });
    await Promise.all([store.close(), office.kill()]);
    await runCommand('restore', backup, '--refill', '--data', data);
    const restored = await serve('office', ['--init'], data, office.listen);
    await storeAt(restored.url, storage);
    await until(
      'both files',
      async () => (await restored.ann.status()).members[0]?.files?.count === 2,
    );
    await expectStored(restored.ann, ofBranch, ofDevice);
  });

  it('moves a file at a branch that is cut off, and erases it from caches and archives', async () => {
    const data = newFolder();
    let office = await serve('office', ['--init', '--keep-history', '1h'], data);
    const shop = await serve('shop', ['--branch', '--join', office.listen]);
    const blob = await add(shop.ann);
    const image = await describeFile(blob);
    await office.kill();
    await shop.ann.update('move', { team: 'ann', id: image.hash, image, to: 'ann+bob' });
    await expectSame(await downloadFile(shop.ann, image, 'ofTeam', { team: 'ann+bob' }), blob);
    office = await serve('office', ['--init', '--keep-history', '1h'], data, office.listen);
    await untilAllHave(office.ann, 2);
    const archive = newFolder();
    const archiver = new HearsayProcess('archive', archive, '--frontend', office.url);
    const untilCopies = (folder: string, count: number) =>
      until(`${count} copies`, async () => (await copiesIn(folder, blob)).length === count, 200);
    await untilCopies(archive, 2);
    await office.ann.update('attach', { team: 'ann+bob', id: image.hash, image: null });
    const erase = (url: string) => runCommand('erase', image.hash, '--frontend', url);
    expect((await erase(shop.url)).stderr).to.include('operates only that branch');
    await untilCopies(shop.folder, 1);
    expect((await erase(office.url)).stdout).to.include('is erased, which frees');
    for (const folder of [data, shop.folder, archive]) await untilCopies(folder, 0);
    archiver.kill('SIGTERM');
    await archiver.ended;
    expect(await runCommand('verify', archive, '--require-files')).to.include({ status: 0 });
  });

  it('needs a second zone for a durable file, also at a branch', async () => {
    const near = await serve('a1', ['--init', '--zone', 'a']);
    const joining = ['--join', near.listen, '--zone'];
    await serve('a2', [...joining, 'a']);
    const far = await serve('b1', [...joining, 'b']);
    const shop = await serve('shop', ['--branch', ...joining, 'c']);
    await expectStored(far.ann, await add(near.ann));
    await add(shop.ann);
    await far.kill();
    for (const { url, ann } of [near, shop]) {
      const body = photo();
      const answer = await fetch(urlOf(url, (await attach(ann, body)).hash), {
        method: 'PUT',
        body,
      });
      expect(await answer.text()).to.include('second zone');
      await expectStored(ann, body);
    }
  });

  it('serves from its own disk, but no damaged byte', async () => {
    const { url, ann, listen, folder } = await serve('one', ['--init']);
    const other = await serve('two', ['--join', listen]);
    const blob = await add(ann, photo(5_000_000));
    await untilAllHave(ann, 1);
    const address = urlOf(url, (await describeFile(blob)).hash);
    const range = { headers: { Range: 'bytes=70001-4000000' } };
    const damage = (part: string, at: number): void => {
      const path = join(folder, part, readdirSync(join(folder, part))[0] ?? '');
      writeFileSync(path, readFileSync(path).fill(0, at, at + 16));
    };
    await expectSame(await fetch(address), blob);
    await expectSame(await fetch(address, range), blob.slice(70_001, 4_000_001));
    damage('whole', 3_000_000);
    await expectSame(await fetch(address, range), blob.slice(70_001, 4_000_001));
    await untilAllHave(ann, 1);
    await other.kill();
    damage('sums', 200);
    await expectSame(await fetch(address), blob);
    damage('whole', blob.size - 16);
    expect(await failureOf((await fetch(address)).arrayBuffer())).to.include('terminated');
  });

  it('forwards and caches at a branch, whose devices keep their files while it is cut off', async () => {
    const { cluster, ann } = await start({ replicas: 2 });
    const member = (await ann.status()).members[0]?.address ?? '';
    const { url, ann: atBranch } = await serve('shop', ['--branch', '--join', member]);
    const [cached, taken] = [await add(ann), photo()];
    await atBranch.query('photos', ANN[1], { consistency: 'fresh' });
    await expectStored(atBranch, cached);
    for (const name of ['rm-1', 'rm-2']) await cluster.kill(name);
    await expectStored(atBranch, cached);
    const store = await storeAt(url);
    await store.outcome(
      await store.update('attach', {
        team: 'ann',
        id: 'a',
        image: await addFile(store, taken, ...ANN),
      }),
    );
    const unsent = () => store.status.get().files?.unsent[0];
    await until('the attempt', async () => unsent()?.error !== null);
    expect(unsent()?.error?.message).to.include('too few members');
    await Promise.all(['rm-1', 'rm-2'].map((name) => cluster.start(name)));
    await until('the upload', async () => unsent() === undefined);
    await until(
      'the row',
      async () => ((await ann.query('photos', ANN[1])).value as []).length > 1,
    );
    await expectStored(ann, taken);
    expect(await (await fetch(`http://${member}/metrics`)).text()).to.match(
      /^hearsay_files\S* 2$/m,
    );
  });

  it('adds and renames a file column and its table, but refuses another scope, also after a crash or a restore', async () => {
    const key = { team: z.string(), id: z.string() };
    const image = file({ maxBytes: 1e6 }).nullable().default(null);
    let dataDir = newFolder();
    const run = (version: number, column: string | null, scope = 'ofTeam', table = 'photos') =>
      start({
        replicas: 1,
        dataDir,
        service: defineService({
          name: 'photos',
          version,
          migrations: {
            ...(version > 1 && { 2: '' }),
            ...(version > 2 && { 3: 'ALTER TABLE photos RENAME COLUMN image TO picture' }),
            ...(version > 3 && { 4: 'ALTER TABLE photos RENAME TO pictures' }),
          },
          tables: { [table]: { key, columns: column === null ? {} : { [column]: image } } },
          scopes: { [scope]: { by: ['team'], tables: [table], queries: [], allow: () => true } },
          queries: {},
          updates: {
            attach: {
              about: 'Sets',
              ordering: 'causal',
              args: z.object({ ...key, image }),
              apply: (db, row) => db.put(table, row as never),
            },
          },
        }),
      });
    await (await run(1, null)).cluster.close();
    expect(readdirSync(dataDir)).not.to.include('rm-1.files');
    const second = await run(2, 'image');
    const blob = await add(second.ann);
    await second.cluster.kill('rm-1');
    await second.cluster.close();
    expect(await failureOf(run(2, 'image', 'ofGroup'))).to.include("keep that scope's name");
    const third = await run(3, 'picture');
    await expectStored(third.ann, blob);
    await third.cluster.close();
    expect(await failureOf(run(4, 'picture', 'ofGroup', 'pictures'))).to.include('scope ofTeam');
    const fourth = await run(4, 'picture', 'ofTeam', 'pictures');
    await expectStored(fourth.ann, blob);
    const backup = join(newFolder(), 'backup');
    await runCommand('backup', backup, '--frontend', fourth.url);
    dataDir = newFolder();
    await runCommand('restore', backup, '--data', dataDir);
    expect(await failureOf(run(4, 'picture', 'ofGroup', 'pictures'))).to.include('scope ofTeam');
    await expectStored((await run(4, 'picture', 'ofTeam', 'pictures')).ann, blob);
  });
});
