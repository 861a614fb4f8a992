/** One tab that holds rooms: the store as it ships, with one of two builds and a local query for each of its views. */

import { HearsayError } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import { putTextOf } from '../../../src/wire/deflated-rows.js';
import type { RowsAnswer } from '../../../src/base/rows/rows-query.js';
import { partsIn } from '../../../src/device/scope-copies.js';
import type { OnDevice, QueryState, Store } from '../../../src/offline/api.js';
import { OfflineStore } from '../../../src/offline/store.js';
import type { Answered } from '../../../src/wire/messages.js';
import type { StorageHooks } from '../hosts/memory-log.js';
import { isRowStorage, type MemoryLogs } from '../hosts/memory-logs.js';
import { TabHost } from '../offline/tab-host.js';
import { TappedTransport } from '../hosts/tapped-transport.js';
import type { World } from '../world.js';
import { RoomScreen, type Suspect } from './room-screen.js';
import { type Act, HOLDER, type Move, type Room, SECRET_ROOM } from './rooms-service.js';
import { HANDOVER, isHandover } from './slow-sqlite.js';

export const ROOMS = ['hall', 'attic'] as const;

/** The rooms that one query reads. */
export type View = readonly string[];

const [HALL, ATTIC]: readonly [View, View] = [[ROOMS[0]], [ROOMS[1]]];
const SECRET_VIEWS: readonly View[] = [[SECRET_ROOM], [ROOMS[0], SECRET_ROOM]];

/** A tab shows one of these lists. Each has the attic, so each tab learns when the right to that room ends. */
export const VIEW_LISTS: readonly (readonly View[])[] = [
  [HALL, ATTIC],
  [ROOMS],
  [HALL, ROOMS],
  [HALL, ATTIC, ROOMS],
];

/** Begins the tag of an update that writes both rooms. */
export const MOVED = 'moved';

export interface Page {
  readonly device: OnDevice;
  readonly hasShades: boolean;
  readonly views: readonly View[];
}

const screenName = (view: View, room: string): string => `${room} of ${view.join(' and ')}`;

const rowTextsIn = ({ value }: Answered): string[] =>
  (value === null || value === undefined ? [] : (partsIn(value as RowsAnswer) ?? [])).map(
    ({ changes }) => putTextOf(changes),
  );

/** What the tabs of one device share. */
export interface RowDevice {
  readonly logs: MemoryLogs;
  /**
   * By room, the updates that a tab has stored, and by screen, those that a tab has shown as part of the cluster's rows. A
   * later tab must show them.
   */
  readonly known: Map<string, Set<string>>;
  /** The id of each update that the store has accepted or shown, by its tag. */
  readonly ids: Map<string, string>;
  readonly failed: Set<string>;
  readonly suspect: Suspect;
  isOnline: boolean;
  hasFaults: boolean;
  /** Delays each write of rows. */
  rowWriteMs: number;
}

export class RowTab {
  readonly host: TabHost;
  readonly page: Page;
  readonly shown = new Map<View, QueryState>();
  store: Store | null = null;
  readonly #world: World;
  readonly #device: RowDevice;
  readonly #random: Random;
  readonly #screens = new Map<string, RoomScreen>();

  constructor(world: World, device: RowDevice, page: Page, name: string, random: Random) {
    this.page = page;
    this.#world = world;
    this.#device = device;
    this.#random = random;
    this.host = world.newHost((surroundings) => new TabHost(surroundings, name as Name));
    for (const view of page.views)
      for (const room of view) {
        const screen = screenName(view, room);
        const suspect: Suspect = (what, tag) =>
          device.suspect(`${name} shows ${what} in ${screen}`, tag);
        const known = [room, screen].flatMap((each) => [...(device.known.get(each) ?? [])]);
        this.#screens.set(screen, new RoomScreen(known, page.hasShades, suspect));
      }
    void this.#open();
  }

  get isReady(): boolean {
    return this.store !== null && this.host.isUp && !this.host.isFrozen;
  }

  async act(operation: 'act' | 'forcedAct' | 'moveItem', act: Act | Move): Promise<void> {
    const written = 'to' in act ? [act.room, act.to] : [act.room];
    const predicted = operation === 'forcedAct' ? [] : written;
    const stored = (this.store as Store).update(operation, act);
    for (const view of this.page.views)
      for (const room of predicted)
        this.#screens.get(screenName(view, room))?.expected.add(act.tag);
    try {
      this.#device.ids.set(act.tag, await stored);
      for (const room of predicted) this.#know(room, act.tag);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#device.failed.add(act.tag);
    }
  }

  #know(name: string, tag: string): void {
    const { known } = this.#device;
    known.set(name, (known.get(name) ?? new Set<string>()).add(tag));
  }

  async #open(): Promise<void> {
    const { logs, failed, suspect } = this.#device;
    const { device, hasShades, views } = this.page;
    const passes = (): boolean => this.#device.isOnline;
    const tapped = new TappedTransport(this.host.components.transport, {
      onSend: passes,
      onReceive: (messages) => {
        const values = messages.map(
          (message) =>
            message.kind === 'answered' && [message.value, message.difference, rowTextsIn(message)],
        );
        if (JSON.stringify(values).includes(`${SECRET_ROOM}-`))
          suspect(`${this.host.name} gets a row of the secret room`);
        return passes();
      },
    });
    const all = this.#world.allFrontends.map(({ address }) => address);
    const first = this.#random.below(all.length);
    const store = await OfflineStore.open(
      {
        components: { ...this.host.components, transport: tapped },
        addresses: [...all.slice(first), ...all.slice(0, first)],
      },
      async (storage) => logs.named(storage).open(this.#hooksOf(storage)),
      {
        ...{ storage: 'rooms', user: HOLDER, device, timeoutMs: 3000 },
        cacheVersion: Number(hasShades),
        consistency: this.#random.pick(['auto', 'causal'] as const),
      },
      logs.rows((storage) => this.#hooksOf(storage)),
    );
    this.store = store;
    store.status.subscribe((status) => {
      for (const { args } of status.failed) failed.add(args['tag'] as string);
      if (status.connection === 'closed') this.host.crash();
    });
    for (const rooms of [...views, ...SECRET_VIEWS])
      store.query('rooms', { rooms }).subscribe((state) => this.#onAnswer(rooms, state));
  }

  #onAnswer(view: View, state: QueryState): void {
    const { suspect } = this.#device;
    const { value, error } = state;
    const { name, isUp } = this.host;
    if (!isUp) return;
    if (isHandover(this.shown.get(view), state)) this.#world.features.add(HANDOVER);
    this.shown.set(view, state);
    if (error?.code === 'INVALID') suspect(`${name} shows the error ${error.message}`);
    if (value === undefined) return;
    if (view.includes(SECRET_ROOM)) return suspect(`${name} shows the secret room`);
    const rooms = value as Room[];
    const tags = rooms.map(({ deeds }) => deeds.map(({ tag }) => tag));
    this.#world.note(`shows ${view.join()} ${state.guarantee}: ${tags.join(' and ')}`, name);
    for (const [at, room] of view.entries()) this.#check(screenName(view, room), rooms[at] as Room);
    for (const tag of tags.flat().filter((each) => each.startsWith(MOVED))) {
      if (!tags.every((own) => own.includes(tag))) suspect(`${name} shows only half of ${tag}`);
      if (view.length > 1) this.#world.features.add('rows of several scopes');
    }
    if (state.isOptimistic) this.#world.features.add('predicted rows');
  }

  #check(screen: string, room: Room): void {
    for (const { tag, id, method } of this.#screens.get(screen)?.check(room) ?? []) {
      this.#device.ids.set(tag, id);
      this.#know(screen, tag);
      if (method === 'paint') this.#world.features.add('rows after a release');
    }
  }

  /** A tab may crash or freeze at any step. Only the logs of rows fail, because the other devices cover the outbox. */
  #hooksOf(storage: string): StorageHooks {
    const [random, device, { host }] = [this.#random, this.#device, this];
    const meetFaults = async (): Promise<void> => {
      await host.pause(random.below(4));
      if (!device.hasFaults || !random.chance(1, 150)) return;
      const fault = random.pick(['crash', 'freeze', isRowStorage(storage) ? 'failure' : 'crash']);
      this.#world.note(`meets a ${fault} in ${storage}`, host.name);
      if (fault === 'failure') throw new HearsayError('UNAVAILABLE', 'the storage fails');
      if (fault === 'crash') host.crash();
      else {
        host.freeze({ isAsleep: false });
        this.#world.scheduler.after(random.below(2000), () => host.thaw());
      }
      await host.pause(0);
    };
    return {
      async before({ texts }) {
        if (texts.some((text) => text.includes(`${SECRET_ROOM}-`)))
          device.suspect(`${host.name} stores a row of the secret room`);
        if (
          device.rowWriteMs > 0 &&
          isRowStorage(storage) &&
          texts.some((text) => text.includes('"step"'))
        )
          await host.pause(device.rowWriteMs);
        await meetFaults();
      },
      after: meetFaults,
      notify(notice) {
        if (host.isUp && !(device.hasFaults && random.chance(1, 5)))
          host.components.scheduler.after(random.below(10), notice);
      },
    };
  }
}
