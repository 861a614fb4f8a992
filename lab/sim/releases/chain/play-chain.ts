/** Plays one seed in which shops sell, and imports correct their prices, through cuts, a conversion, a refill of their office, and a clock that is years behind. */

import { thrownText } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import { between } from '../../../faults/partitions.js';
import { converge } from '../../checks/liveness.js';
import { WORLD_COMPONENTS } from '../../components.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import { type Backup, backUp } from '../../scenarios/restore.js';
import { World } from '../../world.js';
import { whenRight } from '../conversions/wait-for.js';
import type { ReleasesReport } from '../play-releases.js';
import { chainService, type Receipt, receiptsIn, WEB } from './chain-service.js';
import { PriceLists } from './price-lists.js';
import { Tills } from './tills.js';

const YEARS_MS = 8 * 365 * 24 * 3_600_000;
const POWER_CUT_MS = 120_000;

export async function playChain(options: {
  readonly seed: number;
  readonly trace?: boolean;
}): Promise<ReleasesReport> {
  // Loading SQLite takes real time, for which virtual time does not wait.
  (await openSqlDatabase()).close();
  return new Play(options.seed, options.trace ?? false).run();
}

class Play {
  readonly #world: World;
  readonly #random: Random;
  readonly #tills: Tills;
  readonly #prices: PriceLists;
  readonly #converted = chainService(2);
  readonly #violations: string[] = [];
  readonly #reached = new Set<string>();
  readonly #cutOff = new Set<ReplicaHost>();
  readonly #steps: string[] = [];
  #backup: { readonly state: Backup; readonly receipts: Receipt[] } | null = null;

  constructor(seed: number, trace: boolean) {
    this.#world = new World(
      {
        seed,
        trace,
        service: chainService(1),
        replicas: seed % 2 === 0 ? 1 : 3,
        branches: 2,
        frontends: 0,
        serves: true,
        snapshotEvery: seed % 3 === 0 ? 10 : 1000,
      },
      WORLD_COMPONENTS,
    );
    this.#random = this.#world.random.child('chain');
    this.#tills = new Tills(this.#world);
    this.#prices = new PriceLists(this.#world, (what) => this.#reached.add(what));
  }

  async run(): Promise<ReleasesReport> {
    const world = this.#world;
    await world.start();
    try {
      await world.until(this.#play());
    } catch (error) {
      this.#violations.push(`STOPPED: ${thrownText(error)}`);
    }
    await world.close();
    const found = [
      world.halted,
      this.#tills.violations,
      this.#prices.violations,
      this.#violations,
      world.brokenRules(),
    ];
    return {
      plan: `members: ${world.replicas.length}, ${this.#steps.join(', ')}`,
      violations: [...new Set(found.flat())],
      refusals: [],
      outcomes: [...this.#reached].map((what) => `seeds with ${what}`),
      events: world.events,
      said: world.said,
    };
  }

  async #play(): Promise<void> {
    const random = this.#random;
    const steps: [name: string, run: () => Promise<void>][] = [
      ['backup', () => this.#backUp()],
      ['refill', () => this.#refill()],
    ];
    const insert = (...step: (typeof steps)[number]): void =>
      void steps.splice(random.below(steps.length + 1), 0, step);
    insert('conversion', () => this.#release());
    insert('slow clock', () => this.#startWithSlowClock(random.pick(this.#world.branches)));
    await this.#tills.open();
    await this.#prices.open();
    await this.#rest();
    for (const [name, run] of steps) {
      for (const branch of this.#world.branches) this.#setLink(branch, random.chance(2, 3));
      await this.#trade();
      this.#steps.push(name);
      await run();
      await this.#trade();
    }
    await this.#judge();
  }

  async #trade(): Promise<void> {
    for (let round = 0; round < 2; round++) {
      await this.#tills.trade();
      await this.#world.pause(50 + this.#random.below(1500));
    }
    await this.#prices.trade();
  }

  #setLink(branch: ReplicaHost, isUp: boolean): void {
    const { network, replicas } = this.#world;
    const members = replicas.map(({ name }) => name);
    for (const [from, to] of between([branch.name], members))
      if (isUp) network.mend(from, to);
      else network.cut(from, to, { breakAfterMs: 0 });
    if (isUp) this.#cutOff.delete(branch);
    else this.#cutOff.add(branch);
  }

  async #backUp(): Promise<void> {
    const [first] = this.#world.replicas as [ReplicaHost];
    const state = await backUp(this.#world, { refill: true, at: [first.name] });
    const receipts = receiptsIn(first.database as Database, first.service.version, WEB);
    this.#backup = { state, receipts };
    this.#prices.model.onBackup();
  }

  async #refill(): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const { state, receipts } = this.#backup ?? { state: null, receipts: [] };
    if (state === null) throw new Error('the refill has no backup');
    await Promise.all(world.replicas.map((member) => member.crash()));
    await world.pause(1000);
    if (this.#tills.onOfficeLost(receipts) > 0)
      this.#reached.add("refilled sales of the office's home");
    this.#prices.model.onOfficeLost();
    world.restore(state);
    await Promise.all(world.replicas.map((member) => member.start()));
    await this.#trade();
    const error = await this.#tills.sell(WEB);
    if (error?.message.includes('was restored'))
      this.#reached.add('a home that waits for the refill');
    const victim = random.pick(world.sites);
    await victim.crash();
    await world.pause(random.below(3000));
    await victim.start();
  }

  async #release(): Promise<void> {
    for (const member of this.#world.replicas) await this.#restart(member, this.#converted);
    await this.#trade();
    for (const branch of this.#world.branches) await this.#tryUpgrade(branch);
  }

  async #restart(site: ReplicaHost, service = site.service): Promise<void> {
    if (site.isUp) await (this.#random.chance(1, 2) ? site.crash() : site.shutDown());
    site.service = service;
    await site.start();
  }

  /** Whichever build runs afterwards, a shop without its link must sell. */
  async #tryUpgrade(branch: ReplicaHost): Promise<void> {
    const earlier = branch.service;
    try {
      await this.#restart(branch, this.#converted);
    } catch (error) {
      if (!this.#cutOff.has(branch)) throw error;
      this.#reached.add('a refused upgrade of a shop');
      await this.#restart(branch, earlier);
    }
    if (this.#cutOff.has(branch)) await this.#expectSale(branch);
  }

  async #expectSale({ name }: ReplicaHost): Promise<void> {
    await this.#world.pause(5000);
    const error = await this.#tills.sell(name);
    if (error !== null)
      this.#violations.push(`STUCK: ${name} does not sell alone: ${error.message}`);
  }

  async #startWithSlowClock(branch: ReplicaHost): Promise<void> {
    this.#setLink(branch, false);
    await branch.crash();
    await this.#world.pause(POWER_CUT_MS);
    branch.stepClock(-YEARS_MS);
    this.#prices.slowClocks.add(branch);
    await branch.start();
    await this.#expectSale(branch);
    this.#reached.add('a slow clock');
  }

  async #judge(): Promise<void> {
    const world = this.#world;
    for (const branch of world.branches) {
      this.#setLink(branch, true);
      if (branch.service !== this.#converted) await this.#restart(branch, this.#converted);
    }
    const wrong = (): string[] =>
      world.sites.flatMap((site) => [...this.#tills.wrongAt(site), ...this.#prices.wrongAt(site)]);
    await whenRight(world, wrong);
    await this.#rest();
    await this.#tills.sellEverywhere();
    await this.#rest();
    this.#violations.push(...wrong());
    await this.#prices.takeStock();
    await this.#rest();
    if (new Set(world.sites.map((site) => site.stateHash())).size > 1)
      this.#violations.push('SPLIT: the sites have different states');
  }

  async #rest(): Promise<void> {
    const { problem } = await converge(this.#world, this.#world.replicas, { isWhole: true });
    if (problem !== null) throw new Error(problem);
  }
}
