import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { addFile } from '../../src/offline-node.js';
import { z } from 'zod';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { connect, defineService, file } from '../../src/index.js';
import { HearsayProcess } from '../tools/cli/hearsay-process.js';
import { runCommand } from '../tools/cli/run-command.js';
import { storeAt } from './either-store.js';
import {
  add,
  ANN,
  cleanUp,
  closedLater,
  expectStored,
  failureOf,
  newFolder,
  photo,
  start,
} from './support.js';

const SERVICE = fileURLToPath(new URL('./photos-service.js', import.meta.url));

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

  it('forwards and caches at a branch, whose devices keep their files while it is cut off', async () => {
    const { cluster, ann } = await start({ replicas: 2 });
    const [url, member] = [
      `127.0.0.1:${await reservePort()}`,
      (await ann.status()).members[0]?.address ?? '',
    ];
    const flags = [
      '--name',
      'shop',
      '--service',
      SERVICE,
      '--data',
      newFolder(),
      '--join',
      member,
      '--client-listen',
      url,
    ];
    void new HearsayProcess('serve', '--branch', ...flags);
    const [cached, taken] = [await add(ann), photo()];
    await until(
      'the branch',
      () =>
        fetch(`http://${url}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        ),
      200,
    );
    const atBranch = closedLater(await connect(`ws://${url}`, { user: 'ann' }));
    await atBranch.query('photos', ANN[1], { consistency: 'fresh' });
    await expectStored(atBranch, cached);
    for (const name of ['rm-1', 'rm-2']) await cluster.kill(name);
    await expectStored(atBranch, cached);
    const store = await storeAt(`ws://${url}`);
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

  it('adds and renames a file column, but refuses to rename its scope', async () => {
    const key = { team: z.string(), id: z.string() };
    const image = file({ maxBytes: 1e6 }).nullable().default(null);
    const dataDir = newFolder();
    const run = (version: number, column: string | null, scope = 'ofTeam') =>
      start({
        replicas: 1,
        dataDir,
        service: defineService({
          name: 'photos',
          version,
          edition: 3,
          migrations: {
            ...(version > 1 && { 2: '' }),
            ...(version > 2 && { 3: 'ALTER TABLE photos RENAME COLUMN image TO picture' }),
          },
          tables: { photos: { key, columns: column === null ? {} : { [column]: image } } },
          scopes: { [scope]: { by: ['team'], tables: ['photos'], queries: [], allow: () => true } },
          queries: {},
          updates: {
            attach: {
              about: 'Sets',
              ordering: 'causal',
              args: z.object({ ...key, image }),
              apply: (db, row) => db.put('photos', row as never),
            },
          },
        }),
      });
    await (await run(1, null)).cluster.close();
    expect(readdirSync(dataDir)).not.to.include('rm-1.files');
    const second = await run(2, 'image');
    const blob = await add(second.ann);
    await second.cluster.close();
    expect(await failureOf(run(2, 'image', 'ofGroup'))).to.include("keep that scope's name");
    await expectStored((await run(3, 'picture')).ann, blob);
  });
});
