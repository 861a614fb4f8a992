/** What happens to the disks of a chain of shops overnight (rules L). All sites are off when a mishap strikes. */

import type { Random } from '../../../src/base/random.js';
import type { StoredIdentity } from '../../../src/server/storage/memory-storage.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import { type Backup, backUp } from '../scenarios/restore.js';
import type { World } from '../world.js';
import type { Calendar, Day } from './calendar.js';

export const MISHAPS = [
  'damaged log',
  'damaged snapshots',
  'old image',
  'clone',
  'dead disk',
  'retirement',
  'restore',
  'old office',
] as const;

export type Mishap = (typeof MISHAPS)[number];

/** Long enough for all branches to rejoin, one after another. */
const REJOIN_MS = { each: 6000, least: 30_000 };

/** Each mishap takes a few days: it prepares, strikes, and lets the sites recover. */
export class Mishaps {
  readonly #world: World;
  readonly #calendar: Calendar;
  readonly #random: Random;
  /** The branches that are closed for a month, and take part in no mishap. */
  closed: readonly string[] = [];

  constructor(world: World, calendar: Calendar) {
    this.#world = world;
    this.#calendar = calendar;
    this.#random = world.random.child('mishaps');
  }

  async strike(mishap: Mishap): Promise<void> {
    const open = this.#world.branches.filter(({ name }) => !this.closed.includes(name));
    const branch = this.#random.pick(open);
    switch (mishap) {
      case 'damaged log':
        return this.#afterCut(branch, () => this.#damageLog(branch));
      case 'damaged snapshots':
        await this.#day({ cutOff: [branch.name] });
        return this.#recovery({
          atNight: () => branch.damageSnapshots(),
          lateTills: [branch.name],
        });
      case 'old image':
        return this.#oldImage(branch);
      case 'clone':
        return this.#clone(branch);
      case 'dead disk':
        await this.#day({ cutOff: [branch.name] });
        return this.#recovery({ atNight: () => branch.loseDisk(), lateTills: [branch.name] });
      case 'retirement':
        return this.#retirement(branch);
      case 'restore':
        return this.#restore(branch);
      case 'old office':
        return this.#oldOffice();
    }
  }

  /** Plays a day, without the closed branches. */
  day(): Promise<void> {
    return this.#day({});
  }

  #day({ closed = [], ...day }: Day): Promise<void> {
    return this.#calendar.play({ ...day, closed: [...closed, ...this.closed] });
  }

  #recovery(day: Day = {}): Promise<void> {
    const afternoonMs = REJOIN_MS.least + REJOIN_MS.each * this.#world.branches.length;
    return this.#day({ ...day, afternoonMs, endsAtRest: true });
  }

  /** The branch sells without a link before and after the mishap. */
  async #afterCut({ name }: ReplicaHost, atNight: () => void): Promise<void> {
    await this.#day({ cutOff: [name] });
    await this.#day({ cutOff: [name] });
    await this.#day({ cutOff: [name], atNight, newTills: [name], mayFail: [name] });
    await this.#recovery({ lateTills: [name] });
  }

  #damageLog(branch: ReplicaHost): void {
    const { groups = [], trimmed = 0 } = branch.disk ?? {};
    const recent = Math.min(groups.length, 30);
    branch.damageGroup(trimmed + groups.length - this.#random.below(recent));
  }

  async #oldImage(branch: ReplicaHost): Promise<void> {
    const image = await this.#imageOf([branch]);
    for (let left = 1 + this.#random.below(3); left > 0; left--) await this.day();
    const { name } = branch;
    await this.#day({ cutOff: [name], atNight: image.putBack, newTills: [name] });
    await this.#recovery({ lateTills: [name] });
  }

  /** A copy takes the name while the shop is cut off. The shop sells on, and the copy is switched off a day later. */
  async #clone(branch: ReplicaHost): Promise<void> {
    const world = this.#world;
    const [disk] = (await this.#imageOf([branch])).disks;
    if (disk == null) return;
    await this.#day({ cutOff: [branch.name] });
    const clone = world.clone(branch, disk);
    await world.until(clone.start());
    await world.run(5000);
    world.network.mendAll();
    await world.run(15_000);
    await world.until(clone.crash());
    world.forget(clone);
    await this.#recovery();
  }

  async #retirement({ name }: ReplicaHost): Promise<void> {
    const world = this.#world;
    await this.#day({ cutOff: [name] });
    const operator = await world.client([world.replicas[0]?.name ?? '']);
    await world.until(operator.retire(name));
    await world.until(operator.close());
    await this.#day({ cutOff: [name] });
    await this.#recovery();
  }

  /** The backup is a week old, and one branch has sold without a link for days. */
  async #restore({ name }: ReplicaHost): Promise<void> {
    await this.day();
    const backup = await this.#backUp();
    for (let day = 0; day < 7; day++) await this.#day({ cutOff: day < 4 ? [] : [name] });
    await this.#refill(backup);
  }

  /** All members return to one evening. The operator follows the advice in the office's log. */
  async #oldOffice(): Promise<void> {
    const world = this.#world;
    const image = await this.#imageOf(world.replicas);
    await this.day();
    const said = world.said.length;
    const atNight = (): void => {
      world.suspendAudits();
      image.putBack();
    };
    await this.#day({ atNight, newTills: world.replicas.map(({ name }) => name) });
    if (!world.said.slice(said).some((line) => line.includes('runs on an older copy of its disk')))
      throw new Error('the office has not noticed that it runs on an older copy');
    await this.#refill(await this.#backUp());
  }

  #backUp(): Promise<Backup> {
    const world = this.#world;
    return world.until(backUp(world, { refill: true, at: world.replicas.map(({ name }) => name) }));
  }

  #refill(backup: Backup): Promise<void> {
    const world = this.#world;
    const members = world.replicas.map(({ name }) => name);
    return this.#recovery({ atNight: () => world.restore(backup), lateTills: members });
  }

  /** Copies the disks during the night. */
  async #imageOf(hosts: readonly ReplicaHost[]) {
    let disks: (StoredIdentity | null)[] = [];
    await this.#day({ atNight: () => void (disks = hosts.map((host) => host.copyDisk())) });
    const putBack = (): void => {
      for (const [index, disk] of disks.entries()) if (disk !== null) hosts[index]?.putBack(disk);
    };
    return { disks, putBack };
  }
}
