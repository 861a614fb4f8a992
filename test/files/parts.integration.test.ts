import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../src/base/limits.js';
import { fileColumnsOf, namedFiles } from '../../src/engine/merged/file-columns.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { QueuedFiles } from '../../src/files/queued-files.js';
import { Uploads } from '../../src/files/uploads.js';
import { defineService, describeFile, file } from '../../src/index.js';
import { bucketAccessOf } from '../../src/server/files/s3/access.js';
import { Bucket } from '../../src/server/files/s3/bucket.js';
import { FileFolder } from '../../src/server/files/folder.js';
import { FileNotes } from '../../src/server/files/notes.js';
import { Shelf } from '../../src/server/files/shelf.js';
import { HOUR_MS, sweep } from '../../src/server/files/sweeper.js';
import { service } from './photos-service.js';
import { cleanUp, closedLater, failureOf, keysFor, newFolder } from './support.js';
import { RealScheduler } from '../../src/platform/runtime/system.js';
import { Holders } from '../../src/server/files/holders.js';
import { movesOf } from '../../src/server/files/move-notes.js';
import { listFiles, pageOf, replyOf, requestOf } from '../../src/server/files/pieces.js';
import type { Message } from '../../src/wire/messages.js';

const { hash } = await describeFile(new Blob([]));
const idOf = (scope: number): string => `${hash}-${`${scope}`.repeat(32)}-0`;

describe('a file column', () => {
  const image = file({ maxBytes: 9, types: ['image/*'] });

  it('limits size and type', () => {
    const fits = (bytes: number, type: string): boolean =>
      image.safeParse({ hash, bytes, type }).success;
    expect([
      fits(9, 'image/png'),
      fits(10, 'image/png'),
      fits(9, 'text/html'),
      fits(9, 'image/png\r\nX: 1'),
    ]).to.deep.equal([true, false, false, false]);
  });

  it('needs a scope and a column of its own', () => {
    const defining = (column: z.ZodType) => () =>
      defineService({
        name: 's',
        version: 1,
        tables: { t: { key: { id: z.string() }, columns: { column } } },
        queries: {},
        updates: {},
      });
    expect(defining(image.nullable().default(null))).to.throw('so select it in a scope');
    expect(defining(z.array(image))).to.throw('its own column');
  });

  it('names a file in each scope, also beyond a page of equal references', async () => {
    const db = await openSqlDatabase();
    service.createTables(db);
    const stored = JSON.stringify({ hash, bytes: 0, type: 'image/png' });
    for (let n = 0; n < 900; n++)
      db.run('INSERT INTO photos VALUES (?, ?, ?)', [`${n % 300}`, `${n}`, n < 9 ? null : stored]);
    expect(new Set([...namedFiles(db, fileColumnsOf(service.scopes))].flat()).size).to.equal(300);
    db.close();
  });
});

describe('a listing', () => {
  it('has pages that fit into a message', async () => {
    const moves = Array.from({ length: 5000 }, (_, n) =>
      movesOf(`${`${n}`.padStart(64, '0')}-${'0'.repeat(32)}-${LIMITS.fileBytes}`, [
        idOf(1),
        idOf(2),
      ]),
    ).flat();
    const listed = await listFiles(async ({ id }) => {
      const page = pageOf(moves, id);
      expect(page.content.length).to.be.at.most(LIMITS.filePieceBytes);
      return page;
    });
    expect(listed).to.deep.equal(moves);
  });
});

describe('an upload', () => {
  /** Each member's link is its index in `zones`. */
  function among(zones: (string | null)[], ranking: number[]) {
    const asked: number[] = [];
    const send = (link: number, request: Message): void => {
      asked.push(link);
      if (request.kind === 'stored-file')
        holders.onReply(link, { ...replyOf('done'), requestId: request.requestId });
    };
    const holders = new Holders({
      scheduler: new RealScheduler(),
      links: { send, isOpen: () => true, zoneOf: (link) => zones[link] ?? null },
      replicasFor: () => ranking,
      zones: () => zones,
    });
    return () => holders.ask(requestOf('write', idOf(1))).then(() => asked);
  }

  it('stays with its two members when their ranking changes', async () => {
    const ranking = [0, 1, 2];
    const write = among([null, null, null], ranking);
    await write();
    ranking.reverse();
    expect(await write()).to.deep.equal([0, 1, 0, 1]);
  });

  it('is durable only in two zones, if the members may have two', async () => {
    expect(await among(['a', 'a', 'b'], [0, 1, 2])()).to.deep.equal([0, 2]);
    expect(await among([null, null, 'a', 'b'], [0, 1, 2, 3])()).to.deep.equal([0, 2, 3]);
    expect(await among(['a', 'a', 'a'], [0, 1])()).to.deep.equal([0, 1]);
    for (const absent of ['b', null])
      expect(await failureOf(among(['a', 'a', absent], [0, 1])())).to.include('second zone');
  });
});

describe('the cached file of a lost update', () => {
  it('is unsent once any call that reclaims it has resolved', async () => {
    const added: unknown[] = [];
    const held = {
      copiesOf: () => [{ name: 'cached', isSent: true, file: { hash } }],
      storage: { read: () => setImmediate(new Blob([])) },
      add: async (each: unknown) => void added.push(each),
    };
    const failed = [{ args: { hash }, isLost: true }] as never;
    const queued = new QueuedFiles(
      () => ({ pending: [], failed }),
      () => [],
    );
    const uploads = new Uploads({ held, queued, isClosed: () => false } as never);
    await Promise.race([uploads.reclaim(), uploads.reclaim()]);
    expect(added).to.have.length(1);
  });

  it('of release 0.6.0 stays when a later update that names it is withdrawn', async () => {
    let file = { name: 'unsent', isSent: false, file: { hash } };
    const held = {
      copiesOf: () => [file],
      mark: async (_: unknown, change: (held: object) => object) =>
        void (file = { ...file, ...change(file) }),
    };
    const queued = new QueuedFiles(
      () => ({ pending: [], failed: [] }),
      () => [],
    );
    const uploads = new Uploads({ held, queued, scheduler: { wallMs: () => 0 } } as never);
    await uploads.onUpdate({ hash });
    await uploads.onDropped({ id: 'a:1', args: { hash } } as never);
    expect(file).to.include({ uses: 1, isReleased: undefined });
  });
});

describe('the sweeper of files', function () {
  this.timeout(120_000);
  afterEach(cleanUp);

  it('deletes a file after 110 counted days without a row, when no absent store is remembered', async () => {
    expect(LIMITS.unnamedFileMs).to.be.above(LIMITS.storeMemoryMs + 7 * 24 * HOUR_MS);
    const folder = await FileFolder.open(newFolder());
    const shelf = new Shelf({
      folder,
      notes: await FileNotes.open(folder.path),
      bucket: null,
      quotaBytes: 1,
      spareBytes: () => 1,
      onDamage() {},
    });
    const [unnamed, namedOnce, namedLast] = [idOf(1), idOf(2), idOf(3)];
    for (const id of [unnamed, namedOnce, namedLast]) await folder.finish(id);
    for (let hour = 1; hour <= 110 * 24 + 4; hour++) {
      expect(folder.ids.size).to.equal(3);
      await sweep(shelf, {
        isInUse: (id) => id === namedOnce && hour === 500,
        isNamedNow: (id) => id === namedLast,
        isPaused: hour <= 3,
      });
    }
    expect([...(await FileFolder.open(folder.path)).ids]).to.have.members([namedOnce, namedLast]);
  });
});

describe('the client of S3', function () {
  this.timeout(20_000);
  afterEach(cleanUp);

  /** Status 0 cuts the connection. */
  async function answering(...answers: [status: number, body: string][]) {
    const urls: string[] = [];
    const server = createServer((request, response) => {
      const [status, body] = answers[urls.push(request.url ?? '') - 1] ?? [500, ''];
      if (status === 0) response.destroy();
      else response.writeHead(status, { Connection: 'close' }).end(body);
    });
    await once(closedLater(server).listen(0, '127.0.0.1'), 'listening');
    const access = bucketAccessOf('s3://photos', keysFor((server.address() as AddressInfo).port));
    return { urls, bucket: new Bucket(access, 'c', new AbortController().signal) };
  }
  const error = (code: string): string => `<Error><Code>${code}</Code></Error>`;
  const page = (inner: string): string => `<ListBucketResult>${inner}</ListBucketResult>`;

  it('has no default endpoint or key', () => {
    expect(() => bucketAccessOf('s3://photos', {})).to.throw('AWS_ENDPOINT_URL');
    expect(() => bucketAccessOf('s3://photos', { ...keysFor(1), AWS_ACCESS_KEY_ID: '' })).to.throw(
      'AWS_ACCESS_KEY_ID',
    );
  });

  it('retries passing failures', async () => {
    const { bucket } = await answering(
      [503, error('SlowDown')],
      [0, ''],
      [400, error('RequestTimeout')],
      [206, 'ab'],
    );
    expect(await bucket.read(idOf(1), 3, 2)).to.deep.equal(Buffer.from('ab'));
  });

  it('takes only a missing key for a missing file', async () => {
    const { bucket } = await answering(
      [404, error('NoSuchKey')],
      [404, error('NoSuchBucket')],
      [403, error('AccessDenied')],
    );
    expect(await bucket.read(idOf(1), 0, 1)).to.equal(null);
    for (const code of ['NoSuchBucket', 'AccessDenied'])
      expect(await failureOf(bucket.read(idOf(1), 0, 1))).to.include(code);
  });

  it('lists past an empty page, and rejects a cut page', async () => {
    const { bucket, urls } = await answering(
      [
        200,
        page(
          '<IsTruncated>true</IsTruncated><NextContinuationToken>a+&amp;=</NextContinuationToken>',
        ),
      ],
      [200, page(`<IsTruncated>false</IsTruncated><Contents><Key>c/${idOf(1)}</Key></Contents>`)],
      [200, '<ListBucketResult><IsTruncated>false</IsTruncated>'],
    );
    expect(await bucket.list()).to.deep.equal([idOf(1)]);
    expect(urls[1]).to.include('continuation-token=a%2B%26%3D');
    expect(await failureOf(bucket.list())).to.include('incomplete');
  });
});
