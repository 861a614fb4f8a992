/**
 * SCENARIOS 21 to 23 with real processes: the primary is killed, or stopped, while four clients order
 * the same dishes until they are sold out. No accepted order is lost or doubled, stock adds up, and no
 * client notices more than a wait.
 */

import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import { HearsayError } from '../../src/base/errors.js';
import type { Client } from '../../src/client/api.js';
import { Pace } from './support/pace.js';
import { PostcodeSite } from './support/postcode-site.js';

const pace = new Pace();

/** Plenty of these, few of those: some orders are refused while primaries change. */
const DISHES = ['onion-bhajis', 'garlic-mushrooms', 'halloumi-fingers', 'crab-toast'] as const;

/** Longer than any failover: a request that waits for one must not fail. */
const TIMEOUT_MS = 60_000;

interface Line {
  readonly item: string;
  readonly quantity: number;
}

interface Placed {
  readonly orderId: number;
  readonly status: string;
  readonly items: readonly Line[];
}

type Stock = ReadonlyMap<string, number>;

class Diner {
  readonly client: Client;
  /** What this client was told was ordered, and what was cancelled. */
  readonly accepted = new Map<number, readonly Line[]>();
  readonly cancelled = new Set<number>();
  readonly failures: string[] = [];
  /** When each request that came to an end did so, ms. */
  readonly endedMs: number[] = [];
  refused = 0;

  constructor(client: Client) {
    this.client = client;
  }

  async dine(isOver: () => boolean): Promise<void> {
    for (let n = 0; !isOver(); n++) {
      const items = [{ item: DISHES[n % DISHES.length] ?? DISHES[0], quantity: 1 }];
      await this.#attempt(async () => {
        const { result } = await this.client.update('order', { items, delivery: 'collect' });
        const { orderId } = result as { orderId: number };
        expect(this.accepted.has(orderId), `order ${orderId} twice`).to.equal(false);
        this.accepted.set(orderId, items);
      });
      // Half of it is given back, so that there is something left to sell to the end.
      const [oldest] = [...this.accepted.keys()].filter((id) => !this.cancelled.has(id));
      if (n % 2 === 1 && oldest !== undefined) {
        await this.#attempt(async () => {
          await this.client.update('cancel', { orderId: oldest });
          this.cancelled.add(oldest);
        });
      }
      await pace.pause();
    }
  }

  /** Cancels the open orders, so that the next test has stock to sell. */
  async returnAll(): Promise<void> {
    const open = [...this.accepted.keys()].filter((id) => !this.cancelled.has(id));
    await Promise.all(open.map((orderId) => this.client.update('cancel', { orderId })));
  }

  async #attempt(request: () => Promise<void>): Promise<void> {
    try {
      await request();
    } catch (error) {
      if (error instanceof HearsayError && error.code === 'REFUSED') this.refused++;
      else this.failures.push(String(error));
    }
    this.endedMs.push(performance.now());
  }
}

describe('orders while primaries fail', () => {
  let cluster: ProcessCluster;
  let postcodes: PostcodeSite;
  let diners: Diner[];
  let dinners = 0;
  let stockBefore: Stock;
  let isOver: boolean;
  let dinner: Promise<unknown>;

  before(async () => {
    postcodes = await PostcodeSite.open();
    const frontendWords = ['--postcodes-io', postcodes.url, '--getthedata', postcodes.url];
    const service = 'hungry';
    cluster = await ProcessCluster.start({ replicas: 3, frontends: 2, service, frontendWords });
  });

  // After a failure, the diners would keep the process alive.
  afterEach(() => {
    isOver = true;
  });

  after(async () => {
    await cluster?.close();
    await postcodes.close();
  });

  async function open(): Promise<void> {
    await cluster.primary();
    dinners++;
    const homes = [['fe-1'], ['fe-2'], ['fe-1', 'fe-2'], ['fe-2', 'fe-1']];
    diners = await Promise.all(
      homes.map(async (frontends, index) => {
        const options = { user: `diner-${dinners}-${index}`, timeoutMs: TIMEOUT_MS };
        return new Diner(await cluster.client(frontends, options));
      }),
    );
    stockBefore = await stockOf(await cluster.client());
    isOver = false;
    dinner = Promise.all(diners.map((diner) => diner.dine(() => isOver)));
    await progress(20);
  }

  const ended = (): number => diners.reduce((sum, { endedMs }) => sum + endedMs.length, 0);

  async function progress(more: number): Promise<void> {
    const target = ended() + more;
    await pace.hurryUntil(`${more} more requests`, () => {
      expect(diners.flatMap(({ failures }) => failures)).to.deep.equal([]);
      return ended() >= target;
    });
  }

  /** The longest time in which no request of anybody ended, since `fromMs`. */
  function gapSince(fromMs: number): number {
    const times = diners.flatMap(({ endedMs }) => endedMs).filter((atMs) => atMs >= fromMs);
    times.sort((a, b) => a - b);
    return Math.max(...times.map((atMs, index) => atMs - (times[index - 1] ?? fromMs)));
  }

  async function closeTheBooks(): Promise<void> {
    isOver = true;
    await dinner;
    expect(diners.flatMap(({ failures }) => failures)).to.deep.equal([]);
    await cluster.agreed();
    const left = await stockOf(await cluster.client());
    const sold = new Map<string, number>();
    const ids = new Set<number>();
    for (const { client, accepted, cancelled } of diners) {
      const { value } = await client.query('orders', {}, { consistency: 'fresh' });
      const placed = value as Placed[];
      expect(placed.map(({ orderId }) => orderId)).to.have.members([...accepted.keys()]);
      for (const { orderId, status, items } of placed) {
        expect(ids.has(orderId), `order ${orderId} twice`).to.equal(false);
        ids.add(orderId);
        expect(status).to.equal(cancelled.has(orderId) ? 'cancelled' : 'placed');
        if (status === 'cancelled') continue;
        for (const { item, quantity } of items) sold.set(item, (sold.get(item) ?? 0) + quantity);
      }
    }
    for (const [item, stock] of stockBefore) {
      expect((left.get(item) ?? 0) + (sold.get(item) ?? 0), item).to.equal(stock);
      expect(left.get(item)).to.be.at.least(0);
    }
    expect(ids.size).to.be.above(0);
    await Promise.all(diners.map((diner) => diner.returnAll()));
  }

  it('scenario 21 and 23: the primary is killed, and restarts', async () => {
    await open();
    const primary = await cluster.primary();
    const killedMs = performance.now();
    await cluster.kill(primary);
    await progress(40);
    const gapMs = gapSince(killedMs);
    await cluster.start(primary);
    await cluster.recovered();
    await progress(20);
    await closeTheBooks();
    const refused = diners.reduce((sum, diner) => sum + diner.refused, 0);
    console.log(
      `        without service: ${gapMs.toFixed(0)} ms; ${ended()} requests, ${refused} refused`,
    );
  });

  it('scenario 22: a primary that is stopped past the change of view, and goes on, accepts nothing more', async () => {
    await open();
    const primary = await cluster.primary();
    const stoppedMs = performance.now();
    cluster.part(primary).freeze();
    await progress(40);
    const gapMs = gapSince(stoppedMs);
    cluster.part(primary).thaw();
    await progress(40);
    expect(await cluster.primary()).to.not.equal(primary);
    await closeTheBooks();
    console.log(`        without service while the primary stood still: ${gapMs.toFixed(0)} ms`);
  });
});

async function stockOf(client: Client): Promise<Stock> {
  const { value } = await client.query('menu', {}, { consistency: 'fresh' });
  return new Map(
    (value as { item: string; stock: number }[]).map(({ item, stock }) => [item, stock]),
  );
}
