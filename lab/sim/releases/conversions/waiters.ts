/** Two devices that open the tabs of the same guests without a network, and order on the tabs that they show (rule N12). */

import type { Random } from '../../../../src/base/random.js';
import type { Service } from '../../../../src/engine/service/define.js';
import type { SqlJs } from '../../../../src/engine/sqlite/sql-js.js';
import type { QueryState } from '../../../../src/offline/api.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import { HANDOVER, isHandover } from '../../rows/slow-sqlite.js';
import type { World } from '../../world.js';
import type { GuestTab } from './payments-service.js';
import { Pocket } from './pocket.js';

/** A new guest arrives after so many steps, so that both devices often lack that guest's tab. */
const STEPS_PER_GUEST = 6;

interface Order {
  readonly id: string;
  readonly shown: GuestTab;
}

export class Waiters {
  readonly violations: string[] = [];
  readonly reached = new Set<string>();
  readonly #random: Random;
  readonly #pockets: readonly Pocket[];
  readonly #orders: Order[] = [];
  /** The operations of the updates that open tabs, by their ids. */
  readonly #openings = new Map<string, string>();
  /** Each device's latest tab. A form keeps its id after the real rows have arrived. */
  readonly #forms = new Map<Pocket, GuestTab>();
  #steps = 0;

  constructor(world: World, sqlite: SqlJs) {
    this.#random = world.random.child('waiters');
    this.#pockets = ['waiter-1', 'waiter-2'].map((name) => new Pocket(world, name, sqlite));
  }

  /** Gives each device this page with a chance of one in `among`. */
  async load(service: Service, among = 1): Promise<void> {
    for (const pocket of this.#pockets.filter(() => this.#random.chance(1, among))) {
      await pocket.load(service);
      let last: QueryState | undefined;
      pocket.store.query('tabs', {}).subscribe((state) => {
        if (isHandover(last, state)) this.reached.add(`${HANDOVER} of a waiter`);
        last = state;
      });
    }
  }

  async work(): Promise<void> {
    for (const pocket of this.#pockets) {
      if (this.#random.chance(1, 4)) pocket.isOffline = this.#random.chance(1, 2);
      await this.#serve(pocket, `guest ${Math.floor(this.#steps++ / STEPS_PER_GUEST)}`);
    }
  }

  async #serve(pocket: Pocket, guest: string): Promise<void> {
    const { store } = pocket;
    const tabs = () => store.query('tabs', {}).get().value as GuestTab[] | undefined;
    if (tabs()?.every((tab) => tab.guest !== guest)) {
      const operation = this.#random.chance(2, 3) ? 'upsertTab' : 'findOrOpenTab';
      this.#openings.set(await store.update(operation, { guest }), operation);
    }
    const kept = this.#random.chance(1, 3) ? this.#forms.get(pocket) : undefined;
    const shown = kept ?? tabs()?.find((tab) => tab.guest === guest);
    if (shown === undefined) return;
    this.#forms.set(pocket, shown);
    this.#orders.push({ id: await store.update('order', { tab: shown.id }), shown });
  }

  async deliver(): Promise<void> {
    for (const pocket of this.#pockets) this.violations.push(...(await pocket.send()));
  }

  /** Each order must be on its guest's only tab, or be listed. `db` must have all updates. */
  judge(db: Database): void {
    const failed = this.#pockets.flatMap(({ store }) => store.status.get().failed);
    const tabs = db.all<GuestTab>('SELECT id, guest FROM tabs');
    if (new Set(tabs.map(({ guest }) => guest)).size < tabs.length)
      this.violations.push('DOUBLE: a guest has two tabs');
    for (const { id, shown } of this.#orders) {
      const real = tabs.find(({ guest }) => guest === shown.guest)?.id;
      const reached = db.get<{ tab: string }>('SELECT tab FROM orders WHERE id = ?', [id])?.tab;
      const { message } = failed.find((update) => update.id === id) ?? {};
      const mustArrive = real === shown.id || this.#openings.get(shown.id) === 'upsertTab';
      if (reached !== (message === undefined ? real : undefined))
        this.violations.push(
          `STRAY: an order of ${shown.guest} has reached ${reached}, and the tab is ${real}`,
        );
      else if (message === undefined) {
        if (real !== shown.id) this.reached.add('an edit that has followed an upsert');
      } else if (mustArrive && !message.includes('has not reported'))
        this.violations.push(`FAILED EDIT: ${message}`);
      else this.reached.add('a listed edit of a merged row');
    }
  }

  async close(): Promise<void> {
    for (const pocket of this.#pockets) await pocket.close();
  }
}
