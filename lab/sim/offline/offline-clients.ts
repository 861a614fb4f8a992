/** The offline clients of a run (rules A28, A29). They work under the faults, may stay away for days or meet a restore, and must catch up. */

import type { MemberId } from '../../../src/base/ids.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Random } from '../../../src/base/random.js';
import { drawMs } from '../../faults/scene.js';
import { converge } from '../checks/liveness.js';
import { lossesById } from '../checks/losses.js';
import { type MarksAnswer, marksAt } from '../clients/marks.js';
import type { Plan } from '../plan.js';
import type { World } from '../world.js';
import { Couriers } from './couriers.js';
import { Device } from './device.js';
import { KEY_PREFIX, type Ledger, type MarkUpdate } from './ledger.js';
import { backUp } from '../scenarios/restore.js';
import type { Tab } from './tab.js';
import { checkExecutions, judgeLedger, type Verdict } from './verdict.js';

const DAY_MS = 86_400_000;

/** The longest pause between two steps of a device. Overtime has fewer steps, as for the other clients. */
const THINK_MS = 200;
const OVERTIME_THINK_MS = 2000;

/** After their return, devices meet their own faults for this long. */
const RETURN_MS = 1000;

/** A floor moves only once a minute, and a replica that is hashing its state leaves its tombstones to the next move. */
const PATIENCE_MS = 150_000;
const POLL_MS = 100;

export class OfflineClients {
  #world: World;
  readonly #ledger: Ledger;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #devices: readonly Device[];
  readonly #couriers: Couriers;

  constructor(world: World, ledger: Ledger, plan: Plan, random: Random) {
    this.#world = world;
    this.#ledger = ledger;
    this.#plan = plan;
    this.#random = random;
    this.#devices = Array.from({ length: plan.devices }, (_, index) => {
      const name = `device-${index + 1}`;
      return new Device(name, world, ledger, random.child(name));
    });
    this.#couriers = new Couriers(world, ledger, random.child('couriers'));
  }

  async play(isOvertime: () => boolean, isOver: () => boolean): Promise<void> {
    const { awayDays, loadMs } = this.#plan;
    const thinkMs = (): number => (isOvertime() ? OVERTIME_THINK_MS : THINK_MS);
    const playing = this.#devices.map(async (device) => {
      const leaving = async (): Promise<void> => {
        await this.#world.pause(drawMs(this.#random, Math.floor(loadMs / 3), loadMs));
        device.leaveAtNextUpdate();
      };
      await Promise.all([device.play(thinkMs, isOver), awayDays > 0 ? leaving() : null]);
    });
    await Promise.all([...playing, this.#couriers.play(isOver)]);
  }

  /** Lets the days pass, and the devices catch up. Call it once the cluster is at rest. */
  async finish(lostDisks: ReadonlySet<MemberId>): Promise<Verdict> {
    const world = this.#world;
    if (this.#plan.awayDays > 0) await this.#stayAway();
    await world.until(this.#couriers.sendAgain());
    await world.until(this.#catchUp());
    this.#couriers.close();
    const { clockSkewMs } = world;
    // A cluster with a wrong clock forgets ids early.
    if (this.#plan.hasRestore && clockSkewMs < DAY_MS / 2) await this.#meetRestore();
    for (const { host } of this.#tabs) host.crash();
    world.features.add('offline stores');
    const verdict = judgeLedger(this.#ledger, {
      marks: this.#marks,
      losses: lossesById(world, lostDisks),
      nowMs: this.#world.scheduler.wallMs(),
      clockSkewMs,
    });
    if (this.#world !== world) await this.#world.close();
    return verdict;
  }

  get #tabs(): Tab[] {
    return this.#devices.flatMap(({ tabs }) => tabs);
  }

  get #marks(): MarksAnswer['marks'] {
    return marksAt(this.#world, KEY_PREFIX);
  }

  async #stayAway(): Promise<void> {
    const world = this.#world;
    const { awayDays } = this.#plan;
    for (const device of this.#devices) device.leave();
    const { forgetting } = this.#ledger;
    forgetting.clear();
    world.note(`${awayDays} days pass`);
    world.scheduler.skip(awayDays * DAY_MS);
    const hasForgotten = (): boolean =>
      world.replicas.every(({ database }) => forgetting.has(database));
    if (await world.until(this.#becomes(hasForgotten))) world.features.add('days offline');
    else this.#ledger.suspect(`the horizon stands still after ${awayDays} days`);
    for (const device of this.#devices) device.comeBack();
    await this.#playBriefly();
  }

  async #playBriefly(): Promise<void> {
    const world = this.#world;
    const endMs = world.scheduler.monotonicMs() + RETURN_MS;
    const isOver = (): boolean => world.scheduler.monotonicMs() >= endMs;
    await world.until(
      Promise.all(this.#devices.map((device) => device.play(() => THINK_MS, isOver))),
    );
  }

  /** The devices work on after a backup, and then move to a cluster that was restored from it. The run's own world stays. */
  async #meetRestore(): Promise<void> {
    const [ledger, lost] = [this.#ledger, this.#world];
    checkExecutions(ledger, lost.clockSkewMs);
    const backup = await lost.until(backUp(lost));
    const { service } = lost.replicas[0] ?? lost;
    await this.#playBriefly();
    await this.#playBriefly();
    // The devices are switched off until the restore, which may come weeks later.
    for (const { host } of this.#tabs) host.crash();
    const size = {
      replicas: 1 + this.#random.below(2),
      frontends: 1,
      branches: Math.min(1, this.#plan.branches),
    };
    const tuning = { quotaBytes: this.#random.pick([1, LIMITS.quotaBytes]) };
    const days = this.#random.pick([0, 3, 21]);
    const wallStartMs = lost.scheduler.wallMs() + days * DAY_MS;
    const world = lost.successor({
      seed: this.#plan.seed,
      service,
      tuning,
      wallStartMs,
      ...size,
      ...backup,
    });
    this.#world = world;
    for (const device of this.#devices) device.moveTo(world);
    ledger.executions.clear();
    await world.start();
    ledger.onRestored(this.#marks);
    await this.#playBriefly();
    if (tuning.quotaBytes < LIMITS.quotaBytes) await this.#raiseQuota(tuning);
    await world.until(this.#catchUp());
    for (const tab of this.#tabs) tab.retry(({ failure }) => failure?.isLost === true);
    await this.#playBriefly();
    await world.until(this.#catchUp());
    for (const rule of world.brokenRules()) ledger.suspect(`after the restore: ${rule}`);
    lost.features.add('restore');
  }

  /** Lets the devices meet the full quota for some time. A replica reads its quota when it starts. */
  async #raiseQuota(tuning: { quotaBytes: number }): Promise<void> {
    const world = this.#world;
    await this.#playBriefly();
    tuning.quotaBytes = LIMITS.quotaBytes;
    for (const { name } of world.sites) {
      await world.until(world.crash(name));
      await world.until(world.startReplica(name));
    }
  }

  /** Requires empty queues, and then the replicas' state in every tab. A new tab must list the same failures. */
  async #catchUp(): Promise<void> {
    const world = this.#world;
    const ledger = this.#ledger;
    const isDrained = ({ shown }: Tab): boolean => shown?.status.pending.length === 0;
    await this.#endOutage();
    if (
      !(await this.#becomes(() => this.#areAll((tab) => isDrained(tab) && this.#isCurrent(tab))))
    ) {
      for (const { host, shown } of this.#tabs.filter(
        (tab) => !isDrained(tab) || !this.#isCurrent(tab),
      )) {
        const { pending = [], connection, error } = shown?.status ?? {};
        const state = `${pending.length} pending updates, ${connection}, ${error?.message ?? 'no error'}`;
        ledger.suspect(`${host.name} does not catch up: ${state}`);
      }
      return;
    }
    for (const { host } of this.#tabs) host.crash();
    await this.#becomes(() => this.#areAll(isDrained));
    for (const { name, queue, tabs } of this.#devices) {
      const listed = new Set(tabs[0]?.shown?.status.failed.map(({ args }) => ledger.find(args)));
      for (const update of queue) {
        if (
          update.failure !== null &&
          !update.isDismissed &&
          !update.isErased &&
          !listed.has(update)
        )
          ledger.suspect(`${name} has lost the failed ${update.key} from its list`);
      }
    }
    const { problem } = await converge(world, world.replicas, { isWhole: true });
    if (problem !== null) ledger.suspect(`no rest after the devices have caught up: ${problem}`);
  }

  /** While an outside service is down, every update must end that does not depend on its lookups. */
  async #endOutage(): Promise<void> {
    const ledger = this.#ledger;
    const hasOnlyHeldBack = ({ shown }: Tab): boolean => {
      const pending = shown?.status.pending.map(({ args }) => ledger.find(args) as MarkUpdate);
      const isHeldBack = (
        { isBlocked, dependsOn, edits }: MarkUpdate,
        at: number,
        all: MarkUpdate[],
      ): boolean =>
        isBlocked ||
        all
          .slice(0, at)
          .some((each) => each === dependsOn || (edits !== undefined && each.edits === edits));
      return pending?.every(isHeldBack) === true;
    };
    const isQuiet = (): boolean =>
      this.#areAll(hasOnlyHeldBack) && !this.#devices.some((device) => device.isAheadOfCluster);
    if (!(await this.#becomes(isQuiet)))
      ledger.suspect('a waiting update holds back an update that does not depend on it');
    for (const update of ledger.updates.values()) update.isBlocked = false;
  }

  #areAll(holds: (tab: Tab) => boolean): boolean {
    for (const device of this.#devices) device.reopen();
    return this.#tabs.every((tab) => tab.isReady && holds(tab));
  }

  #isCurrent({ shown }: Tab): boolean {
    if (shown === null) return false;
    const { value, guarantee, isOptimistic } = shown.state;
    if (value === undefined || guarantee === 'cached' || isOptimistic) return false;
    return JSON.stringify((value as MarksAnswer).marks) === JSON.stringify(this.#marks);
  }

  async #becomes(condition: () => boolean): Promise<boolean> {
    for (let waitedMs = 0; !condition(); waitedMs += POLL_MS) {
      if (waitedMs >= PATIENCE_MS) return false;
      await this.#world.pause(POLL_MS);
    }
    return true;
  }
}
