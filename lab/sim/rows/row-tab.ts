/** One tab that holds rooms: the store as it ships, with a local query for each room. */

import { HearsayError } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type { OnDevice, QueryState, Store } from '../../../src/offline/api.js';
import { OfflineStore } from '../../../src/offline/store.js';
import type { SharedLog } from '../../../src/platform/ports/shared-log.js';
import { isRowStorage, type MemoryLogs } from '../memory-logs.js';
import { TabHost } from '../offline/tab-host.js';
import { TappedTransport } from '../tapped-transport.js';
import type { World } from '../world.js';
import { RoomScreen, type Suspect } from './room-screen.js';
import { type Act, HOLDER, type Room, SECRET_ROOM } from './rooms-service.js';

export const ROOMS = ['hall', 'attic'] as const;

/** What the tabs of one device share. */
export interface RowDevice {
  readonly logs: MemoryLogs;
  readonly device: OnDevice;
  /** By room, the updates that a tab has stored, or shown as part of the cluster's rows. A later tab must show them. */
  readonly known: Map<string, Set<string>>;
  /** The id of each update that the store has accepted or shown, by its tag. */
  readonly ids: Map<string, string>;
  readonly failed: Set<string>;
  readonly suspect: Suspect;
  isOnline: boolean;
  hasFaults: boolean;
}

export class RowTab {
  readonly host: TabHost;
  readonly shown = new Map<string, QueryState>();
  store: Store | null = null;
  readonly #world: World;
  readonly #device: RowDevice;
  readonly #random: Random;
  readonly #screens = new Map<string, RoomScreen>();

  constructor(world: World, device: RowDevice, name: string, random: Random) {
    this.#world = world;
    this.#device = device;
    this.#random = random;
    this.host = world.newHost((surroundings) => new TabHost(surroundings, name as Name));
    const suspect: Suspect = (what, tag) => device.suspect(`${name} shows ${what}`, tag);
    for (const room of ROOMS)
      this.#screens.set(room, new RoomScreen(device.known.get(room) ?? [], suspect));
    void this.#open();
  }

  get isReady(): boolean {
    return this.store !== null && this.host.isUp && !this.host.isFrozen;
  }

  async act(operation: 'act' | 'forcedAct', act: Act): Promise<void> {
    const { known, ids } = this.#device;
    const isPredicted = operation === 'act';
    const stored = (this.store as Store).update(operation, act);
    if (isPredicted) this.#screens.get(act.room)?.expected.add(act.tag);
    try {
      ids.set(act.tag, await stored);
      if (isPredicted) known.get(act.room)?.add(act.tag);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#device.failed.add(act.tag);
    }
  }

  async #open(): Promise<void> {
    const { logs, device, failed } = this.#device;
    const passes = (): boolean => this.#device.isOnline;
    const tapped = new TappedTransport(this.host.components.transport, {
      onSend: passes,
      onReceive: passes,
    });
    const all = this.#world.allFrontends.map(({ address }) => address);
    const first = this.#random.below(all.length);
    const store = await OfflineStore.open(
      {
        components: { ...this.host.components, transport: tapped },
        addresses: [...all.slice(first), ...all.slice(0, first)],
      },
      async (storage) => this.#openLog(storage),
      {
        ...{ storage: 'rooms', user: HOLDER, device, timeoutMs: 3000 },
        consistency: this.#random.pick(['auto', 'causal'] as const),
      },
      logs.has,
    );
    this.store = store;
    store.status.subscribe((status) => {
      for (const { args } of status.failed) failed.add(args['tag'] as string);
      if (status.connection === 'closed') this.host.crash();
    });
    for (const room of [...ROOMS, SECRET_ROOM])
      store.query('room', { room }).subscribe((state) => this.#onAnswer(room, state));
  }

  #onAnswer(room: string, state: QueryState): void {
    const { known, ids, suspect } = this.#device;
    const { value, error } = state;
    if (!this.host.isUp) return;
    this.shown.set(room, state);
    if (error?.code === 'INVALID') suspect(`${this.host.name} shows the error ${error.message}`);
    if (value === undefined) return;
    const screen = this.#screens.get(room);
    if (screen === undefined) return suspect(`${this.host.name} shows the secret room`);
    const tags = (value as Room).deeds.map(({ tag }) => tag);
    this.#world.note(`shows ${room} ${state.guarantee}: ${tags.join(' ')}`, this.host.name);
    for (const { tag, id } of screen.check(value as Room)) {
      ids.set(tag, id);
      known.get(room)?.add(tag);
    }
    if (state.isOptimistic) this.#world.features.add('predicted rows');
  }

  /** A tab may crash or freeze at any step. Only the logs of rows fail, because the other devices cover the outbox. */
  #openLog(storage: string): SharedLog {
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
    return device.logs.named(storage).open({
      before({ texts }) {
        if (texts.some((text) => text.includes(`${SECRET_ROOM}-`)))
          device.suspect(`${host.name} stores a row of the secret room`);
        return meetFaults();
      },
      after: meetFaults,
      notify(notice) {
        if (host.isUp && !(device.hasFaults && random.chance(1, 5)))
          host.components.scheduler.after(random.below(10), notice);
      },
    });
  }
}
