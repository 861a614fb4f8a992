/** The library's interface to a local cluster. */

import type { Service } from '../../service/define.js';

export interface ClusterOptions {
  /** The replicas that `dataDir` holds count: more join them, surplus ones are taken out. @default 3 */
  readonly replicas?: number;
  /** @default 1 */
  readonly frontends?: number;
  readonly service: Service;
  /** Where replicas keep their logs; none = nothing is kept. */
  readonly dataDir?: string;
  /** A folder of initial data, in place of what comes with the service. */
  readonly importDir?: string;
  /** `off` leaves on-demand fetch as the only way of records: for trying it out. @default 'on' */
  readonly gossip?: 'on' | 'off';
  /** The user who may do what is for the administrator only. @default 'admin' */
  readonly administrator?: string;
  /** Settings of the service's lookups, by name. @default each as the service says */
  readonly settings?: Readonly<Record<string, string>>;
}

/** A cluster whose parts all run in this process, over real sockets. */
export interface Cluster {
  /** `ws://HOST:PORT` of every front end, started or not. */
  readonly frontends: readonly string[];
  /** Names of all parts: `rm-1`, `fe-1` … */
  readonly parts: readonly string[];
  /** Ends a part at once, as a crash would. */
  kill(name: string): Promise<void>;
  /**
   * Starts a part that was killed, at its old address. A replica that had kept nothing takes the place it
   * had with a copy of what the others hold. Throws HearsayError INVALID where none of them is running.
   */
  start(name: string): Promise<void>;
  /** Starts one more replica; resolves with its name once it is a member. */
  addReplica(): Promise<string>;
  /**
   * Takes a replica out for good, whether it runs or not; resolves once it is out and has ended. Throws
   * HearsayError as a request does.
   */
  retire(name: string): Promise<void>;
  close(): Promise<void>;
  /** The same, at the end of a block: `await using cluster = await startCluster(…)`. */
  [Symbol.asyncDispose](): Promise<void>;
}
