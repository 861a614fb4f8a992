/** Options of the two kinds of processes; src/launch reads them from the command line. */

import type { TlsFiles } from '../../access/tls-files.js';
import type { FollowDisturbance } from '../../ports/disturbance.js';
import type { Service } from '../../service/define.js';
import type { ControlParts } from '../frontend/operator-requests.js';

export interface Address {
  readonly name: string;
  /** `HOST:PORT`. */
  readonly address: string;
}

interface ProcessOptions {
  readonly name: string;
  /** `HOST:PORT`; port 0 takes any free one. */
  readonly listen: string;
  /** A service, or the name of one that comes with the program. */
  readonly service: string | Service;
  /** Folder of `NAME.jsonl` and `NAME.gossip.jsonl`, or null for no files. */
  readonly logDirectory: string | null;
  readonly gossipLog: 'on' | 'off';
  /** Its wall clock is off by so much, ms: for trying out clocks that are wrong. @default 0 */
  readonly clockOffsetMs?: number;
  /** Serves /metrics, and counts what they need. @default true */
  readonly metrics?: boolean;
  /** Also says on stderr what it waits for, and what becomes of it: for the one who started it. @default false */
  readonly speaks?: boolean;
  /** A file of keys: replicas and front ends have one in common, or do not talk. @default null, no key */
  readonly clusterKey?: string | null;
  /**
   * A file of keys with which tokens are signed: who comes has to show one. Where other machines reach the
   * process, tokens are asked for anyway, and are those of the cluster key without this. @default null
   */
  readonly tokenKey?: string | null;
  /** Files of a certificate, its key and the authorities: every connection is encrypted. @default null, none is */
  readonly tls?: TlsFiles | null;
  /** Listens without a key also where other machines reach it. @default false */
  readonly insecure?: boolean;
  /** Whoever started it may disturb it, for people who watch. @default nobody does */
  readonly followDisturbance?: FollowDisturbance;
}

export interface ReplicaOptions extends ProcessOptions {
  /** Where others reach it, if that is not where it listens. */
  readonly advertise: string | null;
  /** The folder that holds `NAME/`, or null to keep nothing. */
  readonly data: string | null;
  /** Where it keeps its state: `postgres://…`. @default in memory */
  readonly state?: string;
  /** The quota of the state. @default 2 GiB in memory, none in PostgreSQL */
  readonly quotaBytes?: number;
  /** A folder of initial data, or null for the shipped data. */
  readonly importFrom: string | null;
  /**
   * All members, this one included, fixed for ever; or empty: then the cluster says who its members are,
   * and a replica without data founds one or joins one.
   */
  readonly members: readonly Address[];
  /** Without data: founds a cluster, unless one of `join` answers for one. @default false */
  readonly init?: boolean;
  /** Replicas of the cluster to join; and where to look for members that have moved. @default none */
  readonly join?: readonly string[];
  /** In place of `join`: where replicas are found, in a form of src/discovery. @default null */
  readonly discover?: string | null;
  /** Without data: takes the place of a dead member of its name. @default false */
  readonly replace?: boolean;
  /** The launcher owns the data of all replicas: see `ReplicaTuning.recoversPair`. @default false */
  readonly ownsAll?: boolean;
  /** The cluster to found, or the only one to join; null: a new one, or any. @default null */
  readonly clusterId?: string | null;
  /** Cluster versions that this replica can run, lowest and highest (rules I). @default [1, 2] */
  readonly versions?: readonly [number, number];
  readonly gossip: 'on' | 'off';
  readonly gossipIntervalMs: number;
}

export interface FrontendOptions extends ProcessOptions {
  /** Where clients reach it, if that is not where it listens. @default null */
  readonly advertise?: string | null;
  /** All members, fixed for ever; or empty: then replicas of the cluster say who they are. */
  readonly members: readonly Address[];
  /** Without members: addresses of replicas to begin with, none of which needs to be there yet. */
  readonly join: readonly string[];
  /** Without both: where replicas are found, in a form of src/discovery. @default null */
  readonly discover?: string | null;
  /** Without members: the only cluster to serve; null: that of the first replica there. @default null */
  readonly clusterId?: string | null;
  /** Requests a second that one connection may send. @default as many as it can */
  readonly clientRate?: number;
  /** The user who may do what is for the administrator only. */
  readonly administrator: string;
  /** Settings of the service's lookups, by name; the others have their defaults. */
  readonly settings: Readonly<Record<string, string>>;
  /** Asks the launcher of a local cluster to break or mend a replica. @default nobody can */
  readonly control?: ControlParts;
  /** Serves the page for browsers on its port. @default true */
  readonly page?: boolean;
}

/** A process that serves. */
export interface Running {
  /** `HOST:PORT` as bound. */
  readonly address: string;
  /** Nothing is missing for the best service, or it is content with what there is. */
  isReady(): boolean;
  /** Stops serving, brings everything to disk, and lets go of it. */
  close(): Promise<void>;
  /** Ends at once, as a crash would. */
  kill(): Promise<void>;
}
