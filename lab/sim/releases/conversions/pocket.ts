/** A device that goes offline, and loads the pages of several versions. */

import { deviceOf } from '../../../../src/device/device-rows.js';
import type { Service } from '../../../../src/engine/service/define.js';
import type { SqlJs } from '../../../../src/engine/sqlite/sql-js.js';
import type { Store } from '../../../../src/offline/api.js';
import { OfflineStore } from '../../../../src/offline/store.js';
import { between } from '../../../faults/partitions.js';
import { HostScheduler } from '../../hosts/host-scheduler.js';
import { MemoryLogs } from '../../hosts/memory-logs.js';
import { sqliteLoader } from '../../rows/slow-sqlite.js';
import type { World } from '../../world.js';
import { whenRight } from './wait-for.js';

export class Pocket {
  readonly #world: World;
  readonly #name: string;
  readonly #sqlite: SqlJs;
  readonly #logs = new MemoryLogs();
  #store: Store | null = null;
  #openings = 0;
  #isOffline = false;

  constructor(world: World, name: string, sqlite: SqlJs) {
    this.#world = world;
    this.#name = name;
    this.#sqlite = sqlite;
  }

  /** Call `load` first. */
  get store(): Store {
    return this.#store as Store;
  }

  async load(service: Service): Promise<void> {
    const world = this.#world;
    const name = this.#name;
    await this.close();
    const components = {
      scheduler: new HostScheduler(world.scheduler),
      random: world.random.child(`${name} ${this.#openings++}`),
      transport: world.network.transport(name),
    };
    const isMember = (site: string): boolean => world.replicas.some((each) => each.name === site);
    const addresses = world.allFrontends.flatMap((each) =>
      isMember(each.name) ? each.address : [],
    );
    const load = sqliteLoader(world, `${name} ${this.#openings}`, this.#sqlite);
    this.#store = await OfflineStore.open(
      { components, addresses },
      async (storage) => this.#logs.named(storage).open(),
      { storage: name, user: name, device: deviceOf(service, load) },
      this.#logs.rows(),
    );
  }

  set isOffline(isOffline: boolean) {
    const { network, sites } = this.#world;
    const links = between(
      [this.#name],
      sites.map(({ name }) => name),
    );
    if (isOffline === this.#isOffline) return;
    this.#isOffline = isOffline;
    for (const [from, to] of links)
      if (isOffline) network.cut(from, to, { breakAfterMs: 0 });
      else network.mend(from, to);
  }

  /** Goes online, and waits until the cluster has all updates. Resolves with the violations. */
  send(): Promise<string[]> {
    this.isOffline = false;
    return whenRight(this.#world, () =>
      this.store.status.get().pending.map(({ id }) => `UNSENT: ${id}`),
    );
  }

  /** Goes online, and waits until the open queries have their rows. Resolves with the violations. */
  fetch(): Promise<string[]> {
    this.isOffline = false;
    return whenRight(this.#world, () => {
      const { connection, isLoading } = this.store.status.get();
      return connection === 'connected' && !isLoading
        ? []
        : [`LOADING: ${this.#name} gets no rows`];
    });
  }

  async close(): Promise<void> {
    await this.#store?.close();
  }
}
