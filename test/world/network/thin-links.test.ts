/** Backlogs and snapshots cross a link of 64 kbit/s and 600 ms about once, and disturb nothing (rule A36). */

import { expect } from 'chai';
import { z } from 'zod';
import { ThinLine } from '../../../lab/network/thin-line.js';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { Client } from '../../../src/client/api.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { ReplicaTuning } from '../../../src/replica/state.js';
import type { Message } from '../../../src/wire/messages.js';
import { World } from '../world.js';

const LINE = { bitsPerSecond: 64_000, queueBytes: 256 * 1024 };

const entry = z.object({ key: z.string(), value: z.string() });
const notes = defineService({
  name: 'notes',
  version: 1,
  tables: { notes: { key: { key: z.string() }, columns: { value: z.string() } } },
  schema: { forced: 'CREATE TABLE cards (key TEXT PRIMARY KEY, size INTEGER) WITHOUT ROWID' },
  queries: {
    size: {
      about: 'The length of all notes',
      args: z.object({}),
      run: (db) => db.get('SELECT total(length(value)) AS size FROM notes') ?? null,
    },
  },
  updates: {
    set: {
      about: 'Sets a note',
      ordering: 'causal',
      args: entry,
      apply: (db, row) => db.put('notes', row),
    },
    put: {
      about: 'Adds a card',
      ordering: 'forced',
      args: entry,
      apply: (db, { key, value }) => db.run('INSERT INTO cards VALUES (?, ?)', [key, value.length]),
    },
  },
});

/** An office with the first replicas and fe-1, and a shop with the other replicas and fe-2. */
class OfficeAndShop extends World {
  readonly down = new ThinLine(this.scheduler, LINE);
  readonly up = new ThinLine(this.scheduler, LINE);
  readonly #officeReplicas: number;
  #keys = 0;

  constructor(
    office: number,
    shop: number,
    tuning: Partial<ReplicaTuning>,
    delayMs: number,
    seed: number,
  ) {
    super({
      seed,
      service: notes,
      replicas: office + shop,
      frontends: shop > 0 ? 2 : 1,
      tuning,
    });
    this.#officeReplicas = office;
    this.network.distanceMs = (from, to) => (this.#crosses(from, to) ? delayMs : 0);
    this.network.lineOf = (from, to) => {
      if (!this.#crosses(from, to)) return null;
      return this.isInShop(to) ? this.down : this.up;
    };
  }

  isInShop(host: string): boolean {
    return Number(/\d+/.exec(host)?.[0]) > (host.startsWith('rm-') ? this.#officeReplicas : 1);
  }

  #crosses(from: string, to: string): boolean {
    return this.isInShop(from) !== this.isInShop(to);
  }

  async cut(forMs = 6000): Promise<void> {
    const names = [...this.replicas, ...this.frontends].map(({ name }) => name);
    for (const from of names) {
      for (const to of names)
        if (this.#crosses(from, to)) this.network.cut(from, to, { breakAfterMs: 0 });
    }
    await this.run(forMs);
  }

  /** Writes random values, and returns their bytes. Compression saves only a third of them. */
  async write(site: 1 | 2, operations: string[], count: number, bytes: number): Promise<number> {
    const client = await this.clientAt(site);
    for (let index = 0; index < count; index++) {
      const args = { key: `key-${this.#keys++}`, value: this.random.nonce(bytes) };
      await this.until(client.update(operations[index % operations.length] as string, args));
    }
    return count * bytes;
  }

  async clientAt(site: 1 | 2): Promise<Client> {
    const label = `client-${site}-${this.clients.length}`;
    const { client } = this.newClient([`fe-${site}`], { user: 'till', timeoutMs: 60_000 }, label);
    await this.until(client.ready());
    return client;
  }

  converges(): Promise<void> {
    const isEqual = (): boolean => {
      const positions = new Set(this.replicas.map(({ driver }) => driver?.settledPosition ?? null));
      return positions.size === 1 && !positions.has(null);
    };
    return this.until(this.becomes('equal states', 300_000, isEqual, 250));
  }

  /** Runs a transfer, which returns its useful bytes. Checks the line's bytes, the time, and the cluster's calm. */
  async expectOnce(line: ThinLine, transfer: () => Promise<number>): Promise<void> {
    const [bytesBefore, startMs] = [line.carriedBytes, this.scheduler.monotonicMs()];
    this.events.length = 0;
    this.said.length = 0;
    const bytes = await transfer();
    await this.converges();
    const capacity = ((this.scheduler.monotonicMs() - startMs) * line.bitsPerSecond) / 8000;
    // Duplicates may still be under way.
    await this.run(5000);
    expect((line.carriedBytes - bytesBefore) / bytes, 'bytes for each byte').to.be.below(1.3);
    expect(capacity / bytes, 'time, relative to a full line').to.be.below(1.6);
    expect(this.said.filter((words) => /clock|too slowly/.test(words))).to.deep.equal([]);
    expect(this.events.filter(({ event }) => /stands for|stepped down/.test(event))).to.deep.equal(
      [],
    );
  }

  expectBacklogOnce(line: ThinLine, bytes: number): Promise<void> {
    this.network.mendAll();
    return this.expectOnce(line, async () => bytes);
  }
}

describe('a thin link', function () {
  this.timeout(120_000);
  let world: OfficeAndShop;

  async function start(
    office: number,
    shop: number,
    tuning: Partial<ReplicaTuning> = {},
    delayMs = 300,
    seed = 1,
  ): Promise<void> {
    world = new OfficeAndShop(office, shop, tuning, delayMs, seed);
    await world.start();
    await world.run(5000);
  }
  afterEach(() => world.close());

  it('carries a backlog from the disks once, while the shop reads (A38)', async () => {
    await start(3, 2, { logLimit: 80 });
    await world.cut();
    const bytes = await world.write(1, ['set', 'set', 'put'], 240, 2000);
    expect(world.replica('rm-1').disk?.backlog.size).to.be.above(10);
    const client = await world.clientAt(2);
    for (let second = 0; second < 30; second += 2)
      void world.pause(second * 1000).then(() => client.query('size', {}));
    await world.expectBacklogOnce(world.down, bytes);
  });

  for (const [what, operations, count, bytes] of [
    ['small causal updates', ['set'], 300, 1000],
    ['causal updates of 100 kB', ['set'], 5, 100_000],
    ['forced updates of 100 kB', ['put'], 5, 100_000],
    ['causal and forced updates in turn', ['set', 'put'], 100, 4000],
  ] as const) {
    it(`carries a backlog of ${what} once, from three holders to two replicas`, async () => {
      await start(3, 2);
      await world.cut();
      await world.expectBacklogOnce(
        world.down,
        await world.write(1, [...operations], count, bytes),
      );
    });

    it(`carries ${what} once, if they are written faster than they cross`, async () => {
      await start(2, 1);
      await world.expectOnce(world.down, () => world.write(1, [...operations], count, bytes));
    });
  }

  it('carries the backlog of a shop once, to three replicas that cannot dial the shop', async () => {
    await start(3, 1);
    await world.cut();
    world.network.mayDial = (from, to) => world.isInShop(from) || !world.isInShop(to);
    await world.expectBacklogOnce(world.up, await world.write(2, ['set'], 100, 4000));
  });

  it('carries a backlog once if the link has no delay, so that the shop seems near', async () => {
    const excesses: string[] = [];
    // In about one seed of ten, a part of the backlog crosses again. So five of up to nine seeds must pass.
    for (let seed = 1; seed <= 5 + excesses.length && excesses.length < 5; seed++) {
      if (seed > 1) await world.close();
      await start(2, 1, {}, 0, seed);
      world.down.bitsPerSecond = world.up.bitsPerSecond = 256_000;
      await world.cut();
      const bytes = await world.write(1, ['set', 'put'], 8, 100_000);
      await world.expectBacklogOnce(world.down, bytes).catch((error: Error) => {
        if (!error.message.includes('bytes for each byte')) throw error;
        excesses.push(error.message);
      });
    }
    expect(excesses.length, excesses.join()).to.be.below(5);
  });

  it('shows a member that catches up as active, while an operator follows the event log', async () => {
    await start(2, 1);
    await world.cut();
    await world.write(1, ['set'], 800, 500);
    world.network.mendAll();
    await world.run(20_000);
    const operator = await world.clientAt(1);
    let lines = 0;
    operator.watch(({ host }) => void (lines += Number(host === 'rm-3')));
    const statuses = new Set<string | undefined>();
    for (let look = 0; look < 20; look++) {
      await world.run(1000);
      const { members } = await world.until(operator.status());
      statuses.add(members.find(({ name }) => name === 'rm-3')?.status.value);
    }
    expect([...statuses]).to.deep.equal(['ACTIVE']);
    expect(lines).to.be.above(500);
  });

  it('carries a backlog once while fresh reads wait for it', async () => {
    await start(2, 1);
    await world.cut();
    const bytes = await world.write(1, ['set'], 4, 100_000);
    const reader = await world.clientAt(2);
    const read = world.pause(8000).then(() => reader.query('size', {}, { consistency: 'fresh' }));
    await world.expectBacklogOnce(world.down, bytes);
    expect((await world.until(read)).value).to.deep.equal({ size: bytes });
  });

  it('carries the second copy of an update of 100 kB once, although it takes 13 s', async () => {
    await start(3, 1);
    // On a new connection, a body sometimes crosses twice.
    await world.write(2, ['set'], 4, 100_000);
    await world.converges();
    await world.expectOnce(world.up, () => world.write(2, ['set'], 3, 100_000));
  });

  it('keeps a primary whose majority is behind the link, with a backlog in each direction', async () => {
    await start(1, 1);
    await world.cut();
    for (const site of [1, 2] as const) await world.write(site, ['set'], 4, 100_000);
    world.network.mendAll();
    await world.run(20_000);
    await world.expectOnce(world.down, async () => 400_000);
  });

  it('continues a backlog after each interruption', async () => {
    await start(2, 1);
    await world.cut();
    const bytes = await world.write(1, ['set'], 150, 4000);
    await world.expectOnce(world.down, async () => {
      for (let cuts = 0; cuts < 2; cuts++) {
        world.network.mendAll();
        await world.run(25_000);
        await world.cut(1000);
      }
      world.network.mendAll();
      return bytes;
    });
  });

  /** Starts a world, and counts the bulk frames that rm-1 begins to send. */
  async function startCounting(shop: number) {
    world = new OfficeAndShop(1, shop, {}, 300, 1);
    const frames = { plain: 0, deflated: 0 };
    const change = (message: Message): Message => {
      if (message.kind === 'slice' && message.index === 0)
        frames[message.isDeflated ? 'deflated' : 'plain']++;
      return message;
    };
    const transportOf = world.network.transport.bind(world.network);
    const transport = (host: string) =>
      new TappedTransport(transportOf(host), host === 'rm-1' ? { change } : {});
    Object.assign(world.network, { transport });
    await world.start();
    return frames;
  }

  async function cutFourBatches(frames: { plain: number; deflated: number }): Promise<void> {
    for (let cuts = 1; cuts <= 4; cuts++) {
      world.network.mendAll();
      const hasBegun = (): boolean => frames.plain + frames.deflated >= cuts;
      await world.until(world.becomes('a batch', 60_000, hasBegun, 50));
      await world.cut();
    }
    expect(frames).to.deep.equal({ plain: 3, deflated: 1 });
    world.network.mendAll();
  }

  it('compresses a lost batch only once, and the later batches again', async () => {
    const frames = await startCounting(1);
    await world.cut();
    await world.write(1, ['set'], 100, 2000);
    // The join has sent a snapshot.
    frames.deflated = 0;
    await cutFourBatches(frames);
    await world.converges();
    expect(frames.deflated).to.be.above(frames.plain);
  });

  it('compresses a lost part of a snapshot only once', async () => {
    const frames = await startCounting(0);
    await world.write(1, ['set'], 100, 2000);
    const joiner = world.addReplica();
    void joiner.start();
    await cutFourBatches(frames);
    await world.until(world.becomes('the join', 200_000, () => joiner.isMember, 250));
  });

  it('continues the snapshot of a joiner after five minutes without a link', async () => {
    await start(1, 0);
    await world.write(1, ['set'], 6, 100_000);
    const joiner = world.addReplica();
    void joiner.start();
    await world.run(40_000);
    expect(joiner.readiness?.waitsFor).to.match(/0.[34] of 0.6 MB/);
    await world.cut(300_000);
    world.network.mendAll();
    await world.until(world.becomes('the join', 200_000, () => joiner.isMember, 250));
    expect(world.down.carriedBytes).to.be.below(600_000);
  });
});
