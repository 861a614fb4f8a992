/** A user's device. It checks each row that it receives, each answer that it shows, and what it stores. */

import { putTextOf } from '../../../../src/wire/deflated-rows.js';
import { type RowList, rowsInList } from '../../../../src/base/rows/row-list.js';
import type { RowsAnswer } from '../../../../src/base/rows/rows-query.js';
import { deviceOf } from '../../../../src/device/device-rows.js';
import type { Service } from '../../../../src/engine/service/define.js';
import type { loadSqlJsModule } from '../../../../src/engine/sqlite/sql-js-module.js';
import type { QueryState, Store } from '../../../../src/offline/api.js';
import { OfflineStore } from '../../../../src/offline/store.js';
import type { Message } from '../../../../src/wire/messages.js';
import { between } from '../../../faults/partitions.js';
import { HostScheduler } from '../../hosts/host-scheduler.js';
import { MemoryLogs } from '../../hosts/memory-logs.js';
import { TappedTransport } from '../../hosts/tapped-transport.js';
import { HANDOVER, isHandover, sqliteLoader } from '../../rows/slow-sqlite.js';
import type { World } from '../../world.js';
import { PRICE } from './sharing-model.js';
import type { Write } from './sharing-service.js';

export type Sqlite = Awaited<ReturnType<typeof loadSqlJsModule>>;

export class SharingDevice {
  readonly user: string;
  readonly violations: string[] = [];
  readonly reached = new Set<string>();
  readonly #world: World;
  readonly #sites: readonly string[];
  readonly #logs = new MemoryLogs();
  /** By the model: the rows of each state from which a replica has answered this user. */
  readonly #states = new Set<string>();
  readonly #rows = new Set<string>();
  #store: Store | null = null;
  #shown: readonly string[] = [];
  #openings = 0;
  #isOffline = false;

  constructor(world: World, user: string, sites: readonly string[]) {
    this.#world = world;
    this.user = user;
    this.#sites = sites;
  }

  allow(rows: readonly string[]): void {
    this.#states.add(rows.join());
    for (const row of rows) this.#rows.add(wordsOf(row.split(' ')));
  }

  async load(service: Service, sqlite: Sqlite): Promise<void> {
    const { user } = this;
    const world = this.#world;
    await this.close();
    const change = (message: Message): Message => {
      if (message.kind === 'answered') this.#onAnswer(message.value as RowsAnswer | null);
      return message;
    };
    const components = {
      scheduler: new HostScheduler(world.scheduler),
      random: world.random.child(`${user} ${this.#openings++}`),
      transport: new TappedTransport(world.network.transport(user), { change }),
    };
    const addresses = world.allFrontends.flatMap(({ name, address }) =>
      this.#sites.includes(name) ? address : [],
    );
    this.#store = await OfflineStore.open(
      { components, addresses },
      async (storage) => this.#logs.named(storage).open(),
      {
        storage: user,
        user,
        device: deviceOf(service, sqliteLoader(world, `${user} ${this.#openings}`, sqlite)),
      },
      this.#logs.rows(),
    );
    let last: QueryState | undefined;
    this.#store.query('all', { user }).subscribe((state) => {
      const { value, isOptimistic } = state;
      if (isHandover(last, state)) this.reached.add(HANDOVER);
      last = state;
      if (value !== undefined) this.#onShown(value as string[], isOptimistic);
    });
  }

  set isOffline(isOffline: boolean) {
    if (isOffline === this.#isOffline) return;
    this.#isOffline = isOffline;
    const { network } = this.#world;
    for (const [from, to] of between([this.user], this.#sites))
      if (isOffline) network.cut(from, to, { breakAfterMs: 0 });
      else network.mend(from, to);
  }

  async write(writes: readonly Write[]): Promise<void> {
    await this.#store?.update('write', { writes });
  }

  get unsent(): string[] {
    const { pending = [], connection, error } = this.#store?.status.get() ?? {};
    return pending.map(() => `UNSENT: ${this.user} is ${connection}, with ${String(error)}`);
  }

  /** Compares the page and the storage with the model's rows. */
  differencesFrom(rows: readonly string[]): string[] {
    if (this.#shown.join() !== rows.join())
      return [`STALE: ${this.user} has [${this.#shown.join()}], not [${rows.join()}]`];
    const ids = new Set(rows.map((row) => row.split(' ', 2).join(' ')));
    const stored = this.#logs.rowTexts.join();
    // An earlier value of a row that stays may remain in the storage.
    const isKept = (row: string): boolean => ids.has(row.split(' ', 2).join(' '));
    return [...this.#states]
      .flatMap((state) => state.split(','))
      .filter((row) => !isKept(row) && stored.includes(/text-\d+/.exec(row)?.[0] ?? '\u0001none'))
      .map((row) => `STORED: ${this.user} still has ${row}`);
  }

  async close(): Promise<void> {
    await this.#store?.close();
  }

  #onAnswer(answer: RowsAnswer | null): void {
    const put = putTextOf(answer?.kind === 'rows' ? answer.changes : undefined);
    if (JSON.stringify([answer, put]).includes(PRICE))
      this.violations.push(`LEAK: ${this.user} gets a price`);
    for (const [, table, key, values] of rowsInList(JSON.parse(put) as RowList)) {
      const whole = table === 'shares' && key.length === 1 ? [this.user, ...key] : key;
      const row = wordsOf([table, ...whole, ...Object.values(values)].map(String));
      if (!this.#rows.has(row)) this.violations.push(`LEAK: ${this.user} gets ${row}`);
    }
  }

  #onShown(rows: readonly string[], isOptimistic: boolean): void {
    const docsIn = (all: readonly string[]): string[] =>
      all.filter((row) => row.startsWith('docs')).map((row) => row.split(' ')[1] as string);
    const [before, after] = [docsIn(this.#shown), docsIn(rows)];
    const by = isOptimistic ? 'a pending update' : 'the cluster';
    if (before.some((id) => !after.includes(id)))
      this.reached.add(`a document that ${by} takes off a device`);
    if (after.some((id) => !before.includes(id)))
      this.reached.add(`a document that ${by} brings to a device`);
    this.#shown = rows;
    if (!isOptimistic && !this.#states.has(rows.join()))
      this.violations.push(`NO STATE: ${this.user} shows [${rows.join()}]`);
  }
}

/** A sent row has its values in another order. */
const wordsOf = (words: readonly string[]): string => words.toSorted().join(' ');
