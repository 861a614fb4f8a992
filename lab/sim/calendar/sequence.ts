/**
 * Draws two or three mishaps in a row at one branch (rules L, D13). Each mishap meets what the earlier ones have left: images
 * of former identities, unsettled updates, and notes of losses.
 */

import type { Random } from '../../../src/base/random.js';
import type { StoredIdentity } from '../../../src/server/storage/memory-storage.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import { backUp } from '../scenarios/restore.js';
import type { World } from '../world.js';
import type { Calendar, Day } from './calendar.js';

const STEPS = [
  'damaged log',
  'damaged snapshots',
  'old image',
  'retired while away',
  'given up while away',
  'retired while connected',
  'refill',
] as const;

type Step = (typeof STEPS)[number];

/** Images make the most of earlier mishaps, so they are drawn more often. */
const WEIGHTED: readonly Step[] = [...STEPS, 'old image', 'old image'];

/** `hearsay status` keeps the note of a loss for 30 days. */
const NOTE_DAYS = 29;

export class Sequence {
  /** What has happened, for the report of a failure. */
  readonly story: string[] = [];
  readonly #world: World;
  readonly #calendar: Calendar;
  readonly #branch: ReplicaHost;
  readonly #random: Random;
  readonly #images: StoredIdentity[] = [];
  /** The highest loss that the office has shown, and since which day. */
  #note = { lost: 0, day: 0 };

  constructor(world: World, calendar: Calendar, branch: ReplicaHost) {
    this.#world = world;
    this.#calendar = calendar;
    this.#branch = branch;
    this.#random = world.random.child('sequence');
  }

  /** Rejects if a note of a loss is false or disappears. The calendar's audit counts the sales. */
  async play(): Promise<void> {
    const random = this.#random;
    await this.#calendar.play();
    await this.#sellAlone();
    for (let left = 2 + random.below(2); left > 0; left--) {
      const step = random.pick(WEIGHTED);
      this.story.push(step);
      await this.#strike(step);
      await this.#checkNote();
      if (left === 1) break;
      const days = random.pick([0, 0, 3, 3, 60]);
      this.story.push(`${days} days`);
      await this.#pass(days);
    }
    await this.#calendar.play({ afternoonMs: 60_000, endsAtRest: true });
    await this.#checkNote();
  }

  async #strike(step: Step): Promise<void> {
    const [world, calendar, branch] = [this.#world, this.#calendar, this.#branch];
    const { name } = branch;
    const alone = { cutOff: [name], newTills: [name] };
    switch (step) {
      case 'damaged log':
        await this.#sellAlone();
        await calendar.play({ ...alone, mayFail: [name], atNight: () => this.#damageLog() });
        return this.#recover({ lateTills: [name] });
      case 'damaged snapshots':
        return this.#recover({ atNight: () => branch.damageSnapshots(), lateTills: [name] });
      case 'old image': {
        const image = this.#random.pick(this.#images);
        await calendar.play({ ...alone, atNight: () => branch.putBack(image) });
        return this.#recover({ lateTills: [name] });
      }
      case 'retired while away':
      case 'given up while away':
        await this.#sellAlone();
        if (step === 'retired while away') await calendar.operator.retire(name);
        else await calendar.operator.retire(name, '--force');
        for (let left = this.#random.below(5); left > 0; left--) await this.#sellAlone();
        return this.#recover();
      case 'retired while connected':
        await calendar.play({ afternoonMs: 10_000 });
        await calendar.operator.retire(name);
        await world.run(10_000);
        world.readmit(branch);
        return this.#recover({ lateTills: [name] });
      case 'refill':
        return this.#refill();
    }
  }

  /** The branch sells without a link. An image of that evening has unsent sales. */
  async #sellAlone(): Promise<void> {
    await this.#calendar.play({ cutOff: [this.#branch.name] });
    this.#takeImage();
  }

  #takeImage(): void {
    const image = this.#branch.copyDisk();
    if (image !== null) this.#images.push(image);
  }

  #damageLog(): void {
    const { groups = [], trimmed = 0 } = this.#branch.disk ?? {};
    const recent = Math.min(groups.length, 12);
    this.#branch.damageGroup(trimmed + groups.length - this.#random.below(recent));
  }

  async #refill(): Promise<void> {
    const world = this.#world;
    const members = world.replicas.map(({ name }) => name);
    await this.#calendar.play();
    const backup = await world.until(backUp(world, { refill: true, at: members }));
    await this.#calendar.play();
    await this.#sellAlone();
    await this.#recover({ atNight: () => world.restore(backup), lateTills: members });
  }

  /** The operator may get round to the unsettled updates only after the next mishap. */
  async #recover(day: Day = {}): Promise<void> {
    const leavesUnsettled = this.#random.chance(1, 2);
    await this.#calendar.play({ ...day, afternoonMs: 60_000, endsAtRest: true, leavesUnsettled });
    this.#takeImage();
  }

  /** The cluster forgets old sessions only on working days, so a long pause ends with three of those. */
  async #pass(days: number): Promise<void> {
    for (let left = Math.min(days, 3); left > 0; left--)
      await this.#calendar.play({ nights: left === 3 ? days - 2 : 1, afternoonMs: 70_000 });
  }

  async #checkNote(): Promise<void> {
    const { days, operator } = this.#calendar;
    const lost = (await operator.healthOf(this.#branch.name))?.lostUpdates ?? 0;
    if (lost > 0 && !this.story.includes('damaged log'))
      throw new Error(`the office reports ${lost} lost updates, but every record was readable`);
    // A restored office has only the notes that the branch's disk has.
    const isErased = this.story.includes('refill') && this.story.includes('old image');
    const isDue = days - this.#note.day < NOTE_DAYS && !isErased;
    if (lost < this.#note.lost && isDue)
      throw new Error(`the office reported ${this.#note.lost} lost updates, and now ${lost}`);
    if (lost !== this.#note.lost) this.#note = { lost, day: days };
  }
}
