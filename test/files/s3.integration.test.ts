import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import { bucketAccessOf } from '../../src/server/files/s3/access.js';
import { Bucket } from '../../src/server/files/s3/bucket.js';
import { testEitherStore } from './either-store.js';
import {
  add,
  cleanUp,
  expectStored,
  failureOf,
  hasRclone,
  newFolder,
  start,
  startS3,
} from './support.js';

describe('files in an S3 server', function () {
  this.timeout(120_000);
  before(function () {
    if (!hasRclone()) this.skip();
  });
  afterEach(cleanUp);

  testEitherStore(startS3);

  it("move there from a member's folder", async () => {
    const { cluster, ann, dataDir } = await start({ replicas: 1 });
    const blob = await add(ann);
    await cluster.close();
    const moved = await start({ replicas: 1, dataDir, ...(await startS3()) });
    await until(
      'the move',
      async () => readdirSync(join(dataDir, 'rm-1.files', 'whole')).length === 0,
    );
    await expectStored(moved.ann, blob);
  });

  it('are listed beyond one page and deleted, but not with a wrong key', async () => {
    const folder = newFolder();
    const ids = Array.from(
      { length: 1100 },
      (_, n) => `${`${n}`.padStart(64, '0')}-${'0'.repeat(32)}-0`,
    );
    mkdirSync(join(folder, 'photos/app/c'), { recursive: true });
    for (const id of ids) writeFileSync(join(folder, 'photos/app/c', id), '');
    const access = bucketAccessOf((await startS3(folder)).fileStore, process.env);
    const { signal } = new AbortController();
    const bucket = new Bucket(access, 'c', signal);
    const wrong = bucketAccessOf('s3://photos', { ...process.env, AWS_SECRET_ACCESS_KEY: 'wrong' });
    await bucket.remove(ids.pop() ?? '');
    expect((await bucket.list()).sort()).to.deep.equal(ids);
    expect(await failureOf(new Bucket(wrong, 'c', signal).list())).to.include('403');
  });
});
