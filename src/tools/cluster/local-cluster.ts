/**
 * A cluster on this machine. Assigns names, ports and flags to its processes, and starts them in the right order
 * through a runner. `hearsay up`, `startCluster` and the benchmark all use it.
 */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { pause } from '../../platform/runtime/retry.js';
import type { FirstPorts, PortClaims } from '../cli/ports.js';
import type { Surroundings } from '../cli/surroundings.js';
import { type ClusterPlan, type Founding, replicaName, REPLICAS_MAX } from './plan.js';
import { regionOf } from './regions.js';
import {
  obstacleOf,
  type ProcessFlags,
  type ProcessSpec,
  type Runner,
  StartError,
} from './runner.js';

const HOST = '127.0.0.1';

/** With their pauses, the attempts outlast the 5 s in which the children of a killed launcher exit. */
const ATTEMPTS_MAX = 16;

/** The pause is random, so that two launchers do not race for the same ports again. */
const PAUSE_MIN_MS = 300;
const PAUSE_JITTER_MS = 400;

export interface LocalClusterOptions extends ProcessFlags {
  readonly frontends: number;
  readonly regions?: number;
  readonly branches?: number;
  readonly service: string;
  readonly data: string | null;
}

export interface LocalClusterComponents<R extends Runner>
  extends Pick<Surroundings, 'connect' | 'random' | 'scheduler'> {
  /** Each attempt to start gets a runner of its own. */
  readonly newRunner: () => R;
  readonly ports: Pick<PortClaims, 'find' | 'release'>;
  readonly firstPorts: FirstPorts;
}

export class LocalCluster<R extends Runner = Runner> {
  #options: LocalClusterOptions;
  #plan: ClusterPlan;
  readonly #components: LocalClusterComponents<R>;
  #runner: R;
  /** Null for data from `--members`. */
  #founding: Founding | null = null;
  #replicas: readonly ProcessSpec[] = [];
  #frontends: readonly ProcessSpec[] = [];
  #branches: readonly ProcessSpec[] = [];
  #isStopped = false;
  /** The ports that a restart keeps, by process name. */
  #ports: ReadonlyMap<string, number> = new Map();

  constructor(
    options: LocalClusterOptions,
    plan: ClusterPlan,
    components: LocalClusterComponents<R>,
  ) {
    this.#options = options;
    this.#plan = plan;
    this.#components = components;
    this.#runner = components.newRunner();
  }

  get runner(): R {
    return this.#runner;
  }

  get processes(): readonly ProcessSpec[] {
    return [...this.#replicas, ...this.#frontends, ...this.#branches];
  }

  /** The URLs of the front ends. */
  get urls(): readonly string[] {
    return this.#frontends.map(({ address }) => `${this.#options.tls ? 'wss' : 'ws'}://${address}`);
  }

  /** Resolves with `urls` once all processes are ready. If the start fails, no process is left running. */
  async start(): Promise<readonly string[]> {
    const { newRunner, random, scheduler } = this.#components;
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#attemptStart();
        return this.urls;
      } catch (error) {
        await this.#runner.stop();
        if (!isWorthRetrying(error) || attempt === ATTEMPTS_MAX || this.#isStopped) throw error;
      }
      await pause(scheduler, PAUSE_MIN_MS + random.below(PAUSE_JITTER_MS));
      this.#runner = newRunner();
    }
  }

  /**
   * Starts the stopped processes again at their addresses, with changed flags.
   * If the start fails, no process is left running.
   */
  async restart(flags: Pick<ProcessFlags, 'settings'>, plan: ClusterPlan): Promise<void> {
    this.#ports = new Map(this.processes.map(({ name, address }) => [name, portOf(address)]));
    this.#options = { ...this.#options, ...flags };
    this.#plan = plan;
    this.#runner = this.#components.newRunner();
    await this.start();
  }

  /** The names under which a replica can be added, so that the next `hearsay up` accepts the data folder. */
  get freeNames(): string[] {
    const next = this.#nextNumber;
    const length = this.#founding === null ? 0 : REPLICAS_MAX + 1 - next;
    return Array.from({ length }, (_, at) => replicaName(next + at));
  }

  get #nextNumber(): number {
    return 1 + Math.max(0, ...this.#replicas.map(({ name }) => Number(name.slice('rm-'.length))));
  }

  /** Starts one more replica, and resolves with its name once it is a member. */
  async addReplica(name?: string): Promise<string> {
    if (this.#founding === null) {
      throw new HearsayError(
        'INVALID',
        'cannot add a replica: these data come from --members; start the replica with --join',
      );
    }
    // The port of a killed replica is free, but that replica may return.
    const from = 1 + Math.max(...this.processes.map(({ address }) => portOf(address)));
    const wanted = { from, count: 1 };
    const [[port = 0] = []] = await this.#components.ports.find(HOST, [wanted]);
    const added = this.#specOf('replica', name ?? replicaName(this.#nextNumber), port);
    this.#replicas = [...this.#replicas, added];
    await this.#runner.start([added]);
    return added.name;
  }

  /** Retires replicas one at a time, and waits for each to exit. Rejects at the first that cannot leave. */
  async retire(names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const client = await this.#components.connect(this.urls, { timeoutMs: LIMITS.timeoutMs });
    try {
      for (const name of names) {
        await client.retire(name);
        await this.#runner.removed(name);
        this.#replicas = this.#replicas.filter((each) => each.name !== name);
      }
    } finally {
      await client.close();
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#runner.stop().finally(() => this.#components.ports.release());
  }

  async #attemptStart(): Promise<void> {
    const { replicas } = this.#plan;
    const { ports, firstPorts } = this.#components;
    const { frontends, branches = 0 } = this.#options;
    const [clientPorts = [], replicaPorts = []] = await ports.find(HOST, [
      { from: firstPorts.frontend, count: frontends + branches },
      { from: firstPorts.replica, count: replicas.length },
    ]);
    if (this.#isStopped) throw new StartError('stopped before it started', 3, null);
    this.#replicas = replicas.map((name, index) =>
      this.#specOf('replica', name, replicaPorts[index] ?? 0),
    );
    this.#frontends = clientPorts
      .slice(0, frontends)
      .map((port, index) => this.#specOf('frontend', `fe-${index + 1}`, port));
    this.#branches = clientPorts
      .slice(frontends)
      .map((port, index) => this.#specOf('branch', `br-${index + 1}`, port));
    this.#founding = this.#plan.founding();
    // No other process may start before the founding is on disk (rule C1).
    const founder = this.#replicas.find(({ name }) => this.#mustFound(name));
    if (founder !== undefined) await this.#runner.start([founder], true);
    if (this.#founding?.isDone === false) await this.#founding.finish();
    const office = [...this.#replicas, ...this.#frontends].filter((each) => each !== founder);
    await this.#runner.start(office, branches > 0);
    if (branches > 0) await this.#runner.start(this.#branches);
  }

  #mustFound(name: string): boolean {
    return this.#founding?.founder === name && !this.#founding.isDone;
  }

  #specOf(role: ProcessSpec['role'], name: string, freePort: number): ProcessSpec {
    const address = `${HOST}:${this.#ports.get(name) ?? freePort}`;
    const { regions } = this.#options;
    const region =
      regions === undefined || role === 'branch' ? {} : { zone: regionOf(name, regions) };
    const flags = (): ProcessFlags => ({
      ...this.#options,
      ...region,
      ...this.#membershipFlags(name),
      name,
      listen: address,
      ephemeral: this.#options.data === null,
      importFrom: this.#mustFound(name) ? this.#plan.founderImport : null,
    });
    return { role, name, address, flags, ...region };
  }

  #membershipFlags(name: string): ProcessFlags {
    if (this.#founding === null) return { members: this.#replicas };
    // The founder starts alone, so it must not wait for answers of the other replicas.
    const seeds = this.#replicas.filter((each) => each.name === name || !this.#mustFound(name));
    return {
      join: seeds.map(({ address }) => address),
      // The id keeps a process from joining another cluster that took one of these ports first.
      clusterId: this.#founding.clusterId,
      init: this.#mustFound(name),
      replace: !this.#mustFound(name),
    };
  }
}

const portOf = (address: string): number => Number(address.slice(`${HOST}:`.length));

/** Another program may have taken a port, or the children of a killed launcher may still hold their data. */
const isWorthRetrying = (error: unknown): boolean =>
  error instanceof StartError
    ? error.obstacle !== null
    : obstacleOf(error)?.kind === 'address-in-use';
