/** The change feed of a real cluster, through the library, HTTP and the command (rule A30). */

import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import {
  type Change,
  type ChangesOptions,
  type Client,
  type Cluster,
  type ClusterOptions,
  connect,
  createToken,
  HearsayError,
  startCluster,
} from '../../../src/index.js';
import { shelf } from './service.js';

const MAIN = fileURLToPath(new URL('../../../src/program/main.js', import.meta.url));
const HOUR_MS = 3_600_000;

async function read(client: Client, options?: ChangesOptions): Promise<Change[]> {
  const changes: Change[] = [];
  for await (const change of client.changes(options)) changes.push(change);
  return changes;
}

const idsOf = (changes: readonly Change[]): string[] => changes.map(({ id }) => id).sort();

const withoutIdentity = (change: Change): object =>
  Object.fromEntries(
    Object.entries(change).filter(([key]) => !['id', 'timeMs', 'cursor', 'user'].includes(key)),
  );

const linesIn = (text: string): Change[] =>
  text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Change]));

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no error',
    (error: unknown) => (error instanceof HearsayError ? error.code : String(error)),
  );

describe('the change feed', () => {
  let folder: string;
  let cluster: Cluster;
  let client: Client;

  const start = async (options: Partial<ClusterOptions>, token = ''): Promise<void> => {
    cluster = await startCluster({ service: shelf, ...options });
    client = await connect(cluster.frontends, { token });
  };
  const stop = async (): Promise<void> => {
    await client.close();
    await cluster.close();
  };
  const putMany = (count: number): Promise<unknown> =>
    Promise.all(
      Array.from({ length: count }, (_, n) => client.update('put', { item: `i${n}`, count: n })),
    );
  const get = (query: string, token = ''): Promise<Response> =>
    fetch(`${cluster.frontends[0]?.replace('ws:', 'http:')}/v1/changes${query}`, {
      headers: token === '' ? {} : { Authorization: `Bearer ${token}` },
    });
  const hearsay = async (...words: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [MAIN, ...words])).stdout;
  const atCluster = (...words: string[]): Promise<string> =>
    hearsay(...words, '--frontend', cluster.frontends.join(','));

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'hearsay-changes-'));
  });

  afterEach(async () => {
    await stop();
    await rm(folder, { recursive: true });
  });

  it('reports keys, results, failures and resolutions, alike in library, HTTP and command', async () => {
    await start({ keepHistoryMs: HOUR_MS });
    await client.update('put', { item: 'tea', count: 2 });
    await client.update('clear', { item: 'tea' });
    expect(await codeOf(client.update('clear', { item: 'fixed' }))).to.equal('REFUSED');
    expect(await codeOf(client.update('put', { item: 'jam', count: -1 }))).to.equal('REFUSED');
    const id = (await read(client)).at(-1)?.id;
    await client.update('!discard', { id });

    const changes = await read(client);
    const keys = [{ table: 'items', key: { item: 'tea' } }];
    expect(changes.map(withoutIdentity)).to.deep.equal([
      { operation: 'put', args: { item: 'tea', count: 2 }, keys },
      { operation: 'clear', args: { item: 'tea' }, result: { cleared: 'tea' }, keys },
      { operation: 'clear', args: { item: 'fixed' }, error: 'this item stays', keys: [] },
      {
        operation: 'put',
        args: { item: 'jam', count: -1 },
        error: 'a count is negative',
        keys: [],
      },
      { operation: '!discard', args: { id }, result: null, keys: [] },
    ]);
    const after = changes[1]?.cursor ?? '';
    // Each replica lists its own record of an update first, so cursors depend on the replica that answers.
    const withoutCursors = (lines: readonly unknown[]): object[] =>
      lines.map((line) => ({ ...(line as Change), cursor: '' }));
    const texts = [
      await (await get(`?after=${after}`)).text(),
      await atCluster('changes', '--after', after),
    ];
    for (const text of texts)
      expect(withoutCursors(linesIn(text))).to.deep.equal(withoutCursors(changes.slice(2)));
    expect((await get(`?after=${after.slice(0, -3)}`)).status).to.equal(400);
  });

  it('continues after a backup, and follows', async () => {
    await start({ keepHistoryMs: HOUR_MS });
    await putMany(20);
    const file = join(folder, 'backup');
    const { cursor } = JSON.parse(await atCluster('backup', file, '--json')) as Change;
    expect(await hearsay('export', join(folder, 'state.db'), '--backup', file)).to.contain(cursor);
    const stream = (await get(`?after=${cursor}&follow=true`)).body?.getReader();
    const following = client.changes({ after: cursor, follow: true });
    const next = following.next();
    await client.update('put', { item: 'late', count: 1 });
    expect((await next).value).to.deep.include({ args: { item: 'late', count: 1 } });
    expect(Buffer.from((await stream?.read())?.value ?? []).toString()).to.contain('"late"');
    await stream?.cancel();
  });

  it('sends a record that exceeds a message, and names only the table of too many keys', async () => {
    await start({ keepHistoryMs: HOUR_MS, replicas: 1 });
    await client.update('fill', { items: 1200 });
    await client.update('fill', { items: 4500 });
    const [listed, unlisted] = await read(client);
    expect(listed?.keys).to.have.length(1200);
    expect(unlisted?.keys).to.deep.equal([{ table: 'items', key: null }]);
  });

  it('keeps a cursor within a group valid through a crash and the replacement of all replicas', async () => {
    await start({ keepHistoryMs: HOUR_MS, historyBytes: 200_000, dataDir: folder, replicas: 2 });
    await putMany(300);
    const all = await read(client);
    expect(new Set(idsOf(all)).size).to.equal(300);
    const at = all.findIndex(({ cursor }) => !cursor.startsWith('0.'));
    const expectRest = async (): Promise<void> =>
      void expect(idsOf(await read(client, { after: all[at]?.cursor }))).to.deep.equal(
        idsOf(all.slice(at + 1)),
      );
    for (const name of ['rm-1', 'rm-2']) await cluster.kill(name);
    await Promise.all(['rm-1', 'rm-2'].map((name) => cluster.start(name)));
    await expectRest();
    for (const name of ['rm-1', 'rm-2']) {
      await cluster.addReplica();
      await cluster.retire(name);
    }
    await expectRest();
    expect(idsOf(await read(client))).to.deep.equal(idsOf(all));
  });

  it('refuses a cursor before the size limit or a damaged segment, and a foreign cursor', async () => {
    const options = { keepHistoryMs: HOUR_MS, historyBytes: 20_000, dataDir: folder, replicas: 1 };
    await start(options);
    await putMany(1);
    const [first] = await read(client);
    for (let round = 0; round < 20; round++) await putMany(20);
    expect(await codeOf(read(client, { after: first?.cursor }))).to.equal('EXPIRED');
    expect((await get(`?after=${first?.cursor}`)).status).to.equal(410);
    const kept = await read(client);
    await stop();

    const history = join(folder, 'rm-1', 'history');
    const damaged = join(history, (await readdir(history)).sort().at(-3) ?? '');
    await writeFile(damaged, (await readFile(damaged)).subarray(0, -1));
    await start(options);
    expect(await codeOf(read(client, { after: kept[0]?.cursor }))).to.equal('EXPIRED');
    expect(await read(client, { after: kept.at(-1)?.cursor })).to.deep.equal([]);
    await stop();

    await start({ dataDir: folder, replicas: 1, keepHistoryMs: 0 });
    expect(await codeOf(read(client))).to.equal('REFUSED');
    expect(await readdir(history)).to.deep.equal([]);
    await stop();

    await start({ keepHistoryMs: HOUR_MS, replicas: 1 });
    expect(await codeOf(read(client, { after: first?.cursor }))).to.equal('INVALID');
  });

  it('is for administrators', async () => {
    const keyFile = join(folder, 'key');
    await hearsay('key', 'make', keyFile);
    const token = await createToken({ keyFile, user: 'ann' });
    await start({ keepHistoryMs: HOUR_MS, replicas: 1, tokenKey: keyFile }, token);
    expect(await codeOf(read(client))).to.equal('UNAUTHORIZED');
    expect((await get('', token)).status).to.equal(403);
    const admin = await createToken({ keyFile, user: 'root', role: 'admin' });
    expect((await get('', admin)).status).to.equal(200);
  });
});
