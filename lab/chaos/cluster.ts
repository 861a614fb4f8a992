/** The cluster under test: every link between its processes, and to the clients, leads through proxies. */

import { join } from 'node:path';
import { type Entrance, ProcessCluster } from '../processes/cluster.js';
import type { PartProcess, PartWatch } from '../processes/part-process.js';
import { KEEP_HISTORY } from './consumer.js';
import { Links } from './links.js';

export interface ChaosClusterInit {
  readonly replicas: number;
  readonly frontends: number;
  readonly clients: number;
  readonly service: string;
  /** Uses a cluster key, tokens, and TLS on every connection. */
  readonly isSecure: boolean;
  /** Runs each replica and its front end in one process. */
  readonly isServe: boolean;
  /** The `--state` of each replica that does not keep its state in memory. */
  readonly states: ReadonlyMap<string, string>;
  /** A folder of initial data, or null for the shipped data. */
  readonly importFrom: string | null;
  /** More words for each front end's command line. */
  readonly frontendWords: readonly string[];
  readonly keepsHistory: boolean;
  /** An empty folder. */
  readonly folder: string;
  readonly watch: PartWatch;
}

export class ChaosCluster {
  readonly replicas: readonly PartProcess[];
  /** The front ends that have a process of their own. */
  readonly frontends: readonly PartProcess[];
  /** The front ends that clients dial. */
  readonly entryNames: readonly string[];
  readonly links: Links;
  /** Bypasses the proxies, for status requests. */
  readonly entrance: Entrance;
  readonly #processes: ProcessCluster;

  /** Opens all links and starts nothing yet. */
  static async open(init: ChaosClusterInit): Promise<ChaosCluster> {
    const { clients, importFrom, keepsHistory, ...rest } = init;
    const replicaWords = importFrom === null ? [] : ['--import', importFrom];
    if (keepsHistory) replicaWords.push(...KEEP_HISTORY);
    const processes = await ProcessCluster.open({ ...rest, replicaWords });
    const links = await Links.open({
      replicas: processes.names('replica'),
      frontends: processes.names('frontend'),
      clients: Array.from({ length: clients }, (_, index) => clientName(index + 1)),
      targetOf(name) {
        const { hostname, port } = new URL(`ws://${processes.addressOf(name)}`);
        return { host: hostname, port: Number(port) };
      },
    });
    // A client that goes where a front end has told it must not get past all proxies: no fault would reach it.
    processes.leadThrough(
      (from, to) => links.addressFor(from, to),
      (frontend) => links.addressFor(clientName(1), frontend),
    );
    return new ChaosCluster(processes, links, init.isServe);
  }

  private constructor(processes: ProcessCluster, links: Links, isServe: boolean) {
    this.#processes = processes;
    this.links = links;
    this.replicas = processes.names('replica').map((name) => processes.part(name));
    this.entryNames = processes.names('frontend');
    this.frontends = isServe ? [] : this.entryNames.map((name) => processes.part(name));
    this.entrance = processes.entrance;
  }

  get parts(): readonly PartProcess[] {
    return this.#processes.parts;
  }

  /** How a client reaches all front ends, through its proxies. */
  entranceFor(client: string): Entrance {
    const urls = this.entryNames.map((name) =>
      this.#processes.urlOf(this.links.addressFor(client, name)),
    );
    return { ...this.entrance, urls };
  }

  /** Breaks a client's connections, so that it goes to another front end. */
  move(client: string): void {
    for (const name of this.entryNames) this.links.reset(client, name);
  }

  /** Front ends by the URLs that clients use. */
  frontendNames(): ReadonlyMap<string, string> {
    const targets = [...this.links.targets()];
    return new Map(targets.map(([address, name]) => [this.#processes.urlOf(address), name]));
  }

  dataDirectoryOf({ name }: PartProcess): string {
    return join(this.#processes.dataDir, name);
  }

  loseDisk({ name }: PartProcess): void {
    this.#processes.loseDisk(name);
  }

  /** Asks all processes to end; resolves when they are gone. */
  end(): Promise<void> {
    return this.#processes.end();
  }

  /** Ends everything that is left. */
  async close(): Promise<void> {
    await this.#processes.close();
    await this.links.close();
  }

  killNow(): void {
    this.#processes.killNow();
  }
}

/** A client as its links know it. */
export const clientName = (number: number): string => `c-${number}`;
