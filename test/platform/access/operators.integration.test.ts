/** Tries each request as each kind of caller, on the ports of front ends and replicas (rule A34). */

import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { WebSocket } from 'ws';
import type { Name, SessionId } from '../../../src/base/ids.js';
import { SeededRandom } from '../../../src/base/random.js';
import { newSessionId } from '../../../src/base/session-owner.js';
import { SQL } from '../../../src/base/sql-query.js';
import { type Cluster, connect, createToken, type HearsayError, kv } from '../../../src/index.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import { LOG_REFUSED } from '../../../src/platform/observe/trace.js';
import { ROUTES } from '../../../src/server/http/api.js';
import { foundedCluster } from '../../../src/server/shared/handshake.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { startInProcess } from '../../../src/tools/cluster/in-process.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../../src/wire/codec.js';
import { RESOLUTIONS } from '../../../src/wire/failed-updates.js';
import { UNKNOWN_CLUSTER } from '../../../src/wire/messages/hello.js';
import { kindsSent, type Message, type MessageKind } from '../../../src/wire/messages.js';
import { MESSAGES } from '../../wire/arbitraries.js';

/** Each rank may do what the earlier ranks may. */
const RANKS = ['stranger', 'client', 'operator'] as const;
type Rank = (typeof RANKS)[number];

const LISTED = 'https://app.example.com';

interface Caller {
  readonly cluster: 'open' | 'guarded';
  readonly rank: Rank;
  readonly token?: 'user' | 'admin';
  /** `own` is the page of the front end that is asked, and `moved` is the page of a stopped front end. */
  readonly origin?: string;
}

const CALLERS: Record<string, Caller> = {
  'a program': { cluster: 'open', rank: 'operator' },
  'the built-in page': { cluster: 'open', rank: 'operator', origin: 'own' },
  'the page of a stopped front end': { cluster: 'open', rank: 'operator', origin: 'moved' },
  'a listed page': { cluster: 'open', rank: 'client', origin: LISTED },
  'a page on another port': { cluster: 'open', rank: 'client', origin: 'http://localhost:1' },
  'an unlisted page': { cluster: 'open', rank: 'stranger', origin: 'https://example.org' },
  'a program without a token': { cluster: 'guarded', rank: 'stranger' },
  'the built-in page without a token': { cluster: 'guarded', rank: 'stranger', origin: 'own' },
  'a user': { cluster: 'guarded', rank: 'client', token: 'user' },
  'a user on the built-in page': {
    cluster: 'guarded',
    rank: 'client',
    token: 'user',
    origin: 'own',
  },
  'an administrator': { cluster: 'guarded', rank: 'operator', token: 'admin' },
  'an administrator on a listed page': {
    cluster: 'guarded',
    rank: 'operator',
    token: 'admin',
    origin: LISTED,
  },
};

const sampleOf = async (kind: string): Promise<Message> =>
  (await fc.sample<Message>(MESSAGES[kind as MessageKind], { seed: 1, numRuns: 1 }))[0] as Message;

const name = 'absent' as Name;
const call = { requestId: 1, args: {}, user: '', timeoutMs: 1000 };
const read = { ...call, session: 'session-1' as SessionId, prev: VectorTimestamp.zero };

const query = (operation: string): Extract<Message, { kind: 'client-query' }> => ({
  ...read,
  kind: 'client-query',
  consistency: 'causal',
  operation,
});

const update = (operation: string): Message => ({
  ...{ ...read, kind: 'client-update', operation },
  ...{ n: 1, answered: 0, attempt: 1, minCopies: 1, stamp: { physicalMs: 1, logical: 0 } },
});

/** The lowest rank that may send each message. The requests name an absent replica, so that they change nothing. */
const MESSAGE_ROWS: Record<string, readonly [Rank, Message?]> = {
  'client-update': ['client', update('set')],
  'client-query': ['client', query('get')],
  'client-lookup': ['client', { ...call, kind: 'client-lookup', operation: 'set' }],
  'get-time': ['client', { kind: 'get-time', requestId: 1, user: '' }],
  'renew-token': ['client'],
  unwatch: ['client'],
  'abort-query': ['client'],
  'status-request': ['client'],
  'set-status': ['operator', { kind: 'set-status', requestId: 1, name, value: 'auto' }],
  'change-members': [
    'operator',
    { kind: 'change-members', requestId: 1, name, action: 'retire', force: false },
  ],
  recover: [
    'operator',
    { kind: 'recover', requestId: 1, plan: 'p', survivors: [name], lost: [], abort: false },
  ],
  rebuild: ['operator', { kind: 'rebuild', requestId: 1, name, from: name }],
  'get-backup': ['operator'],
  'client-file': ['client'],
  'stored-file': ['operator'],
  'get-failed-updates': ['operator'],
  inspect: ['operator'],
  'get-faults': ['operator'],
  'stop-query': ['operator'],
  'set-credential': ['operator'],
  unsettled: ['operator'],
  'get-changes': ['operator'],
  control: ['operator', { kind: 'control', requestId: 1, name, action: 'look' }],
  watch: ['operator', { kind: 'watch', on: true }],
  '!sql': ['operator', query('!sql')],
  '!retry': ['operator', update('!retry')],
  '!discard': ['operator', update('!discard')],
};

const ROUTE_ROWS: Record<string, Rank> = {
  'query/': 'client',
  'update/': 'client',
  'lookup/': 'client',
  'watch/': 'client',
  key: 'client',
  'openapi.json': 'client',
  sql: 'operator',
  changes: 'operator',
};

const protocol = PROTOCOL_VERSIONS;

const isRefusal = (message: Message): boolean =>
  message.kind === 'rejected' ||
  (message.kind === 'failed' && message.code === 'UNAUTHORIZED') ||
  (message.kind === 'events' && message.events.some(({ event }) => event === LOG_REFUSED));

/** Sends the messages on a new connection. A refusal comes before the answer to a later ping. */
function admits(url: string, origin: string | undefined, messages: Message[]): Promise<boolean> {
  const socket = new WebSocket(url, origin === undefined ? {} : { origin });
  return new Promise<boolean>((resolve, reject) => {
    socket.on('open', () => {
      for (const message of [...messages, { kind: 'ping', serial: 1 } as const])
        for (const frame of encodeFrames([message])) socket.send(frame);
    });
    socket.on('message', (frame: Buffer) => {
      for (const message of decodeFrame(frame)) {
        if (isRefusal(message)) resolve(false);
        if (message.kind === 'pong') resolve(true);
      }
    });
    socket.on('error', (error) => (error.message.includes('403') ? resolve(false) : reject(error)));
  }).finally(() => socket.terminate());
}

describe("the guard of operators' requests", () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-operators-'));
  const keyFile = join(folder, 'cluster.key');
  const clusters = new Map<Caller['cluster'], { cluster: Cluster; replica: string }>();
  const tokens = { user: '', admin: '' };

  function reach({ cluster: which, token, origin }: Caller) {
    const { cluster, replica } = clusters.get(which) ?? expect.fail('no cluster');
    const [frontend = '', stopped = ''] = cluster.frontends;
    const page = { own: frontend, moved: stopped.replace('127.0.0.1', 'localhost') }[origin ?? ''];
    return {
      frontend,
      replica,
      origin: page?.replace('ws:', 'http:') ?? origin,
      token: token === undefined ? '' : tokens[token],
    };
  }

  const clientHello = (token: string): Message => ({
    ...{ kind: 'hello', role: 'client', protocol, service: '' },
    ...(token === '' ? {} : { token }),
  });

  before(async () => {
    writeFileSync(keyFile, `${drawSecret()}\n`, { mode: 0o600 });
    for (const role of ['user', 'admin'] as const)
      tokens[role] = await createToken({ keyFile, user: 'admin', role });
    const options = { service: kv, replicas: 1, allowOrigins: [LISTED] };
    for (const which of ['open', 'guarded'] as const) {
      const cluster = await (which === 'open'
        ? startInProcess({ ...options, frontends: 2 })
        : startInProcess({ ...options, tokenKey: keyFile }, { clusterKey: keyFile }));
      const token = which === 'open' ? '' : tokens.admin;
      const client = await connect(cluster.frontends[0] ?? '', { token });
      let status = await client.status();
      while (status.frontends.length < cluster.frontends.length) status = await client.status();
      clusters.set(which, { cluster, replica: `ws://${status.members[0]?.address}` });
      if (which === 'open') await cluster.kill('fe-2');
      while (status.frontends.length > 1) status = await client.status();
      await client.close();
    }
  });

  after(async () => {
    for (const { cluster } of clusters.values()) await cluster.close();
    rmSync(folder, { recursive: true });
  });

  it('has a row for every message and route', () => {
    const requests = [...kindsSent('client > frontend'), SQL.name, ...RESOLUTIONS.keys()];
    expect(MESSAGE_ROWS).to.have.all.keys(requests);
    expect(ROUTE_ROWS).to.have.all.keys(Object.keys(ROUTES));
    expect([...kindsSent('client > replica')]).to.deep.equal([]);
  });

  for (const [who, caller] of Object.entries(CALLERS)) {
    const reaches = (rank: Rank): boolean => RANKS.indexOf(caller.rank) >= RANKS.indexOf(rank);

    it(`judges the messages of ${who}`, async () => {
      const { frontend, origin, token } = reach(caller);
      for (const [kind, [rank, given]] of Object.entries(MESSAGE_ROWS)) {
        const message = kind === 'renew-token' ? ({ kind, token } as const) : given;
        const messages = [clientHello(token), message ?? (await sampleOf(kind))];
        expect(await admits(frontend, origin, messages), kind).to.equal(reaches(rank));
      }
    });

    // A page uses HTTP only at the front end that served it.
    if (caller.origin !== 'moved') {
      it(`judges the routes of ${who}`, async () => {
        const { frontend, origin, token } = reach(caller);
        for (const [route, { method }] of Object.entries(ROUTES)) {
          const path = route.replace(/\/$/, /query|watch/.test(route) ? '/get' : '/set');
          const response = await fetch(`${frontend.replace('ws:', 'http:')}/v1/${path}`, {
            method,
            headers: {
              ...(origin && { origin }),
              ...(token && { authorization: `Bearer ${token}` }),
            },
          });
          await response.body?.cancel();
          expect(response.status, route).not.to.be.oneOf([404, 405]);
          expect(response.status !== 403, route).to.equal(reaches(ROUTE_ROWS[route] as Rank));
        }
      });
    }

    it(`judges ${who} at a replica's port`, async () => {
      const { replica, origin, token } = reach(caller);
      const cluster = foundedCluster(kv, UNKNOWN_CLUSTER, 0);
      const peer = { kind: 'hello', protocol, name } as const;
      const hellos: Record<'frontend' | 'joiner', Message> = {
        frontend: { ...peer, role: 'frontend', address: '', cluster, operations: [] },
        joiner: {
          ...{ ...peer, role: 'joiner', service: 'kv', schemaHash: cluster.schemaHash },
          ...{ serviceVersion: cluster.serviceVersion, initialHash: null },
          ...{ replaces: false, clusterId: null },
        },
      };
      // The hello decides for all later messages. Only the cluster key counts here, and no token.
      const isPeer = caller.cluster === 'open' && origin === undefined;
      expect(await admits(replica, origin, [clientHello(token)]), 'client').to.equal(false);
      for (const role of ['frontend', 'joiner'] as const) {
        expect(await admits(replica, origin, [hellos[role]]), role).to.equal(isPeer);
      }
    });
  }

  it('sees the origin of a connection that carries several sessions', async () => {
    const { frontend } = reach({ cluster: 'open', rank: 'client' });
    const { hostname, port } = new URL(frontend);
    const relay = createServer((client) => {
      client.once('data', (head) => {
        const server = createConnection(Number(port), hostname);
        server.write(String(head).replace('\r\n', `\r\nOrigin: ${LISTED}\r\n`));
        pipeline(client, server, client, () => {});
      });
    });
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const client = await connect(`ws://127.0.0.1:${(relay.address() as AddressInfo).port}`);
    const code = await client.setStatus(name, 'auto').catch((error: HearsayError) => error.code);
    await client.close();
    relay.close();
    expect(code).to.equal('UNAUTHORIZED');
  });

  it("lets no token track another user's updates", async () => {
    for (const caller of Object.values(CALLERS).filter(({ token }) => token !== undefined)) {
      const { frontend, origin, token } = reach(caller);
      for (const owner of ['admin', 'ann']) {
        const tracks = newSessionId(new SeededRandom(1), owner);
        for (const asks of [{ tracks }, { seeks: [{ session: tracks, n: 1 }] }]) {
          const messages = [clientHello(token), { ...query('get'), ...asks }];
          expect(await admits(frontend, origin, messages), owner).to.equal(owner === 'admin');
        }
      }
    }
  });
});
