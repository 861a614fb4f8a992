/**
 * Discovery by etcd. Each process registers its `HOST:PORT` under a lease at `PREFIX/replicas/NAME` or
 * `PREFIX/frontends/NAME`, and watches for its peers. While etcd is down, processes use the addresses that they know.
 */

import type { Discovery, Registration } from '../../ports/discovery.js';
import { parseAddress } from '../../transport/address.js';
import { type DiscoveryComponents, FirstLook, Pause, shuffled, Problem } from '../polling.js';
import type { EtcdChange, EtcdEntry } from './answers.js';
import { EtcdGateway, type PostJson } from './gateway.js';
import { EtcdRegistration } from './registration.js';

/** A crashed process stays listed this long. A restart of etcd takes less. */
const LEASE_SECONDS = 10;

const FOLDERS = { replica: 'replicas', frontend: 'frontends' } as const;
const WORDS = { replica: 'replicas', frontend: 'front ends' } as const;

export interface EtcdComponents extends DiscoveryComponents {
  readonly post: PostJson;
}

export interface EtcdInit {
  /** `HOST:PORT` of etcd, at least one. */
  readonly hosts: readonly string[];
  readonly prefix: string;
  /** Whose addresses are looked for. */
  readonly seeks: Registration['kind'];
  /** @default 10 */
  readonly leaseSeconds?: number;
}

export class EtcdDiscovery implements Discovery {
  readonly #components: EtcdComponents;
  readonly #init: EtcdInit;
  readonly #gateway: EtcdGateway;
  readonly #pause: Pause;
  readonly #viewProblem: Problem;
  readonly #keyProblem: Problem;
  readonly #view: EtcdView;
  #registration: EtcdRegistration | null = null;
  #ownKey: string | null = null;
  #addresses: readonly string[] = [];
  readonly #first = new FirstLook();

  constructor(components: EtcdComponents, init: EtcdInit) {
    const { say } = components;
    this.#components = components;
    this.#init = init;
    this.#gateway = new EtcdGateway({ ...components, hosts: init.hosts });
    this.#pause = new Pause(components);
    this.#viewProblem = new Problem(`look up ${WORDS[init.seeks]} in etcd`, say);
    this.#keyProblem = new Problem('use every key in etcd', say);
    this.#view = new EtcdView({
      gateway: this.#gateway,
      prefix: `${init.prefix}/${FOLDERS[init.seeks]}/`,
      pause: this.#pause,
      problem: this.#viewProblem,
      onEntries: (entries) => this.#onEntries(entries),
    });
  }

  addresses(): readonly string[] {
    return this.#addresses;
  }

  firstLook(): Promise<void> {
    return this.#first.made;
  }

  get problem(): string | null {
    return this.#viewProblem.words ?? this.#keyProblem.words;
  }

  refresh(): void {
    this.#pause.hurry();
  }

  register({ kind, name, address }: Registration): void {
    const { prefix, leaseSeconds = LEASE_SECONDS } = this.#init;
    this.#ownKey = `${prefix}/${FOLDERS[kind]}/${name}`;
    this.#registration = new EtcdRegistration({
      gateway: this.#gateway,
      key: this.#ownKey,
      address,
      leaseSeconds,
      pause: new Pause(this.#components),
      problem: new Problem(`register ${name} in etcd`, this.#components.say),
    });
  }

  async close(): Promise<void> {
    const closing = Promise.all([this.#view.close(), this.#registration?.close() ?? null]);
    this.#gateway.close();
    this.#first.make();
    await closing;
  }

  #onEntries(entries: Iterable<EtcdEntry>): void {
    const addresses: string[] = [];
    let wrong: EtcdEntry | null = null;
    for (const entry of entries) {
      if (entry.key === this.#ownKey) continue;
      if (parseAddress(entry.value) === null) wrong = entry;
      else addresses.push(entry.value);
    }
    if (wrong === null) this.#keyProblem.ended();
    else {
      const { key, value } = wrong;
      const why = `${key} holds ${JSON.stringify(value.slice(0, 80))}, which is not HOST:PORT`;
      this.#keyProblem.began(new Error(why), 'the other keys are used');
    }
    this.#take(addresses);
    this.#first.make();
  }

  /** Ignores an empty list: it is more likely that etcd lost its data than that all peers stopped. */
  #take(addresses: readonly string[]): void {
    const known = new Set(this.#addresses);
    const isSame = addresses.length === known.size && addresses.every((each) => known.has(each));
    if (addresses.length === 0 || isSame) return;
    this.#addresses = shuffled(addresses, this.#components.random);
  }
}

/** A watch restarts after this long, in case its connection died silently. */
const WATCH_MS = 30_000;

/** Between the end of a watch and the next look, so that a server that ends each at once is not stormed. */
const REST_MS = 200;

interface EtcdViewInit {
  readonly gateway: EtcdGateway;
  readonly prefix: string;
  readonly pause: Pause;
  readonly problem: Problem;
  /** Receives all entries whenever they may have changed. */
  readonly onEntries: (entries: Iterable<EtcdEntry>) => void;
}

/**
 * Mirrors the keys under a prefix: reads all keys, watches for changes, and reads again whenever the watch ends.
 * Keeps the known keys while etcd is unreachable.
 */
class EtcdView {
  readonly #init: EtcdViewInit;
  readonly #entries = new Map<string, EtcdEntry>();
  readonly #ended: Promise<void>;
  #isClosed = false;

  /** Begins to look at once. */
  constructor(init: EtcdViewInit) {
    this.#init = init;
    this.#ended = this.#run();
  }

  /** Resolves when the loop has ended. The caller must close the gateway to abort a running call. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#init.pause.end();
    return this.#ended;
  }

  async #run(): Promise<void> {
    const { pause, problem } = this.#init;
    while (!this.#isClosed) {
      const revision = await this.#readAll().catch((error: unknown) => {
        if (!this.#isClosed) problem.began(error, 'keeping the known addresses, retrying');
        return null;
      });
      const endedCleanly = revision !== null && !this.#isClosed && (await this.#watch(revision));
      if (this.#isClosed) return;
      if (endedCleanly) {
        pause.reset();
        await pause.usual(REST_MS);
      } else {
        await pause.afterFailure();
      }
    }
  }

  /** Returns the revision that was read. */
  async #readAll(): Promise<string> {
    const { gateway, prefix, problem } = this.#init;
    const { entries, revision } = await gateway.entriesUnder(prefix);
    problem.ended();
    this.#entries.clear();
    for (const entry of entries) this.#entries.set(entry.key, entry);
    this.#publish();
    return revision;
  }

  /** Returns false if the watch broke. If etcd is down, the next read reports that. */
  async #watch(revision: string): Promise<boolean> {
    const { gateway, prefix } = this.#init;
    const fromRevision = String(BigInt(revision) + 1n);
    const onChanges = (changes: readonly EtcdChange[]): void => this.#apply(changes);
    return gateway.watch({ prefix, fromRevision, durationMs: WATCH_MS, onChanges }).then(
      () => true,
      () => false,
    );
  }

  #apply(changes: readonly EtcdChange[]): void {
    if (this.#isClosed) return;
    for (const change of changes) {
      if (change.kind === 'gone') this.#entries.delete(change.key);
      else this.#entries.set(change.entry.key, change.entry);
    }
    this.#publish();
  }

  #publish(): void {
    if (!this.#isClosed) this.#init.onEntries(this.#entries.values());
  }
}
