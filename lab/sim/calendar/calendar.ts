/**
 * Plays weeks in a chain of shops. Each site runs `hearsay serve`, sells for some seconds a day, and is off at night.
 * A night costs no CPU, because no process runs.
 */

import { isReservedOrigin, type Origin } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import { between } from '../../faults/partitions.js';
import type { ClientHost } from '../hosts/client-host.js';
import { converge, shrinks } from '../checks/liveness.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { World } from '../world.js';
import { Operator } from './operator.js';
import { readableSales, salesIn } from './readable-sales.js';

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
  /** The afternoon ends once every open site has rejoined, and an operator has settled its updates. */
  readonly endsAtRest?: boolean;
  /** The operator does not settle those updates today. */
  readonly leavesUnsettled?: boolean;
  /** All sites have been off for so many nights. @default 1 */
  readonly nights?: number;
  /** Changes disks while all sites are off. */
  readonly atNight?: () => void;
  /** Sites whose tills start new sessions, because the disk has lost what they have seen. */
  readonly newTills?: readonly string[];
  /** Sites that cannot serve in the morning. Their new tills sell in the evening. */
  readonly lateTills?: readonly string[];
  /** Sites whose damage may leave no readable state. With a state, they must sell. */
  readonly mayFail?: readonly string[];
}

export class Calendar {
  /** The most origins in any replica's timestamp, for each evening. */
  readonly origins: number[] = [];
  /** The most records in any replica's log, for each evening. */
  readonly logRecords: number[] = [];
  /** The sales that no disk could read after a mishap, and that no member had. */
  readonly waived = new Set<string>();
  readonly operator: Operator;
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
    this.operator = new Operator(world);
  }

  get days(): number {
    return this.#day;
  }

  /** Plays a night and the next day. Rejects if an open site refuses a sale. */
  async play(day: Day = {}): Promise<void> {
    const { closed = [], cutOff = [], afternoonMs = 2000, lateTills = [], mayFail = [] } = day;
    const world = this.#world;
    await this.#night(day.nights ?? 1);
    if (day.atNight !== undefined) this.#strike(day.atNight);
    for (const [site, till] of this.#tills) {
      if (![...(day.newTills ?? []), ...lateTills].includes(site.name)) continue;
      till.vanish();
      this.#tills.delete(site);
    }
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
    const late = open.filter(({ name }) => lateTills.includes(name));
    const early = open.filter(
      (site) => !late.includes(site) && (site.driver !== null || !mayFail.includes(site.name)),
    );
    await world.until(Promise.all(early.map((site) => this.#sell(site))));
    const office = early.find(({ name }) => !cutOff.includes(name));
    if (office !== undefined) await world.until(this.#withdraw(office));
    if (day.endsAtRest === true) await this.#rest(open, afternoonMs);
    else await world.run(afternoonMs);
    const isUnsettled = open.some(({ driver }) => driver?.report(false).unsettledUpdates !== 0);
    if (day.endsAtRest === true && day.leavesUnsettled !== true && isUnsettled)
      await this.operator.settle();
    await world.until(Promise.all(late.map((site) => this.#sell(site))));
    if (late.length > 0) await world.run(1000);
    this.origins.push(Math.max(...open.map(originsAt)));
    this.logRecords.push(Math.max(...open.map(({ driver }) => driver?.figures.logRecords ?? 0)));
  }

  /** Plays a day with all sites, and describes each lost or doubled sale and each offer that has returned. */
  async audit(): Promise<string[]> {
    const world = this.#world;
    await this.play();
    const rest = await world.until(converge(world, world.replicas, { isWhole: true }));
    const shrunk = await world.until(shrinks(world));
    const problems = [rest.problem ?? [], shrunk.problem ?? [], world.halted].flat();
    for (const { name, database } of world.sites) {
      const sales = database?.all<{ id: string; runs: number }>('SELECT id, runs FROM sales');
      const runs = new Map(sales?.map((sale) => [sale.id, sale.runs]));
      for (const id of this.#sales) {
        if (this.waived.has(id) && runs.get(id) === undefined) continue;
        if (runs.get(id) !== 1) problems.push(`${name} counts ${id} ${runs.get(id) ?? 0} times`);
      }
      for (const { id } of database?.all<{ id: string }>('SELECT id FROM offers') ?? []) {
        if (this.#withdrawn.has(id)) problems.push(`${name} has the removed ${id}`);
      }
    }
    return problems;
  }

  /** Waives the sales that a mishap has destroyed. */
  #strike(mishap: () => void): void {
    const before = this.#readable;
    mishap();
    const after = this.#readable;
    for (const id of this.#sales) if (before.has(id) && !after.has(id)) this.waived.add(id);
  }

  get #readable(): Set<string> {
    const { sites, replicas } = this.#world;
    return new Set([
      ...sites.flatMap(({ disks }) => disks.flatMap(readableSales)),
      ...sites.flatMap(({ unsettled }) => unsettled.map(({ args }) => String(args['id']))),
      ...replicas.flatMap((member) => salesIn(member.storedStates)),
    ]);
  }

  /** Waits until no open site stands in. */
  async #rest(open: readonly ReplicaHost[], withinMs: number): Promise<void> {
    const world = this.#world;
    const clusterOf = ({ driver }: ReplicaHost): unknown => driver?.report(false)['members'];
    const isBack = (site: ReplicaHost): boolean =>
      site.isMember &&
      site.driver?.report(false)['standsIn'] === false &&
      site.driver.isStartGranted &&
      JSON.stringify(clusterOf(site)) === JSON.stringify(open[0] && clusterOf(open[0]));
    for (let leftMs = withinMs; !open.every(isBack); leftMs -= 1000) {
      const late = open.filter((site) => !isBack(site)).map(({ name }) => name);
      if (leftMs <= 0) throw new Error(`${late.join(', ')} did not rejoin on day ${this.#day}`);
      await world.run(1000);
    }
    await world.run(2000);
  }

  /** Some sites shut down in order, and some lose power. The tills sleep, and keep their sessions. */
  async #night(nights: number): Promise<void> {
    const world = this.#world;
    for (const site of world.sites) {
      await world.until(this.#random.chance(1, 3) ? site.crash() : site.shutDown());
    }
    await world.run(100);
    for (const till of this.#tills.values()) till.freeze();
    await world.run(nights * DAY_MS - (world.scheduler.monotonicMs() % DAY_MS));
    for (const till of this.#tills.values()) till.thaw();
    world.network.mendAll();
    for (const [site, till] of this.#tills) this.#pin(till, site);
    this.#day += nights;
  }

  async #sell(site: ReplicaHost): Promise<void> {
    const { client } = this.#tillOf(site);
    const id = `the sale of ${site.name} on day ${this.#day}.`;
    const ask = () => client.query('sale', { id });
    const runs = async (): Promise<string> => {
      const { value } = await ask().catch((error: unknown) => {
        if (String(error).includes('its branches refill it')) return ask();
        throw error;
      });
      return JSON.stringify(value);
    };
    try {
      await client.update('sell', { id }).catch(async (error: unknown) => {
        // The sale has met a switch with a stamp from a doubted clock. The till follows the error's advice (rule A8).
        if (!String(error).includes('write time of this update is outdated')) throw error;
        if ((await runs()) === '[]') await client.update('sell', { id });
      });
      this.#sales.push(id);
      await client.update('offer', { id: `offer ${this.#day}` });
      if ((await runs()) !== '[{"runs":1}]') throw new Error('its till does not see it once');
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
    this.#pin(till, site);
    return till;
  }

  #pin(till: ClientHost, site: ReplicaHost): void {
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
