/** Lives of replicas' processes on a network in memory, whose time a test moves. */

import { FatalError, type HearsayError } from '../../../src/base/errors.js';
import type { Name, SessionId } from '../../../src/base/ids.js';
import { SeededRandom } from '../../../src/base/random.js';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import { Conversation } from '../../../src/server/shared/ask.js';
import type { Import } from '../../../src/server/shared/initial-hash.js';
import { foundedCluster, UNKNOWN_CLUSTER } from '../../../src/server/shared/handshake.js';
import type { BeginningState } from '../../../src/server/replica/lifecycle/components.js';
import { ReplicaLifecycle } from '../../../src/server/replica/lifecycle/lifecycle.js';
import {
  type WantedCluster,
  wantedCluster,
} from '../../../src/server/replica/lifecycle/wanted-cluster.js';
import { SeedList } from '../../../src/platform/discovery/open.js';
import { DEFAULT_TUNING } from '../../../src/replica/state.js';
import type { Service } from '../../../src/engine/service/define.js';
import { kv } from '../../../src/services/kv/kv.js';
import { MemoryStorage } from '../../../src/server/storage/memory-storage.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { DiskSpace } from '../../../src/platform/ports/disk-space.js';
import { keepConnected } from '../../../src/platform/transport/dialer.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { PROTOCOL_VERSIONS } from '../../../src/wire/codec.js';
import type { Message, MessageKind, MessageOf } from '../../../src/wire/messages.js';
import { MemoryWorld } from '../../platform/transport/memory-world.js';

export const addressOf = (name: string): string => `${name}:7200`;

/** The meaning of `--members` with these names, at the replica `name`. */
export function listing(name: string, names: readonly string[]): WantedCluster {
  const members = names.map((each) => ({ name: each as Name, address: addressOf(each) }));
  const flags = { name, members, init: false, replace: false, clusterId: null };
  return wantedCluster(flags, new SeedList(names.map(addressOf)));
}

/** One machine: its place outlives its processes. */
export class Machine {
  readonly name: string;
  readonly storage = new MemoryStorage();
  readonly words: string[] = [];
  /** Of these, what somebody should see to. */
  readonly warnings: string[] = [];
  /** Its gossip log, over all its processes. */
  readonly events: string[] = [];
  lifecycle: ReplicaLifecycle | null = null;
  /** The life that began last, as it is before it serves. */
  opened: { readonly waitsFor: string | null } | null = null;
  database: SqlDatabase | null = null;
  halted: FatalError | HearsayError | null = null;
  isRemoved = false;
  /** What its next process runs. */
  service: Service = kv;
  /** Its log may have twice as many records. */
  logLimit = DEFAULT_TUNING.logLimit;
  keepsBacklog = true;
  /** The space on its disk; null if the disk never fills. */
  space: DiskSpace | null = null;
  /** A cluster that it founds begins with this; null: with nothing. */
  initial: BeginningState | null = null;

  constructor(name: string) {
    this.name = name;
  }

  get isMember(): boolean {
    return this.lifecycle?.driver?.isMember === true;
  }

  /** What kv's `count` gives of its state. */
  count(key: string): unknown {
    const { database } = this;
    return database === null ? null : kv.query(database, 'count', { key }, '');
  }
}

export class LifecycleWorld {
  readonly #world = new MemoryWorld();
  readonly #stampsMs = new Map<string, number>();
  readonly #random = new SeededRandom(11);
  readonly #machines: Machine[] = [];
  #requestId = 0;

  get network() {
    return this.#world.network;
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    await this.#world.until(condition, what);
  }

  async passMs(durationMs: number): Promise<void> {
    await this.#world.passMs(durationMs);
  }

  /** Lets time pass until the promise is settled. */
  async settled<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const done = () => {
      isSettled = true;
    };
    promise.then(done, done);
    await this.until('a promise is settled', () => isSettled);
    return promise;
  }

  machine(name: string): Machine {
    const machine = new Machine(name);
    this.#machines.push(machine);
    return machine;
  }

  /** A cluster of these machines, the first of which has founded it. */
  async cluster(names: readonly string[], service: Service = kv): Promise<Machine[]> {
    const machines = names.map((name) => this.machine(name));
    for (const [index, machine] of machines.entries()) {
      machine.service = service;
      await this.start(machine, { founds: index === 0 });
      await this.until(`${machine.name} is a member`, () => machine.isMember);
    }
    return machines;
  }

  /** Starts a process; resolves when it serves, or waits for others. */
  async start(
    machine: Machine,
    cluster: Partial<WantedCluster> = {},
    given: Import | string | null = null,
    replica = machine.name,
  ): Promise<void> {
    const imported = typeof given === 'string' ? { stateHash: given, filesHash: null } : given;
    const { name, storage, words, warnings, events } = machine;
    const { network, scheduler } = this.#world;
    const random = this.#random.child(`${name}-${this.#requestId++}`);
    const transport = network.transport(name);
    // A founder would wait for a machine that has never run.
    const known = this.#machines.filter((each) => cluster.founds !== true || each.opened !== null);
    const addresses = known.map((each) => addressOf(each.name));
    const seeds = {
      addresses: () => addresses.filter((address) => address !== addressOf(name)),
      refresh: () => {},
    };
    const starting = ReplicaLifecycle.start(
      {
        ...{ scheduler, random, transport, storage, service: machine.service },
        keepConnected: (address, onConnection) =>
          keepConnected({ transport, address, scheduler, random, onConnection }),
        openDatabase: async () => (machine.database = await openSqlDatabase()),
        sink: {
          trace: ({ event }) => void events.push(event),
          say: (level, message) => {
            words.push(message);
            if (level === 'warn' || level === 'error') warnings.push(message);
          },
        },
        measureDisk: () => machine.space,
        loopDelayMs: () => 0,
      },
      {
        name: replica as Name,
        cluster: {
          ...{ listed: [], founds: false, seeds, replaces: false, clusterId: null },
          ...cluster,
        },
        versions: CLUSTER_VERSIONS,
        listen: addressOf(name),
        advertise: null,
        pid: 1,
        tuning: {
          ...DEFAULT_TUNING,
          logLimit: machine.logLimit,
          keepsBacklog: machine.keepsBacklog,
          trace: true,
        },
        initial: async () => {
          if (machine.initial !== null) return machine.initial;
          const database = await openSqlDatabase();
          machine.service.createTables(database);
          const state = { stateHash: imported?.stateHash ?? 'empty', database: database.export() };
          return typeof given === 'string'
            ? state
            : { ...state, filesHash: imported?.filesHash ?? null };
        },
        restored: async () =>
          machine.initial?.restored === undefined
            ? null
            : { stateHash: machine.initial.stateHash, takenAt: 'noon', file: 'initial-state' },
        readImport: imported === null ? null : async () => imported,
        onOpen: (lifecycle) => {
          machine.opened = lifecycle;
        },
        onHalt: (error) => {
          machine.halted = error;
        },
        onRemoved: () => {
          machine.isRemoved = true;
        },
      },
    );
    machine.lifecycle = await this.settled(starting);
  }

  /** Ends the process as a crash would. */
  async kill(machine: Machine): Promise<void> {
    machine.storage.disk?.crash('lost');
    this.network.crash(machine.name);
    const { lifecycle } = machine;
    machine.lifecycle = null;
    if (lifecycle !== null) await this.settled(lifecycle.kill());
  }

  async close(): Promise<void> {
    for (const machine of this.#machines) await this.kill(machine);
  }

  /** As a front end says one thing to a replica: its answer of that kind. */
  async ask<Kind extends MessageKind>(
    machine: Machine,
    make: (requestId: number) => Message,
    kind: Kind,
  ): Promise<MessageOf<Kind>> {
    const { scheduler, network } = this.#world;
    const transport = network.transport('fe-1');
    const at = addressOf(machine.name);
    const conversation = new Conversation(await this.settled(transport.dial(at)), scheduler);
    conversation.say({
      ...{ kind: 'hello', role: 'frontend', protocol: PROTOCOL_VERSIONS },
      ...{ name: 'fe-1' as Name, address: 'fe-1:7100', operations: [] },
      cluster: foundedCluster(machine.service, UNKNOWN_CLUSTER, 0),
    });
    conversation.say(make(++this.#requestId));
    try {
      for (;;) {
        const message = await this.settled(conversation.hear(60_000));
        if (message.kind === kind) return message as MessageOf<Kind>;
        if (message.kind === 'declined') throw new Error(message.message);
      }
    } finally {
      conversation.close('asked');
    }
  }

  /** Adds 1 to a counter by way of this replica alone. */
  async add(machine: Machine, key: string, session: string): Promise<void> {
    await this.update(machine, session, 'add', { key, amount: 1 });
  }

  /** Sends the first update of a session to this replica alone. A retry has the same stamp, as a client's has. */
  async update(
    machine: Machine,
    session: string,
    operation: string,
    args: Readonly<Record<string, unknown>>,
  ): Promise<void> {
    const isForced = machine.service.orderingOf(operation) === 'forced';
    const physicalMs = this.#stampsMs.get(session) ?? this.#world.scheduler.wallMs();
    this.#stampsMs.set(session, physicalMs);
    const make = (requestId: number): Message => ({
      ...{ kind: 'update', requestId, session: session as SessionId, n: 1 },
      ...{ answered: 0, prev: VectorTimestamp.zero, operation, args, user: '' },
      stamp: { physicalMs, logical: 0 },
      ...{ timeoutMs: 10_000, holders: isForced ? [] : [machine.name as Name] },
    });
    await this.ask(machine, make, isForced ? 'forced-answered' : 'acknowledged');
  }

  /** Has an operator remove a replica, by way of whichever of these is the primary. */
  async retire(name: string, force: boolean, ...askable: Machine[]): Promise<void> {
    for (let attempt = 0; ; attempt++) {
      const machine = askable[attempt % askable.length];
      if (machine === undefined) throw new FatalError('nobody to ask');
      const make = (requestId: number): Message => ({
        ...{ kind: 'change-members', requestId, action: 'retire' },
        ...{ name: name as Name, force },
      });
      const isDone = await this.ask(machine, make, 'members-changed').then(
        () => true,
        () => false,
      );
      if (isDone) return;
      await this.passMs(500);
    }
  }
}
