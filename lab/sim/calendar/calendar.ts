/**
 * Plays weeks in a chain of shops. Each site runs `hearsay serve`, sells for some seconds a day, and is off at night.
 * A night costs no CPU, because no process runs.
 */

import { isReservedOrigin, type Origin } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import { between } from '../../faults/partitions.js';
import type { ClientHost } from '../client-host.js';
import { converge, shrinks } from '../liveness.js';
import type { ReplicaHost } from '../replica-host.js';
import type { World } from '../world.js';

const DAY_MS = 24 * 3_600_000;

/** Enough for the starts to be granted, and for an election. */
const MORNING_MS = 4000;

/** The removal of an offer must be later than the offer at every site. */
const OFFER_DAYS = 2;

export interface Day {
  /** Sites that stay switched off. */
  readonly closed?: readonly string[];
  /** Sites that sell without a link. */
  readonly cutOff?: readonly string[];
  /** @default 2,000 */
  readonly afternoonMs?: number;
}

export class Calendar {
  /** The most origins in any replica's timestamp, for each evening. */
  readonly origins: number[] = [];
  /** The most records in any replica's log, for each evening. */
  readonly logRecords: number[] = [];
  readonly #world: World;
  readonly #random: Random;
  readonly #tills = new Map<ReplicaHost, ClientHost>();
  readonly #sales: string[] = [];
  readonly #withdrawn = new Set<string>();
  #day = 0;

  /** The world must run `shopService` with `serves`. */
  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.child('calendar');
  }

  /** Plays a night and the next day. Rejects if an open site refuses a sale. */
  async play({ closed = [], cutOff = [], afternoonMs = 2000 }: Day = {}): Promise<void> {
    const world = this.#world;
    await this.#night();
    const names = world.sites.map(({ name }) => name);
    for (const [from, to] of between(cutOff, names)) {
      if (from !== to) world.network.cut(from, to, { breakAfterMs: 0 });
    }
    const open = world.sites.filter(({ name }) => !closed.includes(name));
    for (const site of open) {
      await world.until(site.start());
      await world.run(this.#random.below(200));
    }
    await world.run(MORNING_MS);
    await world.until(Promise.all(open.map((site) => this.#sell(site))));
    const office = open.find(({ name }) => !cutOff.includes(name));
    if (office !== undefined) await world.until(this.#withdraw(office));
    await world.run(afternoonMs);
    this.origins.push(Math.max(...open.map(originsAt)));
    this.logRecords.push(Math.max(...open.map(({ driver }) => driver?.figures.logRecords ?? 0)));
  }

  /** Plays a day with all sites, and describes each lost or doubled sale and each offer that has returned. */
  async audit(): Promise<string[]> {
    const world = this.#world;
    await this.play();
    const rest = await world.until(converge(world, world.replicas, { isWhole: true }));
    const shrunk = await world.until(shrinks(world));
    const troubles = [rest.trouble ?? [], shrunk.trouble ?? [], world.halted].flat();
    for (const { name, database } of world.sites) {
      const sales = database?.all<{ id: string; runs: number }>('SELECT id, runs FROM sales');
      const runs = new Map(sales?.map((sale) => [sale.id, sale.runs]));
      for (const id of this.#sales) {
        if (runs.get(id) !== 1) troubles.push(`${name} counts ${id} ${runs.get(id) ?? 0} times`);
      }
      for (const { id } of database?.all<{ id: string }>('SELECT id FROM offers') ?? []) {
        if (this.#withdrawn.has(id)) troubles.push(`${name} has the removed ${id}`);
      }
    }
    return troubles;
  }

  /** Some sites shut down in order, and some lose power. The tills sleep, and keep their sessions. */
  async #night(): Promise<void> {
    const world = this.#world;
    for (const site of world.sites) {
      await world.until(this.#random.chance(1, 3) ? site.crash() : site.shutDown());
    }
    await world.run(100);
    for (const till of this.#tills.values()) till.freeze();
    await world.run(DAY_MS - (world.scheduler.monotonicMs() % DAY_MS));
    for (const till of this.#tills.values()) till.thaw();
    world.network.mendAll();
    for (const [site, till] of this.#tills) this.#confine(till, site);
    this.#day++;
  }

  async #sell(site: ReplicaHost): Promise<void> {
    const { client } = this.#tillOf(site);
    const id = `the sale of ${site.name} on day ${this.#day}`;
    try {
      await client.update('sell', { id });
      this.#sales.push(id);
      await client.update('offer', { id: `offer ${this.#day}` });
      const { value } = await client.query('sale', { id });
      if (JSON.stringify(value) !== '[{"runs":1}]')
        throw new Error('its till does not see it once');
    } catch (cause) {
      throw new Error(`${id} failed: ${String(cause)}`, { cause });
    }
  }

  async #withdraw(site: ReplicaHost): Promise<void> {
    const id = `offer ${this.#day - OFFER_DAYS}`;
    await this.#tillOf(site).client.update('withdraw', { id });
    this.#withdrawn.add(id);
  }

  #tillOf(site: ReplicaHost): ClientHost {
    const known = this.#tills.get(site);
    if (known !== undefined) return known;
    const till = this.#world.newClient([site.name], { user: 'till', timeoutMs: 15_000 });
    this.#tills.set(site, till);
    this.#confine(till, site);
    return till;
  }

  #confine(till: ClientHost, site: ReplicaHost): void {
    const { sites, network } = this.#world;
    for (const other of sites) {
      if (other !== site) network.cut(till.name, other.name, { breakAfterMs: 0 });
    }
  }
}

const originsAt = ({ driver }: ReplicaHost): number =>
  Object.keys(driver?.report(false)['valueTS'] ?? {}).filter(
    (origin) => !isReservedOrigin(origin as Origin),
  ).length;
