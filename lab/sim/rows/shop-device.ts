/** One user's device with two tabs, whose user edits what the tab shows, also if that is only predicted (rule N12). */

import { HearsayError } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type {
  FailedUpdate,
  OnDevice,
  QueryState,
  Readable,
  Store,
} from '../../../src/offline/api.js';
import { OfflineStore } from '../../../src/offline/store.js';
import type { StorageHooks } from '../hosts/memory-log.js';
import { MemoryLogs } from '../hosts/memory-logs.js';
import { TappedTransport } from '../hosts/tapped-transport.js';
import { TabHost } from '../offline/tab-host.js';
import type { World } from '../world.js';
import { type Books, MAIN_SHOP } from './shops-service.js';

export const NEW_SHOPS = ['north', 'south', 'west'];

export interface Call {
  readonly operation: 'foundShop' | 'writeInvoice' | 'payInvoice' | 'remark';
  readonly args: {
    readonly shop: string;
    readonly tag: string;
    readonly n?: number;
    readonly invoiceSeen?: string;
  };
}

interface Tab {
  readonly host: TabHost;
  store?: Store;
  readonly books: Map<string, Readable<QueryState>>;
}

export class ShopDevice {
  /** The stored updates, by their ids. */
  readonly calls = new Map<string, Call>();
  readonly #world: World;
  readonly #user: string;
  readonly #device: OnDevice;
  readonly #random: Random;
  readonly #order: 'queue' | 'dependencies';
  readonly #logs = new MemoryLogs();
  readonly #tabs: (Tab | undefined)[] = [undefined, undefined];
  /** The shops that the user has tried to found. A tab shows only these, and the main shop. */
  readonly #shops = [MAIN_SHOP];
  #isOnline = true;
  #serial = 0;

  constructor(world: World, user: string, device: OnDevice, random: Random) {
    this.#world = world;
    this.#user = user;
    this.#device = device;
    this.#random = random;
    this.#order = random.pick(['queue', 'dependencies'] as const);
  }

  takeStep(): void {
    const random = this.#random;
    const slot = random.below(this.#tabs.length);
    const [tab, draw] = [this.#tabs[slot], random.below(20)];
    if (tab?.host.isUp !== true) this.#open(slot);
    else if (tab.store === undefined) return;
    else if (draw < 2) this.#setOnline(!this.#isOnline);
    else if (draw === 2) tab.host.crash();
    else if (draw === 3) tab.host.hurry(5000);
    else if (draw < 6) this.#found(tab, tab.store);
    else this.#edit(tab, tab.store);
  }

  /** Goes online, and returns the failed updates once none is pending. Until then it returns null. */
  drained(): readonly FailedUpdate[] | null {
    this.#setOnline(true);
    if (this.#tabs[0]?.host.isUp !== true) this.#open(0);
    const all = this.#running.map(({ store }) => store?.status.get());
    return all.every((status) => status?.pending.length === 0) ? (all[0]?.failed ?? null) : null;
  }

  close(): void {
    for (const { host } of this.#running) host.crash();
  }

  get #running(): Tab[] {
    return this.#tabs.flatMap((tab) => (tab?.host.isUp === true ? [tab] : []));
  }

  #found(tab: Tab, store: Store): void {
    const shop = this.#random.pick(NEW_SHOPS);
    if (this.#shops.includes(shop)) return;
    this.#shops.push(shop);
    this.#queue(store, { operation: 'foundShop', args: { shop, tag: this.#newTag() } });
    this.#booksOf(tab, store, shop);
  }

  #edit(tab: Tab, store: Store): void {
    const random = this.#random;
    const [shop, tag] = [random.pick(this.#shops), this.#newTag()];
    const { tag: shopSeen = null, invoices = [] } = this.#booksOf(tab, store, shop) ?? {};
    if (shopSeen === null) return;
    const { pending } = store.status.get();
    const isPredicted = (seen: string): boolean => pending.some(({ args }) => args['tag'] === seen);
    const invoice = invoices.at(-1 - random.below(2));
    if (isPredicted(shopSeen)) this.#world.features.add('scopes begun on devices');
    if (invoice === undefined || random.chance(1, 3)) {
      const chosen = random.chance(1, 3) && { n: (invoices.at(-1)?.n ?? 0) + 1 };
      const args = { shop, tag, shopSeen, ...chosen };
      return this.#queue(store, { operation: 'writeInvoice', args });
    }
    if (isPredicted(invoice.tag)) this.#world.features.add('edits of predicted rows');
    const operation = random.pick(['payInvoice', 'remark'] as const);
    this.#queue(store, { operation, args: { shop, tag, n: invoice.n, invoiceSeen: invoice.tag } });
  }

  #queue(store: Store, call: Call): void {
    this.#world.note(`calls ${call.operation} ${JSON.stringify(call.args)}`, this.#user);
    store.update(call.operation, call.args).then(
      (id) => this.calls.set(id, call),
      (error: unknown) => {
        if (!(error instanceof HearsayError)) throw error;
      },
    );
  }

  #booksOf({ books }: Tab, store: Store, shop: string): Books | undefined {
    const query = books.get(shop) ?? store.query('books', { shop });
    if (!books.has(shop)) query.subscribe(() => {});
    books.set(shop, query);
    return query.get().value as Books | undefined;
  }

  #newTag(): string {
    return `${this.#user}-${++this.#serial}`;
  }

  /** No connection survives an outage, because it has lost frames. */
  #setOnline(isOnline: boolean): void {
    if (this.#isOnline === isOnline) return;
    this.#isOnline = isOnline;
    for (const { host } of this.#running) this.#world.network.breakConnectionsOf(host.name);
  }

  #open(slot: number): void {
    const [world, random, logs] = [this.#world, this.#random, this.#logs];
    const name = `${this.#user}-tab-${++this.#serial}` as Name;
    const host = world.newHost((surroundings) => new TabHost(surroundings, name));
    const tab: Tab = (this.#tabs[slot] = { host, books: new Map() });
    const passes = (): boolean => this.#isOnline;
    const transport = new TappedTransport(host.components.transport, {
      onSend: passes,
      onReceive: passes,
    });
    const all = world.allFrontends.map(({ address }) => address);
    const first = random.below(all.length);
    const hooks: StorageHooks = {
      before: () => host.pause(random.below(4)),
      after: () => host.pause(random.below(4)),
      notify(notice) {
        if (host.isUp) host.components.scheduler.after(random.below(100), notice);
      },
    };
    void OfflineStore.open(
      {
        components: { ...host.components, transport },
        addresses: [...all.slice(first), ...all.slice(0, first)],
      },
      async (storage) => logs.named(storage).open(hooks),
      {
        storage: 'shops',
        user: this.#user,
        device: this.#device,
        order: this.#order,
        timeoutMs: 3000,
      },
      logs.rows(() => hooks),
    ).then((store) => {
      tab.store = store;
      for (const shop of this.#shops) this.#booksOf(tab, store, shop);
    });
  }
}
