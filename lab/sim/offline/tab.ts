/** One tab of a simulated device: the store as it ships, with a live query, on a storage that fails. */

import { HearsayError } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type { Optimistic, QueryState, Store, StoreStatus } from '../../../src/offline/api.js';
import { readEntry } from '../../../src/offline/log/format.js';
import { TAKE_OVER_MS } from '../../../src/offline/sending/sender.js';
import { OfflineStore } from '../../../src/offline/store.js';
import type { Transport } from '../../../src/platform/ports/transport.js';
import { drawMs } from '../../faults/scene.js';
import type { MarksAnswer } from '../clients/marks.js';
import type { MemoryDevice, StorageStep } from '../hosts/memory-log.js';
import { drawClockErrorMs } from '../clients/players.js';
import type { World } from '../world.js';
import { KEY_PREFIX, type Ledger, type MarkUpdate } from './ledger.js';
import type { StoredEntry } from './log-reader.js';
import { type DeviceRecord, Screen } from './screen.js';
import { TabHost } from './tab-host.js';

/** The parts of a device that its tabs use. */
export interface TabDevice extends DeviceRecord {
  readonly world: World;
  readonly ledger: Ledger;
  readonly storage: MemoryDevice;
  /** The length of the text that makes answers large, so that the log needs summaries. */
  readonly padding: number;
  readonly order: 'queue' | 'dependencies' | undefined;
  /** Draws whether a fault strikes at this moment of a storage step. */
  drawFault(isRare: boolean): 'crash' | 'freeze' | 'failure' | null;
  readonly losesNotice: () => boolean;
  onStored(entries: readonly StoredEntry[]): void;
  /** Wraps a transport, so that the device can go offline. */
  connect(transport: Transport, onDialled: () => void): Transport;
}

export interface MarkCall {
  readonly operation: string;
  readonly args: Readonly<Record<string, unknown>>;
  readonly update: MarkUpdate;
  readonly dependsOn: string | undefined;
}

const addMark: NonNullable<Optimistic[string]>[string] = (value, { key }) => {
  const { marks, padding } = value as MarksAnswer;
  return { padding, marks: { ...marks, [key as string]: (marks[key as string] ?? 0) + 1 } };
};

const UPDATES = ['mark', 'forcedMark', 'guardedMark', 'forcedGuardedMark', 'lookedUpMark'];
const OPTIMISTIC = { marks: Object.fromEntries(UPDATES.map((name) => [name, addMark])) };

/** These steps come so often that they would get nearly all faults. */
const FREQUENT_STEPS = new Set(['read', 'answer']);

export class Tab {
  readonly host: TabHost;
  /** Null until the store is open. */
  shown: { readonly state: QueryState; readonly status: StoreStatus } | null = null;
  readonly #device: TabDevice;
  readonly #random: Random;
  readonly #screen: Screen;
  #store: Store | null = null;
  #check = (): void => {};
  #hasDialled = false;
  /** A step has failed since the last write. The store then reads first, and writes nothing if that read fails. */
  #readsFirst = false;

  constructor(device: TabDevice, name: string, random: Random) {
    this.#device = device;
    this.#random = random;
    this.#screen = new Screen(name, device.ledger, device);
    this.host = device.world.newHost((surroundings) => new TabHost(surroundings, name as Name));
    this.host.stepClock(drawClockErrorMs(random));
    void this.#open();
  }

  get isReady(): boolean {
    return this.#store !== null && this.host.isUp && !this.host.isFrozen;
  }

  /** Resolves with the update's id, or with null if the store rejects the update. */
  async queue({ operation, args, update, dependsOn }: MarkCall): Promise<string | null> {
    const store = this.#store as Store;
    try {
      const { edits } = update;
      const stored = store.update(operation, args, {
        ...(dependsOn && { dependsOn }),
        ...(edits && { edits }),
      });
      this.#expectShown(update, true);
      const id = await stored;
      this.#note(`has queued ${operation} ${JSON.stringify(args)} as ${id}`);
      update.call = 'resolved';
      this.#screen.onQueued(update);
      this.#check();
      store.outcome(id).then(({ outcome }) => (update.outcome = outcome), ignoreHearsayError);
      return id;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      update.call = error.definite ? 'rejected' : 'doubtful';
      if (error.definite) this.#expectShown(update, false);
      return null;
    }
  }

  /** The device's logouts before this tab opened the store. */
  get logouts(): number {
    return this.#screen.logouts;
  }

  logOut(): void {
    this.#note('logs out');
    this.#store?.erase().catch(ignoreHearsayError);
  }

  dismissOne(): void {
    const failed = this.shown?.status.failed.at(-1);
    if (failed === undefined) return;
    (this.#device.ledger.find(failed.args) as MarkUpdate).isDismissed = true;
    this.#note(`dismisses ${failed.id}`);
    this.#store?.dismiss(failed.id).catch(ignoreHearsayError);
  }

  withdrawOne(): void {
    const { pending = [], waiting = [] } = this.shown?.status ?? {};
    if (pending.length === 0) return;
    const { id, args } = this.#random.pick(waiting.length > 0 ? waiting : pending);
    const { ledger } = this.#device;
    const update = ledger.find(args) as MarkUpdate;
    this.#note(`withdraws ${id}`);
    this.#store?.withdraw(id).then((isWithdrawn) => {
      if (!isWithdrawn) return ledger.count('too late to withdraw');
      if (!update.isWithdrawn) ledger.suspect(`the log lacks the withdrawal of ${update.key}`);
      this.#expectShown(update, false);
    }, ignoreHearsayError);
  }

  /** Retries the refused updates that `isChosen` selects. The retry of an unknown update may have a second effect. */
  retry(isChosen: (update: MarkUpdate) => boolean): void {
    for (const { id, args, outcome } of this.shown?.status.failed ?? []) {
      const update = this.#device.ledger.find(args) as MarkUpdate;
      if (outcome !== 'refused' || update.failure?.outcome !== outcome || !isChosen(update))
        continue;
      this.#note(`retries ${id}`);
      this.#store?.retry(id).catch(ignoreHearsayError);
    }
  }

  /** Lets the tab take over another tab's claim at once. */
  hurry(): void {
    this.host.hurry(TAKE_OVER_MS);
  }

  async close(): Promise<void> {
    const store = this.#store;
    this.#store = null;
    this.#note('closes');
    await store?.close();
    this.host.crash();
  }

  freezeBriefly(): void {
    const { world } = this.#device;
    const forMs = drawMs(this.#random, 50, this.#random.pick([500, 7000]));
    this.#note(`freezes for ${forMs} ms`);
    this.host.freeze({ isAsleep: this.#random.chance(1, 2) });
    world.scheduler.after(forMs, () => this.host.thaw());
  }

  async #open(): Promise<void> {
    const { world, ledger, padding } = this.#device;
    const random = this.#random;
    const transport = this.#device.connect(
      this.host.components.transport,
      () => (this.#hasDialled = true),
    );
    const all = world.allFrontends.map(({ address }) => address);
    const first = random.below(all.length);
    const network = {
      components: { ...this.host.components, transport },
      addresses: [...all.slice(first), ...all.slice(0, first)],
    };
    const options = {
      ...{
        storage: this.#device.name,
        user: '1',
        optimistic: OPTIMISTIC,
        ...(this.#device.order && { order: this.#device.order }),
      },
      consistency: random.pick(['auto', 'auto', 'causal'] as const),
      timeoutMs: random.pick([1500, 3000]),
    };
    try {
      this.#store = await OfflineStore.open(network, async () => this.#openLog(), options);
    } catch (error) {
      ignoreHearsayError(error);
      return this.host.crash();
    }
    const { status } = this.#store;
    const query = this.#store.query('marks', { prefix: KEY_PREFIX, padding });
    this.#check = () => this.#onChange(query.get(), status.get());
    query.subscribe(this.#check);
    status.subscribe(this.#check);
    if (query.get().guarantee === 'cached') ledger.count('opened with a cached answer');
  }

  /** An update shows from its call on, unless it is rejected or withdrawn. */
  #expectShown({ key }: MarkUpdate, isShown: boolean): void {
    this.#check();
    const answer = this.shown?.state.value as MarksAnswer | undefined;
    if (answer === undefined || !this.isReady || key in answer.marks === isShown) return;
    const what = isShown ? `no ${key} within its call` : `the removed ${key}`;
    this.#device.ledger.suspect(`${this.host.name} shows ${what}`);
  }

  #onChange(state: QueryState, status: StoreStatus): void {
    if (!this.host.isUp || (state === this.shown?.state && status === this.shown.status)) return;
    const { ledger, logouts } = this.#device;
    if (status.connection === 'closed' && logouts > this.logouts) return this.host.crash();
    if (state !== this.shown?.state) this.#note(`shows ${describeState(state)}`);
    this.shown = { state, status };
    for (const { args, outcome } of status.failed) {
      const { key, failures } = ledger.find(args) as MarkUpdate;
      if (!failures.some((failure) => failure.outcome === outcome))
        ledger.suspect(`${this.host.name} lists ${key} as ${outcome}, unlike the log`);
    }
    this.#screen.check(state, status, this.#hasDialled);
  }

  #openLog(): ReturnType<MemoryDevice['open']> {
    const { storage, losesNotice } = this.#device;
    let entries: readonly StoredEntry[] = [];
    return storage.open({
      before: ({ texts }: StorageStep) => {
        entries = texts.map((text) => readEntry(text));
        return this.#meetFaults('before', entries);
      },
      after: () => {
        for (const entry of entries) this.#note(`stores ${describeEntry(entry)}`);
        this.#device.onStored(entries);
        if (entries.some(({ kind }) => kind === 'open')) this.#screen.onOpened();
        return this.#meetFaults('after', entries);
      },
      notify: (notice) => {
        if (!this.host.isUp || losesNotice()) return;
        this.host.components.scheduler.after(this.#random.below(10), notice);
      },
    });
  }

  async #meetFaults(moment: 'before' | 'after', entries: readonly StoredEntry[]): Promise<void> {
    const { ledger } = this.#device;
    await this.host.pause(this.#random.below(6));
    const step = entries.find(({ kind }) => kind !== 'answer')?.kind ?? entries[0]?.kind ?? 'read';
    const fault = this.#device.drawFault(FREQUENT_STEPS.has(step));
    if (moment === 'after' && entries.length > 0 && fault === null && step !== 'summary')
      this.#readsFirst = false;
    if (fault === null) return;
    this.#note(`meets a ${fault} ${moment} ${step}`);
    if (fault === 'failure') {
      ledger.count(step === 'summary' ? 'failed summaries' : 'failed storage steps');
      this.#screen.hasUnstoredAnswer ||=
        entries.some(({ kind }) => kind === 'answer') || (step === 'read' && this.#readsFirst);
      this.#readsFirst = true;
      throw new HearsayError('UNAVAILABLE', 'the storage fails', { definite: moment === 'before' });
    }
    if (fault === 'crash') {
      ledger.count(`crash ${moment} ${step}`);
      this.host.crash();
    } else {
      if (moment === 'after' && step === 'claim') ledger.count('frozen with a claim');
      this.freezeBriefly();
    }
    await this.host.pause(0);
  }

  #note(what: string): void {
    this.#device.world.note(what, this.host.name);
  }
}

function ignoreHearsayError(error: unknown): void {
  if (!(error instanceof HearsayError)) throw error;
}

function describeState({ value, guarantee, isOptimistic }: QueryState): string {
  const keys = Object.keys((value as MarksAnswer | undefined)?.marks ?? {});
  const numbers = keys.map((key) => key.slice(KEY_PREFIX.length)).join(' ');
  return `${guarantee ?? 'nothing'}${isOptimistic ? ', optimistic' : ''}: ${numbers}`;
}

function describeEntry(entry: StoredEntry): string {
  if (entry.kind === 'summary') return 'a summary';
  if (entry.kind !== 'answer') return JSON.stringify(entry);
  return `an answer after ${entry.after}, settled ${entry.settled}, tracked ${entry.tracked?.n}`;
}
