/** What there is to know of another store, so that it can be measured beside ours. */

import type { Shape } from '../plan.js';
import type { Requester } from '../workloads.js';
import type { Servers } from './servers.js';

/** One update: the value of a key. */
export interface Pair {
  readonly key: string;
  readonly value: string;
}

/** Three nodes on 127.0.0.1, by their ports. */
export interface PeerNodes {
  readonly primary: number;
  readonly replicas: readonly number[];
  /** Keeps other users of this machine out; empty where there is none. */
  readonly password: string;
}

export interface PeerInit {
  /** An empty folder. */
  readonly folder: string;
  readonly servers: Servers;
  /** The path of a program of it. */
  readonly program: (name: string) => string;
  readonly password: string;
}

/** How its servers are started: used by the benchmark itself. */
export interface PeerServers {
  readonly title: string;
  /** All that have to be in one folder. */
  readonly programs: readonly string[];
  /** Where they may be, besides PATH. */
  readonly folders: () => string[];
  /** An npm package that the user must also install. */
  readonly clientPackage?: string;
  /** Resolves with a text that contains the version. */
  readonly version: (init: PeerInit) => Promise<string>;
  /** Tells the user how to get the programs. */
  readonly install: string;
  /** Lengthens the turns of a store that would answer too few requests in one. @default 1 */
  readonly turnFactor?: number;
  /** Ends a server at once, with all that it started. */
  readonly endSignal: NodeJS.Signals;
  /** Resolves when all three are ready to be used. */
  readonly start: (init: PeerInit) => Promise<PeerNodes>;
  /** What its requests are, for people. */
  readonly about: Readonly<Record<'updates' | 'pipelined' | 'causal' | 'fresh', string>>;
}

export interface PeerSession extends Requester {
  close(): Promise<void>;
}

/** How it is used: by the client processes. */
export interface PeerClient {
  /** For the shape `single`: more connections make the store slower. The other shapes use one session. */
  readonly mostSessions: number;
  /** A session at the primary, which reads at this replica where that will do. */
  readonly connect: (nodes: PeerNodes, replica: number, shape: Shape) => Promise<PeerSession>;
}

export const HOST = '127.0.0.1';
