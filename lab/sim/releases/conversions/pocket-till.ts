/** A device that holds the payments, and sells without a network. */

import type { Service } from '../../../../src/engine/service/define.js';
import type { SqlJs } from '../../../../src/engine/sqlite/sql-js.js';
import type { QueryState } from '../../../../src/offline/api.js';
import { HANDOVER, isHandover } from '../../rows/slow-sqlite.js';
import type { World } from '../../world.js';
import type { AccountBook } from './account-book.js';
import type { Payment } from './payments-service.js';
import { Pocket } from './pocket.js';
import { whenRight } from './wait-for.js';

const NAME = 'pocket';

export class PocketTill {
  readonly violations: string[] = [];
  readonly reached = new Set<string>();
  readonly #world: World;
  readonly #book: AccountBook;
  readonly #pocket: Pocket;
  #shown: QueryState | null = null;
  #rows = 0;

  constructor(world: World, book: AccountBook, sqlite: SqlJs) {
    this.#world = world;
    this.#book = book;
    this.#pocket = new Pocket(world, NAME, sqlite);
  }

  async load(service: Service): Promise<void> {
    await this.#pocket.load(service);
    this.#shown = null;
    this.#pocket.store.query('list', {}).subscribe((state) => {
      if (isHandover(this.#shown, state)) this.reached.add(HANDOVER);
      this.#shown = state;
      const rows = (state.value ?? []) as Payment[];
      this.violations.push(...this.#book.misread(`the page of version ${service.version}`, rows));
    });
  }

  /** Loads a page that all members still lack. It must show the stored rows, also without a network. */
  async loadEarly(service: Service, isOffline: boolean): Promise<void> {
    this.violations.push(...(await this.#pocket.fetch()));
    this.isOffline = isOffline;
    await this.load(service);
    const blank = (): string[] =>
      this.#shown?.value === undefined ? [`BLANK: the page of version ${service.version}`] : [];
    this.violations.push(...(await whenRight(this.#world, blank)));
  }

  set isOffline(isOffline: boolean) {
    this.#pocket.isOffline = isOffline;
  }

  /** Creates a row, or corrects the last one. Only this device writes its rows, so each queued update must count. */
  async sell(cents: number, isNew: boolean): Promise<void> {
    const operation = isNew || this.#rows === 0 ? 'pay' : 'correct';
    const id = `${NAME}-${operation === 'pay' ? ++this.#rows : this.#rows}`;
    this.#book.begin(id, { cents });
    await this.#pocket.store.update(operation, { id, cents });
    this.#book.end(id, { cents }, true);
  }

  /** Goes online, and waits until the cluster has all updates. */
  async deliver(): Promise<void> {
    this.violations.push(...(await this.#pocket.send()));
    for (const { message } of this.#pocket.store.status.get().failed)
      this.violations.push(`FAILED EDIT: ${message}`);
  }

  /** The page must have the cluster's version. */
  async expectAllRows(): Promise<void> {
    const wrong = (): string[] =>
      this.#book.wrong('the page', (this.#shown?.value ?? []) as Payment[]);
    this.violations.push(...(await whenRight(this.#world, wrong)));
  }

  close(): Promise<void> {
    return this.#pocket.close();
  }
}
