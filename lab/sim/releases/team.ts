/**
 * Takes a run through its releases. The team also leaves a canary running, undoes releases and reuses their
 * versions, while a member is dead or the branch is closed. After each step, every open site must serve at once.
 */

import type { Random } from '../../../src/base/random.js';
import { CONVERGENCE_MS } from '../checks/liveness.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { World } from '../world.js';
import type { Callers } from './callers.js';
import { addsValues, type Build, type EditName, isAdditive } from './edits.js';
import type { Ledger } from './ledger.js';
import type { Rollout } from './rollout.js';

/** Outlasts the comparison after a start, and the replicas' patience with an absent peer. */
const CANARY_MS = 12_000;

interface TeamInit {
  readonly world: World;
  readonly ledger: Ledger;
  readonly callers: Callers;
  readonly rollout: Rollout;
  readonly random: Random;
}

export class Team {
  readonly violations: string[] = [];
  /** One entry for each rollout. */
  readonly outcomes: string[] = [];
  /** The build that the members should run. */
  current: Build;
  readonly #init: TeamInit;
  /** The builds that a rollback can reach. */
  #earlier: Build[] = [];
  readonly #undone: Build[] = [];
  /** Ends the absence of each site. */
  readonly #returns = new Map<ReplicaHost, () => Promise<void>>();
  #branchLag = 0;

  constructor(init: TeamInit, first: Build) {
    this.#init = init;
    this.current = first;
  }

  async play(releases: readonly (readonly EditName[])[]): Promise<void> {
    const { rollout, random, world } = this.#init;
    await rollout.trade();
    let isWhole = true;
    for (const edits of releases) {
      const build = this.current.with(edits);
      const onlyAdds = edits.every(isAdditive);
      await this.#drawAbsences(onlyAdds);
      const outcome = await (onlyAdds ? this.#add(build) : this.#migrate(build));
      this.outcomes.push(`rollouts ${outcome}`);
      if (outcome === 'refused') continue;
      this.#branchLag++;
      if (!(isWhole = outcome !== 'refused halfway')) break;
      if (random.chance(1, 3)) await this.#upgradeBranch();
    }
    await this.#bringBack(world.sites);
    if (isWhole) await this.#showAllValues();
    await this.#upgradeBranch();
  }

  #draws(situation: string, inCases: number): boolean {
    const { random, rollout } = this.#init;
    if (!random.chance(1, inCases)) return false;
    rollout.reached.add(situation);
    return true;
  }

  /** A release with SQL may wait for all members (rule N4). */
  async #drawAbsences(onlyAdds: boolean): Promise<void> {
    const { world, rollout, random } = this.#init;
    const { replicas, branches } = world;
    if (this.#returns.size > 0 && random.chance(1, 2)) await this.#bringBack(world.sites);
    if (!onlyAdds) await this.#bringBack(replicas);
    const maySpare =
      onlyAdds && replicas.length > 2 && !replicas.some((each) => this.#returns.has(each));
    if (maySpare && this.#draws('a dead member', 2)) {
      const victim = random.pick(replicas);
      this.#returns.set(victim, await rollout.takeAway(victim, 'down'));
    }
    for (const branch of branches)
      if (!this.#returns.has(branch) && this.#draws('a closed branch', 3))
        this.#returns.set(
          branch,
          await rollout.takeAway(branch, random.pick(['down', 'offline'] as const)),
        );
  }

  /** A returning member runs its old build for a while. */
  async #bringBack(sites: readonly ReplicaHost[]): Promise<void> {
    for (const site of sites.filter((each) => this.#returns.has(each))) {
      await this.#returns.get(site)?.();
      this.#returns.delete(site);
      await this.#init.rollout.trade();
      if (site.isBranch) continue;
      await this.#expectProgress(true);
      await this.#expectStarts([site], this.current);
    }
  }

  #running(sites: readonly ReplicaHost[]): ReplicaHost[] {
    return sites.filter(({ driver }) => driver !== null);
  }

  async #migrate(build: Build): Promise<string> {
    const { world, rollout, ledger } = this.#init;
    ledger.isMigrating = true;
    const upgraded = await rollout.upgrade(world.replicas, build);
    // The team drops a release that no member has accepted.
    if (upgraded > 0) [this.current, this.#earlier] = [build, []];
    if (upgraded > 0 && upgraded < world.replicas.length) return 'refused halfway';
    ledger.isMigrating = false;
    await this.#expectProgress(true);
    return upgraded === 0 ? 'refused' : 'complete';
  }

  async #add(build: Build): Promise<string> {
    const { world, rollout, random } = this.#init;
    const members = this.#running(world.replicas);
    if (this.#draws('a branch ahead of the members', 4)) {
      await this.#upgradeBranches(this.#running(world.branches), build);
      await this.#expectProgress(true);
    }
    if (members.length > 1 && this.#draws('a lasting canary', 3)) {
      await rollout.upgrade([random.pick(members)], build);
      await world.pause(CANARY_MS);
      await rollout.trade();
      await this.#expectProgress(true);
      if (this.#draws('an undone canary', 2)) return this.#undo(build, this.current);
    }
    if ((await rollout.upgrade(members, build)) < members.length)
      return this.#undo(build, this.current);
    await this.#expectProgress(true);
    const version = build.migrations.length;
    if (
      version > this.current.migrations.length &&
      this.#undone.some(({ migrations }) => migrations.length === version)
    )
      rollout.reached.add('a reused version');
    this.#earlier.push(this.current);
    this.current = build;
    return random.chance(1, 2) ? this.#undo(build, random.pick(this.#earlier)) : 'complete';
  }

  async #undo(build: Build, earlier: Build): Promise<string> {
    const { world, rollout, random, ledger } = this.#init;
    const sites = this.#running(random.chance(1, 2) ? world.sites : world.replicas);
    const isLater = ({ name }: ReplicaHost): boolean =>
      ledger.buildAt(name).lineage.includes(earlier);
    if (
      sites.some(({ name }) => ledger.buildAt(name).migrations.length > earlier.migrations.length)
    )
      rollout.reached.add('a rollback');
    await this.#expectStarts(sites.filter(isLater), earlier);
    await this.#expectProgress(true);
    this.#undone.push(build);
    this.#earlier = this.#earlier.filter((each) => earlier.lineage.slice(1).includes(each));
    this.current = earlier;
    return 'undone';
  }

  /** Declares the undone names again, so that the verdict sees their values. */
  async #showAllValues(): Promise<void> {
    const undone = new Set(this.#undone.flatMap(({ edits }) => edits));
    const hidden = [...undone].filter((edit) => addsValues(edit) && !this.current.has(edit));
    if (hidden.length === 0) return;
    this.current = this.current.with(hidden);
    await this.#expectStarts(this.#init.world.replicas, this.current);
  }

  async #upgradeBranch(): Promise<void> {
    const { world, callers, ledger } = this.#init;
    const behind = this.#running(world.branches).filter(
      ({ name }) => ledger.buildAt(name) !== this.current,
    );
    if (behind.length === 0) return;
    for (const { name } of behind) this.violations.push(...(await callers.expectCallAt(name)));
    if (this.#branchLag > 1) this.outcomes.push('branches two or more releases behind');
    this.#branchLag = 0;
    await this.#upgradeBranches(behind, this.current);
    await this.#expectProgress(false);
  }

  /** A branch may omit a required column only once it has heard that every member has dropped it (rule N4). */
  async #upgradeBranches(branches: readonly ReplicaHost[], build: Build): Promise<void> {
    const { world, rollout, ledger } = this.#init;
    const dropping = branches.filter(
      (branch) =>
        this.#returns.has(branch) &&
        build.has('drop-column') &&
        !ledger.buildAt(branch.name).has('drop-column'),
    );
    await this.#bringBack(dropping);
    if (dropping.length > 0) await world.pause(CONVERGENCE_MS);
    await rollout.upgrade(branches, build);
  }

  async #expectStarts(sites: readonly ReplicaHost[], build: Build): Promise<void> {
    const { rollout } = this.#init;
    if ((await rollout.upgrade(sites, build)) < sites.length)
      throw new Error(`the start of ${rollout.refusals.at(-1)}`);
  }

  async #expectProgress(includesForced: boolean): Promise<void> {
    this.violations.push(...(await this.#init.callers.expectProgress(includesForced)));
  }
}
