/**
 * A device that holds the rows of rooms in up to three tabs, and a client that writes the same rooms (rules A40 to A45).
 * Each tab has the page of either version of the service. After the faults, the device must show the cluster's rows, also after an absence or a restore.
 */

import { HearsayError } from '../../../src/base/errors.js';
import type { MemberId } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import { deviceOf } from '../../../src/device/device-rows.js';
import type { SqlJs } from '../../../src/engine/sqlite/sql-js.js';
import type { QueryState } from '../../../src/offline/api.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Exemption } from '../../check/exemptions.js';
import { converge } from '../checks/liveness.js';
import { lossesById } from '../checks/losses.js';
import type { MarkedService } from '../clients/marks.js';
import { MemoryLogs } from '../hosts/memory-logs.js';
import { backUp } from '../scenarios/restore.js';
import type { Verdict } from '../offline/verdict.js';
import type { World } from '../world.js';
import { withoutShade } from './room-screen.js';
import {
  type Act,
  METHODS,
  type Move,
  PLAIN_SHADE,
  type Room,
  roomIn,
  SECRET_ROOM,
} from './rooms-service.js';
import {
  MOVED,
  type Page,
  ROOMS,
  type RowDevice,
  RowTab,
  type View,
  VIEW_LISTS,
} from './row-tab.js';
import { isEarly } from './slow-sqlite.js';

/** Bounds the cost of a run with a long overtime. */
const ACTS_A_PLAY = 60;
const DOWNLOAD_ACTS = 12;
const SLOW_WRITE_MS = 3000;
const THINK_MS = 150;
const PATIENCE_MS = 90_000;
const POLL_MS = 100;

export class RowHolders {
  #world: World;
  readonly #writer: Client;
  readonly #random: Random;
  readonly #device: RowDevice;
  readonly #builds: readonly Omit<Page, 'views'>[];
  readonly #firstVersion: number;
  readonly #tabs: (RowTab | null)[];
  readonly #padding: number;
  /** Each with the tag of the update whose loss or failure excuses it. */
  readonly #suspicions = new Map<string, string | undefined>();
  #isRestored = false;
  #acts = 0;
  #lives = 0;

  constructor(world: World, sqlite: SqlJs, random: Random) {
    this.#world = world;
    this.#writer = world.newClient([], { user: 'writer' }).client;
    this.#random = random;
    this.#tabs = Array.from({ length: 1 + random.below(3) }, () => null);
    this.#padding = random.pick([0, 0, 100_000]);
    const { next = world.service }: MarkedService = world.service;
    this.#firstVersion = world.service.version;
    this.#builds = [world.service, next].map((service) => ({
      device: deviceOf(service, async () => sqlite),
      hasShades: service !== world.service,
    }));
    this.#device = {
      logs: new MemoryLogs(),
      known: new Map(),
      ids: new Map(),
      failed: new Set(),
      isOnline: true,
      hasFaults: false,
      rowWriteMs: 0,
      suspect: (what, tag) => {
        // A restore takes back updates that the device has shown.
        if (!this.#isRestored || tag === undefined) this.#suspicions.set(what, tag);
      },
    };
  }

  async play(isOver: () => boolean): Promise<void> {
    const random = this.#random;
    const lastAct = this.#acts + ACTS_A_PLAY;
    const writes = [this.#write(SECRET_ROOM)];
    this.#device.hasFaults = true;
    while (!isOver() && this.#acts < lastAct) {
      const slot = random.below(this.#tabs.length);
      const tab = this.#tabs[slot];
      if (random.chance(1, 3)) writes.push(this.#write(this.#drawRoom()));
      else if (tab?.host.isUp !== true) this.#open(slot);
      else if (tab.isReady) this.#takeStep(tab);
      await this.#world.pause(random.below(THINK_MS));
    }
    this.#device.hasFaults = false;
    this.#setOnline(true);
    await Promise.all(writes);
  }

  /** Requires the cluster's rows in the running tabs, and then closes them. The cluster must be at rest. */
  async leave(): Promise<void> {
    await this.#world.until(this.#catchUp('after the faults', ROOMS));
    this.#closeTabs();
  }

  /** Lets the device return, lose a right, and perhaps meet a restored cluster. */
  async finish(lostDisks: ReadonlySet<MemberId>): Promise<Verdict> {
    const world = this.#world;
    const [kept, banned] = ROOMS;
    await world.until(Promise.all(ROOMS.map((room) => this.#write(room))));
    await world.until(this.#catchUp('after its absence', ROOMS));
    await world.until(this.#downloadAgain());
    await world.until(this.#startOffline());
    if (this.#random.chance(1, 2)) this.#closeTabs();
    await world.until(this.#writer.update('ban', { room: banned }).catch(ignoreHearsayError));
    await world.until(this.#expectDropped(banned));
    if (this.#random.chance(1, 2)) await this.#meetRestore(kept);
    this.#closeTabs();
    const { problem } = await world.until(converge(world, world.replicas, { isWhole: true }));
    if (problem !== null) this.#device.suspect(`no rest after the rooms: ${problem}`);
    world.features.add('rows on devices');
    return this.#verdict(lossesById(world, lostDisks));
  }

  #verdict(losses: ReadonlyMap<string, Exemption>): Verdict {
    const { ids, failed } = this.#device;
    const problems: string[] = [];
    const exempted = new Map<string, Exemption>();
    for (const [what, tag = ''] of this.#suspicions) {
      const loss = losses.get(ids.get(tag) ?? '');
      if (loss !== undefined) exempted.set(tag, loss);
      else if (!failed.has(tag)) problems.push(`rows: ${what}`);
    }
    return { problems, exemptions: [...exempted.values()] };
  }

  /** The browser deletes the rows. A page of the cluster's version then edits, while it stores them slowly and the cluster answers. */
  async #downloadAgain(): Promise<void> {
    const random = this.#random;
    const { service } = this.#world.replicas[0] ?? this.#world;
    const build = this.#builds[Number(service.version > this.#firstVersion)];
    this.#closeTabs();
    this.#device.logs.texts.clear();
    this.#device.rowWriteMs = SLOW_WRITE_MS;
    this.#open(0, { ...this.#drawPage(), ...build });
    for (let round = 0; round < DOWNLOAD_ACTS; round++) {
      await this.#world.pause(random.below(4 * THINK_MS));
      const [tab] = this.#running;
      if (tab?.isReady === true && random.chance(1, 2))
        await tab.act('act', this.#drawAct(this.#drawRoom()));
      else await this.#write(this.#drawRoom());
    }
    this.#device.rowWriteMs = 0;
    await this.#catchUp('after a new download', ROOMS);
  }

  /** Both builds must show the cluster's rows without a network, whichever build has fetched those rows. */
  async #startOffline(): Promise<void> {
    const views = this.#running[0]?.page.views ?? [];
    this.#setOnline(false);
    for (const build of this.#builds) {
      this.#closeTabs();
      this.#open(0, { ...build, views });
      await this.#catchUp('after a start without a network', ROOMS);
    }
    this.#setOnline(true);
  }

  async #meetRestore(room: string): Promise<void> {
    const lost = this.#world;
    const backup = await lost.until(backUp(lost));
    await lost.until(Promise.all([this.#write(room), this.#write(room)]));
    await lost.until(this.#catchUp('before the restore', [room]));
    this.#closeTabs();
    const { service } = lost.replicas[0] ?? lost;
    const wallStartMs = lost.scheduler.wallMs();
    const init = {
      seed: this.#random.below(1000),
      service,
      wallStartMs,
      replicas: 1,
      frontends: 1,
    };
    const world = (this.#world = lost.successor({ ...init, ...backup }));
    this.#isRestored = true;
    await world.start();
    await world.until(this.#catchUp('after the restore', [room]));
    this.#closeTabs();
    await world.close();
    this.#world = lost;
    lost.features.add('rows after a restore');
  }

  get #running(): RowTab[] {
    return this.#tabs.flatMap((tab) => (tab?.host.isUp === true ? [tab] : []));
  }

  #open(slot: number, page = this.#drawPage()): void {
    const name = `holder-tab-${++this.#lives}`;
    this.#tabs[slot] = new RowTab(this.#world, this.#device, page, name, this.#random.child(name));
  }

  #closeTabs(): void {
    for (const { host } of this.#running) host.crash();
  }

  #takeStep(tab: RowTab): void {
    const draw = this.#random.below(40);
    if (draw < 6) void tab.act('moveItem', this.#drawMove());
    else if (draw < 26) void tab.act('act', this.#drawAct(this.#drawRoom()));
    else if (draw < 29) void tab.act('forcedAct', { ...this.#drawAct(ROOMS[0]), method: 'none' });
    else if (draw < 33) this.#setOnline(!this.#device.isOnline);
    else if (draw < 35) tab.host.crash();
    else if (draw === 35) void tab.store?.erase().catch(ignoreHearsayError);
    else tab.host.hurry(5000);
  }

  /** No connection survives an outage, because it has lost frames. */
  #setOnline(isOnline: boolean): void {
    if (this.#device.isOnline === isOnline) return;
    this.#device.isOnline = isOnline;
    for (const { host } of this.#running) this.#world.network.breakConnectionsOf(host.name);
  }

  #drawPage(): Page {
    return { ...this.#random.pick(this.#builds), views: this.#random.pick(VIEW_LISTS) };
  }

  #drawRoom(): string {
    return this.#random.pick([...ROOMS, ROOMS[0], ROOMS[0]]);
  }

  #drawAct(room: string): Act {
    const random = this.#random;
    const method = random.chance(1, 3) ? 'put' : random.pick(METHODS);
    const item = random.pick(['a', 'b', 'c', 'd']);
    return { room, tag: `${room}-${++this.#acts}`, method, item, padding: this.#padding };
  }

  #drawMove(): Move {
    const { method: _, ...act } = this.#drawAct(MOVED);
    const [room, to] = this.#random.chance(1, 2) ? ROOMS : [ROOMS[1], ROOMS[0]];
    return { ...act, room, to };
  }

  async #write(room: string): Promise<void> {
    const random = this.#random;
    const isPaint = this.#world.service.version > this.#firstVersion && random.chance(1, 2);
    const written =
      !isPaint && room !== SECRET_ROOM && random.chance(1, 4)
        ? this.#writer.update('moveItem', this.#drawMove())
        : this.#writer.update(isPaint ? 'paint' : 'act', this.#drawAct(room));
    await written.catch(ignoreHearsayError);
  }

  /** Returns what a page must show of the cluster's present state, or undefined while the first replica lags. */
  #expected(view: View, { hasShades }: Page): Room[] | undefined {
    const { database, service } = this.#world.replicas[0] ?? {};
    if (!database || !service) return undefined;
    const count = deedsIn(database);
    // A branch acknowledges an update before any member has it.
    const all = [...this.#world.replicas, ...this.#world.branches];
    if (all.some((each) => each.database && deedsIn(each.database) > count)) return undefined;
    return view.map((name) => {
      const { items, deeds } = roomIn(database, name, service.version > this.#firstVersion);
      const shaded = items.map((item) => ({ ...item, shade: item.shade ?? PLAIN_SHADE }));
      return { items: hasShades ? shaded : items.map(withoutShade), deeds };
    });
  }

  async #catchUp(when: string, rooms: readonly string[]): Promise<void> {
    const isCurrent = ({ shown, store, page }: RowTab): boolean =>
      store?.status.get().pending.length === 0 &&
      page.views
        .filter((view) => view.every((room) => rooms.includes(room)))
        .every((view) => {
          const { value, isOptimistic } = shown.get(view) ?? {};
          return (
            value !== undefined &&
            !isOptimistic &&
            !isEarly(shown.get(view)) &&
            JSON.stringify(value) === JSON.stringify(this.#expected(view, page))
          );
        });
    if (!(await this.#areAll(isCurrent)))
      this.#device.suspect(`the device does not show the cluster's rows ${when}`);
  }

  async #expectDropped(room: string): Promise<void> {
    const isBanned = this.#world.replicas.some(({ database }) =>
      database?.get('SELECT 1 FROM bans'),
    );
    const isRefused = (state: QueryState | undefined): boolean =>
      state?.error?.code === 'UNAUTHORIZED' && state.value === undefined;
    const isDropped = ({ shown, page }: RowTab): boolean =>
      page.views.every((view) => !view.includes(room) || isRefused(shown.get(view))) &&
      !this.#device.logs.rowTexts.some((text) => text.includes(`${room}-`));
    if (isBanned && !(await this.#areAll(isDropped)))
      this.#device.suspect(`the device keeps the rows of ${room} after its right has ended`);
  }

  /** Waits until something holds for all tabs. Replaces the tabs that have ended, as after a logout. */
  async #areAll(holds: (tab: RowTab) => boolean): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < PATIENCE_MS; waitedMs += POLL_MS) {
      if (this.#running.length === 0) this.#open(0);
      if (this.#running.every(holds)) return true;
      await this.#world.pause(POLL_MS);
    }
    return false;
  }
}

const deedsIn = (database: Database): number =>
  Number(database.get('SELECT count(*) AS n FROM deeds')?.['n']);

function ignoreHearsayError(error: unknown): void {
  if (!(error instanceof HearsayError)) throw error;
}
