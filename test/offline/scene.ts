/** A simulated cluster of the shop, and tabs that keep their stores on simulated devices. */

import { HostScheduler } from '../../lab/sim/hosts/host-scheduler.js';
import { MemoryDevice, type StorageHooks } from '../../lab/sim/hosts/memory-log.js';
import { TappedTransport } from '../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../lab/sim/world.js';
import type { Store, StoreOptions } from '../../src/offline/api.js';
import { OfflineStore } from '../../src/offline/store.js';
import type { Message } from '../../src/wire/messages.js';
import { between, cut, mend } from '../world/crowd.js';
import { startWorld, type World } from '../world/world.js';
import { OPTIMISTIC, SHOP, type Shop } from './shop.js';

export const DAY_MS = 86_400_000;

export type Step = number | ((scene: Scene) => Promise<unknown>);

interface TabInit {
  readonly device?: MemoryDevice;
  readonly hooks?: StorageHooks;
  readonly options?: Partial<StoreOptions<Shop>>;
  readonly isOffline?: boolean;
  /** The machine whose front end the tab uses. @default any separate front end */
  readonly site?: string;
}

export function withoutClock(message: Message): Message {
  if (message.kind !== 'hello' || message.role !== 'frontend') return message;
  const { clockMs: _, ...hello } = message;
  return hello;
}

export class Tab {
  store!: Store<Shop>;
  /** The kinds of the front end's messages that this tab does not get. */
  loses: Message['kind'][] = [];
  readonly sent: Message[] = [];
  change = (message: Message): Message => message;
  readonly name: string;
  readonly scheduler: HostScheduler;
  readonly #world: World;

  constructor(world: World, name: string) {
    this.#world = world;
    this.name = name;
    this.scheduler = new HostScheduler(world.scheduler);
  }

  get #links() {
    return between(
      [this.name],
      this.#world.frontends.map(({ name }) => name),
    );
  }

  goOffline(): void {
    cut(this.#world, this.#links, 0);
  }

  goOnline(): void {
    mend(this.#world, this.#links);
  }

  freeze(): void {
    this.#world.network.freeze(this.name);
    this.scheduler.freeze();
  }

  thaw(): void {
    this.#world.network.thaw(this.name);
    this.scheduler.thaw();
  }

  crash(): void {
    this.#world.network.crash(this.name);
    this.scheduler.kill();
  }

  /** Sets the device's clock wrong. The hello lacks the cluster's clock, like that of a front end that has just started. */
  misleadClock(leadMs: number): this {
    this.scheduler.stepWallClock(leadMs);
    this.change = withoutClock;
    return this;
  }

  /** Watches an item, and returns the list of all states that the tab shows. */
  watch(item = 'tea') {
    const query = this.store.query('item', { item });
    const shown: ReturnType<typeof query.get>[] = [];
    query.subscribe((state) => shown.push(state));
    return shown;
  }

  /** The failed updates, as `operation outcome code`. */
  get failed(): string[] {
    const { failed } = this.store.status.get();
    return failed.map(({ operation, outcome, code }) => `${operation} ${outcome} ${code}`);
  }

  get sentUpdates() {
    return this.sent.filter((message) => message.kind === 'client-update');
  }
}

export class Scene {
  readonly world: World;
  readonly device = new MemoryDevice();
  readonly #tabs: Tab[] = [];

  private constructor(world: World) {
    this.world = world;
  }

  /** Runs a test while virtual time passes. A number among its steps lets so many ms pass at once. */
  static async play(test: Step | readonly Step[], init: Partial<WorldInit> = {}) {
    const scene = await Scene.start(init);
    const { world } = scene;
    try {
      for (const step of [test].flat()) {
        if (typeof step === 'number') world.scheduler.skip(step);
        await world.until(typeof step === 'number' ? world.pause(130_000) : step(scene));
      }
    } finally {
      await scene.close();
    }
  }

  static async start(init: Partial<WorldInit> = {}): Promise<Scene> {
    return new Scene(await startWorld({ service: SHOP, ...init }));
  }

  async close(): Promise<void> {
    for (const tab of this.#tabs) tab.crash();
    await this.world.close();
  }

  newTab(): Tab {
    const tab = new Tab(this.world, `tab-${this.#tabs.length + 1}`);
    this.#tabs.push(tab);
    return tab;
  }

  async open(init: TabInit = {}, tab = this.newTab()): Promise<Tab> {
    const { world } = this;
    const { device = this.device, hooks = {}, options = {}, isOffline = false } = init;
    if (isOffline) tab.goOffline();
    const transport = new TappedTransport(world.network.transport(tab.name), {
      onSend: (messages) => tab.sent.push(...messages) > 0,
      change: (message) =>
        tab.loses.includes(message.kind) ? { kind: 'pong', serial: 0 } : tab.change(message),
    });
    const components = {
      scheduler: tab.scheduler,
      random: world.random.child(tab.name),
      transport,
    };
    const frontends =
      init.site === undefined
        ? world.frontends
        : world.allFrontends.filter(({ name }) => name === init.site);
    const addresses = frontends.map(({ address }) => address);
    const all = {
      storage: 'shop',
      user: 'ann',
      optimistic: OPTIMISTIC,
      ...options,
    } as StoreOptions;
    const store: unknown = await OfflineStore.open(
      { components, addresses },
      async () => device.open(hooks),
      all,
    );
    tab.store = store as Store<Shop>;
    return tab;
  }

  becomes(what: string, isTrue: () => boolean, withinMs = 60_000): Promise<void> {
    return this.world.becomes(what, withinMs, isTrue, 5);
  }

  drained({ store }: Tab): Promise<void> {
    return this.becomes('an empty outbox', () => store.status.get().pending.length === 0);
  }

  async client(user = 'bob') {
    const { client } = this.world.newClient([], { user });
    await client.ready();
    return client;
  }

  /** Reads an item from the cluster. */
  async item(item = 'tea') {
    const client = await this.client();
    const { value } = await client.query('item', { item }, { consistency: 'fresh' });
    await client.close();
    return value as Shop['queries']['item']['value'];
  }

  /** Skips the heartbeats of a long time, and then lets floors and horizons follow. */
  async skip(ms: number): Promise<void> {
    const { world } = this;
    const all = [...world.replicas, ...world.frontends, ...this.#tabs];
    for (const each of all) each.freeze();
    await world.run(ms);
    for (const each of all) each.thaw();
    await world.run(130_000);
  }
}

/** Returns the values without immediate repeats. */
export const changesOf = <Value>(values: readonly Value[]): Value[] =>
  values.filter((value, index) => index === 0 || value !== values[index - 1]);

export const errorOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'no error',
    ({ code, message }) => `${code}: ${message}`,
  );
