/** Plays one seed in which a column is converted twice, with skipped versions, a closed branch, a device and a restore. */

import { thrownText } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import type { Service } from '../../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import { loadSqlJsModule } from '../../../../src/engine/sqlite/sql-js-module.js';
import { MemoryDisk } from '../../../../src/platform/journal/memory-journal.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import { between } from '../../../faults/partitions.js';
import { converge } from '../../checks/liveness.js';
import { WORLD_COMPONENTS } from '../../components.js';
import { openPages } from '../../hosts/disk-pages.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import { type Backup, backUp } from '../../scenarios/restore.js';
import { World } from '../../world.js';
import type { ReleasesReport } from '../play-releases.js';
import { AccountBook } from './account-book.js';
import { Counters } from './counters.js';
import { LAST_VERSION, NOTE_VERSION, paymentsIn, paymentsService } from './payments-service.js';
import { PocketTill } from './pocket-till.js';
import { whenRight } from './wait-for.js';
import { Waiters } from './waiters.js';

export interface ConversionsOptions {
  readonly seed: number;
  /** Adds devices that upsert the same rows, and pages that ship before their cluster. */
  readonly devices?: boolean;
  /** Lets a test plant a fault. */
  readonly serviceOf?: typeof paymentsService;
  readonly trace?: boolean;
}

export async function playConversions(options: ConversionsOptions): Promise<ReleasesReport> {
  // Loading SQLite takes real time, for which virtual time does not wait.
  (await openSqlDatabase()).close();
  (await openPages(new MemoryDisk())).close();
  return new Play(options, await loadSqlJsModule()).run();
}

class Play {
  readonly #world: World;
  readonly #random: Random;
  readonly #services: readonly Service[];
  readonly #book = new AccountBook();
  readonly #counters: Counters;
  readonly #pocket: PocketTill;
  readonly #waiters: Waiters | undefined;
  readonly #violations: string[] = [];
  readonly #reached = new Set<string>();
  #backup: { readonly state: Backup; readonly book: AccountBook } | null = null;
  #isBranchCut = false;

  constructor(
    { seed, devices = false, serviceOf = paymentsService, trace = false }: ConversionsOptions,
    sqlite: Awaited<ReturnType<typeof loadSqlJsModule>>,
  ) {
    this.#services = Array.from({ length: LAST_VERSION }, (_, at) => serviceOf(at + 1));
    const usesPages = seed % 6 === 0;
    this.#world = new World(
      {
        ...{ seed, trace, branches: 1, frontends: 0, serves: true, service: this.#serviceOf(1) },
        replicas: seed % 4 === 0 ? 1 : 3,
        snapshotEvery: seed % 2 === 0 ? 10 : 1000,
        usesPages: () => usesPages,
      },
      WORLD_COMPONENTS,
    );
    this.#random = this.#world.random.child('conversions');
    this.#counters = new Counters(this.#world, this.#book);
    this.#pocket = new PocketTill(this.#world, this.#book, sqlite);
    this.#waiters = devices ? new Waiters(this.#world, sqlite) : undefined;
  }

  #serviceOf(version: number): Service {
    return this.#services[version - 1] as Service;
  }

  async run(): Promise<ReleasesReport> {
    const world = this.#world;
    const versions = [...[2, 3].filter(() => this.#random.chance(3, 4)), LAST_VERSION];
    await world.start();
    try {
      await world.until(this.#release(versions));
      await world.until(this.#judge());
      await this.#restore();
    } catch (error) {
      this.#violations.push(`STOPPED: ${thrownText(error)}`);
    }
    await world.until(Promise.all([this.#pocket.close(), this.#waiters?.close()]));
    await world.close();
    const found = [
      this.#counters.violations,
      this.#pocket.violations,
      this.#waiters?.violations ?? [],
      this.#violations,
    ].flat();
    return {
      plan: `members: ${world.replicas.length}, versions: 1, ${versions.join(', ')}`,
      violations: [...new Set([...world.halted, ...found, ...world.brokenRules()])],
      refusals: [],
      outcomes: [
        ...this.#reached,
        ...this.#counters.reached,
        ...this.#pocket.reached,
        ...(this.#waiters?.reached ?? []),
      ].map((what) => `seeds with ${what}`),
      events: world.events,
      said: world.said,
    };
  }

  async #release(versions: readonly number[]): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const backupBefore = random.pick(versions);
    await this.#pocket.load(this.#serviceOf(1));
    await this.#waiters?.load(this.#serviceOf(1));
    await this.#trade();
    for (const version of versions) {
      if (version === backupBefore) await this.#backUp();
      if (this.#waiters !== undefined) await this.#shipPages(this.#waiters, version);
      this.#cutBranch(random.chance(1, 2));
      for (const waiting = [...world.replicas]; waiting.length > 0;) {
        await this.#upgrade(
          waiting.splice(random.below(waiting.length), 1)[0] as ReplicaHost,
          version,
        );
        if (random.chance(1, 4)) await this.#pocket.load(this.#serviceOf(version));
      }
      if (this.#isBranchCut) this.#reached.add('a closed branch');
      await this.#trade();
      if (version === LAST_VERSION || random.chance(1, 3)) await this.#upgradeBranch(version);
    }
    await this.#pocket.load(this.#serviceOf(LAST_VERSION));
  }

  /** The devices that keep their pages meet the conversion at the cluster first. */
  async #shipPages(waiters: Waiters, version: number): Promise<void> {
    const service = this.#serviceOf(version);
    const isEarly = this.#random.chance(1, 2);
    await waiters.load(service, 2);
    if (isEarly) await this.#pocket.loadEarly(service, this.#random.chance(1, 2));
    if (version > NOTE_VERSION)
      this.#reached.add(`a conversion that the ${isEarly ? 'page' : 'cluster'} has first`);
    await this.#trade();
  }

  async #trade(): Promise<void> {
    const random = this.#random;
    this.#pocket.isOffline = random.chance(1, 2);
    for (let round = 0; round < 3; round++) {
      this.#counters.fire();
      if (random.chance(1, 2)) await this.#pocket.sell(1 + random.below(9999), random.chance(1, 2));
      await this.#waiters?.work();
      await this.#world.pause(50 + random.below(400));
    }
  }

  async #upgrade(site: ReplicaHost, version: number): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const from = site.service.version;
    if (from < version - 1)
      this.#reached.add(`a ${site.isBranch ? 'branch' : 'member'} that skips a version`);
    if (from < 3 && version === LAST_VERSION) this.#reached.add('two conversions at one start');
    this.#counters.fire();
    await world.pause(random.below(15));
    await (random.chance(1, 2) ? site.crash() : site.shutDown());
    world.note(`${site.name} starts with version ${version}`);
    site.service = this.#serviceOf(version);
    await site.start();
    await this.#trade();
  }

  /** A branch is upgraded while its link is up, as the guide says. */
  async #upgradeBranch(version: number): Promise<void> {
    this.#cutBranch(false);
    await this.#trade();
    for (const branch of this.#world.branches) await this.#upgrade(branch, version);
  }

  #cutBranch(isCut: boolean): void {
    const { network, branches, replicas } = this.#world;
    if (isCut === this.#isBranchCut) return;
    this.#isBranchCut = isCut;
    const [near, far] = [branches, replicas].map((sites) => sites.map(({ name }) => name));
    for (const [from, to] of between(near ?? [], far ?? []))
      if (isCut) network.cut(from, to, { breakAfterMs: 0 });
      else network.mend(from, to);
  }

  /** Waits until the office has every write, so that the model knows what the backup holds. */
  async #backUp(): Promise<void> {
    const world = this.#world;
    this.#cutBranch(false);
    await Promise.all([this.#counters.finish(), this.#pocket.deliver()]);
    const [first] = world.replicas as [ReplicaHost];
    this.#violations.push(...(await whenRight(world, () => this.#wrongAt(first, this.#book))));
    this.#backup = { state: await backUp(world, { at: [first.name] }), book: this.#book.copy() };
    this.#reached.add(`a backup of version ${first.service.version}`);
  }

  #wrongAt({ name, database, service }: ReplicaHost, book: AccountBook): string[] {
    return book.wrong(name, database === null ? [] : paymentsIn(database, service.version));
  }

  async #judge(): Promise<void> {
    const world = this.#world;
    await Promise.all([this.#counters.finish(), this.#pocket.deliver(), this.#waiters?.deliver()]);
    const { problem } = await converge(world, world.replicas, { isWhole: true });
    if (problem !== null) throw new Error(problem);
    for (const site of world.sites) this.#violations.push(...this.#wrongAt(site, this.#book));
    if (new Set(world.sites.map((site) => site.stateHash())).size > 1)
      this.#violations.push('SPLIT: the sites have different states');
    this.#waiters?.judge(world.replicas[0]?.database as Database);
    await this.#pocket.expectAllRows();
  }

  async #restore(): Promise<void> {
    if (this.#backup === null) return;
    const { state, book } = this.#backup;
    const service = this.#serviceOf(LAST_VERSION);
    const restored = this.#world.successor({
      seed: 1,
      service,
      replicas: 1,
      frontends: 0,
      ...state,
    });
    await restored.start();
    for (const site of restored.replicas)
      this.#violations.push(
        ...this.#wrongAt(site, book).map((each) => `${each}, after the restore`),
      );
    await restored.close();
  }
}
