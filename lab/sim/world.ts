/**
 * A whole cluster in one thread and in virtual time: the production drivers and cores, with network,
 * disks, clocks, chance and state from outside. One seed decides everything that happens here. Whoever
 * uses a world lets time pass by `run` and `until`, and closes it: databases hold memory.
 */

import { assert } from '../../src/base/assert.js';
import { isSessionId, type MemberId, type Name } from '../../src/base/ids.js';
import { SeededRandom } from '../../src/base/random.js';
import { CLUSTER_VERSIONS } from '../../src/compat/release.js';
import type { WrapTransport } from '../../src/server/process/both-servers.js';
import { replicasIn } from '../../src/log/membership.js';
import { SessionClient } from '../../src/client/client.js';
import type { Client, ClientOptions } from '../../src/client/api.js';
import { toTraceEvent } from '../../src/platform/observe/trace.js';
import type { StateDatabase } from '../../src/platform/ports/database.js';
import type { EventSink } from '../../src/platform/ports/event-sink.js';
import type { KeepConnected, Transport } from '../../src/platform/ports/transport.js';
import type { ReplicaTuning } from '../../src/replica/state.js';
import type { Outside } from '../../src/engine/contract/contract.js';
import type { Service } from '../../src/engine/service/define.js';
import { keepConnected } from '../../src/platform/transport/dialer.js';
import {
  MemoryNetwork,
  type MemoryNetworkInit,
  type NetworkConditions,
} from '../network/memory-transport.js';
import { MemoryDisk } from '../../src/platform/journal/memory-journal.js';
import type { StoredIdentity } from '../../src/server/storage/memory-storage.js';
import type { TraceEvent } from '../../src/wire/messages.js';
import type { InvariantBook, MembershipCounts } from '../invariants/book.js';
import type { Restored } from '../../src/server/storage/initial-state.js';
import { LogAudit } from './audit/log-audit.js';
import { WireAudit } from './audit/wire-audit.js';
import { openPages } from './hosts/disk-pages.js';
import { frontendAddressOf, FrontendHost } from './hosts/frontend-host.js';
import { ClientHost } from './hosts/client-host.js';
import type { Host, SimulatedToken, Surroundings } from './hosts/host.js';
import { addressOf, REPLICA_PORT, ReplicaHost } from './hosts/replica-host.js';
import type { ReadersMode } from './hosts/simulated-readers.js';
import { SimulatedKeys } from './hosts/keyed.js';
import { SimulatedDns } from './hosts/simulated-dns.js';
import { VirtualScheduler } from './hosts/virtual-scheduler.js';
import { WorldTime } from './world-time.js';

export type Founding = 'listed' | 'founded';

export interface WorldInit {
  readonly seed: number;
  readonly service: Service;
  /**
   * Founded: the first replica founds a cluster, and the others join it. Listed: all replicas start with `--members`.
   * @default founded
   */
  readonly members?: Founding;
  /** The `--cluster-id` of the replicas. @default none */
  readonly clusterId?: string;
  readonly replicas: number;
  /** Machines that run `hearsay serve --branch`, called `br-1` and so on. @default 0 */
  readonly branches?: number;
  readonly frontends: number;
  /** Each replica shares its process with a further front end, as under `hearsay serve`. @default false */
  readonly serves?: boolean;
  /** Asked at each start of a replica: whether it runs with `--state disk`. @default never */
  readonly usesPages?: () => boolean;
  /** @default every query runs on its replica's thread */
  readonly readers?: ReadersMode;
  readonly tuning?: Partial<ReplicaTuning>;
  /** The state that all replicas begin with, as exported; empty tables when there is none. */
  readonly initialState?: Uint8Array;
  /** `initialState` is a backup of this cluster. */
  readonly restored?: Restored;
  /** Updates executed between two snapshots. @default that of production */
  readonly snapshotEvery?: number;
  /** The size of a state from which members keep their logs for a joiner. @default that of production */
  readonly holdsLogFromBytes?: number;
  /** The `--keep-history` of all replicas. @default none */
  readonly keepHistoryMs?: number;
  /** Keep what the processes trace. @default false */
  readonly trace?: boolean;
  /** Wall clocks begin here. @default 1,700,000,000,000 */
  readonly wallStartMs?: number;
  /** How slow the network is. */
  readonly network?: MemoryNetworkInit;
  /** What the service's lookups may reach. @default nobody who answers */
  readonly outside?: Outside;
  /** @default only scheduled updates run */
  readonly jobsOf?: Surroundings['jobsOf'];
  /** Members and front ends have a cluster key, and each branch has a credential. @default false */
  readonly hasKey?: boolean;
  /** The `--zone` of each server. `network.distanceMs` sets the distances. @default no zones */
  readonly zoneOf?: (host: Name) => string;
  /** The `--min-zones` of the front ends. @default 1 */
  readonly minZones?: 1 | 2;
  /** How long a turn of a front end's event loop takes. Long turns put many sessions into one group. @default 0 */
  readonly frontendTurnMs?: number;
  /** Puts something between a process and the network. */
  readonly wrapTransport?: (host: Name, transport: Transport) => Transport;
}

/** What a world cannot make itself: it does no I/O and loads no library. */
export interface WorldComponents {
  /** For the state of a member on a machine, or of nobody. */
  readonly openDatabase: (machine?: Name, member?: MemberId) => Promise<StateDatabase>;
  /** Resolves once all promises that can settle have settled, as between two events of a real loop. */
  readonly settled: () => Promise<void>;
}

/** Who tells of faults in the story. */
const NARRATOR = 'fate';

const NOTHING_OUTSIDE: Outside = {
  get: (url) => Promise.reject(new Error(`there is nobody at ${url} in a simulated world`)),
  settings: {},
};

export class World {
  readonly scheduler: VirtualScheduler;
  readonly network: MemoryNetwork;
  /** How the network behaves while nothing is wrong with it. */
  readonly normalConditions: NetworkConditions;
  readonly random: SeededRandom;
  /** What processes traced, where that is kept. */
  readonly events: TraceEvent[] = [];
  readonly said: string[] = [];
  /** The optional features that have really run. A summary counts the seeds of each. */
  readonly features = new Set<string>();
  /** The current token of each client machine that has one. Other clients may act as any user. */
  readonly tokens = new Map<string, SimulatedToken>();
  /** Replicas that stopped by themselves, with nobody to expect it: `rm-1: why`. */
  readonly halted: string[] = [];
  /** Asked when a replica has stopped by itself: whether that was to be expected. */
  expectsHalt: (host: ReplicaHost) => boolean = () => false;
  /** Machines of replicas that are to run: not those that have left. */
  readonly replicas: ReplicaHost[] = [];
  /** The same for branches. */
  readonly branches: ReplicaHost[] = [];
  /** Machines with a copy of another one's disk. */
  readonly clones: ReplicaHost[] = [];
  readonly frontends: readonly FrontendHost[];
  readonly clients: ClientHost[] = [];
  readonly dns = new SimulatedDns(REPLICA_PORT, () => this.replicas.map(({ name }) => name));
  /** Null without `hasKey`. */
  readonly keys: SimulatedKeys | null;
  hasAcceptedLoss = false;
  /** The service of new machines. */
  service: Service;
  /** The cluster versions of new and readmitted machines. */
  versions: ReplicaHost['versions'] = CLUSTER_VERSIONS;
  protected readonly init: WorldInit;
  readonly #components: WorldComponents;
  readonly #surroundings: Surroundings;
  readonly #time: WorldTime;
  readonly #audit = new LogAudit();
  readonly #wire = new WireAudit(this.#audit, this.features);
  /** Machines by their names, also those that have left. */
  readonly machines = new Map<string, ReplicaHost>();
  #nextReplica = 1;
  #nextBranch = 1;
  #begun = 0;
  /** The machine of the operator who enrols branches. No fault strikes it. */
  #enroller: ClientHost | null = null;
  /** Ids of all that anybody founded or joined. */
  readonly #clusters = new Set<string>();

  constructor(init: WorldInit, components: WorldComponents) {
    this.init = init;
    this.service = init.service;
    this.#components = components;
    this.random = new SeededRandom(init.seed);
    this.scheduler = new VirtualScheduler({ wallStartMs: init.wallStartMs ?? 1_700_000_000_000 });
    this.#time = new WorldTime(this.scheduler, components.settled);
    const random = this.random.child('network');
    this.network = new MemoryNetwork({ scheduler: this.scheduler, random }, init.network);
    this.normalConditions = { ...this.network.conditions };
    this.keys = init.hasKey === true ? new SimulatedKeys(this) : null;
    const replicas = names('rm', init.replicas);
    const isListed = init.members === 'listed';
    if (isListed) this.features.add('--members');
    this.#surroundings = {
      scheduler: this.scheduler,
      network: this.network,
      random: this.random,
      service: init.service,
      outside: init.outside ?? NOTHING_OUTSIDE,
      jobsOf: init.jobsOf,
      members: isListed ? replicas.map((name) => ({ name, address: addressOf(name) })) : [],
      discoveryOf: (host, scheduler) =>
        this.dns.discovery(scheduler, this.random.child(`dns-${host}`), this.#sink(host)),
      trace: init.trace ?? false,
      zoneFlagOf: (host) => (init.zoneOf === undefined ? {} : { zone: init.zoneOf(host) }),
      minZones: init.minZones ?? 1,
      frontendTurnMs: init.frontendTurnMs ?? 0,
      transportOf: (...process) => this.#transportOf(...process),
      features: this.features,
      tokens: this.tokens,
      keepConnected: (host, transport, scheduler) =>
        this.#keepConnected(host, transport, scheduler),
      sinkOf: (host) => this.#sink(host),
    };
    for (const name of replicas) this.replicas.push(this.#newMachine(name, name));
    this.frontends = names('fe', init.frontends).map(
      (name) => new FrontendHost(this.#surroundings, name),
    );
  }

  /** Starts everything and lets it settle. */
  async start(): Promise<void> {
    // The first one loads SQLite from the real disk, for which virtual time does not wait.
    (await this.#components.openDatabase()).close();
    if (this.init.usesPages !== undefined) (await openPages(new MemoryDisk())).close();
    for (const host of this.replicas) await this.until(host.start());
    for (const host of this.frontends) await this.until(host.start());
    for (let left = this.init.branches ?? 0; left > 0; left--)
      await this.until(this.addBranch().start());
    await this.until(this.joined());
    await this.run(1000);
  }

  /** All that were started are members. */
  async joined(): Promise<void> {
    while (this.sites.some(({ isMember }) => !isMember)) {
      if (this.halted.length > 0) throw new Error(this.halted.join('\n'));
      await this.pause(50);
    }
  }

  /** A machine for one more replica, which does not run yet. */
  addReplica(): ReplicaHost {
    const host = this.#newMachine(`rm-${this.#nextReplica}` as Name, null);
    this.replicas.push(host);
    return host;
  }

  /** Adds the machine of a branch, which does not run yet. */
  addBranch(name = `br-${this.#nextBranch}`): ReplicaHost {
    this.#nextBranch++;
    const host = this.#newMachine(name as Name, null, true);
    this.branches.push(host);
    this.features.add('branches');
    this.keys?.issue(host.name);
    if (this.#nextBranch === 2) void this.keys?.keepEnrolled(() => this.#newEnroller());
    return host;
  }

  #newEnroller(): ClientHost {
    const names = this.allFrontends.map(({ name }) => name);
    const offices = names.filter((name) => this.machines.get(name)?.isBranch !== true);
    this.#enroller = this.#newClientHost(offices, {}, 'enroller');
    return this.#enroller;
  }

  /** The members and the branches. */
  get sites(): ReplicaHost[] {
    return [...this.replicas, ...this.branches];
  }

  /** A machine with a copy of another one's disk, under the same name; it does not run yet. */
  clone(original: ReplicaHost, disk: StoredIdentity): ReplicaHost {
    const host = this.#newMachine(
      `copy-${this.#nextReplica}` as Name,
      original.name,
      original.isBranch,
    );
    this.#nextReplica += Number(original.isBranch);
    host.putBack(disk);
    this.clones.push(host);
    return host;
  }

  /** A replica has left for good, or a copy is done with. */
  forget(host: ReplicaHost): void {
    for (const hosts of [this.replicas, this.branches, this.clones]) {
      const index = hosts.indexOf(host);
      if (index >= 0) hosts.splice(index, 1);
    }
  }

  /** Empties the disks of all members, which must be off. Their next start founds a cluster from the backup. */
  restore(backup: Required<Pick<WorldInit, 'initialState' | 'restored'>>): void {
    for (const host of this.replicas) host.loseDisk();
    this.replicas[0]?.foundFrom(backup);
    this.#clusters.clear();
    this.#audit.restart();
  }

  /** All members are about to run on older copies. A restore resumes the audits. */
  suspendAudits(): void {
    this.#audit.isSuspended = true;
  }

  /** The operator is about to declare these replicas lost with `--force`. */
  acceptLoss(lost: readonly ReplicaHost[]): void {
    this.hasAcceptedLoss = true;
    this.#audit.acceptLoss(this.#disksBesides(lost));
  }

  /** What has reached the disks so far. */
  get book(): InvariantBook {
    return this.#audit.book;
  }

  get updatesDeclaredLost(): number {
    return this.#audit.declaredLost.size;
  }

  discardedRecords(): ReturnType<InvariantBook['discardedRecords']> {
    return this.#audit.book.discardedRecords();
  }

  /** Returns the pair of an update whose execution was deferred since the last call, or null. */
  takeDeferredPair(): readonly string[] | null {
    const pair = this.#wire.lastDeferredAt;
    this.#wire.lastDeferredAt = null;
    return pair;
  }

  /** Returns the replica that has got or sent a group of forced updates since the last call. */
  takeGroupHolder(): MemberId | null {
    const { decisions } = this.#wire;
    const holder = decisions.lastGroupAt;
    decisions.lastGroupAt = null;
    return holder;
  }

  /** Whether this identity was retired while it did not answer. */
  leftUnheard(id: MemberId): boolean {
    return this.#wire.hasLeftUnheard(id);
  }

  /** Bounds the difference so far among the replicas' clocks and real time. */
  get clockSkewMs(): number {
    return [...this.machines.values()].reduce((sum, host) => sum + host.worstClockErrorMs, 0);
  }

  #disksBesides(hosts: readonly ReplicaHost[]): MemoryDisk[] {
    return this.replicas.flatMap((host) => (hosts.includes(host) ? [] : host.disks));
  }

  /** One that has left is to run again; its directory is empty. */
  readmit(host: ReplicaHost): void {
    const hosts = host.isBranch ? this.branches : this.replicas;
    if (!hosts.includes(host)) hosts.push(host);
    if (host.versions[1] < this.versions[1]) host.versions = this.versions;
  }

  /** It is to run, or to be started again. */
  isWanted(host: ReplicaHost): boolean {
    return this.sites.includes(host) || this.clones.includes(host);
  }

  /** Nothing that was acknowledged is only there, among the members as they are known to be. */
  mayLose(host: ReplicaHost): boolean {
    return this.#audit.heldBy(this.#disksBesides([host])).size === this.#audit.book.durable.size;
  }

  /** A committed configuration names this identity, and no later one does not. */
  isMember(id: MemberId): boolean {
    const { membership } = this.#audit.book;
    return (
      membership !== null && replicasIn(membership.configuration).some((each) => each.id === id)
    );
  }

  /** One disk more may be lost: nothing of a change is under way, and others are a majority without it. */
  get survivesLoss(): boolean {
    const { membership } = this.#audit.book;
    if (membership === null) return true;
    return membership.isActivated && membership.configuration.members.length >= 3;
  }

  /** What was wrong on disks and on the wire, and clusters founded beside the first; in words, each once. */
  brokenRules(): string[] {
    const ids = [...this.#clusters];
    const second = ids.length > 1 ? [`there is more than one cluster: ${ids.join(', ')}`] : [];
    return [...this.#audit.problems, ...this.#wire.problems, ...second];
  }

  /** The comparisons of two states under load, in a cluster with dynamic membership. */
  get cuts(): number {
    return this.#wire.cuts.count;
  }

  /** What changed among the members, and how many identities began: the founder, others by a snapshot. */
  get membershipCounts(): MembershipCounts & { readonly begun: number } {
    return { ...this.#audit.book.counts, begun: this.#begun };
  }

  /**
   * A new client of some of the front ends (all when none is named), which need not be connected yet.
   * Its session and its machine go by `label`.
   */
  newClient(
    frontends: readonly string[] = [],
    options: ClientOptions = {},
    label = `client-${this.clients.length + 1}`,
    wrap?: WrapTransport,
  ): ClientHost {
    const host = this.#newClientHost(frontends, options, label, wrap);
    this.clients.push(host);
    return host;
  }

  #newClientHost(
    frontends: readonly string[],
    options: ClientOptions,
    label: string,
    wrap: WrapTransport = (transport) => transport,
  ): ClientHost {
    return new ClientHost(this.#surroundings, label as Name, (components) => {
      const session = `${label}-${components.random.nonce(12)}`;
      // Front ends would reject each request, which looks like a fault of the network.
      assert(isSessionId(session), `the label ${label} is too long for a session`);
      const transport = wrap(components.transport);
      return new SessionClient(
        { ...components, transport },
        this.addressesOf(frontends),
        session,
        options,
      );
    });
  }

  /** Returns another world with its own machines, whose time begins at this world's present. */
  successor(init: WorldInit): World {
    return new World({ wallStartMs: this.scheduler.wallMs(), ...init }, this.#components);
  }

  /** Adds a machine of another kind. The caller ends its process. */
  newHost<Kind extends Host>(make: (surroundings: Surroundings) => Kind): Kind {
    return make(this.#surroundings);
  }

  /** A client that has found a front end. */
  async client(frontends: readonly string[] = [], options: ClientOptions = {}): Promise<Client> {
    const { client } = this.newClient(frontends, options);
    await this.until(client.ready());
    return client;
  }

  /** Starts a replica; whoever waits for it lets virtual time pass (`until`). */
  startReplica(name: string): Promise<void> {
    return this.replica(name).start();
  }

  /** The process dies between two effects; of what was not synced any part may be on the disk. */
  async crash(name: string): Promise<void> {
    await this.replica(name).crash();
  }

  /** Its whole disk is gone: it comes back under its name with a new member id. */
  loseDisk(name: string): void {
    this.replica(name).loseDisk();
  }

  async startFrontend(name: string): Promise<void> {
    await this.frontend(name).start();
  }

  crashFrontend(name: string): void {
    this.frontend(name).crash();
  }

  /** Lets go of everything, databases above all: there is room for some hundreds at a time. */
  async close(): Promise<void> {
    for (const host of this.clients) host.vanish();
    this.#enroller?.vanish();
    for (const host of this.frontends) host.crash();
    for (const host of this.machines.values()) await this.until(host.crash());
  }

  /** Lets virtual time pass. */
  run(forMs: number): Promise<void> {
    return this.#time.run(forMs);
  }

  /** Lets virtual time pass until a promise is settled; fails when that takes ten virtual minutes. */
  until<Value>(promise: Promise<Value>): Promise<Value> {
    return this.#time.until(promise);
  }

  /** For somebody who acts in the cluster while `until` or `run` lets time pass. */
  pause(forMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.scheduler.after(forMs, resolve);
    });
  }

  /** Puts a line between what processes trace. */
  note(what: string, host: string = NARRATOR): void {
    if (this.init.trace !== true) return;
    this.events.push({ at: this.scheduler.wallMs(), host, event: what });
  }

  /** Hashes of the states of all replicas that run, by name. */
  stateHashes(): Record<string, string> {
    return Object.fromEntries(
      this.sites.flatMap((host) => {
        const hash = host.stateHash();
        return hash === null ? [] : [[host.name, hash]];
      }),
    );
  }

  replica(name: string): ReplicaHost {
    return found(this.sites, name);
  }

  zoneOf(host: string): string | undefined {
    return this.init.zoneOf?.(host as Name);
  }

  frontend(name: string): FrontendHost {
    return found(this.frontends, name);
  }

  /** Includes the front ends of `serve`, which go by the names of their machines. */
  get allFrontends(): readonly Pick<FrontendHost, 'name' | 'address' | 'driver'>[] {
    const served = (this.init.serves === true ? this.sites : this.branches).map(
      ({ name, frontend }) => ({
        name,
        address: frontendAddressOf(name),
        driver: frontend,
      }),
    );
    return [...served, ...this.frontends];
  }

  /** The front ends that an operator can use (rule M1). */
  get officeFrontends(): string[] {
    const names = this.allFrontends.map(({ name }) => name);
    return names.filter((name) => this.machines.get(name)?.isBranch !== true);
  }

  protected addressesOf(frontends: readonly string[]): string[] {
    return this.allFrontends
      .filter(({ name }) => frontends.length === 0 || frontends.includes(name))
      .map(({ address }) => address);
  }

  #transportOf(host: Name, wrap: WrapTransport = (inner) => inner, name = host): Transport {
    const own = this.#withoutDialsToBranches(
      host,
      this.keys?.transport(host, name) ?? this.network.transport(host),
    );
    const transport = this.machines.has(name) ? this.#wire.listenTo(wrap(own)) : wrap(own);
    return this.init.wrapTransport?.(host, transport) ?? transport;
  }

  /** Only clients may dial a branch (rule K2). */
  #withoutDialsToBranches(host: Name, inner: Transport): Transport {
    if (!this.machines.has(host) && !this.frontends.some(({ name }) => name === host)) return inner;
    return {
      listen: (init) => inner.listen(init),
      dial: (address) => {
        const [to = ''] = address.split(':');
        if (to !== host && (to === '' || this.machines.get(to)?.isBranch === true))
          this.#wire.problems.add(`K2: ${host} dials the branch at "${address}"`);
        return inner.dial(address);
      },
    };
  }

  #newMachine(machine: Name, name: Name | null, isBranch = false): ReplicaHost {
    const { init } = this;
    const host: ReplicaHost = new ReplicaHost(this.#surroundings, {
      machine,
      name: name ?? machine,
      founds: init.members !== 'listed' && this.machines.size === 0,
      clusterId: init.clusterId ?? null,
      openDatabase: (member) => this.#components.openDatabase(machine, member),
      tuning: init.tuning ?? {},
      initialState: init.initialState ?? null,
      restored: init.restored,
      snapshotEvery: init.snapshotEvery,
      holdsLogFromBytes: init.holdsLogFromBytes,
      keepHistoryMs: init.keepHistoryMs,
      serves: isBranch || init.serves === true,
      isBranch,
      usesPages: init.usesPages ?? (() => false),
      readers: init.readers,
      audit: this.#audit,
      onHalt: (error) => {
        if (!this.expectsHalt(host)) this.halted.push(`${machine}: ${error.message}`);
      },
      onRemoved: () => this.forget(host),
      onBegun: (clusterId) => {
        this.#begun++;
        this.#clusters.add(clusterId);
      },
    });
    host.service = this.service;
    host.versions = this.versions;
    this.machines.set(machine, host);
    if (!isBranch) this.#nextReplica++;
    return host;
  }

  #keepConnected(
    host: Name,
    transport: Transport,
    scheduler: Parameters<Surroundings['keepConnected']>[2],
  ): KeepConnected {
    const random = this.random.child(`dialer-${host}`);
    return (address, onConnection, onLost) =>
      keepConnected({
        transport,
        address,
        scheduler,
        random: random.child(address),
        onConnection,
        onLost,
        isMetered: this.machines.get(host)?.isBranch === true,
      });
  }

  #sink(host: Name): EventSink {
    return {
      // By the world's clock: a story whose times go back and forth with wrong clocks is hard to read.
      trace: (trace) => {
        if (this.init.trace !== true) return;
        this.events.push(toTraceEvent(trace, host, this.scheduler.wallMs()));
      },
      say: (level, message) => {
        this.said.push(`${level} ${host}: ${message}`);
        if (message.includes('on disk for a joiner')) this.features.add('backlog for a joiner');
      },
    };
  }
}

const names = (prefix: string, count: number): Name[] =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index + 1}` as Name);

function found<Host extends { readonly name: string }>(hosts: readonly Host[], name: string): Host {
  const host = hosts.find((each) => each.name === name);
  if (host === undefined) throw new Error(`no host ${name}`);
  return host;
}
