/** Rule A48 in whole clusters: what waits while no client reads, and what never does. */

import { expect } from 'chai';
import * as z from 'zod';
import { type Tap, TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { Client, ClientOptions } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Message } from '../../../src/wire/messages.js';
import { expectRest } from '../crowd.js';
import { World } from '../world.js';

const [about, ordering, anonymous] = ['A test', 'causal', true] as const;

/** `insert` is faulty: it fails at a replica that has the id already. */
const service = defineService({
  name: 'rows',
  version: 1,
  schema: { causal: 'CREATE TABLE rows (id TEXT PRIMARY KEY) WITHOUT ROWID' },
  visibleState: ['SELECT * FROM rows ORDER BY id'],
  queries: {
    count: {
      ...{ about, anonymous, args: z.object({}) },
      run: (db) => Number(db.get('SELECT count(*) AS n FROM rows')?.['n']),
    },
  },
  updates: {
    insert: {
      ...{ about, ordering, anonymous, logs: 'call' as const, args: z.object({ id: z.string() }) },
      apply: (db, { id }) => void db.run('INSERT INTO rows VALUES (?)', [id]),
    },
  },
});

const REPLICAS = ['rm-1', 'rm-2', 'rm-3'];
const UPDATES = 100;
const PERIOD_MS = 10;

let world: World;
let writer: Client;
let written: number;
let sent: { readonly host: string; readonly message: Message }[];

async function start(init: Partial<WorldInit> = {}, options: ClientOptions = {}): Promise<void> {
  const tapOf = (host: string): Tap => ({
    onSend: (messages) => sent.push(...messages.map((message) => ({ host, message }))) >= 0,
  });
  [sent, written] = [[], 0];
  world = new World({
    ...{ seed: 1, service, replicas: 3, frontends: 2, network: { minDelayMs: 0, maxDelayMs: 1 } },
    wrapTransport: (host, transport) => new TappedTransport(transport, tapOf(host)),
    ...init,
  });
  await world.start();
  writer = await clientAt('fe-1', options);
  await world.run(5000);
}

async function clientAt(frontend: string, options: ClientOptions = {}): Promise<Client> {
  const { client } = world.newClient([frontend], options);
  await world.until(client.ready());
  return client;
}

async function write(count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    await world.run(PERIOD_MS);
    await world.until(writer.update('insert', { id: `row-${written++}` }));
  }
}

const messagesOf = <Kind extends Message['kind']>(kind: Kind) =>
  sent.flatMap(({ message }) =>
    message.kind === kind ? [message as Extract<Message, { kind: Kind }>] : [],
  );

/** Writes for over a second, and returns the longest mean pause between a replica's gossip to one peer. */
async function measure(): Promise<{ pauseMs: number; deferred: number; fetches: number }> {
  const beganMs = world.scheduler.monotonicMs();
  sent = [];
  await write(UPDATES);
  const tookMs = world.scheduler.monotonicMs() - beganMs;
  const counts = pair().map(
    (name) => sent.filter(({ host, message }) => host === name && message.kind === 'gossip').length,
  );
  return {
    pauseMs: tookMs / (Math.min(...counts) / (world.sites.length - 1)),
    deferred: messagesOf('acknowledged').filter(({ isUnexecuted }) => isUnexecuted).length,
    fetches: messagesOf('fetch').length,
  };
}

const pair = (): readonly string[] => messagesOf('update').at(-1)?.holders ?? [];

const rowsAt = (name: string): unknown =>
  world.replica(name).database?.get('SELECT count(*) AS n FROM rows')?.['n'];

async function expectEager(): Promise<void> {
  const { pauseMs, deferred } = await measure();
  expect(pauseMs).to.be.below(45);
  expect(deferred).to.equal(0);
}

describe('replicas that no client reads (A48)', function () {
  this.timeout(60_000);
  afterEach(async () => {
    expect([...world.brokenRules(), ...world.halted]).to.deep.equal([]);
    await world.close();
  });

  it('gossip and execute in batches, fetch nothing, and are current after 100 ms', async () => {
    await start();
    const { pauseMs, deferred, fetches } = await measure();
    expect(pauseMs).to.be.within(85, 105);
    expect({ deferred, fetches }).to.deep.equal({ deferred: UPDATES, fetches: 0 });
    await world.run(105);
    expect(REPLICAS.map(rowsAt)).to.deep.equal([UPDATES, UPDATES, UPDATES]);
  });

  it('gossip an isolated update at once', async () => {
    await start();
    await write(1);
    await world.run(10);
    const third = REPLICAS.find((name) => !pair().includes(name)) ?? '';
    expect(rowsAt(third)).to.equal(1);
  });

  it('give a first fresh read every acknowledged update, and are eager afterwards', async () => {
    await start();
    const reader = await clientAt('fe-2', { consistency: 'fresh' });
    await write(25);
    const beganMs = world.scheduler.monotonicMs();
    expect((await world.until(reader.query('count', {}))).value).to.equal(25);
    expect(world.scheduler.monotonicMs() - beganMs).to.be.below(20);
    expect((await measure()).pauseMs).to.be.below(85);
    await world.run(4000);
    expect((await measure()).pauseMs, 'lazy again').to.be.above(85);
  });

  it('stay eager for a watch whose rows have not changed for a long time', async () => {
    await start();
    const watch = (await clientAt('fe-2')).watchQuery('count', {})[Symbol.asyncIterator]();
    await world.until(watch.next());
    await world.run(20_000);
    sent = [];
    await world.run(1100);
    expect(messagesOf('heartbeat').filter(({ allowsBatches }) => allowsBatches)).to.deep.equal([]);
    await expectEager();
  });

  it('stay eager for a change feed', async () => {
    await start({ keepHistoryMs: 60_000 });
    const reader = await clientAt('fe-2');
    const follow = async (): Promise<void> => {
      for await (const _ of reader.changes({ follow: true }));
    };
    follow().catch(() => {});
    await world.run(20_000);
    await measure();
    const feeding = sent.findLast(
      ({ host, message }) => host !== 'fe-2' && message.kind === 'changes',
    )?.host;
    const heartbeats = sent.flatMap(({ host, message }) =>
      host === feeding && message.kind === 'heartbeat' ? [message.allowsBatches === true] : [],
    );
    expect([...new Set(heartbeats)]).to.deep.equal([false]);
  });

  it('stay eager for updates with one copy', async () => {
    await start({}, { copies: 1 });
    await expectEager();
  });

  it('stay eager between zones, however near', async () => {
    await start({ zoneOf: (host) => `zone-${host.at(-1)}` });
    await expectEager();
  });

  it('stay eager beside a branch', async () => {
    await start({ branches: 1 });
    expect((await measure()).deferred).to.equal(0);
    expect(messagesOf('heartbeat').filter(({ allowsBatches }) => allowsBatches)).to.deep.equal([]);
  });

  it('report a failed apply from the first replica', async () => {
    await start();
    await write(5);
    const failure = await world.until(writer.update('insert', { id: 'row-0' }).catch(String));
    expect(failure).to.include('UNIQUE');
    expect(
      messagesOf('acknowledged')
        .slice(-2)
        .some((each) => each.isUnexecuted),
    ).to.equal(true);
  });

  it('report a failed apply if the second replica has the only copy', async () => {
    await start({ replicas: 2 });
    await write(5);
    const [first = ''] = pair();
    world.replica(first).freeze();
    const failure = await world.until(writer.update('insert', { id: 'row-0' }).catch(String));
    expect(failure).to.include('UNIQUE');
  });

  it('report no success while the only holder has not executed the update', async () => {
    await start({ replicas: 2 });
    await write(5);
    const [first = '', second = ''] = pair();
    world.replica(first).freeze();
    sent = [];
    const outcome = writer.update('insert', { id: 'row-0' }, { timeoutMs: 8000 }).catch(String);
    while (messagesOf('acknowledged').length === 0) await world.run(1);
    world.replica(second).freeze();
    expect(await world.until(outcome)).to.match(/in time|timed out|no answer/);
  });

  it('report an apply that fails only after an update that the first replica lacks', async () => {
    await start();
    await write(5);
    const [first = ''] = pair();
    for (const other of [...REPLICAS, 'fe-2'].filter((name) => name !== first))
      world.network.cut(other, first, { breakAfterMs: 60_000 });
    await world.until((await clientAt('fe-2')).update('insert', { id: 'twice' }));
    await write(5);
    expect(rowsAt(first)).to.equal(10);
    const failure = await world.until(writer.update('insert', { id: 'twice' }).catch(String));
    expect(failure).to.include('UNIQUE');
  });

  for (const [index, role] of ['first', 'second'].entries()) {
    it(`lose nothing if the ${role} replica loses its disk within a batch`, async () => {
      await start();
      await write(13);
      const victim = pair()[index] ?? '';
      const behind = REPLICAS.filter((name) => Number(rowsAt(name)) < 13);
      expect(behind, 'one has not executed, and one has not received').to.have.length(2);
      await world.until(world.crash(victim));
      world.replica(victim).loseDisk();
      const reader = await clientAt('fe-2', { consistency: 'fresh' });
      expect((await world.until(reader.query('count', {}))).value).to.equal(13);
      await write(5);
      await world.until(world.startReplica(victim));
      await world.run(15_000);
      await expectRest(world, 20_000);
      expect(REPLICAS.map(rowsAt)).to.deep.equal([18, 18, 18]);
    });
  }

  it('execute the deferred updates once after a power cut of all replicas', async () => {
    await start();
    await write(13);
    await world.until(Promise.all(REPLICAS.map((name) => world.crash(name))));
    for (const name of REPLICAS) await world.until(world.startReplica(name));
    await expectRest(world, 20_000);
    expect(REPLICAS.map(rowsAt)).to.deep.equal([13, 13, 13]);
  });
});
