/** Plays one seed of the test of releases: members and a branch go through several builds of a service, under faults. */

import { thrownText } from '../../../src/base/errors.js';
import { SeededRandom } from '../../../src/base/random.js';
import type { Service } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { bodiesIn } from '../../../src/log/forced-log.js';
import { numberOf } from '../../../src/log/record.js';
import { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';
import { WORLD_COMPONENTS } from '../components.js';
import { openPages } from '../hosts/disk-pages.js';
import { converge } from '../checks/liveness.js';
import { World } from '../world.js';
import { Callers } from './callers.js';
import { Clerks } from './clerks.js';
import { Build, drawReleases, type EditName } from './edits.js';
import { Ledger, outcomeOf } from './ledger.js';
import { Rollout } from './rollout.js';
import { Team } from './team.js';
import { tillService } from './till-service.js';
import { Verdict } from './verdict.js';

export interface ReleasesOptions {
  readonly seed: number;
  /** Adds forced updates, with their constraints and migrations. */
  readonly forced?: boolean;
  /** Replaces the drawn edits. */
  readonly releases?: readonly (readonly EditName[])[];
  /** Lets a test plant a fault. */
  readonly serviceOf?: typeof tillService;
  readonly trace?: boolean;
}

export interface ReleasesReport extends Pick<World, 'events' | 'said'> {
  readonly plan: string;
  readonly violations: readonly string[];
  readonly refusals: readonly string[];
  /** One entry for each call, rollout and situation. */
  readonly outcomes: readonly string[];
}

export const playReleases = (options: ReleasesOptions): Promise<ReleasesReport> =>
  new Play(options).run();

class Play {
  readonly #options: ReleasesOptions;
  readonly #random: SeededRandom;
  readonly #releases: NonNullable<ReleasesOptions['releases']>;
  readonly #world: World;
  readonly #services = new Map<Build, Service>();
  readonly #violations: string[] = [];
  readonly #outcomes: string[] = [];
  /** The build that the members should run. */
  #newest = new Build();
  readonly #ledger = new Ledger(this.#newest);

  constructor(options: ReleasesOptions) {
    const { seed, trace = false, forced = false } = options;
    this.#options = options;
    this.#random = new SeededRandom(seed);
    this.#releases = options.releases ?? drawReleases(this.#random.child('edits'), forced);
    const frontends = this.#releases.flat().includes('ordering') ? 1 : 0;
    const usesPages = this.#random.chance(1, 6);
    this.#world = new World(
      {
        ...{ seed, trace, branches: 1, frontends, serves: true },
        service: this.#serviceOf(this.#newest),
        replicas: this.#random.pick([1, 2, 3, 3, 3]),
        snapshotEvery: this.#random.pick([10, 1000]),
        ...(usesPages && { usesPages: () => true }),
      },
      WORLD_COMPONENTS,
    );
  }

  async run(): Promise<ReleasesReport> {
    const world = this.#world;
    const [{ forced = false }, releases] = [this.#options, this.#releases];
    // Loading SQLite takes real time, for which virtual time does not wait.
    (await openSqlDatabase()).close();
    (await openPages(new MemoryDisk())).close();
    await world.start();
    const clerks = new Clerks(world, this.#ledger, releases.flat());
    const callers = new Callers(world, this.#ledger, clerks, forced);
    const rollout = new Rollout(world, this.#ledger, callers, (build) => this.#serviceOf(build));
    try {
      await world.until(this.#release(releases, rollout, callers));
      await world.until(this.#judge(callers));
    } catch (error) {
      this.#violations.push(`STOPPED: ${thrownText(error)}`);
    }
    await world.close();
    return {
      plan: `members: ${world.replicas.length}, releases: ${releases.map((edits) => edits.join(' + ')).join(', ')}`,
      violations: [...world.halted, ...this.#violations, ...world.brokenRules()],
      refusals: rollout.refusals,
      outcomes: [
        ...this.#ledger.calls.map((call) => `calls ${outcomeOf(call)}`),
        ...this.#outcomes,
        ...[...clerks.reached].map((what) => `seeds with ${what}`),
      ],
      events: world.events,
      said: world.said,
    };
  }

  #serviceOf(build: Build): Service {
    const { serviceOf = tillService } = this.#options;
    const service = this.#services.get(build) ?? serviceOf(build);
    this.#services.set(build, service);
    return service;
  }

  async #release(
    releases: readonly (readonly EditName[])[],
    rollout: Rollout,
    callers: Callers,
  ): Promise<void> {
    const [world, ledger] = [this.#world, this.#ledger];
    const team = new Team({ world, ledger, callers, rollout, random: this.#random }, this.#newest);
    try {
      await team.play(releases);
    } finally {
      this.#newest = team.current;
      this.#violations.push(...team.violations);
      this.#outcomes.push(
        ...team.outcomes,
        ...[...new Set(releases.flat())].map((edit) => `seeds with the edit ${edit}`),
        ...[...rollout.reached].map((what) => `seeds with ${what}`),
      );
    }
    await callers.finish();
  }

  async #judge(callers: Callers): Promise<void> {
    const settled = await this.#verdictAtRest();
    this.#violations.push(
      ...(await callers.expectRetries((call) => settled.isExecutedEverywhere(call))),
    );
    this.#violations.unshift(...(await this.#verdictAtRest()).violations);
    const { book } = this.#world;
    const forced = bodiesIn(book.committed.map(({ entry }) => entry));
    if (forced.some((body) => book.recordsOf(numberOf(body)).length > 0))
      this.#outcomes.push('seeds with a call in both logs');
  }

  async #verdictAtRest(): Promise<Verdict> {
    const world = this.#world;
    const { problem } = await converge(world, world.replicas, { isWhole: true });
    if (problem !== null) throw new Error(problem);
    return new Verdict(world, this.#ledger);
  }
}
