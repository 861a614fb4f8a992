/** Restarts the sites one by one with a new build, amid calls, kills and cuts. */

import { FatalError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Service } from '../../../src/engine/service/define.js';
import { spareReportOf } from '../../../src/engine/spare/summary.js';
import { between } from '../../faults/partitions.js';
import { CONVERGENCE_MS } from '../checks/liveness.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { World } from '../world.js';
import type { Callers } from './callers.js';
import type { Build } from './edits.js';
import type { Ledger } from './ledger.js';
import { effectsIn } from './till-service.js';

/** A call takes about this long, so a fault within this time meets open calls. */
const CALL_MS = 15;

export class Rollout {
  /** The message of each refused start. */
  readonly refusals: string[] = [];
  /** The rare situations that this run has reached. */
  readonly reached = new Set<string>();
  /** The sites that are down for long, and the branches without their link. */
  readonly #away = new Set<ReplicaHost>();
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #callers: Callers;
  readonly #serviceOf: (build: Build) => Service;
  readonly #random: Random;

  constructor(
    world: World,
    ledger: Ledger,
    callers: Callers,
    serviceOf: (build: Build) => Service,
  ) {
    this.#world = world;
    this.#ledger = ledger;
    this.#callers = callers;
    this.#serviceOf = serviceOf;
    this.#random = world.random.child('rollout');
  }

  /** Gives these sites the build, in any order, until a start is refused. Resolves with the number of sites that have it. */
  async upgrade(sites: readonly ReplicaHost[], build: Build): Promise<number> {
    const random = this.#random;
    const waiting = sites.filter(({ name }) => this.#ledger.buildAt(name) !== build);
    while (waiting.length > 0) {
      const site = random.pick(waiting);
      const cut = random.chance(1, 3) ? this.#cutOff(random.pick(this.#present)) : null;
      await this.#stop(site, random.chance(1, 2));
      await this.#leaveUndone(site, build);
      const [isStarted] = await Promise.all([
        this.#startOrReturn(site, build),
        random.chance(1, 6) ? this.#killBeside(site) : null,
      ]);
      await this.trade();
      await cut;
      if (!isStarted) break;
      waiting.splice(waiting.indexOf(site), 1);
    }
    return sites.length - waiting.length;
  }

  get #present(): ReplicaHost[] {
    return this.#world.sites.filter((site) => !this.#away.has(site));
  }

  /** Takes a site away. The returned function brings it back, with the build that it had last. */
  async takeAway(site: ReplicaHost, how: 'down' | 'offline'): Promise<() => Promise<void>> {
    this.#away.add(site);
    if (how === 'offline') {
      const mend = this.#cut(site);
      return async () => {
        mend();
        this.#away.delete(site);
      };
    }
    await this.#callers.close(site.name);
    await this.#stop(site, this.#random.chance(1, 2));
    return async () => {
      await this.#start(site, this.#ledger.buildAt(site.name));
      this.#away.delete(site);
      this.#callers.reopen(site.name);
    };
  }

  /** A site that has missed a rollback first starts the earlier build once, as the refusal of its start advises (rule N15). */
  async #leaveUndone(site: ReplicaHost, build: Build): Promise<void> {
    const own = this.#ledger.buildAt(site.name);
    const common = own.lineage.find((each) => build.lineage.includes(each));
    if (common === undefined || common === own || common === build) return;
    this.reached.add('a site that has missed a rollback');
    await this.#start(site, common);
    await this.trade();
    await this.#stop(site, false);
  }

  async trade(): Promise<void> {
    for (let round = 0; round < 2; round++) {
      await this.#world.pause(50 + this.#random.below(500));
      this.#callers.fire();
    }
    await this.#world.pause(this.#random.below(200));
  }

  async #stop(site: ReplicaHost, isKill: boolean): Promise<void> {
    this.#callers.fire();
    await this.#world.pause(this.#random.below(CALL_MS));
    const { name, database } = site;
    if (database !== null)
      this.#ledger.past.push({
        site: name,
        effects: effectsIn(database, this.#ledger.buildAt(name)),
      });
    if (database !== null && spareReportOf(database) !== null) this.reached.add('spare values');
    this.#world.note(`${name} ${isKill ? 'is killed' : 'stops'}`);
    await (isKill ? site.crash() : site.shutDown());
    await this.#world.pause(this.#random.below(200));
  }

  /** After a refusal, the earlier build must start again. A late site then follows the refusal's advice. */
  async #startOrReturn(site: ReplicaHost, build: Build, mayRetry = true): Promise<boolean> {
    const earlier = this.#ledger.buildAt(site.name);
    try {
      await this.#start(site, build);
      await this.#awaitMigration(site);
      return true;
    } catch (error) {
      if (!(error instanceof FatalError)) throw error;
      this.refusals.push(`${site.name}: ${error.message}`);
      await this.#start(site, earlier);
      const isLate = this.#present.some(({ name }) => this.#ledger.buildAt(name) === build);
      if (!mayRetry || !isLate || !error.message.includes('let the earlier build connect'))
        return false;
      await this.#world.pause(CONVERGENCE_MS);
      await this.#stop(site, false);
      return this.#startOrReturn(site, build, false);
    }
  }

  /** Throws FatalError if the forced log refuses this start's migration (rule N7). Calls continue meanwhile. */
  async #awaitMigration(site: ReplicaHost): Promise<void> {
    const world = this.#world;
    if (site.driver?.awaitsMigration === true) this.#callers.fire();
    while (site.driver?.awaitsMigration === true) await world.pause(CALL_MS);
    const index = world.halted.findIndex((text) =>
      text.startsWith(`${site.name}: the migration of`),
    );
    if (index >= 0)
      throw new FatalError(world.halted.splice(index, 1).join().replace(`${site.name}: `, ''));
  }

  #start(site: ReplicaHost, build: Build): Promise<void> {
    this.#world.note(`${site.name} starts with [${build.edits.join(', ')}]`);
    this.#ledger.onStart(site.name, build);
    site.service = this.#serviceOf(build);
    return site.start();
  }

  /** Kills the primary, or else any other site, while this site starts and migrates. */
  async #killBeside(starting: ReplicaHost): Promise<void> {
    const others = this.#present.filter((site) => site !== starting);
    if (others.length === 0) return;
    await this.#world.pause(this.#random.below(4 * CALL_MS));
    const primary = others.find(({ driver }) => driver?.report(false).role === 'primary');
    const victim = primary ?? this.#random.pick(others);
    await this.#stop(victim, true);
    await this.#start(victim, this.#ledger.buildAt(victim.name));
  }

  async #cutOff(site: ReplicaHost): Promise<void> {
    const mend = this.#cut(site);
    await this.#world.pause(500 + this.#random.below(2000));
    mend();
  }

  /** Returns the function that ends this cut. */
  #cut(site: ReplicaHost): () => void {
    const world = this.#world;
    const { name } = site;
    const others = (this.#away.has(site) ? world.sites : this.#present).filter(
      (other) => other !== site,
    );
    const links = between(
      [name],
      others.map((other) => other.name),
    );
    world.note(`${name} is cut off`);
    for (const [from, to] of links) world.network.cut(from, to, { breakAfterMs: 0 });
    return () => {
      for (const [from, to] of links) world.network.mend(from, to);
      world.note(`${name} is connected again`);
    };
  }
}
