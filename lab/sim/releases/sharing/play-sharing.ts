/** Plays one seed in which users share and hand over documents, through cuts, kills, a branch and two releases of their scope. */

import { thrownText } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import { defineService, type Service } from '../../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import { loadSqlJsModule } from '../../../../src/engine/sqlite/sql-js-module.js';
import { between } from '../../../faults/partitions.js';
import { converge } from '../../checks/liveness.js';
import { WORLD_COMPONENTS } from '../../components.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import { World } from '../../world.js';
import { whenRight } from '../conversions/wait-for.js';
import type { ReleasesReport } from '../play-releases.js';
import { SharingDevice, type Sqlite } from './sharing-device.js';
import { drawWrites, rowsOfUser, USERS } from './sharing-model.js';
import { LAST_VERSION, sharingService } from './sharing-service.js';

interface SharingOptions {
  readonly seed: number;
  readonly trace?: boolean;
}

export async function playSharing(options: SharingOptions): Promise<ReleasesReport> {
  // Loading SQLite takes real time, for which virtual time does not wait.
  (await openSqlDatabase()).close();
  return new Play(options, await loadSqlJsModule()).run();
}

const namesOf = (sites: readonly ReplicaHost[]): string[] => sites.map(({ name }) => name);

class Play {
  readonly #world: World;
  readonly #random: Random;
  readonly #sqlite: Sqlite;
  readonly #devices: SharingDevice[] = [];
  readonly #firstVersion: number;
  readonly #violations: string[] = [];
  readonly #reached = new Set<string>();

  constructor({ seed, trace = false }: SharingOptions, sqlite: Sqlite) {
    this.#firstVersion = 1 + (seed % LAST_VERSION);
    const world = new World(
      {
        seed,
        trace,
        service: sharingService(defineService, this.#firstVersion),
        replicas: seed % 5 === 0 ? 1 : 3,
        branches: 1,
        frontends: 0,
        serves: true,
      },
      WORLD_COMPONENTS,
    );
    this.#world = world;
    this.#sqlite = sqlite;
    this.#random = world.random.child('sharing');
    for (const site of world.replicas) site.service = this.#serviceAt(site, this.#firstVersion);
  }

  async run(): Promise<ReleasesReport> {
    const world = this.#world;
    const devices = this.#devices;
    await world.start();
    try {
      await world.until(this.#play());
    } catch (error) {
      this.#violations.push(`STOPPED: ${thrownText(error)}`);
    }
    await world.until(Promise.all(devices.map((device) => device.close())));
    await world.close();
    const found = [...devices.flatMap(({ violations }) => violations), ...this.#violations];
    const reached = new Set([...this.#reached, ...devices.flatMap((each) => [...each.reached])]);
    return {
      plan: `members: ${world.replicas.length}, first version: ${this.#firstVersion}`,
      violations: [...new Set([...world.halted, ...found, ...world.brokenRules()])],
      refusals: [],
      outcomes: Array.from(reached, (what) => `seeds with ${what}`),
      events: world.events,
      said: world.said,
    };
  }

  /** The model reads each state from which the site answers. A watch must not follow those reads. */
  #serviceAt(site: ReplicaHost, version: number): Service {
    return sharingService(defineService, version, (user) => {
      const { database } = site;
      const device = this.#devices.find((each) => each.user === user);
      database?.tracking?.withoutRecording(() =>
        device?.allow(rowsOfUser(database, user, version)),
      );
    });
  }

  async #play(): Promise<void> {
    const random = this.#random;
    const { branches, replicas } = this.#world;
    // The world has started its branch with a service that no model observes.
    for (const branch of branches) await this.#restart(branch, this.#firstVersion);
    for (const [at, user] of USERS.entries())
      this.#devices.push(
        new SharingDevice(this.#world, user, namesOf(at === 0 ? branches : replicas)),
      );
    const load = (device: SharingDevice, version: number): Promise<void> =>
      device.load(sharingService(defineService, version), this.#sqlite);
    for (const device of this.#devices) await load(device, this.#firstVersion);
    for (let version = this.#firstVersion; version <= LAST_VERSION; version++) {
      for (const site of this.#world.sites.filter(({ service }) => service.version < version)) {
        await this.#restart(site, version);
        if (random.chance(1, 3)) await load(random.pick(this.#devices), version);
        await this.#work();
        this.#reached.add('a release that changes the scope');
      }
      for (let round = 0; round < 3; round++) {
        const site = random.pick(this.#world.sites);
        if (random.chance(1, 4)) await this.#restart(site, version);
        const mend = random.chance(1, 2) ? this.#cut(site) : null;
        await this.#work();
        mend?.();
      }
      await this.#judge(version);
    }
  }

  async #work(): Promise<void> {
    const random = this.#random;
    for (const device of this.#devices) device.isOffline = random.chance(1, 4);
    for (let round = 0; round < 8; round++) {
      await random.pick(this.#devices).write(drawWrites(random));
      await this.#world.pause(random.below(200));
    }
  }

  async #restart(site: ReplicaHost, version: number): Promise<void> {
    const isKill = this.#random.chance(1, 2);
    if (isKill) this.#reached.add('a kill');
    await (isKill ? site.crash() : site.shutDown());
    site.service = this.#serviceAt(site, version);
    await site.start();
  }

  /** Returns the function that ends the cut. */
  #cut(site: ReplicaHost): () => void {
    const { network, sites } = this.#world;
    const links = between([site.name], namesOf(sites.filter((other) => other !== site)));
    this.#reached.add(`a ${site.isBranch ? 'branch' : 'member'} that is cut off`);
    for (const [from, to] of links) network.cut(from, to, { breakAfterMs: 0 });
    return () => {
      for (const [from, to] of links) network.mend(from, to);
    };
  }

  async #judge(version: number): Promise<void> {
    const world = this.#world;
    const devices = this.#devices;
    for (const device of devices) device.isOffline = false;
    this.#violations.push(
      ...(await whenRight(world, () => devices.flatMap(({ unsent }) => unsent))),
    );
    const { problem } = await converge(world, world.replicas, { isWhole: true });
    if (problem !== null) throw new Error(problem);
    const database = world.replicas[0]?.database as NonNullable<ReplicaHost['database']>;
    const differences = (): string[] =>
      devices.flatMap((device) =>
        device.differencesFrom(rowsOfUser(database, device.user, version)),
      );
    this.#violations.push(...(await whenRight(world, differences)));
  }
}
