/** The role check of the manual, with real tokens, with `--user-claims`, and in `hearsay/testing`. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import { prices } from '../../../examples/prices.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import {
  type Claims,
  type Cluster,
  connect,
  createToken,
  type HearsayError,
} from '../../../src/index.js';
import { startInProcess } from '../../../src/tools/cluster/in-process.js';
import { readUserClaims } from '../../../src/platform/access/user-claims.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, inputOfService } from '../../../src/engine/service/define.js';
import { kv } from '../../../src/services/kv/kv.js';
import { checkConvergence, simulate, type Workload } from '../../../src/testing.js';

const MANAGER = { shop: 'north', roles: ['manager'] };
const CLERK = { shop: 'north' };
const TEA = { shop: 'north', item: 'tea', cents: 250 };

const messageOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'done',
    ({ message }: HearsayError) => message,
  );

describe('claims', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-claims-'));
  const keyFile = join(folder, 'token.key');
  const userClaimsFile = join(folder, 'users.json');
  const tokenWith = (claims: Claims, ttlSeconds = 600) =>
    createToken({ keyFile, user: 'ann', claims, ttlSeconds });
  let cluster: Cluster | undefined;

  async function start(flags: Parameters<typeof startInProcess>[1]): Promise<string> {
    cluster = await startInProcess({ service: prices, replicas: 1 }, flags);
    return cluster.frontends[0] ?? '';
  }

  async function post(url: string, body: object, token?: string): Promise<[number, unknown]> {
    const response = await fetch(url.replace('ws:', 'http:'), {
      method: 'POST',
      headers: token === undefined ? {} : { Authorization: `Bearer ${token}` },
      body: JSON.stringify(body),
    });
    return [response.status, await response.json()];
  }

  before(() => writeFileSync(keyFile, `${drawSecret()}\n`, { mode: 0o600 }));
  afterEach(() => cluster?.close());
  after(() => rmSync(folder, { recursive: true }));

  it('decide over HTTP, and a watch follows a renewed token', async () => {
    const url = await start({ tokenKey: keyFile });
    const update = `${url}/v1/update/setPrice`;
    expect(await post(update, TEA, await tokenWith(CLERK))).to.deep.equal([
      403,
      {
        error: {
          code: 'UNAUTHORIZED',
          message: 'only a manager may change prices',
          definite: true,
        },
      },
    ]);
    expect((await post(update, { ...TEA, shop: 'south' }, await tokenWith(MANAGER)))[0]).to.equal(
      403,
    );
    expect((await post(update, TEA, await tokenWith(MANAGER)))[0]).to.equal(200);

    let shop = 'south';
    const client = await connect(url, { token: () => tokenWith({ shop }, 2) });
    try {
      let disconnections = 0;
      for (const event of ['moved', 'disconnected'] as const)
        client.on(event, () => disconnections++);
      const watch = client.watchQuery('list');
      expect((await watch.next()).value).to.deep.include({ value: [] });
      shop = 'north';
      expect((await watch.next()).value).to.deep.include({ value: [{ item: 'tea', cents: 250 }] });
      expect(disconnections).to.equal(0);
    } finally {
      await client.close();
    }
  });

  it('come from a file at a front end without tokens, and only there', async () => {
    writeFileSync(userClaimsFile, `\uFEFF${JSON.stringify({ ann: MANAGER, bob: CLERK })}`);
    const url = await start({ userClaimsFile });
    const statusOf = async (user: string) =>
      (await post(`${url}/v1/update/setPrice?user=${user}`, TEA))[0];
    expect(await Promise.all(['ann', 'bob', 'eve'].map(statusOf))).to.deep.equal([200, 403, 403]);
    expect(await messageOf(start({ userClaimsFile, tokenKey: keyFile }))).to.include(
      '--user-claims is for a front end without tokens',
    );
  });

  it('are rejected in another form than a small JSON object', async () => {
    for (const claims of [['manager'], 'manager', null, { n: 1n }, { text: 'é'.repeat(5000) }])
      expect(await messageOf(tokenWith(claims as never))).to.include(
        'claims must be a JSON object',
      );
    for (const text of ['', '[]', '{"ann":["manager"]}']) {
      writeFileSync(userClaimsFile, text);
      expect(() => readUserClaims(userClaimsFile)).to.throw(/^--user-claims .* a JSON object/);
    }
    expect(() => defineService({ ...inputOfService(kv), claims: ['roles'] as never })).to.throw(
      'claims of kv must be a zod object',
    );
  });

  it('stop the start if their rule is misspelt, or is part of an operation', () => {
    const { authorize, ...input } = { ...inputOfService(kv), authorize: () => undefined };
    const queries = { get: { ...input.queries['get'], authorize } } as never;
    const wrong = { ...input, queries, authorise: authorize };
    expect(() => defineService(wrong)).to.throw(
      /`authorise` would never.*`get.authorize` would never/,
    );
    expect(prices.warnings).to.deep.equal([]);
  });

  it('are part of a workload, so a simulation finds a missing role check', async () => {
    const makeUpdate: Workload<typeof prices>['makeUpdate'] = (random) => {
      const [cents, claims] = random.pick([
        [250, MANAGER],
        [1, CLERK],
      ] as const);
      return { operation: 'setPrice', args: { ...TEA, cents }, user: 'ann', claims };
    };
    const workload: Workload<typeof prices> = {
      makeUpdate,
      promises: {
        'no clerk sets a price': (ask) =>
          ask('list', {}, 'ann', CLERK).every((row) => row.cents !== 1),
      },
    };
    const tried = await checkConvergence(prices, { ...workload, histories: 2 });
    expect(tried.updates + tried.denied).to.equal(48);
    const played = await simulate(prices, workload, { seed: 1 });
    for (const count of [tried.updates, tried.denied, played.queries, played.denied])
      expect(count).to.be.above(0);
    const careless = { ...prices, check: () => undefined };
    expect(await messageOf(simulate<typeof prices>(careless, workload, { seed: 1 }))).to.include(
      'no clerk sets a price',
    );
    expect(await messageOf(checkConvergence<typeof prices>(careless, workload))).to.include(
      'no clerk sets a price',
    );
  });

  it('make a test for convergence fail if their schema denies every update', async () => {
    const makeUpdate = () => ({ operation: 'setPrice', args: TEA, user: 'ann' });
    expect(await messageOf(checkConvergence(prices, { makeUpdate, histories: 1 }))).to.include(
      'this proves nothing: prices denied every update',
    );
  });

  it('are judged once for all orders, on the dependencies of an update', async () => {
    const service = defineService({
      ...{ name: 'club', version: 1 },
      tables: { members: { key: { name: z.string() }, columns: { by: z.string() } } },
      authorize: (db, { kind, user }) =>
        kind === 'query' || user === 'ann' || db.get('SELECT 1 FROM members WHERE name = ?', [user])
          ? undefined
          : refuse('only a member may invite'),
      queries: {
        names: {
          about: 'The members',
          args: z.object({}),
          run: (db) =>
            db
              .all<{ name: string }>('SELECT name FROM members')
              .map(({ name }) => name)
              .sort(),
        },
      },
      updates: {
        invite: {
          about: 'Add a member',
          ordering: 'causal',
          args: z.object({ name: z.string() }),
          apply: (db, { name }, { user }) => db.put('members', { name, by: user }),
        },
      },
    });
    const { denied, reorderings } = await checkConvergence(service, {
      histories: 10,
      makeUpdate(random) {
        const [user, name] = random.pick([
          ['ann', 'bob'],
          ['bob', 'eve'],
        ] as const);
        return { operation: 'invite', args: { name }, user };
      },
      promises: { 'eve joins after bob': (ask) => ask('names', {}, 'ann')[0] !== 'eve' },
    });
    expect(Math.min(denied, reorderings)).to.be.above(0);
  });

  it('are rejected as userClaims if they are malformed, or if the cluster has tokens', async () => {
    const failureOf = (options: object) =>
      messageOf(startInProcess({ service: prices, ...options }));
    expect(await failureOf({ userClaims: 'users.json' })).to.match(/^userClaims: expected a JSON/);
    expect(await failureOf({ userClaims: { ann: ['manager'] } })).to.include('claims of "ann"');
    expect(await failureOf({ userClaims: {}, tokenKey: keyFile })).to.include('without tokenKey');
  });
});
