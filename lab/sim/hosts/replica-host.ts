/**
 * A replica's machine: the places of its identities, and the process that uses them. The process may die
 * at any moment, also while it starts or joins, and between any two of its effects on the world outside:
 * frames and writes.
 */

import { assert } from '../../../src/base/assert.js';
import type { FatalError, HearsayError } from '../../../src/base/errors.js';
import { type MemberId, memberIdOf, type Name } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import {
  startBoth,
  type Stoppable,
  type WrapTransport,
} from '../../../src/server/process/both-servers.js';
import { ClientClocks } from '../../../src/server/shared/client-clocks.js';
import type { FrontendDriver } from '../../../src/server/frontend/driver.js';
import type { ReplicaDriver } from '../../../src/server/replica/driver.js';
import {
  type LifecycleComponents,
  ReplicaLifecycle,
} from '../../../src/server/replica/lifecycle/lifecycle.js';
import {
  type WantedCluster,
  wantedCluster,
} from '../../../src/server/replica/lifecycle/wanted-cluster.js';
import { SeedList } from '../../../src/platform/discovery/open.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import type { DiskSpace } from '../../../src/platform/ports/disk-space.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';
import type {
  Beginning,
  ReplicaStorage,
  OpenStorage,
} from '../../../src/platform/ports/replica-storage.js';
import { DEFAULT_TUNING, type ReplicaTuning } from '../../../src/replica/state.js';
import { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';
import type { Restored } from '../../../src/server/storage/initial-state.js';
import { MemoryStorage, type StoredIdentity } from '../../../src/server/storage/memory-storage.js';
import type { LogAudit } from '../audit/log-audit.js';
import { copyPages, losePages, openFormerPages, openPages } from './disk-pages.js';
import { newFrontend } from './frontend-host.js';
import { Host, type Surroundings } from './host.js';
import { type ReadersMode, SimulatedReaders } from './simulated-readers.js';
import { SimulatedWatchdog } from './simulated-watchdog.js';

export interface ReplicaHostInit {
  readonly machine: Name;
  /** Of the replica: another machine may have one of the same name. */
  readonly name: Name;
  /** Without `--members`, this machine founds the cluster. */
  readonly founds: boolean;
  readonly clusterId: string | null;
  /** For the state of this member, or of nobody. */
  readonly openDatabase: (member: MemberId | undefined) => Promise<StateDatabase>;
  readonly tuning: Partial<ReplicaTuning>;
  readonly initialState: Uint8Array | null;
  readonly restored: Restored | undefined;
  readonly snapshotEvery: number | undefined;
  readonly holdsLogFromBytes: number | undefined;
  readonly keepHistoryMs: number | undefined;
  readonly serves: boolean;
  readonly isBranch: boolean;
  readonly usesPages: () => boolean;
  readonly readers: ReadersMode | undefined;
  /** Looks at every write to the disks. */
  readonly audit: LogAudit;
  readonly onHalt: (error: FatalError | HearsayError) => void;
  /** An operator has removed it: its process has ended, and is not to be started again. */
  readonly onRemoved: () => void;
  /** It has founded this cluster, or begun anew in it with a member's snapshot. */
  readonly onBegun: (clusterId: string) => void;
}

/** Writes take a while, ms: this long at least, and less than so much more. */
export interface DiskSpeed {
  readonly leastMs: number;
  readonly spreadMs: number;
}

const NORMAL_SPEED: DiskSpeed = { leastMs: 1, spreadMs: 4 };

interface Process {
  readonly scheduler: Scheduler;
  /** Null until the start has ended. */
  running: Stoppable | null;
  lifecycle: ReplicaLifecycle | null;
  frontend: FrontendDriver | null;
  readonly databases: StateDatabase[];
  isAlive: boolean;
  /** Ends the waiting for what it was to do. */
  readonly death: Promise<void>;
  readonly onDeath: () => void;
}

export class ReplicaHost extends Host {
  /** The `--drop` of the next start. */
  allowedDrops: readonly string[] = [];
  readonly address: string;
  /** The replica's; the machine has a name of its own, mostly the same. */
  readonly replica: Name;
  readonly isBranch: boolean;
  diskSpeed: DiskSpeed = NORMAL_SPEED;
  /** While set, every write fails with it. */
  writeFault: string | null = null;
  /** The space on its disk; null if the disk never fills. */
  space: DiskSpace | null = null;
  /** Cluster versions that its program can run: those of the next start. */
  versions: readonly [number, number] = CLUSTER_VERSIONS;
  /** Its next start is by the command of a founder, which names other addresses or does not. */
  foundsNext: 'told' | 'untold' | null = null;
  readonly #init: ReplicaHostInit;
  readonly #random: Random;
  readonly #storage: AuditedStorage;
  #process: Process | null = null;
  #starts = 0;
  #usedPages = false;
  /** Set once its pages are lost. Another `--state` would then look like a mistaken flag, which stops a start. */
  #hadPages: boolean | null = null;
  #initialState: Pick<ReplicaHostInit, 'initialState' | 'restored'>;
  #actionsLeft: number | null = null;

  constructor(surroundings: Surroundings, init: ReplicaHostInit) {
    super(surroundings, init.machine);
    this.#init = init;
    this.#initialState = init;
    this.replica = init.name;
    this.isBranch = init.isBranch;
    this.#random = surroundings.random.child(`host-${init.machine}`);
    this.address = addressOf(init.machine);
    this.#storage = new AuditedStorage(init, () => this.#newDisk());
    surroundings.network.onSend.set(this.name, () => this.#onAction());
  }

  /** The replica that runs now; null also while the process joins. */
  get driver(): ReplicaDriver | null {
    return this.#process?.lifecycle?.driver ?? null;
  }

  /** The front end of `serve`. */
  get frontend(): FrontendDriver | null {
    return this.#process?.frontend ?? null;
  }

  /** Whether the process would stay ready once its patience at the start is over, and what it waits for. */
  get readiness(): Pick<ReplicaLifecycle, 'isOfUse' | 'waitsFor'> | null {
    return this.#process?.lifecycle ?? null;
  }

  get database(): StateDatabase | null {
    return this.driver === null ? null : (this.#process?.databases.at(-1) ?? null);
  }

  get isMember(): boolean {
    return this.driver?.isMember === true;
  }

  /** Its present identity; null before the first. */
  get memberId(): MemberId | null {
    const { present } = this.#storage;
    return present === null ? null : memberIdOf(this.replica, present.identity.nonce);
  }

  /** The disk of its present identity, or of the one that it begins; null before the first. */
  get disk(): MemoryDisk | null {
    return this.#storage.disk;
  }

  /** Includes the disk of the next identity, while the present one stands in. */
  get disks(): MemoryDisk[] {
    return this.#storage.disks;
  }

  get unsettled(): StoredIdentity['unsettled'] {
    return this.#storage.present?.unsettled ?? [];
  }

  /** The snapshots on its disk, or the backup from which it is about to found a cluster. */
  get storedStates(): Uint8Array[] {
    const { initialState } = this.#initialState;
    if (this.disk !== null) return [...this.disk.snapshots.values()];
    return initialState === null ? [] : [initialState];
  }

  /** While set, all reading fails with it. */
  get readFault(): string | null {
    return this.disk?.readFault ?? null;
  }

  set readFault(fault: string | null) {
    if (this.disk !== null) this.disk.readFault = fault;
  }

  setNormalSpeed(): void {
    this.diskSpeed = NORMAL_SPEED;
  }

  /**
   * Starts a process on what is there. Rejects with FatalError where a real one would end with a status;
   * then nothing runs. Resolves also when the process is killed meanwhile, and while it waits to join.
   */
  async start(): Promise<void> {
    assert(!this.isUp, `${this.name} runs already`);
    let onDeath = (): void => {};
    const death = new Promise<void>((resolve) => {
      onDeath = resolve;
    });
    const process: Process = {
      ...{ scheduler: this.begin(), running: null, lifecycle: null, frontend: null },
      ...{ databases: [], isAlive: true, death, onDeath },
    };
    this.#process = process;
    const failures: unknown[] = [];
    const starting = this.#init.serves ? this.#startBoth(process) : this.#startReplica(process);
    const started = starting.then(
      async (running) => {
        if (process.isAlive) process.running = running;
        else await running.kill();
      },
      async (error: unknown) => {
        if (!process.isAlive) return;
        failures.push(error);
        await this.#end('kept');
      },
    );
    await Promise.race([started, death]);
    for (const error of failures) throw error;
  }

  #startBoth(process: Process): Promise<Stoppable> {
    const { surroundings, replica: name, address: listen } = this;
    const { scheduler } = process;
    surroundings.features.add('serve');
    const clientClocks = new ClientClocks();
    return startBoth<Stoppable>({
      ...{ name, listen, members: surroundings.members },
      soon: (run) => scheduler.soon(run),
      startFrontend: async (wrap, ownReplica) => {
        const frontend = newFrontend(surroundings, this, scheduler, wrap, {
          ownReplica,
          branch: this.isBranch,
          clientClocks,
        });
        await frontend.start();
        process.frontend = frontend;
        return { close: () => frontend.close(), kill: async () => void frontend.close() };
      },
      startReplica: (wrap) => this.#startReplica(process, wrap, clientClocks),
    });
  }

  async #startReplica(
    process: Process,
    wrap?: WrapTransport,
    clientClocks?: ClientClocks,
  ): Promise<Stoppable> {
    assert(process.isAlive, 'a dead process starts no replica');
    const { trace, transportOf, keepConnected, sinkOf } = this.surroundings;
    const { name, replica, service, versions } = this;
    const { tuning, snapshotEvery, holdsLogFromBytes, keepHistoryMs } = this.#init;
    const { scheduler } = process;
    const transport = transportOf(name, wrap);
    const lifecycle = await ReplicaLifecycle.start(
      {
        scheduler,
        random: this.#random.child(`process-${++this.#starts}`),
        transport,
        keepConnected: keepConnected(name, transport, scheduler),
        storage: this.#storage,
        measureDisk: () => this.space,
        ...this.#stateStorage(process),
        service,
        ...(service.codeDigest !== undefined && {
          build: { code: service.codeDigest, timeZone: 'UTC+0', locale: 'en' },
        }),
        sink: sinkOf(name),
        ...this.#limits(scheduler),
        loopDelayMs: () => 0,
      },
      {
        name: replica,
        cluster: this.#cluster(scheduler),
        versions,
        listen: this.address,
        advertise: null,
        branch: this.isBranch,
        clientClocks,
        drop: this.allowedDrops,
        ...this.surroundings.zoneFlagOf(name),
        pid: 1,
        slicesAllQueries: (this.#init.readers ?? 'declared') !== 'declared',
        tuning: { ...DEFAULT_TUNING, trace, ...tuning },
        ...(snapshotEvery === undefined ? {} : { snapshotEvery }),
        ...(holdsLogFromBytes === undefined ? {} : { holdsLogFromBytes }),
        ...(keepHistoryMs === undefined ? {} : { keepHistoryMs }),
        initial: () => this.#initial(),
        restored: async () => {
          const { restored } = this.#initialState;
          if (restored === undefined || this.#initialState === this.#init) return null;
          return { stateHash: restored.takenAt, takenAt: restored.takenAt, file: 'memory' };
        },
        readImport: null,
        onHalt: (error) => {
          if (!process.isAlive) return;
          // As a process prints it that ends with this.
          sinkOf(name).say('error', error.message);
          this.#init.onHalt(error);
          void this.#end('kept');
        },
        onRemoved: () => {
          if (process.isAlive) void this.shutDown().then(this.#init.onRemoved);
        },
      },
    );
    process.lifecycle = lifecycle;
    return { close: () => lifecycle.drain(), kill: () => lifecycle.kill() };
  }

  #limits(scheduler: Scheduler): Pick<LifecycleComponents, 'watchdog' | 'readers'> {
    const { name: machine, service, surroundings } = this;
    const { readers: mode } = this.#init;
    const random =
      mode && mode !== 'declared' ? this.#random.child(`readers-${this.#starts}`) : null;
    // The other replicas take over at once. Otherwise a loss would cost a second, which some clients lack.
    const mayDie = mode === 'dying' && machine === 'rm-1';
    const { features } = surroundings;
    return {
      watchdog: new SimulatedWatchdog(this, random),
      readers:
        mode && new SimulatedReaders({ machine, service, scheduler, random, mayDie, features }),
    };
  }

  #stateStorage(process: Process): Pick<LifecycleComponents, 'openDatabase' | 'openFormerState'> {
    const { features } = this.surroundings;
    const drawn = this.#init.usesPages();
    const usesPages = this.#hadPages ?? drawn;
    this.#usedPages = usesPages;
    // A dead process must not touch the pages of its successor.
    const disk = (storage: ReplicaStorage): MemoryDisk =>
      (process.isAlive && storage instanceof MemoryStorage ? storage.disk : null) ??
      new MemoryDisk();
    return {
      openDatabase: async (member, storage) => {
        const database = await (usesPages
          ? openPages(disk(storage))
          : this.#init.openDatabase(member));
        // The last database is that of the serving identity.
        if (storage === this.#storage) process.databases.push(database);
        else process.databases.unshift(database);
        if (storage !== this.#storage) features.add('stand-in');
        if (usesPages) features.add('pages');
        if (database.kept?.head?.length) features.add('restart from pages');
        return database;
      },
      openFormerState: async (_, storage) => (usesPages ? null : openFormerPages(disk(storage))),
    };
  }

  /** The process dies between two effects; of what was not synced any part may be on the disk. */
  async crash(): Promise<void> {
    await this.#end('drawn');
  }

  /** The same, until it does not run: whoever restarts it meanwhile has it up again. */
  async stop(): Promise<void> {
    do await this.crash();
    while (this.isUp);
  }

  /** The process dies just before its `actions`-th frame or write from now. */
  crashAfter(actions: number): void {
    this.#actionsLeft = actions;
  }

  /** The process ends as on SIGTERM: what is in hand is answered, everything is brought to the disk. */
  async shutDown(): Promise<void> {
    const process = this.#process;
    if (process === null) return;
    await Promise.race([process.running?.close(), process.death]);
    if (process.isAlive) await this.#end('kept');
  }

  /** What was there of a replica that does not run is gone. */
  loseDisk(): void {
    assert(!this.isUp, `${this.name} still runs`);
    this.#storage.lose();
  }

  /** The next start founds a cluster from a backup. */
  foundFrom(backup: Pick<ReplicaHostInit, 'initialState' | 'restored'>): void {
    this.#initialState = backup;
    this.foundsNext = 'told';
  }

  /** No snapshot can be read any more; the replica does not run. */
  damageSnapshots(): void {
    assert(!this.isUp, `${this.name} still runs`);
    this.#hadPages = this.#usedPages;
    this.disk?.snapshots.clear();
    if (this.disk !== null) losePages(this.disk);
  }

  /** A group of the journal cannot be read any more; the replica does not run. */
  damageGroup(number: number): void {
    assert(!this.isUp, `${this.name} still runs`);
    const { disk } = this;
    if (disk === null) return;
    disk.damageGroup(number);
    this.#init.audit.cut(disk, number);
  }

  /** A copy of what is there now, as of one instant; null where nothing is. */
  copyDisk(): StoredIdentity | null {
    const { present } = this.#storage;
    if (present === null) return null;
    return { ...present, disk: this.#copy(present.disk, new MemoryDisk()) };
  }

  /** What is there is replaced by a copy; the replica does not run. The copy can be used again. */
  putBack(copy: StoredIdentity): void {
    assert(!this.isUp, `${this.name} still runs`);
    this.#storage.present = { ...copy, disk: this.#copy(copy.disk, this.#newDisk()) };
  }

  #copy(from: MemoryDisk, to: MemoryDisk): MemoryDisk {
    from.copyTo(to);
    copyPages(from, to);
    this.#init.audit.copied(from, to);
    return to;
  }

  stateHash(): string | null {
    const { database } = this;
    if (database === null) return null;
    // The service's statements do not fit the tables yet (rule N7).
    if (this.service.recording.pendingMigration(database)) return 'awaiting its migration';
    return this.service.stateHash(database);
  }

  #cluster(scheduler: Scheduler): WantedCluster {
    const { members, discoveryOf } = this.surroundings;
    const { replica: name, foundsNext } = this;
    const { clusterId } = this.#init;
    this.foundsNext = null;
    if (members.some((member) => member.name === name)) {
      const flags = { name, members, init: false, replace: false, clusterId };
      return wantedCluster(flags, new SeedList(members.map(({ address }) => address)));
    }
    const discovery = discoveryOf(this.name, scheduler);
    const isFirst = this.#init.founds && this.#starts === 1;
    const others = {
      // The first founder starts before any other machine has an address.
      addresses: () =>
        isFirst && this.memberId === null
          ? []
          : discovery.addresses().filter((address) => address !== this.address),
      refresh: () => discovery.refresh(),
      firstLook: () => discovery.firstLook(),
    };
    const seeds = foundsNext === 'untold' ? null : others;
    const founds = foundsNext !== null || isFirst;
    return { listed: [], founds, seeds, replaces: true, clusterId };
  }

  async #initial(): Promise<{ stateHash: string; database: Uint8Array; restored?: Restored }> {
    const { initialState, restored } = this.#initialState;
    if (initialState !== null)
      return {
        stateHash: restored?.takenAt ?? 'simulated',
        database: initialState,
        ...(restored && { restored }),
      };
    const initial = await this.#init.openDatabase(undefined);
    this.service.createTables(initial);
    const database = initial.export();
    initial.close();
    return { stateHash: 'simulated', database };
  }

  #onAction(): void {
    if (this.#actionsLeft === null || !this.isUp) return;
    this.#actionsLeft--;
    if (this.#actionsLeft > 0) return;
    void this.crash();
  }

  async #end(pending: 'kept' | 'drawn'): Promise<void> {
    const process = this.#process;
    this.#actionsLeft = null;
    this.end();
    for (const disk of this.disks)
      disk.crash(
        pending === 'kept' ? 'kept' : () => this.#random.pick(['kept', 'lost', 'torn'] as const),
      );
    this.#process = null;
    if (process === null) return;
    process.isAlive = false;
    process.onDeath();
    await process.running?.kill();
    // What was under way with them fails, and nobody hears of it.
    for (const database of process.databases) database.close();
  }

  #newDisk(): MemoryDisk {
    const disk = new MemoryDisk();
    const random = this.#random.child(`disk-${this.#random.nonce(4)}`);
    disk.beforeWrite = () => {
      this.#onAction();
      if (disk.backlog.size > 0) this.surroundings.features.add('backlog');
      if (this.writeFault !== null) return Promise.reject(new Error(this.writeFault));
      const delayMs = this.diskSpeed.leastMs + random.below(this.diskSpeed.spreadMs);
      return new Promise((resolve) => {
        // A frozen process does not hear of it, nor does a dead one.
        this.processScheduler.after(delayMs, resolve);
      });
    };
    return disk;
  }
}

export const REPLICA_PORT = 7200;

/** Where the replica on a machine listens. */
export const addressOf = (machine: Name): string => `${machine}:${REPLICA_PORT}`;

/** Places whose disks are looked at from their beginning. */
class AuditedStorage extends MemoryStorage {
  readonly #newDisk: () => MemoryDisk;
  readonly #init: ReplicaHostInit;

  constructor(init: ReplicaHostInit, newDisk: () => MemoryDisk) {
    super(newDisk);
    this.#init = init;
    this.#newDisk = newDisk;
  }

  protected override newStorage(): MemoryStorage {
    return new AuditedStorage(this.#init, this.#newDisk);
  }

  override async begin(beginning: Beginning): Promise<OpenStorage> {
    const { name, audit, onBegun } = this.#init;
    const openStorage = await super.begin(beginning);
    const { disk } = this;
    if (disk !== null) audit.watch(disk, memberIdOf(name, beginning.identity.nonce));
    const { clusterId } = beginning.identity;
    if (clusterId !== null) onBegun(clusterId);
    return openStorage;
  }
}
