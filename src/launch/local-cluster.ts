/**
 * The parts of one cluster on this machine: which there are, on which ports, with which words; and a
 * start that tries again when somebody else was faster to take a port, or has yet to let go of data.
 * Where the cluster is new, its founder starts alone: nobody else is there before it is founded for good.
 */

import { join } from 'node:path';
import type { Random } from '../base/random.js';
import { type Values, writeWords } from '../flags/options.js';
import { type Founding, replicaName } from './founding.js';
import type { Part } from './part.js';
import type { FindFreePorts } from './ports.js';
import { FRONTEND_FLAGS, REPLICA_FLAGS, settingFlag } from './process-flags.js';
import type { SupervisedPartComponents } from './supervised-part.js';
import { StartError, Supervisor } from './supervisor.js';

const HOST = '127.0.0.1';
const FIRST_FRONTEND_PORT = 7100;
const FIRST_REPLICA_PORT = 7200;

/**
 * Starts before an obstacle is believed to stay: with the pauses between them more than the 5 s in which
 * the parts of a launcher that was killed let go of their data.
 */
const STARTS_MAX = 16;

/** The pause is drawn, so that two launchers do not go for the same ports again. */
const PAUSE_MIN_MS = 300;
const PAUSE_DRAWN_MS = 400;

/** The flags of replicas and front ends are passed on to them. */
export interface LocalClusterInit
  extends Partial<Values<typeof REPLICA_FLAGS & typeof FRONTEND_FLAGS>> {
  readonly frontends: number;
  /** Numbers of the replicas. */
  readonly replicas: readonly number[];
  /** Asked for each try to start; null: the members are these replicas, once for all. */
  readonly founding: () => Founding | null;
  /** As `--service` takes it: a name, or the whole path of a file. */
  readonly service: string;
  /** Folder of the replicas' folders; null keeps nothing. */
  readonly data: string | null;
  /** Folder of the initial state that the founder takes, where `data` has none; null: the shipped one. */
  readonly initial: string | null;
  /** Size of the state that replicas begin with: a large one takes its time. @default 0 */
  readonly stateBytes?: number;
  /** The service's settings. */
  readonly settings: Readonly<Record<string, string>>;
  readonly restart: boolean;
  /** Each message between two parts takes so much longer. @default 0 */
  readonly slowMs?: number;
}

export interface LocalClusterComponents extends SupervisedPartComponents {
  readonly random: Random;
  readonly findFreePorts: FindFreePorts;
}

export class LocalCluster {
  readonly #init: LocalClusterInit;
  readonly #components: LocalClusterComponents;
  #supervisor: Supervisor | null = null;
  #isStopped = false;

  constructor(init: LocalClusterInit, components: LocalClusterComponents) {
    this.#init = init;
    this.#components = components;
  }

  /**
   * Resolves once all parts are ready, with the front ends' URLs. Rejects with StartError when they
   * cannot be; `stop` is to be called in any case.
   */
  async start(): Promise<readonly string[]> {
    const { frontends, replicas, restart, stateBytes = 0, slowMs = 0 } = this.#init;
    for (let left = STARTS_MAX - 1; ; left--) {
      const [frontendPorts = [], replicaPorts = []] = await this.#components.findFreePorts(HOST, [
        { from: FIRST_FRONTEND_PORT, count: frontends },
        { from: FIRST_REPLICA_PORT, count: replicas.length },
      ]);
      if (this.#isStopped) throw new StartError('stopped before it started', 3, null);
      const supervisor = new Supervisor(this.#components, { restart, stateBytes, slowMs });
      this.#supervisor = supervisor;
      const founding = this.#init.founding();
      try {
        await startParts(
          supervisor,
          partsOf(this.#init, founding, frontendPorts, replicaPorts),
          founding,
        );
        return frontendPorts.map((port) => `ws://${HOST}:${port}`);
      } catch (error) {
        await supervisor.stop();
        const mayPass = error instanceof StartError && error.obstacle !== null;
        if (!mayPass || left === 0 || this.#isStopped) throw error;
        await this.#pause();
      }
    }
  }

  /** What a start is at, in words. */
  get progress(): string {
    const names = this.#supervisor?.notReady ?? [];
    return names.length === 0 ? 'looks for free ports' : `starts ${names.join(', ')}`;
  }

  /** Resolves once a replica that was taken out of the cluster has ended. */
  async removed(name: string): Promise<void> {
    await this.#supervisor?.removed(name);
  }

  /** Ends all parts; resolves when no process is left. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#supervisor?.stop();
  }

  /** Ends all parts at once. */
  kill(): void {
    this.#supervisor?.kill();
  }

  #pause(): Promise<void> {
    const { scheduler, random } = this.#components;
    const delayMs = PAUSE_MIN_MS + random.below(PAUSE_DRAWN_MS);
    return new Promise((resolve) => scheduler.after(delayMs, resolve));
  }
}

/** The founder first and alone, where one is needed: then it is noted that the cluster is founded. */
async function startParts(
  supervisor: Supervisor,
  parts: readonly Part[],
  founding: Founding | null,
): Promise<void> {
  if (founding === null || founding.isDone) return supervisor.start(parts);
  const isFounder = ({ name }: Part): boolean => name === founding.founder;
  await supervisor.start(parts.filter(isFounder));
  await founding.finish();
  return supervisor.start(parts.filter((part) => !isFounder(part)));
}

/** Replicas first: front ends are of no use without them. */
export function partsOf(
  init: LocalClusterInit,
  founding: Founding | null,
  frontendPorts: readonly number[],
  replicaPorts: readonly number[],
): Part[] {
  const { data, initial, settings } = init;
  const replicas = init.replicas.map((number, index) =>
    place(replicaName(number), replicaPorts[index] ?? 0),
  );
  const frontends = frontendPorts.map((port, index) => place(`fe-${index + 1}`, port));
  // The id keeps a process from joining another cluster that took one of these ports first.
  const cluster =
    founding === null
      ? { members: replicas }
      : { join: replicas.map(({ address }) => address), clusterId: founding.clusterId };
  const logDirectory = data === null ? null : join(data, 'log');
  const shared = { ...init, ...cluster };
  const replicaPart = ({ name, address }: Place): Part => ({
    name,
    address,
    get words() {
      const founds = name === founding?.founder && !founding.isDone;
      const words = writeWords(REPLICA_FLAGS, {
        ...shared,
        name,
        listen: address,
        ephemeral: data === null,
        importFrom: founds ? initial : null,
        init: founds,
        replace: founding !== null && !founds,
        ownsAll: founding !== null,
      });
      return ['replica', ...words];
    },
  });
  const frontendPart = ({ name, address }: Place): Part => ({
    name,
    address,
    words: [
      'frontend',
      ...writeWords(FRONTEND_FLAGS, { ...shared, name, listen: address, logDirectory }),
      ...Object.entries(settings).map(([setting, value]) => `${settingFlag(setting)}=${value}`),
    ],
  });
  return [...replicas.map(replicaPart), ...frontends.map(frontendPart)];
}

interface Place {
  readonly name: string;
  readonly address: string;
}

const place = (name: string, port: number): Place => ({ name, address: `${HOST}:${port}` });
