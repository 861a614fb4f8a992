/** Each way of sending an update, against each way in which another user can name its id (rule A33). */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { networkFor } from '../../../src/client/connect.js';
import { SessionClient } from '../../../src/client/client.js';
import {
  type Client,
  type Cluster,
  connect,
  createToken,
  defineService,
  type HearsayError,
  startCluster,
} from '../../../src/index.js';
import { openStore } from '../../../src/offline-node.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';

const desk = defineService({
  name: 'desk',
  version: 1,
  tables: { tickets: { key: { id: z.string() }, columns: { text: z.string() } } },
  queries: {
    find: {
      about: 'The ids of the tickets with this text',
      args: z.object({ text: z.string() }),
      run: (db, { text }) => db.all('SELECT id FROM tickets WHERE text = ?', [text]),
    },
  },
  updates: {
    causal: {
      about: 'Opens a ticket',
      ordering: 'causal',
      args: z.object({ text: z.string() }),
      apply: (db, { text }, { id }) => db.put('tickets', { id, text }),
    },
    forced: {
      about: 'Opens a ticket, in the total order',
      ordering: 'forced',
      args: z.object({ text: z.string() }),
      apply(db, { text }, { id }) {
        db.put('tickets', { id, text });
        return id;
      },
    },
  },
});

/** Sends one update. */
type Send = (operation: string, text: string) => Promise<unknown>;

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'done',
    ({ code }: HearsayError) => code,
  );

describe('the id of an update', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-update-ids-'));
  const keyFile = join(folder, 'token.key');
  const opened: { close(): Promise<void> }[] = [];
  const tokens = { ann: '', bob: '' };
  let cluster: Cluster;
  let ann: Client;
  let bob: Client;

  /** Bob uses another front end than Ann, which has seen none of her requests. */
  const urlOf = (user: keyof typeof tokens): string =>
    cluster.frontends[user === 'ann' ? 0 : 1] as string;

  function keep<Open extends (typeof opened)[number]>(open: Open): Open {
    opened.push(open);
    return open;
  }

  async function http(user: keyof typeof tokens, path: string, text?: string, key?: string) {
    const response = await fetch(`${urlOf(user).replace('ws:', 'http:')}/v1/${path}`, {
      ...(text === undefined ? {} : { method: 'POST', body: JSON.stringify({ text }) }),
      headers: {
        Authorization: `Bearer ${tokens[user]}`,
        // The lane keeps all of Ann's requests in one session of the front end.
        'Hearsay-Timestamp': `${(ann as SessionClient).cluster?.clusterId}/0.0/3/`,
        ...(key === undefined ? {} : { 'Idempotency-Key': key }),
      },
    });
    if (response.ok) return (await response.text()).trim();
    throw ((await response.json()) as { error: HearsayError }).error;
  }

  async function idsOf(text: string): Promise<string[]> {
    const { value } = await bob.query('find', { text }, { consistency: 'fresh' });
    return (value as { id: string }[]).map(({ id }) => id);
  }

  /** Returns the outcomes of Bob's attempts to use an id. */
  async function misuse(operation: string, session: string, n: number): Promise<string[]> {
    const prepared = await bob.prepare(operation, { text: 'forged' });
    const key = prepared.key.replace(/^[^.]+\.\d+/, `${session}.${n}`);
    const { components, addresses } = networkFor(urlOf('bob'), {});
    const login = { user: 'bob', token: tokens.bob };
    const impostor = keep(new SessionClient(components, addresses, session as SessionId, login));
    await impostor.ready();
    return Promise.all([
      codeOf(http('bob', `update/${operation}`, 'forged', key)),
      codeOf(bob.send({ ...prepared, key })),
      codeOf(impostor.update(operation, { text: 'forged' })),
    ]);
  }

  const REFUSED = ['UNAUTHORIZED', 'UNAUTHORIZED', 'UNAUTHORIZED'];

  const WAYS: Record<string, () => Send | Promise<Send>> = {
    'a session': () => (operation, text) => ann.update(operation, { text }),
    'HTTP without a key': () => (operation, text) => http('ann', `update/${operation}`, text),
    'HTTP with a key': () => async (operation, text) =>
      http('ann', `update/${operation}`, text, await http('ann', 'key')),
    'a prepared update': () => async (operation, text) =>
      ann.send(await ann.prepare(operation, { text })),
    async 'the offline store'() {
      const storage = mkdtempSync(join(folder, 'store-'));
      const store = keep(await openStore(urlOf('ann'), { storage, token: tokens.ann }));
      return async (operation, text) => store.outcome(await store.update(operation, { text }));
    },
  };

  before(async () => {
    writeFileSync(keyFile, `${drawSecret()}\n`, { mode: 0o600 });
    cluster = await startCluster({ service: desk, replicas: 2, frontends: 2, tokenKey: keyFile });
    for (const user of ['ann', 'bob'] as const) tokens[user] = await createToken({ keyFile, user });
    ann = keep(await connect(urlOf('ann'), { token: tokens.ann }));
    bob = keep(await connect(urlOf('bob'), { token: tokens.bob }));
  });

  after(async () => {
    await Promise.all(opened.map((each) => each.close()));
    await cluster.close();
    rmSync(folder, { recursive: true });
  });

  for (const [way, open] of Object.entries(WAYS)) {
    for (const operation of ['causal', 'forced']) {
      it(`belongs to its user: ${way}, ${operation}`, async () => {
        const text = `${way}, ${operation}`;
        const send = await open();
        await send(operation, text);
        const [session = '', n] = (await idsOf(text))[0]?.split(':') ?? [];
        for (const number of [Number(n), Number(n) + 1])
          expect(await misuse(operation, session, number)).to.deep.equal(REFUSED);
        await send(operation, text);
        expect(await idsOf(text)).to.have.members([n, Number(n) + 1].map((m) => `${session}:${m}`));
        expect(await idsOf('forged')).to.deep.equal([]);
      });
    }
  }

  it('belongs to its user before the first update of its session', async () => {
    const fresh = keep(await connect(urlOf('ann'), { token: tokens.ann }));
    const prepared = await fresh.prepare('causal', { text: 'unused' });
    expect(await misuse('causal', prepared.key.split('.')[0] ?? '', 1)).to.deep.equal(REFUSED);
    await fresh.send(prepared);
    await http('ann', 'update/causal', 'unused', prepared.key);
    expect(await idsOf('unused')).to.have.length(1);
  });

  it('has no owner if an earlier release issued it, because all users shared its session', async () => {
    for (const [index, user] of (['ann', 'bob'] as const).entries()) {
      const key = (await http(user, 'key')).replace(
        /^[^.]+\.\d+/,
        `${'k'.repeat(21)}.${index + 1}`,
      );
      for (let attempt = 0; attempt < 2; attempt++) await http(user, 'update/causal', 'old', key);
    }
    expect(await idsOf('old')).to.have.length(2);
  });
});
