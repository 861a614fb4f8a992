/** What a client without a token gets from a front end that checks tokens (rule A51). */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../../src/base/limits.js';
import { NOT_PUBLIC } from '../../../src/base/text/token-needed.js';
import { connectForCommand } from '../../../src/client/connect.js';
import {
  type Client,
  type Cluster,
  connect,
  createToken,
  defineService,
  type HearsayError,
  refuse,
  startCluster,
} from '../../../src/index.js';
import { openStore } from '../../../src/offline-node.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import { until } from '../../tools/cli/hearsay-process.js';

const none = z.object({});

const cafe = defineService({
  name: 'cafe',
  version: 1,
  tables: { dishes: { key: { name: z.string() } } },
  claims: z.object({ shop: z.string() }),
  authorize: (_db, { user }) => (user === 'ann' ? undefined : refuse('only Ann works here')),
  queries: {
    menu: {
      public: true,
      args: z.object({ from: z.string().default('') }),
      run: (db, { from }) =>
        db.all('SELECT name FROM dishes WHERE name >= ?', [from]).map(({ name }) => String(name)),
    },
    nosy: { public: true, args: none, run: (_db, _args, { user }) => user },
    takings: { anonymous: true, args: none, run: () => 'secret' },
  },
  updates: {
    add: {
      anonymous: true,
      ordering: 'causal',
      args: z.object({ name: z.string() }),
      apply: (db, dish) => db.put('dishes', dish),
    },
  },
});

const errorOf = (work: Promise<unknown>): Promise<HearsayError> =>
  work.then(
    () => expect.fail('the request has succeeded'),
    (error: HearsayError) => error,
  );

describe('a guest', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-guests-'));
  const keyFile = join(folder, 'token.key');
  const opened: { close(): Promise<void> }[] = [];
  let cluster: Cluster;
  let ann: Client;
  let guest: Client;

  const tokenOf = (user: string): Promise<string> =>
    createToken({ keyFile, user, claims: { shop: 'north' }, ttlSeconds: 600 });

  function keep<Open extends (typeof opened)[number]>(open: Open): Open {
    opened.push(open);
    return open;
  }

  const http = (path: string, init: RequestInit = { method: 'POST' }): Promise<Response> =>
    fetch(`${cluster.frontends[0]?.replace('ws:', 'http:')}/v1/${path}`, init);

  before(async () => {
    writeFileSync(keyFile, drawSecret());
    cluster = await startCluster({ service: cafe, replicas: 2, tokenKey: keyFile });
    ann = keep(await connect(cluster.frontends, { token: await tokenOf('ann') }));
    guest = keep(await connect(cluster.frontends));
    await ann.update('add', { name: 'soup' });
  });

  after(async () => {
    await Promise.all(opened.map((each) => each.close()));
    await cluster.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('gets the same answer as any user, past the claims and the rule', async () => {
    const bob = keep(await connect(cluster.frontends, { token: await tokenOf('bob') }));
    for (const client of [guest, ann, bob])
      expect((await client.query('menu')).value).to.deep.equal(['soup']);
    expect(await (await http('query/menu')).json()).to.deep.include({ value: ['soup'] });
    expect((await errorOf(guest.query('menu', { from: 1 }))).code).to.equal('INVALID');
  });

  it('watches a public query, over a socket and over HTTP', async () => {
    const answers = guest.watchQuery('menu', { from: 't' })[Symbol.asyncIterator]();
    const stream = await http(`watch/menu?args=${encodeURIComponent('{"from":"t"}')}`, {});
    expect((await answers.next()).value).to.deep.include({ value: [] });
    await ann.update('add', { name: 'tea' });
    expect((await answers.next()).value).to.deep.include({ value: ['tea'] });
    await answers.return?.();
    let events = '';
    for await (const text of stream.body?.pipeThrough(new TextDecoderStream()) ?? [])
      if ((events += text).includes('["tea"]')) break;
    expect(events).to.include('"value":[]').and.include('"value":["tea"]');
  });

  it('is never mistaken for a user', async () => {
    for (const client of [guest, ann])
      expect((await errorOf(client.query('nosy'))).message).to.include('nosy');
    expect((await http('query/menu?user=ann')).status).to.equal(403);
    const named = await errorOf(connect(cluster.frontends, { user: 'ann' }));
    expect(named.code).to.equal('UNAUTHORIZED');
  });

  it('gets the same refusal for everything but a public query', async () => {
    const requests = [
      ...['takings', 'nothing', 'add', '!now', '!rows', '!sql'].map((name) => guest.query(name)),
      guest.query('takings', { '!guest': true }),
      guest.update('add', { name: 'gruel' }),
      guest.update('menu'),
      guest.status(),
      guest.retire('rm-1'),
    ];
    for (const error of await Promise.all(requests.map(errorOf)))
      expect(error).to.include({ code: 'UNAUTHORIZED', message: NOT_PUBLIC });
    for (const path of ['query/takings', 'query/nothing'])
      expect(await (await http(path)).text()).to.include('`anonymous` is not enough');
    const posts = ['update/add', 'update/menu', 'lookup/menu', 'sql'].map((path) => http(path));
    const gets = ['watch/takings', 'key', 'changes'].map((path) => http(path, {}));
    for (const { status, headers } of await Promise.all([...posts, ...gets]))
      expect([status, headers.get('www-authenticate')]).to.deep.equal([403, 'Bearer']);
  });

  it('learns of no other operation', async () => {
    expect(guest.operations.map(({ name }) => name)).to.deep.equal(['menu', 'nosy']);
    const { paths } = (await (await http('openapi.json', {})).json()) as { paths: object };
    expect(Object.keys(paths)).to.deep.equal(
      ['menu', 'nosy'].flatMap((name) => [`/v1/query/${name}`, `/v1/watch/${name}`]),
    );
  });

  it('learns why its update needs a token', async () => {
    expect(await (await http('update/add')).text()).to.include('`anonymous` is not enough');
  });

  it('is nobody who has sent an invalid token', async () => {
    for (const Authorization of ['Bearer x', 'Bearer'])
      expect(
        (await http('query/menu', { method: 'POST', headers: { Authorization } })).status,
      ).to.equal(403);
    expect((await http('watch/menu?access_token=', {})).status).to.equal(403);
    for (const token of ['x', () => null])
      expect((await errorOf(connect(cluster.frontends, { token }))).code).to.equal('UNAUTHORIZED');
  });

  it('is no command and no store, whose updates keep waiting', async () => {
    expect((await errorOf(connectForCommand(cluster.frontends))).code).to.equal('UNAUTHORIZED');
    const store = keep(await openStore(cluster.frontends, { storage: join(folder, 'store') }));
    await store.update('add', { name: 'cake' });
    await until('the refusal', () => store.status.get().connection === 'unauthorized' || null);
    const { pending, failed } = store.status.get();
    expect([pending.length, failed.length]).to.deep.equal([1, 0]);
  });

  it('cannot make arguments too large for a replica by the mark', async () => {
    const from = 'x'.repeat(LIMITS.argumentBytes - 12);
    expect((await ann.query('menu', { from })).value).to.deep.equal([]);
    expect((await errorOf(guest.query('menu', { from }))).code).to.equal('TOO_LARGE');
  });

  it('exhausts only the watches of its own address, and frees them when it leaves', async () => {
    const from = 'x'.repeat(120_000);
    const flooder = await connect(cluster.frontends);
    const watch = (client: Client, at: number): Promise<unknown> => {
      const answers = client.watchQuery('menu', { from: from + at });
      return answers[Symbol.asyncIterator]().next();
    };
    // Each of these watches counts as 59.
    for (let at = 0; at < 17; at++) await watch(flooder, at);
    const statusAt = async (address: string): Promise<number> => {
      const response = await http('watch/menu', { headers: { 'X-Forwarded-For': address } });
      await response.body?.cancel();
      return response.status;
    };
    await watch(ann, 0);
    expect(await statusAt('192.0.2.1')).to.equal(200);
    expect(await statusAt('127.0.0.1')).to.equal(503);
    await flooder.close();
    expect(await statusAt('127.0.0.1')).to.equal(200);
  });
});
