/**
 * A cluster of real processes, as `hearsay up` would start them, whose parts are killed, stopped and started
 * again. Parts keep their addresses and data directories. When this process dies, however it does, the parts
 * see their channel close and end too.
 */

import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client, ClientOptions, MemberStatus } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { CLUSTER_VERSIONS } from '../../src/compat/release.js';
import { reservePorts } from './ports.js';
import { type Credentials, makeCredentials } from './credentials.js';
import { PartProcess, type PartWatch } from './part-process.js';
import { until } from './until.js';

const HOST = '127.0.0.1';

/** Between two looks at all members: each replica has to hash its state for it. */
const STATUS_LOOK_MS = 50;

/** At which address one part reaches another, by their names. */
export type AddressFor = (from: string, to: string) => string;

/** How clients come in. */
export interface Entrance {
  readonly urls: readonly string[];
  /** The CA certificate and an administrator's token, if the cluster is secure. */
  readonly options: Pick<ClientOptions, 'ca' | 'token'>;
  /** Issues the token of an ordinary user, if the cluster is secure. */
  readonly tokenOf?: Credentials['tokenOf'];
}

export interface ClusterInit {
  /** Addresses are kept for so many, `rm-1` … */
  readonly replicas: number;
  /** `fe-1` … */
  readonly frontends: number;
  /** @default kv */
  readonly service?: string;
  /**
   * How they know each other: all are told who the members are; or `rm-1` founds the cluster and the others
   * join it, at addresses that all of them know, or at the place that `--discover` gets. @default members
   */
  readonly meet?: 'members' | 'join' | { readonly place: string };
  /** With `join`, `rm-1` lists only so many replicas, which must all run before it founds. @default all */
  readonly founders?: number;
  /** Uses a cluster key, tokens, and TLS on every connection. @default false */
  readonly isSecure?: boolean;
  /** Runs `rm-N` as `hearsay serve`, with its front end at the address of `fe-N`. @default false */
  readonly isServe?: boolean;
  /** More words for each replica's, and each front end's, command line. */
  readonly replicaWords?: readonly string[];
  readonly frontendWords?: readonly string[];
  /** The `--state` of each replica that does not keep its state in memory. */
  readonly states?: ReadonlyMap<string, string>;
  /** Holds `data/rm-1/` … and `log/`. @default one that is removed in the end */
  readonly folder?: string;
  /** @default off */
  readonly gossipLog?: 'on' | 'off';
  readonly watch?: PartWatch;
}

/** What makes a part another one than those that belong here. */
export interface Strangeness {
  readonly name: string;
  /** @default the cluster's */
  readonly service?: string;
  /** The folder that its own is in. */
  readonly data?: string;
}

type Role = PartProcess['role'];

export class ProcessCluster {
  /** Holds `rm-1/` … */
  readonly dataDir: string;
  readonly #init: ClusterInit;
  readonly #folder: string;
  readonly #credentials: Credentials | null;
  readonly #addresses: Readonly<Record<Role, readonly string[]>>;
  #addressFor: AddressFor = (_, to) => this.addressOf(to);
  #toldBy: (frontend: string) => string = (frontend) => this.addressOf(frontend);
  readonly #clusterId = randomBytes(8).toString('hex');
  readonly #parts = new Map<string, PartProcess>();
  readonly #closedFirst: { close(): Promise<void> }[] = [];

  /** Nothing runs yet. */
  static async open(init: ClusterInit): Promise<ProcessCluster> {
    const reserve = async (count: number) =>
      (await reservePorts(count)).map((port) => `${HOST}:${port}`);
    const addresses = {
      replica: await reserve(init.replicas),
      frontend: await reserve(init.frontends),
    };
    const folder = init.folder ?? mkdtempSync(join(tmpdir(), 'hearsay-cluster-'));
    const isSecure = init.isSecure === true;
    const credentials = isSecure ? await makeCredentials(join(folder, 'keys')) : null;
    return new ProcessCluster(init, { addresses, folder, credentials });
  }

  /** Starts everything; resolves once all replicas reach each other and every front end. */
  static async start(init: ClusterInit): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.open(init);
    try {
      const frontends = init.isServe === true ? [] : cluster.names('frontend');
      await cluster.start(...cluster.names('replica'), ...frontends);
      await cluster.agreed();
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  private constructor(
    init: ClusterInit,
    {
      addresses,
      folder,
      credentials,
    }: Readonly<{
      addresses: Readonly<Record<Role, readonly string[]>>;
      folder: string;
      credentials: Credentials | null;
    }>,
  ) {
    this.#init = init;
    this.#addresses = addresses;
    this.#folder = folder;
    this.#credentials = credentials;
    this.dataDir = join(this.#folder, 'data');
    mkdirSync(this.dataDir, { recursive: true });
  }

  /** Of all for whom there are addresses. */
  names(role: Role): string[] {
    const prefix = role === 'replica' ? 'rm' : 'fe';
    return this.#addresses[role].map((_, index) => `${prefix}-${index + 1}`);
  }

  /** Where a part listens, `rm-3` at the third address of the replicas. */
  addressOf(name: string): string {
    const address = this.#addresses[roleOf(name)][Number(/\d+$/.exec(name)?.[0]) - 1];
    if (address === undefined) throw new Error(`there is no address for ${name}`);
    return address;
  }

  /**
   * Parts that are made from now on are told other addresses of the members than their own, and front ends tell
   * clients others of themselves.
   */
  leadThrough(addressFor: AddressFor, toldBy: (frontend: string) => string): void {
    this.#addressFor = addressFor;
    this.#toldBy = toldBy;
  }

  part(name: string): PartProcess {
    return this.#parts.get(name) ?? this.stranger(name, { name });
  }

  /** All that were asked for so far. */
  get parts(): readonly PartProcess[] {
    return [...this.#parts.values()];
  }

  /** A part that is called `key` here, whatever it calls itself. It takes the address of `key`. */
  stranger(key: string, { name, service, data = this.dataDir }: Strangeness): PartProcess {
    const role = roleOf(key);
    const address = this.addressOf(key);
    const { replicaWords = [], frontendWords = [], gossipLog = 'off', watch } = this.#init;
    const logs = join(this.#folder, 'log');
    const state = this.#init.states?.get(key);
    const frontend = this.#init.isServe === true ? key.replace('rm-', 'fe-') : null;
    const words = [
      ...[frontend === null ? role : 'serve', '--name', name, '--listen', address],
      ...['--service', service ?? this.#init.service ?? 'kv'],
      ...['--log-dir', logs, '--gossip-log', gossipLog, ...this.#whereabouts(key, name)],
      ...(role === 'replica'
        ? ['--data', data, ...replicaWords]
        : ['--advertise', this.#toldBy(key), ...frontendWords]),
      ...(frontend === null
        ? []
        : [
            '--client-listen',
            this.addressOf(frontend),
            '--client-advertise',
            this.#toldBy(frontend),
            ...frontendWords,
          ]),
      ...(state === undefined ? [] : ['--state', state]),
      ...(this.#credentials?.words ?? []),
    ];
    const log = join(logs, `${name}.jsonl`);
    const part = new PartProcess({
      ...{ name, role, address, words, log, credentials: this.#credentials },
      ...(watch === undefined ? {} : { watch }),
    });
    this.#parts.set(key, part);
    return part;
  }

  /** Starts parts that do not run; resolves once they are ready. */
  async start(...names: readonly string[]): Promise<void> {
    for (const name of names) this.part(name).start();
    await this.ready(...names);
  }

  async ready(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.part(name).ready()));
  }

  /** kill -9, all at once; resolves when they are gone. */
  async kill(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.part(name).kill()));
  }

  /** A client of some of the front ends, of all there are so far when none is named. */
  async client(frontends: readonly string[] = [], options: ClientOptions = {}): Promise<Client> {
    const urls = this.urlsOf(frontends);
    return this.closesFirst(await connect(urls, { ...this.entrance.options, ...options }));
  }

  /** Closes something before the parts end. */
  closesFirst<Closed extends { close(): Promise<void> }>(closed: Closed): Closed {
    this.#closedFirst.push(closed);
    return closed;
  }

  /** Where clients connect to: all front ends there are so far. */
  get urls(): string[] {
    return this.urlsOf([]);
  }

  get entrance(): Entrance {
    if (this.#credentials === null) return { urls: this.urls, options: {} };
    const { tls, adminToken, tokenOf } = this.#credentials;
    return { urls: this.urls, options: { ca: tls.ca, token: adminToken }, tokenOf };
  }

  /** As clients write the address of a front end. */
  urlOf(address: string): string {
    return `${this.#credentials === null ? 'ws' : 'wss'}://${address}`;
  }

  urlsOf(frontends: readonly string[]): string[] {
    if (this.#init.isServe === true) {
      const names = frontends.length === 0 ? this.names('frontend') : frontends;
      return names.map((name) => this.urlOf(this.addressOf(name)));
    }
    const named = frontends.map((name) => this.part(name));
    const all = this.parts.filter(({ role }) => role === 'frontend');
    return (named.length === 0 ? all : named).map(({ address }) => this.urlOf(address));
  }

  /** Waits until every replica is reached and counts for fresh queries, also under load. */
  recovered(): Promise<readonly MemberStatus[]> {
    return this.#membersWhere((members) => members.every(({ counted }) => counted === true), false);
  }

  /** Waits until just these are members, all there are when none is named, and their states are the same. */
  agreed(...names: readonly string[]): Promise<readonly MemberStatus[]> {
    const wanted = [...names].sort().join();
    return this.#membersWhere((members) => {
      const isWhole = members.every(({ counted, lagRecords }) => counted && lagRecords === 0);
      const hashes = new Set(members.map(({ stateHash }) => stateHash));
      const present = members.map(({ name }) => name).sort();
      return isWhole && hashes.size === 1 && (wanted === '' || present.join() === wanted);
    }, true);
  }

  /** Waits until the newest cluster version is in force at all members (rules I). */
  async upgraded(): Promise<void> {
    const isUpgraded = (member: MemberStatus): boolean =>
      'clusterVersion' in member &&
      member.clusterVersion === CLUSTER_VERSIONS[1] &&
      member.waitsFor === null;
    await this.#membersWhere((members) => members.every(isUpgraded), false);
  }

  /** Waits until there is a primary, and names it. */
  async primary(): Promise<string> {
    let found: string | undefined;
    await this.#asking(async (client) => {
      await until('a primary', async () => {
        const { view, members } = await client.status();
        found = members.find(({ id }) => id === view?.owner)?.name;
        return found !== undefined;
      });
    });
    return found ?? '';
  }

  /** What a broken disk leaves of a replica that does not run: nothing. */
  loseDisk(name: string): void {
    if (this.part(name).pid !== null) throw new Error(`${name} runs`);
    // One that was killed soon enough has made none.
    rmSync(join(this.dataDir, name), { recursive: true, force: true });
  }

  /** Keeps a copy of the disk of a replica that does not run. */
  copyDisk(name: string): void {
    const copy = this.#copyOf(name);
    rmSync(copy, { recursive: true, force: true });
    const disk = join(this.dataDir, name);
    if (existsSync(disk)) cpSync(disk, copy, { recursive: true });
  }

  /** Puts the copy back in the place of what is there; false when there is none. */
  putBack(name: string): boolean {
    const copy = this.#copyOf(name);
    if (!existsSync(copy)) return false;
    this.loseDisk(name);
    cpSync(copy, join(this.dataDir, name), { recursive: true });
    return true;
  }

  /** Directories that replicas have put away because their identities were over, all or those of one. */
  putAway(name = ''): string[] {
    return readdirSync(this.dataDir).filter((each) => each.includes(`${name}.retired-`));
  }

  /** Asks all processes to end; resolves when they are gone. */
  async end(): Promise<void> {
    const running = this.parts.filter(({ pid }) => pid !== null);
    await Promise.all(running.map((part) => part.end()));
  }

  /** Ends everything that is left, and removes the data unless they are in somebody's folder. */
  async close(): Promise<void> {
    for (const each of this.#closedFirst) await each.close();
    await Promise.all(this.parts.map((part) => part.kill()));
    if (this.#init.folder === undefined) rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Without waiting for anything: this process ends. A frozen one would stay. */
  killNow(): void {
    for (const part of this.parts) part.killNow();
  }

  #copyOf(name: string): string {
    return join(this.#folder, 'copies', name);
  }

  /** The words that tell a part where the others are. */
  #whereabouts(key: string, name: string): string[] {
    const { meet = 'members', founders } = this.#init;
    const founds = key === 'rm-1' ? ['--init'] : [];
    if (typeof meet === 'object') return ['--discover', meet.place, ...founds];
    const seeds = this.#addresses.replica.slice(0, key === 'rm-1' ? founders : undefined);
    if (meet === 'join') return ['--join', seeds.join(','), ...founds];
    const members = this.names('replica').map(
      (to) => `${to}=${to === name ? this.addressOf(to) : this.#addressFor(name, to)}`,
    );
    // With an id, the founder does not listen for 3 s.
    return ['--members', members.join(','), '--cluster-id', this.#clusterId];
  }

  async #membersWhere(
    isRight: (members: readonly MemberStatus[]) => boolean,
    hash: boolean,
  ): Promise<readonly MemberStatus[]> {
    let members: readonly MemberStatus[] = [];
    await this.#asking(async (client) => {
      const look = async (): Promise<boolean> => {
        ({ members } = await client.status({ hash }));
        return isRight(members);
      };
      await until('the replicas to agree', look, STATUS_LOOK_MS);
    }).catch((error: Error) => {
      throw new Error(`${error.message}: ${JSON.stringify(members)}`);
    });
    return members;
  }

  async #asking(ask: (client: Client) => Promise<void>): Promise<void> {
    const { urls, options } = this.entrance;
    const client = await connect(urls, options);
    try {
      await ask(client);
    } finally {
      await client.close();
    }
  }
}

const roleOf = (name: string): Role => (name.startsWith('fe-') ? 'frontend' : 'replica');
