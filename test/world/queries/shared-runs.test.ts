/** Rule A23: users share the run of a watched query, and never get each other's rows. */

import { expect } from 'chai';
import { z } from 'zod';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { SessionId } from '../../../src/base/ids.js';
import { refuse } from '../../../src/base/refusal.js';
import type { Client } from '../../../src/client/api.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { ServiceState } from '../../../src/server/replica/state/service-state.js';
import type { ClientQuery, Message } from '../../../src/wire/messages.js';
import { startWorld, type World } from '../world.js';

let runs = 0;
let judged: string[] = [];

/** Most of these declarations are wrong, in a way that a replica can notice. */
const DECLARED = { args: z.object({}), sameForAllUsers: true };
const textsOf = (db: Database, owner: unknown): string[] => {
  runs++;
  return db
    .all<{ text: string }>('SELECT text FROM notes WHERE owner = ? ORDER BY text', [String(owner)])
    .map(({ text }) => text);
};

const notes = defineService({
  name: 'notes',
  version: 1,
  tables: {
    notes: { key: { owner: z.string(), text: z.string() } },
    banned: { key: { name: z.string() } },
  },
  user: z.string().regex(/^[a-z0-9]+$/),
  claims: z.object({ team: z.string() }),
  authorize(db, { operation, user, args, claims }) {
    judged.push(user);
    if (operation === 'narrowed') Object.assign(args, { owners: new Set([claims.team]) });
    return db.get('SELECT 1 FROM banned WHERE name = ?', [user]) ? refuse('banned') : undefined;
  },
  queries: {
    common: { about: 'Reads no caller', ...DECLARED, run: (db) => textsOf(db, 'all') },
    byUser: { about: 'Reads the user', ...DECLARED, run: (db, _, { user }) => textsOf(db, user) },
    byClaims: {
      about: 'Reads the claims from a copy of the context',
      ...DECLARED,
      run: (db, _, context) => textsOf(db, structuredClone(context).claims.team),
    },
    byTeam: {
      about: 'Reads the claims, but not the user',
      ...DECLARED,
      run: (db, _, { claims }) => textsOf(db, claims.team),
    },
    narrowed: {
      about: 'Reads what the rule has added to the arguments',
      ...DECLARED,
      run: (db, args) => textsOf(db, [...(args as unknown as { owners: Set<string> }).owners][0]),
    },
    fallback: {
      about: 'Reads the user only while there are no common notes',
      ...DECLARED,
      run(db, _, context) {
        const common = textsOf(db, 'all');
        return common.length > 0 ? common : textsOf(db, context.user);
      },
    },
  },
  updates: {
    write: {
      about: 'Adds and deletes notes, and bans a user',
      ordering: 'causal',
      args: z.object({
        add: z.record(z.string(), z.array(z.string())).default({}),
        drop: z.string().optional(),
        ban: z.string().optional(),
      }),
      apply(db, { add, drop, ban }) {
        for (const [owner, texts] of Object.entries(add))
          for (const text of texts) db.put('notes', { owner, text });
        if (drop !== undefined) db.remove('notes', { owner: 'all', text: drop });
        if (ban !== undefined) db.put('banned', { name: ban });
      },
    },
  },
});

interface Screen {
  readonly seen: unknown[];
  /** All that the front end has sent to this client, as JSON. */
  readonly received: string[];
}

describe('the watches of different users', function () {
  this.timeout(60_000);
  let world: World;
  let writer: Client;
  let asked: (request: ClientQuery) => ClientQuery;

  function connect(user: string, received: string[] = []): Client {
    const onReceive = (messages: readonly Message[]): boolean =>
      received.push(JSON.stringify(messages)) > 0;
    const change = (message: Message): Message =>
      message.kind === 'client-query' ? asked(message) : message;
    world.tokens.set(user, { user, claims: { team: `team of ${user}` } });
    return world.newClient(
      ['fe-1'],
      { user },
      user,
      (inner) => new TappedTransport(inner, { onReceive, change }),
    ).client;
  }

  async function start(service: Service = notes): Promise<void> {
    world = await startWorld({ service, frontends: 1 });
    asked = (request) => request;
    writer = connect('writer');
  }

  async function screensOf(users: readonly string[], query: string): Promise<Screen[]> {
    const screens = users.map((user) => {
      const screen: Screen = { seen: [], received: [] };
      const follow = async (): Promise<void> => {
        for await (const { value } of connect(user, screen.received).watchQuery(query))
          screen.seen.push(value);
      };
      follow().catch((error: Error) => screen.seen.push(error.message));
      return screen;
    });
    await world.run(1000);
    return screens;
  }

  async function write(args: Record<string, unknown>): Promise<void> {
    [runs, judged] = [0, []];
    await world.until(writer.update('write', args));
    await world.run(1000);
  }

  const lastOf = (screens: readonly Screen[]): unknown[] => screens.map(({ seen }) => seen.at(-1));

  afterEach(() => world.close());

  for (const [title, change] of [
    ['share a fresh run', {}],
    ['share a causal run', { consistency: 'causal' }],
  ] as const) {
    it(`${title} that reads no caller, while the rule judges each`, async () => {
      await start();
      // Each tracks its own session, like an offline store. A group has room for only two copies of the answer.
      asked = (request) => ({ ...request, ...change, tracks: request.session });
      const users = Array.from({ length: 12 }, (_, n) => `u${n}`);
      const screens = await screensOf(users, 'common');
      const texts = Array.from({ length: 100 }, (_, n) => `${100 + n}`.padEnd(900));
      // On new links, a large update reaches the replicas at different times (rule A36).
      for (const owner of ['a', 'b', 'c']) await write({ add: { [owner]: texts } });
      await write({ add: { all: texts } });
      expect(lastOf(screens)).to.deep.equal(users.map(() => texts));
      expect(runs).to.be.within(1, 4);
      expect(judged).to.include.members(users);
    });
  }

  for (const [query, ownerOf] of [
    ['byUser', (user: string) => user],
    ['byClaims', (user: string) => `team of ${user}`],
    ['byTeam', (user: string) => `team of ${user}`],
    ['narrowed', (user: string) => `team of ${user}`],
  ] as const) {
    it(`never get each other's rows or differences from ${query}`, async () => {
      await start();
      const users = ['ann', 'bob', 'eve'];
      const addForEach = (texts: (user: string) => string[]) =>
        write({ add: Object.fromEntries(users.map((user) => [ownerOf(user), texts(user)])) });
      // Equal and long answers first, so that the next answers come as differences.
      const equal = Array.from({ length: 100 }, (_, n) => `note ${100 + n}`);
      await addForEach(() => equal);
      const screens = await screensOf(users, query);
      await addForEach((user) => [`secret of ${user}`]);
      expect(lastOf(screens)).to.deep.equal(users.map((user) => [...equal, `secret of ${user}`]));
      expect(screens.map(({ received }) => received.join().match(/secret of \w+/g))).to.deep.equal(
        users.map((user) => [`secret of ${user}`]),
      );
    });
  }

  it('part and join again as the data decide whether the query reads its caller', async () => {
    await start();
    const users = Array.from({ length: 8 }, (_, n) => `u${n}`);
    await write({
      add: { all: ['a'], ...Object.fromEntries(users.map((user) => [user, [user]])) },
    });
    const screens = await screensOf(users, 'fallback');
    await write({ drop: 'a' });
    await write({ add: { all: ['b'] } });
    expect(runs).to.be.within(1, 4);
    expect(screens.map(({ seen }) => seen)).to.deep.equal(
      users.map((user) => [['a'], [user], ['b']]),
    );
  });

  for (const banned of ['ann', 'eve']) {
    it(`show nothing of the update that withdraws the right of ${banned}`, async () => {
      await start();
      const users = ['ann', 'bob', 'eve'];
      const screens = await screensOf(users, 'common');
      await write({ add: { all: ['secret'] }, ban: banned });
      await write({ add: { all: ['secret too'] } });
      expect(lastOf(screens)).to.deep.equal(
        users.map((user) => (user === banned ? 'banned' : ['secret', 'secret too'])),
      );
      expect(screens[users.indexOf(banned)]?.received.join()).not.to.include('secret');
    });
  }

  it("each follow the rule's own reads, and the schema of users", async () => {
    await start();
    const screens = await screensOf(['ann', 'bob', 'Eve'], 'common');
    await write({ ban: 'bob' });
    expect(lastOf(screens).slice(0, 2)).to.deep.equal([[], 'banned']);
    expect(lastOf(screens)[2]).to.be.a('string').that.includes('user');
  });

  it('share no run of a service from an older copy of the package', async () => {
    const query: Service['query'] = (db, operation, args, user, claims) =>
      notes.query(db, operation, args, user, claims);
    await start({ ...notes, query });
    const screens = await screensOf(['ann', 'bob'], 'byUser');
    await write({ add: { ann: ['a'], bob: ['b'] } });
    expect(lastOf(screens)).to.deep.equal([['a'], ['b']]);
  });
});

describe('a shared run', () => {
  it('ends with a write in the same turn', async () => {
    const database = await openSqlDatabase();
    notes.createTables(database);
    const state = new ServiceState(notes, database, { tellFault() {} });
    const caller = { claims: '{"team":"a"}' };
    const readAs = (user: string) =>
      state.watched('common', () =>
        state.read({ precondition: null, operation: 'common', args: {}, user, caller }),
      )[0];
    expect(readAs('ann')).to.deep.equal({ kind: 'value', value: [] });
    const id = { session: 'writer' as SessionId, n: 1, stamp: { physicalMs: 1, logical: 0 } };
    const args = { add: { all: ['new'] } };
    state.apply(state.engine.judge({ ...id, operation: 'write', args, user: 'ann' }));
    expect(readAs('bob')).to.deep.equal({ kind: 'value', value: ['new'] });
    state.close();
  });
});
