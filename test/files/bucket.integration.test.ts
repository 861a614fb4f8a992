/** S3 and STS as mocks on loopback. */

import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import type { AddressInfo, LookupFunction } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import {
  connect,
  createToken,
  describeFile,
  fileUrl,
  startCluster,
  uploadFile,
} from '../../src/index.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { bucketAccessOf } from '../../src/server/files/s3/access.js';
import { Bucket } from '../../src/server/files/s3/bucket.js';
import { read } from '../docs/pages.js';
import { nginxPath, startNginx } from '../integration/support/nginx.js';
import { runCommand } from '../tools/cli/run-command.js';
import { urlOf } from './either-store.js';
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
  keysFor,
  newFolder,
  photo,
  start,
} from './support.js';

type Handler = (
  request: http.IncomingMessage,
  response: http.ServerResponse,
  body: Buffer,
) => unknown;

async function listening(handler: Handler): Promise<number> {
  const server = http.createServer((request, response) => {
    void request.toArray().then((parts) => handler(request, response, Buffer.concat(parts)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  closedLater({ close: () => server.close().closeAllConnections() });
  return (server.address() as AddressInfo).port;
}

const fail = (response: http.ServerResponse, status: number, code: string) =>
  response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);

/** The bucket `photos`. `before` may answer in its place. */
async function objectStore() {
  const store = {
    objects: new Map<string, Buffer>(),
    requests: [] as http.IncomingMessage[],
    before: (() => false) as Handler,
    port: await listening((request, response, body): unknown => {
      store.requests.push(request);
      if (store.before(request, response, body)) return undefined;
      const key = (request.url ?? '').replace(/^\/photos|\?.*/g, '').slice(1);
      const object = store.objects.get(key);
      const keys = [...store.objects.keys()].map((each) => `<Key>${each}</Key>`).join('');
      if (key === '') return response.end(`<ListBucketResult>${keys}</ListBucketResult>`);
      if (request.method === 'PUT') {
        const md5 = createHash('md5').update(body).digest('base64');
        if (request.headers['content-md5'] !== md5) return fail(response, 400, 'InvalidRequest');
        return store.objects.set(key, body) && response.end();
      }
      if (object === undefined) return fail(response, 404, 'NoSuchKey');
      const part = object.subarray(Number(/\d+/.exec(request.headers.range ?? '') ?? 0));
      return response
        .writeHead(request.headers.range ? 206 : 200, { 'content-length': part.length })
        .end(part);
    }),
  };
  return store;
}

const bucketOf = (environment: NodeJS.ProcessEnv): Bucket =>
  new Bucket(bucketAccessOf('s3://photos', environment), 'c', new AbortController().signal);

const keyIn = ({ headers }: http.IncomingMessage): string =>
  `${/Credential=(\w+)/.exec(headers.authorization ?? '')?.[1]} ${String(headers['x-amz-security-token'])}`;

describe('files in a mock of S3', function () {
  this.timeout(120_000);
  afterEach(async () => {
    await cleanUp();
  });

  const deniesListings: Handler = ({ url }, response) =>
    url?.includes('list-type') && fail(response, 403, 'AccessDenied');

  async function withCluster(path = '', before: Handler = () => false) {
    const store = Object.assign(await objectStore(), { before });
    Object.assign(process.env, keysFor(store.port));
    process.env['AWS_ENDPOINT_URL_S3'] += path;
    return { store, ...(await start({ replicas: 1, fileStore: 's3://photos/app' })) };
  }

  it('take one GET, and another after a cut', async () => {
    const { store, url, ann } = await withCluster();
    const blob = await add(ann, photo(3e6));
    const gets = () => store.requests.splice(0).filter(({ method }) => method === 'GET').length;
    gets();
    await expectStored(ann, blob);
    await expectSame(await fetch(urlOf(url, (await describeFile(blob)).hash)), blob);
    expect(gets()).to.equal(2);
    const [bytes = Buffer.alloc(0)] = store.objects.values();
    store.before = ({ headers }, response) =>
      headers.range === undefined &&
      (response
        .writeHead(200, { 'content-length': bytes.length })
        .write(bytes.subarray(0, 1e6), () => response.destroy()),
      true);
    await expectStored(ann, blob);
    expect(gets()).to.equal(2);
  });

  it('get an error status if their first bytes cannot be read', async () => {
    const { store, url, ann } = await withCluster();
    const [large, small] = [
      await describeFile(await add(ann)),
      await describeFile(await add(ann, photo(99))),
    ];
    const answerFor = async ({ hash }: { hash: string }): Promise<string> => {
      const response = await fetch(urlOf(url, hash));
      return `${response.status} ${await response.text()}`;
    };
    store.before = ({ method }, response) =>
      method === 'GET' && fail(response, 403, 'InvalidObjectState');
    expect(await answerFor(large)).to.match(/^4\d\d .*REFUSED.*archive class/);
    store.before = ({ method }, response) =>
      method === 'GET' && fail(response, 403, 'AccessDenied');
    expect(await answerFor(large)).to.match(/^503 .*AccessDenied/);
    store.before = (_request, response) => response.end(randomBytes(99));
    expect(await answerFor(small)).to.match(/^503 .*damaged/);
  });

  it('reach every image of a gallery through nginx, which keeps its front end and logs no secret', async function () {
    if (nginxPath === undefined) return this.skip();
    const keyFile = join(newFolder(), 'tokens.key');
    writeFileSync(keyFile, drawSecret(), { mode: 0o600 });
    const store = await objectStore();
    Object.assign(process.env, keysFor(store.port));
    const options = {
      service,
      replicas: 1,
      dataDir: newFolder(),
      fileStore: 's3://photos/app',
      tokenKey: keyFile,
    };
    const { frontends } = closedLater(await startCluster(options));
    const token = await createToken({ keyFile, user: 'ann' });
    const ann = closedLater(await connect(frontends, { token }));
    const pathOf = async (blob: Blob) =>
      (await fileUrl(ann, await describeFile(blob), ...ANN)).replace(/^http:..[^/]+/, '');
    const [good, cold] = [await add(ann, photo(6e5)), await add(ann)];
    const [goodPath, coldPath] = [await pathOf(good), await pathOf(cold)];
    const { hash } = await describeFile(cold);
    store.before = ({ method, url }, response) =>
      method === 'GET' && url?.includes(hash) && fail(response, 403, 'InvalidObjectState');
    const nginx = await startNginx({
      frontends: [`127.0.0.1:${await reservePort()}`, ...frontends],
    });
    closedLater({ close: () => nginx.stop() });
    const load = (browser: http2.ClientHttp2Session, path: string) =>
      new Promise<http2.IncomingHttpHeaders & { bytes: number }>((resolve) => {
        const answer = { bytes: 0 };
        browser
          .request({ ':path': path })
          .on('response', (headers) => Object.assign(answer, headers))
          .on('data', ({ length }: Buffer) => (answer.bytes += length))
          .on('error', () => {})
          .on('close', () => resolve(answer as http2.IncomingHttpHeaders & { bytes: number }));
      });
    const browsers = [1, 2, 3].map(() => closedLater(http2.connect(nginx.url, { ca: nginx.ca })));
    await Promise.all(browsers.map((browser) => once(browser, 'remoteSettings')));
    await Promise.all(
      browsers.map((browser) => load(browser, `/v1/watch/none?access_token=${token}`)),
    );
    const answers = await Promise.all(
      browsers.flatMap((browser) =>
        Array.from({ length: 70 }, (_, at) => load(browser, at % 10 === 0 ? coldPath : goodPath)),
      ),
    );
    const whole = answers.filter(({ bytes, vary }) => bytes === good.size && vary === 'Origin');
    expect(whole).to.have.length(3 * 63);
    expect(answers.filter((answer) => String(answer[':status']).startsWith('4'))).to.have.length(
      3 * 7,
    );
    expect(nginx.logs())
      .to.include('/v1/files/')
      .and.not.to.match(/ticket=|access_token=/);
  });

  it('come whole if the answer to a range does not show its beginning', async () => {
    const store = await objectStore();
    const [bytes, id] = [randomBytes(9), `${'a'.repeat(64)}-${'b'.repeat(32)}-9`];
    store.objects.set(`c/${id}`, bytes);
    store.before = ({ headers }, response) =>
      headers.range !== undefined && response.writeHead(200).end(bytes.subarray(4));
    expect(await bucketOf(keysFor(store.port)).read(id, 4, 3)).to.deep.equal(bytes.subarray(4, 7));
  });

  it('are stored and moved with a key that may not list, which the status reports', async () => {
    const { store, url, ann } = await withCluster('', deniesListings);
    const blob = await add(ann);
    const image = await describeFile(blob);
    await ann.update('move', { team: 'ann', id: image.hash, image, to: 'bob' });
    await until('the copy', async () => store.objects.size === 2);
    await expectSame(await fetch(urlOf(url, image.hash, 'bob', 'bob')), blob);
    expect((await ann.status()).members[0]?.files?.error).to.include('AccessDenied');
  });

  it('are not durable with such a key if the endpoint names the bucket', async () => {
    const store = await objectStore();
    store.before = deniesListings;
    const keys = keysFor(store.port);
    const bucket = bucketOf({ ...keys, AWS_ENDPOINT_URL_S3: `${keys.AWS_ENDPOINT_URL_S3}/photos` });
    expect(await failureOf(bucket.expectRightEndpoint(''))).to.include('names the bucket');
  });

  it('are not durable in a store that takes a listing for a file, which a metric shows', async () => {
    const { store, ann } = await withCluster('/photos');
    const blob = photo(99);
    await attach(ann, blob);
    const signal = AbortSignal.timeout(500);
    await failureOf(uploadFile(ann, blob, ...ANN, { signal }));
    expect(store.objects.size).to.equal(0);
    const [member] = (await ann.status()).members;
    const metrics = await (await fetch(`http://${member?.address}/metrics`)).text();
    expect(metrics).to.match(/^hearsay_files_store_failures_total\S* [1-9]/m);
    for (const name of read('deploy/alerts.yml').match(/hearsay_files\w+/g) ?? ['none'])
      expect(metrics).to.include(name);
  });

  it('never prevent a backup, which names what it lacks', async () => {
    const { store, url, ann } = await withCluster();
    const [good, cold, damaged] = [await add(ann, photo(9e5)), await add(ann), await add(ann)];
    const [unsent, folder] = [await attach(ann, photo(9)), newFolder()];
    const [coldHash, damagedHash] = [
      (await describeFile(cold)).hash,
      (await describeFile(damaged)).hash,
    ];
    const backUp = (...flags: string[]) =>
      runCommand('backup', join(folder, 'backup'), '--json', '--frontend', url, ...flags);
    expect(await backUp()).to.include({ status: 0 });
    expect(await backUp('--require-files')).to.include({ status: 1 });
    expect(await backUp('--require-files', '--no-files')).to.include({ status: 2 });
    expect((await backUp('--no-files')).stdout).to.include(
      'has files, which --no-files leaves out',
    );
    const rowsOnly = await backUp('--no-files', '--overwrite');
    expect((JSON.parse(rowsOnly.stdout) as { files: object }).files).to.include({
      count: 0,
      isLeftOut: true,
      isComplete: false,
    });
    expect(await runCommand('verify', join(folder, 'backup'))).to.include({ status: 0 });
    expect(await runCommand('verify', join(folder, 'backup'), '--require-files')).to.include({
      status: 1,
    });

    for (const key of store.objects.keys())
      if (key.includes(damagedHash)) store.objects.set(key, randomBytes(damaged.size));
    store.before = ({ method, url: path }, response) =>
      method === 'GET' && path?.includes(coldHash) && fail(response, 403, 'InvalidObjectState');
    const earlier = readFileSync(join(folder, 'backup'));
    const { status, stdout } = await backUp();
    expect(readFileSync(join(folder, 'backup')).equals(earlier)).to.equal(true);
    const { files, hash } = JSON.parse(stdout) as {
      hash: string;
      files: { lacking: Record<string, string>[] };
    };
    expect(status).to.equal(3);
    expect(files).to.include({ count: 1, missing: 3, isComplete: false });
    expect(files.lacking.map((each) => `${each['hash']} ${each['state']}`)).to.have.members([
      `${coldHash} unreadable`,
      `${damagedHash} unreadable`,
      `${unsent.hash} missing`,
    ]);
    const bytes = readFileSync(join(folder, 'backup.incomplete'));
    const firstLine = bytes.subarray(0, bytes.indexOf('\n') + 1);
    expect(createHash('sha256').update(bytes.subarray(firstLine.length)).digest('hex')).to.equal(
      hash,
    );
    expect(String(firstLine)).to.include(hash);

    // A pipe may have no hash in its first line.
    const piped = join(folder, 'piped');
    writeFileSync(piped, bytes.fill('0', firstLine.length - 65, firstLine.length - 1));
    const verified = await runCommand('verify', piped);
    expect(verified.status).to.equal(1);
    expect(verified.stdout).to.include(`lacks    ${coldHash}`).and.include(hash);
    const dataDir = newFolder();
    expect((await runCommand('restore', piped, '--data', dataDir)).stderr).to.include(
      'lacks 2 of the files, which could not',
    );
    await expectStored((await start({ replicas: 1, dataDir })).ann, good);
    writeFileSync(piped, bytes.subarray(0, -5000));
    expect((await runCommand('verify', piped)).stderr).to.include('is cut off');
    writeFileSync(piped, bytes.fill(7, bytes.length - 5000, bytes.length - 4990));
    expect((await runCommand('verify', piped)).stderr).to.include('is damaged');
  });

  it('are reached with the bucket in the host name', async () => {
    const store = await objectStore();
    const environment = { ...keysFor(store.port), HEARSAY_S3_ADDRESSING: 'virtual' };
    expect(() => bucketOf(environment)).to.throw('needs a host name');
    const lookup: LookupFunction = (_, { all }, done) =>
      done(null, all ? [{ address: '127.0.0.1', family: 4 }] : '127.0.0.1', 4);
    const { globalAgent } = http;
    closedLater({ close: () => (http.globalAgent = globalAgent) });
    http.globalAgent = new http.Agent({ lookup });
    await bucketOf({
      ...environment,
      AWS_ENDPOINT_URL_S3: `http://localhost:${store.port}`,
    }).list();
    expect(store.requests[0]?.headers.host).to.equal(`photos.localhost:${store.port}`);
    expect(store.requests[0]?.url).to.match(/^\/\?list-type=2/);
  });

  it('use the keys that a credentials file has now', async () => {
    const [store, path] = [await objectStore(), join(newFolder(), 'credentials')];
    const environment = {
      AWS_ACCESS_KEY_ID: '',
      AWS_SHARED_CREDENTIALS_FILE: path,
      AWS_PROFILE: 'app',
    };
    const bucket = bucketOf({ ...keysFor(store.port), ...environment });
    for (const n of [1, 2]) {
      const own = `aws_access_key_id = key${n}\r\naws_secret_access_key=s\r\naws_session_token = t${n}=`;
      writeFileSync(path, `[app]\r\n${own}\r\n[default]\r\naws_access_key_id = other`);
      await bucket.list();
    }
    expect(store.requests.map(keyIn)).to.deep.equal(['key1 t1=', 'key2 t2=']);
    writeFileSync(path, '[other]');
    expect(await failureOf(bucket.list())).to.include('under [app]');
  });

  it('exchange a web identity token for keys, before they expire and after a refusal', async () => {
    const [store, path] = [await objectStore(), join(newFolder(), 'token')];
    const asked: Record<string, string>[] = [];
    let lifeMs = 2000;
    const sts = await listening((_, response, body) => {
      const n = asked.push(Object.fromEntries(new URLSearchParams(String(body))));
      const keys = `<AccessKeyId>key${n}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t${n}</SessionToken>`;
      response.end(
        `${keys}<Expiration>${new Date(Date.now() + lifeMs).toISOString()}</Expiration>`,
      );
    });
    const environment = {
      ...keysFor(store.port),
      AWS_ACCESS_KEY_ID: '',
      AWS_WEB_IDENTITY_TOKEN_FILE: path,
      AWS_ROLE_ARN: 'role',
    };
    expect(() => bucketOf(environment)).to.throw('AWS_ENDPOINT_URL_STS');
    const bucket = bucketOf({ ...environment, AWS_ENDPOINT_URL_STS: `http://127.0.0.1:${sts}` });
    const untilUsed = (key: string) =>
      until(
        key,
        async () =>
          (await failureOf(bucket.list())) === 'no failure' &&
          store.requests.some((each) => keyIn(each) === key),
        100,
      );
    writeFileSync(path, 'first\n');
    await untilUsed('key1 t1');
    lifeMs = 3_600_000;
    writeFileSync(path, 'second\n');
    await untilUsed('key2 t2');
    store.before = (request, response) =>
      keyIn(request) === 'key2 t2' && fail(response, 400, 'ExpiredToken');
    await untilUsed('key3 t3');
    expect(asked.map((each) => each['WebIdentityToken'])).to.deep.equal([
      'first',
      'second',
      'second',
    ]);
    expect(asked[0]).to.include({ Action: 'AssumeRoleWithWebIdentity', RoleArn: 'role' });
  });
});
