/** Rule A23: which watched queries run again, who shares them, and how they recover. */

import { expect } from 'chai';
import * as z from 'zod';
import { type Tap, TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { LIMITS } from '../../../src/base/limits.js';
import { SeededRandom } from '../../../src/base/random.js';
import type { Client, QueryOptions } from '../../../src/client/api.js';
import { withPings } from '../../../src/client/pinged-connection.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Message } from '../../../src/wire/messages.js';
import { startWorld, type World } from '../world.js';

let runs = 0;

const table = z.object({ table: z.enum(['a', 'b', 'ordered']) });
const count = (db: Database, name: string): number =>
  Number(db.get(`SELECT count(*) AS n FROM ${name}`)?.['n']);
const ROWS = '(id TEXT PRIMARY KEY, owner TEXT) WITHOUT ROWID';

const service = defineService({
  name: 'rows',
  version: 1,
  schema: {
    causal: `CREATE TABLE a ${ROWS}; CREATE TABLE b ${ROWS}`,
    forced: `CREATE TABLE ordered ${ROWS}`,
  },
  visibleState: ['SELECT * FROM a ORDER BY id'],
  queries: {
    count: {
      about: 'rows',
      args: table,
      run(db, args) {
        runs++;
        return count(db, args.table);
      },
    },
    mine: {
      about: 'own rows',
      args: z.object({}),
      run: (db, _, { user }) => db.all('SELECT id FROM a WHERE owner = ?', [user]).length,
    },
    either: {
      about: 'reads b only once a has rows',
      args: z.object({}),
      run: (db) => (count(db, 'a') === 0 ? 0 : count(db, 'b')),
    },
    size: {
      about: 'takes long arguments',
      args: z.object({ texts: z.array(z.string()) }),
      run: (_, { texts }) => texts.length,
    },
    guarded: {
      about: 'needs one row in a',
      args: z.object({}),
      run: (db) => (count(db, 'a') === 1 ? 'open' : refuse('closed')),
    },
  },
  updates: {
    add: {
      about: 'adds a row',
      ordering: 'causal',
      logs: 'call',
      args: table,
      apply: (db, args, { id, user }) =>
        void db.run(`INSERT INTO ${args.table} VALUES (?, ?)`, [id, user]),
    },
    order: {
      about: 'adds a row',
      ordering: 'forced',
      args: z.object({}),
      apply: (db, _, { id }) => db.run("INSERT INTO ordered VALUES (?, '')", [id]),
    },
  },
  forget: (db) => void db.run("DELETE FROM b WHERE owner = 'passing'"),
});

const A = { table: 'a' };
const B = { table: 'b' };

const tapping = (prefix: string, tap: Tap): Pick<WorldInit, 'wrapTransport'> => ({
  wrapTransport: (host, transport) =>
    host.startsWith(prefix) ? new TappedTransport(transport, tap) : transport,
});

/** Records a watch's values, and its error if it fails. */
function watch(client: Client, query: string, args = {}, options: QueryOptions = {}): unknown[] {
  const seen: unknown[] = [];
  const follow = async (): Promise<void> => {
    for await (const { value } of client.watchQuery(query, args, options)) seen.push(value);
  };
  follow().catch((error: Error) => seen.push(error.message));
  return seen;
}

describe('live queries', function () {
  this.timeout(60_000);
  let world: World;
  let reader: Client;
  let writer: Client;

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    world = await startWorld({ service, ...init });
    reader = await world.client(['fe-1'], { user: 'ann' });
    writer = await world.client([`fe-${world.frontends.length}`], { user: 'bob' });
  }

  async function write(args: object, client = writer, update = 'add'): Promise<void> {
    await world.until(client.update(update, { ...args }));
    await world.run(300);
  }

  afterEach(() => world.close());

  it('run only when a table that they read has changed', async () => {
    await start();
    const seen = [watch(reader, 'count', A), watch(reader, 'count', { table: 'ordered' })];
    await world.run(300);
    runs = 0;
    for (let n = 0; n < 20; n++) await write(B);
    expect(runs).to.equal(0);
    await write(A);
    await write({}, writer, 'order');
    expect(seen).to.deep.equal([
      [0, 1],
      [0, 1],
    ]);
  });

  it('follow the tables of their latest run', async () => {
    await start();
    const seen = watch(reader, 'either');
    await world.run(300);
    await write(A);
    await write(B);
    expect(seen).to.deep.equal([0, 1]);
  });

  it('show what forget deletes', async () => {
    await start({ replicas: 1, frontends: 1 });
    await write(B, await world.client([], { user: 'passing' }));
    const seen = watch(reader, 'count', B);
    for (let minute = 0; minute < 90 && seen.length < 2; minute++) await world.run(60_000);
    expect(seen).to.deep.equal([1, 0]);
  });

  it('show the result of a migration, and follow the new tables', async () => {
    const versionWith = (version: number, name: string, migrations: Record<number, string>) =>
      defineService({
        name: 'rows',
        version,
        migrations,
        schema: { causal: `CREATE TABLE ${name} ${ROWS}` },
        visibleState: [`SELECT * FROM ${name} ORDER BY id`],
        queries: { count: { about: 'rows', args: z.object({}), run: (db) => count(db, name) } },
        updates: {
          add: {
            about: 'adds a row',
            ordering: 'causal',
            logs: 'call',
            args: z.object({}),
            apply: (db, _, { id }) => void db.run(`INSERT INTO ${name} VALUES (?, '')`, [id]),
          },
        },
      });
    const installed = { ...versionWith(1, 'a', {}) };
    await start({ service: installed, replicas: 1, frontends: 1 });
    const seen = watch(reader, 'count');
    await world.run(300);
    await world.crash('rm-1');
    const migration = `CREATE TABLE c ${ROWS}; INSERT INTO c VALUES ('first', ''); DROP TABLE a`;
    Object.assign(installed, versionWith(2, 'c', { 2: migration }));
    await world.until(world.startReplica('rm-1'));
    await world.run(3000);
    await write({});
    expect(seen).to.deep.equal([0, 1, 2]);
  });

  it('are shared by the sessions of one user, and never between users', async () => {
    await start();
    const seen: unknown[][] = [];
    for (let n = 0; n < 30; n++)
      seen.push(watch(await world.client(['fe-1'], { user: 'ann' }), 'count', A));
    const own = [
      watch(reader, 'mine'),
      watch(await world.client(['fe-1'], { user: 'bob' }), 'mine'),
    ];
    await world.run(1000);
    runs = 0;
    await write(A);
    expect(runs).to.be.within(1, 6);
    for (const each of seen) expect(each).to.deep.equal([0, 1]);
    expect(own).to.deep.equal([[0], [0, 1]]);
  });

  it('give a new watcher a fresh answer, even if the notices are late', async () => {
    await start(
      tapping('fe-1', {
        change: (message) =>
          message.kind === 'ranges-changed' ? { ...message, names: [] } : message,
      }),
    );
    const early = watch(reader, 'count', A, { consistency: 'fresh' });
    await world.run(300);
    await write(A);
    expect(early).to.deep.equal([0]);
    const late = watch(reader, 'count', A, { consistency: 'fresh' });
    await world.run(300);
    expect(late).to.deep.equal([1]);
  });

  for (const kind of ['answer-changed', 'ranges-changed', 'follow-ranges']) {
    it(`recover from the loss of every ${kind} on a connection that stays open`, async () => {
      let isLosing = true;
      const passes = (messages: readonly Message[]): boolean =>
        !isLosing || messages.every((message) => message.kind !== kind);
      await start(tapping('fe-1', { onSend: passes, onReceive: passes }));
      const seen = watch(reader, 'count', A);
      await world.run(300);
      await write(A);
      expect(seen).to.deep.equal([0]);
      isLosing = false;
      await world.run(6000);
      expect(seen).to.deep.equal([0, 1]);
      runs = 0;
      await write(B);
      await world.run(11_000);
      expect(runs).to.equal(0);
    });
  }

  it('announce a change that only the answer to a duplicate request has shown', async () => {
    const change = (message: Message): Message => {
      if (message.kind === 'ranges-changed') return { ...message, names: [] };
      return message.kind === 'client-query'
        ? { ...message, watch: { id: 1, waitedMs: 0 } }
        : message;
    };
    await start(tapping('fe-1', { change }));
    const seen = watch(reader, 'count', A);
    await world.run(300);
    await write(A);
    await world.until(reader.query('count', A));
    await world.run(300);
    expect(seen).to.deep.equal([0, 1]);
  });

  it('show each session its own writes, even if the shared answer lacks them', async () => {
    await start({ replicas: 5, tuning: { gossip: 'off' } });
    const options = { user: 'ann', consistency: 'causal' } as const;
    watch(reader, 'count', A, options);
    for (let n = 0; n < 8; n++) {
      const client = await world.client(['fe-1'], options);
      await world.until(client.update('add', A));
      const { value } = await world.until(client.query('count', A, { consistency: 'fresh' }));
      expect((await world.until(client.watchQuery('count', A).next())).value).to.include({ value });
    }
  });

  it("show a session's later writes, even if the shared run's replicas never get them", async () => {
    await start({ replicas: 7, tuning: { gossip: 'off' } });
    const sessions: { client: Client; seen: unknown[] }[] = [];
    for (let n = 0; n < 6; n++) {
      const client = await world.client(['fe-1'], { user: 'ann', consistency: 'causal' });
      sessions.push({ client, seen: watch(client, 'count', A) });
    }
    await world.run(300);
    for (const { client, seen } of sessions) {
      const before = Number(seen.at(-1));
      await write(A, client);
      await world.run(2500);
      expect(seen.at(-1)).to.be.above(before);
    }
  });

  it('stay live without a majority, while fresh watches wait', async () => {
    await start({ frontends: 1 });
    const options = { consistency: 'fresh' } as const;
    for (let n = 0; n < LIMITS.watchRuns; n++)
      watch(await world.client([], { user: `user ${n}` }), 'count', B, options);
    const seen = watch(reader, 'count', A);
    await world.run(1000);
    for (const name of ['rm-2', 'rm-3']) await world.crash(name);
    await world.run(2000);
    await write(A);
    await world.run(2000);
    expect(seen).to.deep.equal([0, 1]);
  });

  it('end when the service refuses', async () => {
    await start();
    await write(A);
    const seen = watch(reader, 'guarded');
    await world.run(300);
    await write(A);
    expect(seen).to.deep.equal(['open', 'closed']);
  });

  it('are limited for each client, and free their place when they end', async () => {
    await start({ replicas: 1, frontends: 1 });
    const open = () => reader.watchQuery('count', A);
    const all = Array.from({ length: LIMITS.connectionWatches }, open);
    await world.until(Promise.all(all.map((answers) => answers.next())));
    expect(await world.until(open().next().catch(String))).to.include('may have 4096 watches');
    await all[0]?.return?.();
    expect((await world.until(open().next())).value).to.include({ value: 0 });
  });

  for (const limit of ['connectionWatches', 'frontendWatches'] as const) {
    it(`count long arguments towards ${limit}, and free as much when they end`, async () => {
      const usual = LIMITS[limit];
      Object.assign(LIMITS, { [limit]: 4 });
      try {
        await start({ replicas: 1, frontends: 1 });
        watch(reader, 'count', A);
        // 5 KB count as three watches.
        const texts = Array<string>(50).fill('x'.repeat(100));
        for (let round = 0; round < 2; round++) {
          const long = reader.watchQuery('size', { texts });
          expect((await world.until(long.next())).value).to.include({ value: 50 });
          const excess = reader.watchQuery('count', B, { timeoutMs: 500 });
          expect(await world.until(excess.next().catch(String))).to.include('4 watches');
          await long.return?.();
          await world.run(300);
        }
      } finally {
        Object.assign(LIMITS, { [limit]: usual });
      }
    });
  }

  it('resume at once after a long outage', async () => {
    await start({ frontends: 1 });
    const seen = watch(reader, 'count', A, { timeoutMs: 20_000 });
    await world.run(300);
    for (const { name } of world.replicas) await world.crash(name);
    world.network.breakConnectionsOf('client-1');
    await world.run(13_000);
    for (const { name } of world.replicas) await world.until(world.startReplica(name));
    await world.run(4000);
    await write(A, reader);
    expect(seen).to.deep.equal([0, 1]);
  });

  it(`notice a dead link to the front end without the help of the transport`, async () => {
    let isAlive = true;
    await start({
      wrapTransport: (host, inner) =>
        host === 'client-1'
          ? withPings(new TappedTransport(inner, { onReceive: () => isAlive }), world.scheduler)
          : inner,
    });
    const reasons: string[] = [];
    reader.on('disconnected', ({ why }) => {
      reasons.push(why);
      isAlive = true;
    });
    await world.run(30_000);
    expect(reasons).to.deep.equal([]);
    isAlive = false;
    await world.run(LIMITS.deadPeerMs);
    expect(reasons.join()).to.include('does not answer pings');
  });

  for (let seed = 1; seed <= 8; seed++) {
    it(`miss no last change and never go back, under faults with seed ${seed}`, async () => {
      await start({ seed });
      const random = new SeededRandom(seed);
      const seen: unknown[][] = [];
      let written = 0;
      for (let round = 0; round < 8; round++) {
        const client = await world.client([], {
          user: 'ann',
          consistency: round % 2 === 0 ? 'causal' : 'auto',
        });
        const victim = `rm-${1 + random.below(3)}`;
        const fault = random.below(4);
        const writes = [writer, client].map((each) =>
          world.pause(random.below(20)).then(() => each.update('add', A)),
        );
        await world.run(random.below(20));
        seen.push(watch(client, 'count', A));
        await world.run(random.below(10));
        if (fault === 0) await world.crash(victim);
        if (fault === 1) world.network.breakConnectionsOf('fe-1');
        if (fault === 2) world.network.freeze(victim);
        written += (await world.until(Promise.all(writes))).length;
        await world.run(4000);
        expect(
          seen.map((each) => each.at(-1)),
          `round ${round}`,
        ).to.deep.equal(seen.map(() => written));
        if (fault === 0) await world.until(world.startReplica(victim));
        if (fault === 2) world.network.thaw(victim);
        await world.run(3000);
      }
      for (const each of seen) expect(each).to.deep.equal(each.map(Number).sort((a, b) => a - b));
    });
  }
});
