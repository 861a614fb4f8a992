/** Plays one seed in which a table gains its first counter, while cut-off sites put, remove and like the same rows (rule N26). */

import { isDeepStrictEqual } from 'node:util';
import { HearsayError, thrownText } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import type { Service } from '../../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import { between } from '../../../faults/partitions.js';
import { converge } from '../../checks/liveness.js';
import { WORLD_COMPONENTS } from '../../components.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import { World } from '../../world.js';
import type { ReleasesReport } from '../play-releases.js';
import { clientAt, HASTY_MS } from '../site-client.js';
import {
  type Action,
  type Deed,
  deedsIn,
  LIKES_VERSION,
  type Post,
  POSTS_VERSION,
  postsIn,
  postsService,
} from './posts-service.js';

const POSTS = ['a', 'b'];
const EDITS: readonly Action[] = ['put', 'put', 'put', 'put', 'ensure', 'remove', 'clear'];

const lacksLikes = ({ service }: ReplicaHost): boolean => service.version < LIKES_VERSION;

export async function playFirstCounter(options: {
  readonly seed: number;
  readonly trace?: boolean;
}): Promise<ReleasesReport> {
  // Loading SQLite takes real time, for which virtual time does not wait.
  (await openSqlDatabase()).close();
  return new Play(options.seed, options.trace ?? false).run();
}

class Play {
  readonly #services = [1, POSTS_VERSION, LIKES_VERSION].map(postsService);
  readonly #world: World;
  readonly #random: Random;
  readonly #calls: Promise<void>[] = [];
  readonly #violations: string[] = [];
  readonly #reached = new Set<string>();
  #acknowledged = 0;
  #hasLikes = false;
  #cut: ReplicaHost | null = null;

  constructor(seed: number, trace: boolean) {
    this.#world = new World(
      {
        ...{ seed, trace, branches: 1, frontends: 0, replicas: 3, serves: true },
        service: this.#services[0] as Service,
        snapshotEvery: seed % 2 === 0 ? 10 : 1000,
      },
      WORLD_COMPONENTS,
    );
    this.#random = this.#world.random.child('first counter');
  }

  async run(): Promise<ReleasesReport> {
    const world = this.#world;
    await world.start();
    try {
      await world.until(this.#release());
    } catch (error) {
      this.#violations.push(`STOPPED: ${thrownText(error)}`);
    }
    await world.close();
    return {
      plan: `${this.#acknowledged} updates`,
      violations: [...new Set([...world.halted, ...this.#violations, ...world.brokenRules()])],
      refusals: [],
      outcomes: [...this.#reached].map((what) => `seeds with ${what}`),
      events: world.events,
      said: world.said,
    };
  }

  async #release(): Promise<void> {
    const [{ replicas, branches }, random] = [this.#world, this.#random];
    const branch = branches[0] as ReplicaHost;
    for (const member of replicas) await this.#upgrade(member, POSTS_VERSION);
    if (random.chance(3, 4)) await this.#upgrade(branch, POSTS_VERSION);
    else this.#reached.add('a branch that skips the table without counters');
    this.#cutOff(random.chance(1, 2) ? branch : null);
    for (const member of replicas) await this.#upgrade(member, LIKES_VERSION);
    for (let round = 0; round < 3; round++) await this.#workApart();
    this.#cutOff(null);
    await this.#work();
    await this.#upgrade(branch, LIKES_VERSION);
    // A later removal would hide a wrong count, so each round is judged.
    for (let round = 0; round < 4; round++) {
      if (round > 0) await this.#workApart();
      this.#cutOff(null);
      await this.#judge();
    }
  }

  async #upgrade(site: ReplicaHost, version: number): Promise<void> {
    await (this.#random.chance(1, 2) ? site.crash() : site.shutDown());
    this.#world.note(`${site.name} starts with version ${version}`);
    site.service = this.#services[version - 1] as Service;
    await site.start();
    await this.#work();
  }

  async #workApart(): Promise<void> {
    this.#cutOff(this.#random.pick(this.#world.sites));
    await this.#work();
  }

  /** Starts calls at the sites, and waits for none of them. */
  async #work(): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    for (let round = 0; round < 4; round++) {
      for (const site of world.sites)
        if (site.service.version >= POSTS_VERSION && random.chance(1, 2))
          this.#calls.push(this.#call(site));
      await world.pause(20 + random.below(300));
    }
  }

  async #call(site: ReplicaHost): Promise<void> {
    const random = this.#random;
    const likes = !lacksLikes(site) && random.chance(2, 3);
    const deed: Deed = { action: likes ? 'like' : random.pick(EDITS), post: random.pick(POSTS) };
    const waits = likes && this.#world.replicas.some(lacksLikes);
    const host = clientAt(this.#world, [site.name], HASTY_MS);
    try {
      await host.client.update('act', { ...deed });
      this.#acknowledged++;
      this.#hasLikes ||= likes;
      if (waits) this.#reached.add('a like that has waited for a member');
      if (deed.action === 'put' && this.#hasLikes && lacksLikes(site))
        this.#reached.add('a put that an earlier build executes after a like');
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
    } finally {
      host.vanish();
    }
  }

  /** Ends the previous cut. */
  #cutOff(site: ReplicaHost | null): void {
    const { network, sites } = this.#world;
    const linksOf = (alone: ReplicaHost | null) =>
      alone === null
        ? []
        : between(
            [alone.name],
            sites.flatMap(({ name }) => (name === alone.name ? [] : name)),
          );
    for (const [from, to] of linksOf(this.#cut)) network.mend(from, to);
    for (const [from, to] of linksOf(site)) network.cut(from, to, { breakAfterMs: 0 });
    this.#cut = site;
  }

  async #judge(): Promise<void> {
    const world = this.#world;
    await Promise.all(this.#calls);
    const { problem } = await converge(world, world.replicas, { isWhole: true });
    if (problem !== null) throw new Error(problem);
    for (const { name, database } of world.sites) {
      const deeds = deedsIn(database as Database);
      const [found, wanted] = [postsIn(database as Database), this.#postsAfter(deeds)];
      if (deeds.length < this.#acknowledged)
        this.#violations.push(`LOST: ${name} has ${deeds.length} of the updates`);
      if (!isDeepStrictEqual(found, wanted))
        this.#violations.push(
          `WRONG: ${name} has ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`,
        );
    }
    if (new Set(world.sites.map((site) => site.stateHash())).size > 1)
      this.#violations.push('SPLIT: the sites have different states');
  }

  #postsAfter(deeds: readonly Deed[]): Post[] {
    return POSTS.flatMap((post) => {
      const own = deeds.filter((deed) => deed.post === post || deed.action === 'clear');
      const removal = own.findLastIndex(({ action }) => action === 'remove' || action === 'clear');
      const later = own.slice(removal + 1);
      const creation = later.findIndex(({ action }) => action !== 'like');
      const likes = later.filter(({ action }) => action === 'like').length;
      if (creation > 0) this.#reached.add('a held like that a later row has');
      if (creation >= 0 && likes > 0) this.#reached.add('a row with likes');
      return creation < 0 ? [] : { post, likes };
    });
  }
}
