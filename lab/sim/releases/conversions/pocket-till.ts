/** A device that holds the payments, goes offline, and loads the pages of several versions. */

import { deviceOf } from '../../../../src/device/device-rows.js';
import type { Service } from '../../../../src/engine/service/define.js';
import type { loadSqlJsModule } from '../../../../src/engine/sqlite/sql-js-module.js';
import type { QueryState, Store } from '../../../../src/offline/api.js';
import { OfflineStore } from '../../../../src/offline/store.js';
import { between } from '../../../faults/partitions.js';
import { HostScheduler } from '../../hosts/host-scheduler.js';
import { MemoryLogs } from '../../hosts/memory-logs.js';
import type { World } from '../../world.js';
import type { AccountBook } from './account-book.js';
import type { Payment } from './payments-service.js';
import { whenRight } from './wait-for.js';

const NAME = 'pocket';

export class PocketTill {
  readonly violations: string[] = [];
  readonly #world: World;
  readonly #book: AccountBook;
  readonly #sqlite: Awaited<ReturnType<typeof loadSqlJsModule>>;
  readonly #logs = new MemoryLogs();
  #store: Store | null = null;
  #shown: QueryState | null = null;
  #rows = 0;
  #openings = 0;
  #isOffline = false;

  constructor(
    world: World,
    book: AccountBook,
    sqlite: Awaited<ReturnType<typeof loadSqlJsModule>>,
  ) {
    this.#world = world;
    this.#book = book;
    this.#sqlite = sqlite;
  }

  async load(service: Service): Promise<void> {
    const world = this.#world;
    await this.#store?.close();
    const components = {
      scheduler: new HostScheduler(world.scheduler),
      random: world.random.child(`${NAME} ${this.#openings++}`),
      transport: world.network.transport(NAME),
    };
    const isMember = (site: string): boolean => world.replicas.some(({ name }) => name === site);
    this.#store = await OfflineStore.open(
      {
        components,
        addresses: world.allFrontends.flatMap(({ name, address }) =>
          isMember(name) ? address : [],
        ),
      },
      async (storage) => this.#logs.named(storage).open(),
      { storage: NAME, user: NAME, device: deviceOf(service, async () => this.#sqlite) },
      this.#logs.rows(),
    );
    this.#store.query('list', {}).subscribe((state) => {
      this.#shown = state;
      const rows = (state.value ?? []) as Payment[];
      this.violations.push(...this.#book.misread(`the page of version ${service.version}`, rows));
    });
  }

  set isOffline(isOffline: boolean) {
    const { network, sites } = this.#world;
    const links = between(
      [NAME],
      sites.map(({ name }) => name),
    );
    if (isOffline === this.#isOffline) return;
    this.#isOffline = isOffline;
    for (const [from, to] of links)
      if (isOffline) network.cut(from, to, { breakAfterMs: 0 });
      else network.mend(from, to);
  }

  /** Creates a row, or corrects the last one. Only this device writes its rows, so each queued update must count. */
  async sell(cents: number, isNew: boolean): Promise<void> {
    const operation = isNew || this.#rows === 0 ? 'pay' : 'correct';
    const id = `${NAME}-${operation === 'pay' ? ++this.#rows : this.#rows}`;
    this.#book.begin(id, { cents });
    await this.#store?.update(operation, { id, cents });
    this.#book.end(id, { cents }, true);
  }

  /** Goes online, and waits until the cluster has all updates. */
  async deliver(): Promise<void> {
    const { status } = this.#store as Store;
    this.isOffline = false;
    const unsent = (): string[] => status.get().pending.map(({ id }) => `UNSENT: ${id}`);
    this.violations.push(...(await whenRight(this.#world, unsent)));
    for (const { message } of status.get().failed) this.violations.push(`FAILED EDIT: ${message}`);
  }

  /** The page must have the cluster's version. */
  async expectAllRows(): Promise<void> {
    const wrong = (): string[] =>
      this.#book.wrong('the page', (this.#shown?.value ?? []) as Payment[]);
    this.violations.push(...(await whenRight(this.#world, wrong)));
  }

  async close(): Promise<void> {
    await this.#store?.close();
  }
}
