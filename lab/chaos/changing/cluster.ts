/**
 * A founded cluster of real processes whose members change: replicas are added, retired, robbed of their
 * disks and put back on old copies, while clients are at work.
 */

import { connect } from '../../../src/client/connect.js';
import { type Entrance, ProcessCluster } from '../../processes/cluster.js';
import type { PartProcess, PartWatch } from '../../processes/part-process.js';
import { KEEP_HISTORY } from '../consumer.js';
import type { Reachable } from '../player.js';

/** More replicas are never asked for. */
const REPLICAS_MOST = 9;

/** For an operator's wish, ms. */
const OPERATOR_MS = 60_000;

export interface ChangingInit {
  readonly service: string;
  readonly isSecure: boolean;
  readonly frontends: number;
  readonly keepsHistory: boolean;
  readonly folder: string;
  readonly watch: PartWatch;
}

export class ChangingCluster implements Reachable {
  /** Those that should be members. */
  readonly replicas = new Map<string, PartProcess>();
  readonly frontends: readonly PartProcess[];
  readonly processes: ProcessCluster;

  static async open(init: ChangingInit): Promise<ChangingCluster> {
    return new ChangingCluster(
      await ProcessCluster.open({
        ...{ ...init, replicas: REPLICAS_MOST, meet: 'join', founders: 1 },
        replicaWords: ['--replace', ...(init.keepsHistory ? KEEP_HISTORY : [])],
      }),
    );
  }

  private constructor(processes: ProcessCluster) {
    this.processes = processes;
    this.frontends = processes.names('frontend').map((name) => processes.part(name));
  }

  /** To all front ends. */
  get entrance(): Entrance {
    return this.processes.entrance;
  }

  entranceFor(): Entrance {
    return this.entrance;
  }

  /** The first replica founds the cluster, every other one joins it. */
  add(number: number): PartProcess {
    const name = `rm-${number}`;
    const part = this.processes.part(name);
    this.replicas.set(name, part);
    return part;
  }

  /** An operator retires a replica: answers what was said of it. Its process is gone then. */
  async retire(name: string): Promise<string> {
    const { urls, options } = this.entrance;
    const client = await connect(urls, { ...options, timeoutMs: OPERATOR_MS });
    try {
      const part = this.replicas.get(name);
      const gone = part === undefined || part.pid === null ? null : part.leaves();
      const { message } = await client.retire(name);
      await gone;
      this.replicas.delete(name);
      return message;
    } finally {
      await client.close();
    }
  }
}
