/** A simulated device: one to three tabs on one storage, a user who queues updates, and a network that fails. */

import type { Random } from '../../../src/base/random.js';
import type { Transport } from '../../../src/platform/ports/transport.js';
import type { Message } from '../../../src/wire/messages.js';
import { drawMs } from '../../faults/scene.js';
import { MemoryDevice } from '../hosts/memory-log.js';
import { TappedTransport } from '../hosts/tapped-transport.js';
import type { World } from '../world.js';
import type { Ledger, MarkUpdate } from './ledger.js';
import { LogReader, type StoredEntry } from './log-reader.js';
import { Tab, type TabDevice } from './tab.js';

/** Bounds the cost of a run with a long overtime. */
const UPDATES_A_PLAY = 24;
const BURST_MOST = 6;

/** A guarded update is refused if the mark `unless` exists. */
const OPERATIONS = [
  ...['mark', 'mark', 'mark', 'mark', 'forcedMark'],
  ...['guardedMark', 'forcedGuardedMark', 'lookedUpMark'],
];

export class Device implements TabDevice {
  readonly name: string;
  world: World;
  readonly ledger: Ledger;
  readonly storage = new MemoryDevice();
  readonly padding: number;
  readonly order: 'queue' | 'dependencies' | undefined;
  confirmed: Set<MarkUpdate> | null = null;
  readonly #log: LogReader;
  #lostClusterId: string | null = null;
  readonly #random: Random;
  readonly #tabs: (Tab | null)[];
  readonly #faultOneIn: number;
  readonly #logsOut: boolean;
  /** The updates whose ids the application knows until the next logout, oldest first. */
  readonly #resolved: {
    readonly id: string;
    readonly update: MarkUpdate;
    readonly logouts: number;
  }[] = [];
  #lives = 0;
  #calls = 0;
  #hasFaults = false;
  #fullUntilMs = 0;
  #network: 'online' | 'offline' | 'leaving' | 'away' = 'online';

  constructor(name: string, world: World, ledger: Ledger, random: Random) {
    this.name = name;
    this.world = world;
    this.ledger = ledger;
    this.#random = random;
    this.#tabs = Array.from({ length: 1 + random.below(3) }, () => null);
    this.#faultOneIn = random.pick([6, 15, 40]);
    this.padding = random.pick([0, 0, 30_000]);
    const inTurn = random.child('order').chance(1, 3) ? 'queue' : undefined;
    this.order = random.pick([inTurn, 'dependencies', 'dependencies']);
    this.#logsOut = random.chance(1, 2);
    this.#log = new LogReader(ledger, this.order === 'queue');
  }

  get queue(): readonly MarkUpdate[] {
    return this.#log.queue;
  }

  get logouts(): number {
    return this.#log.state.erasures;
  }

  get resends(): number {
    return this.#log.resends;
  }

  get namesLostCluster(): boolean {
    return this.#lostClusterId !== null && this.#lostClusterId === this.#log.state.clusterId;
  }

  /** The cluster was restored, and the log has not listed the lost updates yet. */
  get isAheadOfCluster(): boolean {
    return this.namesLostCluster || this.#log.state.isRestored;
  }

  /** Closes the tabs. Later tabs open in a world whose cluster was restored from a backup. */
  moveTo(world: World): void {
    for (const { host } of this.tabs) host.crash();
    this.world = world;
    this.#lostClusterId = this.#log.state.clusterId;
    this.#network = 'online';
    this.#fullUntilMs = 0;
  }

  get tabs(): Tab[] {
    return this.#tabs.flatMap((tab) => (tab?.host.isUp === true ? [tab] : []));
  }

  /** Takes steps in random tabs, under faults of the storage and the network. */
  async play(thinkMs: () => number, isOver: () => boolean): Promise<void> {
    this.#hasFaults = true;
    this.#calls = 0;
    while (!isOver() && this.#calls < UPDATES_A_PLAY) {
      const slot = this.#random.below(this.#tabs.length);
      const tab = this.#tabs[slot];
      if (tab?.host.isUp !== true) this.#open(slot);
      else if (tab.isReady) this.#takeStep(tab);
      await this.world.pause(this.#random.below(thinkMs()));
    }
    this.#hasFaults = false;
  }

  /** Opens a tab if none runs. */
  reopen(): void {
    if (this.tabs.length === 0) this.#open(0);
  }

  /** Lets the device lose its network for long as soon as it sends an update. */
  leaveAtNextUpdate(): void {
    this.#network = 'leaving';
  }

  /** Takes the network away until `comeBack`. The tabs keep running, sleep, or are closed. */
  leave(): void {
    this.#disconnect('away');
    const how = this.#random.pick(['runs', 'sleeps', 'is closed']);
    this.world.note(`is away, and ${how}`, this.name);
    for (const { host } of this.tabs) {
      if (how === 'sleeps') host.freeze({ isAsleep: true });
      else if (how === 'is closed') host.crash();
    }
  }

  comeBack(): void {
    this.#reconnect();
    for (const { host } of this.tabs) host.thaw();
  }

  drawFault(isRare: boolean): 'crash' | 'freeze' | 'failure' | null {
    if (!this.#hasFaults) return null;
    const random = this.#random;
    const nowMs = this.world.scheduler.monotonicMs();
    if (nowMs < this.#fullUntilMs) return 'failure';
    if (!random.chance(1, this.#faultOneIn * (isRare ? 6 : 1))) return null;
    const fault = random.pick(['crash', 'crash', 'freeze', 'failure'] as const);
    if (fault === 'failure' && random.chance(1, 4)) this.#fullUntilMs = nowMs + random.below(600);
    return fault;
  }

  readonly losesNotice = (): boolean => this.#hasFaults && this.#random.chance(1, 5);

  onStored(entries: readonly StoredEntry[]): void {
    const { namesLostCluster, resends } = this;
    for (const entry of entries) this.#log.read(entry, this.world.scheduler.wallMs());
    if (entries.some(({ kind }) => kind === 'erase')) this.confirmed = null;
    // The store drops its answers when it meets the restored cluster, or finds lost updates.
    if ((namesLostCluster && !this.namesLostCluster) || resends < this.resends)
      this.confirmed = null;
  }

  connect(transport: Transport, onDialled: () => void): Transport {
    const tapped = new TappedTransport(transport, () => {
      const { onSend, onReceive } = this.ledger.tap();
      return {
        onSend: (messages) => onSend(messages) && this.#passes(messages),
        onReceive: (messages) => onReceive(messages) && this.#isOnline,
      };
    });
    return {
      listen: (init) => tapped.listen(init),
      dial: async (address) => {
        if (!this.#isOnline) throw new Error('the device has no network');
        onDialled();
        return tapped.dial(address);
      },
    };
  }

  get #isOnline(): boolean {
    return this.#network === 'online' || this.#network === 'leaving';
  }

  /** The last update before a long absence may or may not arrive, and its reply never does. */
  #passes(messages: readonly Message[]): boolean {
    if (this.#network !== 'leaving' || !messages.some(({ kind }) => kind === 'client-update'))
      return this.#isOnline;
    this.#disconnect('away');
    return this.#random.chance(1, 2);
  }

  #disconnect(network: 'offline' | 'away'): void {
    this.world.note('loses its network', this.name);
    this.#network = network;
    this.world.scheduler.after(drawMs(this.#random, 50, 500), () => {
      if (!this.#isOnline) this.#breakConnections();
    });
  }

  /** No connection survives an outage, because it has lost frames. */
  #reconnect(): void {
    this.world.note('has its network again', this.name);
    this.#breakConnections();
    this.#network = 'online';
  }

  #breakConnections(): void {
    for (const { host } of this.tabs) this.world.network.breakConnectionsOf(host.name);
  }

  #open(slot: number): void {
    const name = `${this.name}-tab-${++this.#lives}`;
    this.#tabs[slot] = new Tab(this, name, this.#random.child(name));
    if (!this.#isOnline) this.ledger.count('opened offline');
  }

  #takeStep(tab: Tab): void {
    const random = this.#random;
    if (random.chance(1, 2)) tab.hurry();
    const draw = random.below(40);
    if (draw < 18) this.#queueUpdate(tab);
    else if (draw < 22)
      for (let left = drawMs(random, 2, BURST_MOST); left > 0; left--) this.#queueUpdate(tab);
    else if (draw < 25) tab.dismissOne();
    else if (draw === 25) tab.host.crash();
    else if (draw === 26) void tab.close();
    else if (draw === 27) tab.freezeBriefly();
    else if (draw === 28) this.world.network.breakConnectionsOf(tab.host.name);
    else if (draw === 29) void this.#goOfflineBriefly();
    else if (draw < 32) tab.withdrawOne();
    else if (draw < 35) this.#retryOne();
    else if (draw === 35 && this.#logsOut) tab.logOut();
  }

  /** All tabs retry the same update at once. */
  #retryOne(): void {
    const failed = this.queue.filter(({ failure }) => failure?.outcome === 'refused');
    const chosen = failed.length === 0 ? null : this.#random.pick(failed);
    for (const tab of this.tabs) if (tab.isReady) tab.retry((update) => update === chosen);
  }

  async #goOfflineBriefly(): Promise<void> {
    if (this.#network !== 'online') return;
    this.#disconnect('offline');
    await this.world.pause(drawMs(this.#random, 100, 1500));
    if ((this.#network as string) === 'offline') this.#reconnect();
  }

  #queueUpdate(tab: Tab): void {
    const random = this.#random;
    const operation = random.pick(OPERATIONS);
    const recent = this.#resolved.slice(-4).filter(({ logouts }) => logouts === this.logouts);
    const pickRecent = (oneIn: number) =>
      recent.length > 0 && random.chance(1, oneIn) ? random.pick(recent) : undefined;
    const [parent, obstacle] = [pickRecent(4), pickRecent(2)];
    const isGuarded = operation !== 'mark' && operation !== 'forcedMark';
    const isInvalid = random.chance(1, 20);
    const mayOvertake = this.order === 'dependencies';
    const update = this.ledger.add({
      device: this.name,
      isForced: operation.startsWith('forced'),
      isRefusable: isInvalid || (isGuarded && obstacle !== undefined),
      dependsOn: parent?.update ?? null,
      mayOvertake,
      edits: random.pick([undefined, undefined, undefined, 'price', 'offer']),
      isBlocked: mayOvertake && operation === 'lookedUpMark' && random.chance(1, 2),
    });
    const args = {
      key: update.key,
      ...(isGuarded ? { unless: obstacle?.update.key ?? null } : { ms: 0 }),
      ...(isInvalid ? { odd: 1 } : {}),
    };
    this.#calls++;
    void tab.queue({ operation, args, update, dependsOn: parent?.id }).then((id) => {
      if (id !== null) this.#resolved.push({ id, update, logouts: tab.logouts });
    });
  }
}
