/** The cluster under test: the program's own launcher starts its parts, each a process of its own. */

import { join } from 'node:path';
import { connectForCommand } from '../src/client/connect.js';
import { checkReadiness, spawnChild, type SpawnChild } from '../src/tools/cluster/child-process.js';
import { LocalCluster } from '../src/tools/cluster/local-cluster.js';
import { planCluster } from '../src/tools/cluster/plan.js';
import { ProcessSupervisor } from '../src/tools/cluster/supervisor.js';
import { firstPortsOf, PortClaims } from '../src/tools/cli/ports.js';
import { RealScheduler, SystemRandom } from '../src/platform/runtime/system.js';
import { kv } from '../src/services/kv/kv.js';
import type { BenchProcess } from './figures.js';
import { startServeCluster } from './serve-cluster.js';

export interface BenchCluster {
  /** Their URLs. */
  readonly frontends: readonly string[];
  readonly processes: readonly BenchProcess[];
  /** Resolves when no process is left. */
  stop(): Promise<void>;
  /** The same without a word to them, as when the power fails. */
  kill(): Promise<void>;
}

export interface BenchClusterInit {
  /** A folder for the journals: empty, or that of a cluster which goes on. */
  readonly data: string;
  readonly gossipLog: 'on' | 'off';
  readonly say: (line: string) => void;
  /** Runs `hearsay serve` instead of separate replicas and front ends. */
  readonly serve?: boolean;
  /** With `serve`: the name or file of the service. @default kv */
  readonly service?: string;
  /** @default 1 */
  readonly frontends?: number;
  /** Without `serve`. @default no history */
  readonly keepHistoryMs?: number;
  /** @default 3 */
  readonly replicas?: number;
}

/** Resolves when all parts are ready; rejects, with none left, when they cannot be. */
export async function startBenchCluster(init: BenchClusterInit): Promise<BenchCluster> {
  const { gossipLog, say, frontends: frontendCount = 1, replicas = 3, service = kv.name } = init;
  const { keepHistoryMs } = init;
  const data = join(init.data, 'cluster');
  if (init.serve === true) return startServeCluster(data, replicas, gossipLog, service);
  const random = new SystemRandom();
  const scheduler = new RealScheduler();
  const plan = await planCluster({ service: kv, replicas, data, importFrom: null }, random);
  // By name: a part that had to be started again has the process of its last start.
  const processes = new Map<string, BenchProcess>();
  const spawnAndRecord: SpawnChild = (spec, observer) => {
    const child = spawnChild(spec, observer);
    const { name, role, address } = spec;
    if (role !== 'branch') processes.set(name, { name, role, pid: child.pid, address });
    return child;
  };
  const newRunner = (): ProcessSupervisor =>
    new ProcessSupervisor(
      { spawnChild: spawnAndRecord, checkReadiness, scheduler, say },
      { restart: false },
    );
  const firstPorts = firstPortsOf(process.env);
  const cluster = new LocalCluster(
    {
      frontends: frontendCount,
      service: kv.name,
      data,
      gossipLog,
      page: false,
      ...(keepHistoryMs === undefined ? {} : { keepHistoryMs }),
    },
    plan,
    {
      newRunner,
      connect: connectForCommand,
      ports: new PortClaims(),
      firstPorts,
      scheduler,
      random,
    },
  );
  return {
    frontends: await cluster.start(),
    processes: [...processes.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    stop: () => cluster.stop(),
    kill: () => {
      cluster.runner.kill();
      return cluster.stop();
    },
  };
}
