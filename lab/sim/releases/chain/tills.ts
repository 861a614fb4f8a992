/** Sells at every home of a chain, and judges the receipts. */

import { HearsayError } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import { CLOCK_WRONG_MS } from '../../../../src/replica/gossip/retention/clocks.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import type { World } from '../../world.js';
import { clientAt, HASTY_MS } from '../site-client.js';
import { FIRST_STOCK, type Receipt, receiptsIn, stockIn, WEB } from './chain-service.js';

/** Only a till that is further ahead corrects a slow clock (rule K10). A call also waits for less before it gets its write time. */
const TIME_MARGIN_MS = CLOCK_WRONG_MS;

interface Sale extends Receipt {
  readonly shop: string;
}

const receiptsAt = ({ database, service }: ReplicaHost, shop: string): Receipt[] =>
  database === null ? [] : receiptsIn(database, service.version, shop);

export class Tills {
  readonly violations: string[] = [];
  readonly #world: World;
  readonly #random: Random;
  /** The sales that a customer has a number for. */
  #sales: Sale[] = [];
  #tags = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.child('tills');
  }

  get #homes(): string[] {
    return [WEB, ...this.#world.branches.map(({ name }) => name)];
  }

  #siteOf(shop: string): ReplicaHost {
    const world = this.#world;
    return shop === WEB ? this.#random.pick(world.replicas) : world.replica(shop);
  }

  async open(): Promise<void> {
    for (const shop of this.#homes) {
      const host = clientAt(this.#world, [this.#siteOf(shop).name], 10 * HASTY_MS);
      await host.client.update('open', { shop });
      host.vanish();
    }
  }

  /** Starts a few sales at each home, some of them at a wrong site. */
  async trade(): Promise<void> {
    const random = this.#random;
    const sales = this.#homes.flatMap((shop) =>
      Array.from({ length: random.below(3) }, () =>
        this.sell(shop, random.chance(1, 6) ? random.pick(this.#world.sites) : undefined),
      ),
    );
    await Promise.all(sales);
  }

  /** Returns the error, or null. */
  async sell(shop: string, site = this.#siteOf(shop)): Promise<HearsayError | null> {
    const world = this.#world;
    const [tag, cents] = [`sale-${++this.#tags}`, 1 + this.#random.below(9999)];
    const after = this.#sales.filter((sale) => sale.shop === shop).length;
    const atMs = world.scheduler.wallMs();
    const host = clientAt(world, [site.name], HASTY_MS);
    try {
      const { result } = await host.client.update('sell', { shop, tag, cents, after });
      this.#sales.push({ shop, tag, cents, atMs, number: result as number });
      return null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (error.code === 'REFUSED')
        this.violations.push(`REFUSED: ${site.name} has judged ${tag} of ${shop} on old rows`);
      return error;
    } finally {
      host.vanish();
    }
  }

  /** Forgets the office's sales that neither the backup nor a branch has, and returns how many only a branch has. */
  onOfficeLost(backedUp: readonly Receipt[]): number {
    const seen = this.#world.branches.flatMap((branch) => receiptsAt(branch, WEB));
    const kept = new Set([...backedUp, ...seen].map(({ tag }) => tag));
    this.#sales = this.#sales.filter(({ shop, tag }) => shop !== WEB || kept.has(tag));
    return kept.size - backedUp.length;
  }

  /** The cluster must be at rest. */
  async sellEverywhere(): Promise<void> {
    for (const shop of this.#homes) {
      const error = await this.sell(shop);
      if (error !== null) this.violations.push(`STUCK: ${shop} does not sell: ${error.message}`);
    }
  }

  wrongAt(site: ReplicaHost): string[] {
    return this.#homes.flatMap((shop) => {
      const receipts = receiptsAt(site, shop);
      const problems = this.#sales
        .filter((sale) => sale.shop === shop && !isRight(sale, receipts))
        .map((sale) => `WRONG: ${JSON.stringify(sale)} has no such receipt at ${site.name}`);
      if (receipts.some(({ number }, at) => number !== at + 1))
        problems.push(
          `NUMBERS: ${shop} has ${receipts.map(({ number }) => number).join()} at ${site.name}`,
        );
      if (site.database && stockIn(site.database, shop) !== FIRST_STOCK - receipts.length)
        problems.push(`STOCK: that of ${shop} does not match its receipts at ${site.name}`);
      return problems;
    });
  }
}

const isRight = (sale: Sale, receipts: readonly Receipt[]): boolean =>
  receipts.some(
    ({ tag, number, cents, atMs }) =>
      tag === sale.tag &&
      number === sale.number &&
      cents === sale.cents &&
      Math.abs(atMs - sale.atMs) <= TIME_MARGIN_MS,
  );
