/**
 * Connects the page to the cluster, and collects its events and status. Calls `onChange` when the views must
 * redraw.
 */

import { thrownText } from '../../../base/errors.js';
import {
  HearsayError,
  type Client,
  type ClusterStatus,
  type Disturbed,
  type PlainTimestamp,
} from '../../../browser.js';
import type { ControlAction, TraceEvent } from '../../../wire/messages.js';
import { namedDots, queryDots } from '../captions.js';
import { Diagram, type Dot } from '../diagram.js';
import { Unrepeated } from '../../../platform/observe/event-filter.js';
import { LOG_REFUSED } from '../../../platform/observe/trace.js';
import { Ways } from '../../../platform/observe/ways.js';
import type { ConsoleClient } from '../../../client/api.js';
import { networkFor } from '../../../client/browser-connect.js';
import { openClient } from '../../../client/client.js';
import { Starts } from '../starts.js';
import { loadOpenApi, type OpenApi } from './schemas.js';
import { ServiceFaults } from './service-faults.js';
import { readStored, store } from './use-stored.js';

function connect(url: string, who: Who): Promise<ConsoleClient> {
  const { components, addresses } = networkFor(url);
  return openClient(components, addresses, who, { mayBeGuest: false });
}

/** Events are drawn in batches, so that most causes and their effects appear together. */
const BATCH_MS = 250;
const LOOK_MS = 1000;
/** The minimum interval between hash requests, which read the whole state. */
const HASH_MS = 5000;
/** The diagram has lanes for so many branches at first, and at most. */
const BRANCHES_AT_FIRST = 2;
const BRANCHES_MAX = 4;

const DISCONNECTED = 'The page has no connection to its front end, and keeps trying.';

/** The hosts of a branch's events: its front end and its replica. */
export const hostsOf = (branch: string): [string, string] => [`${branch}-fe`, branch];

/** Returns a canonical text for a timestamp. */
const textOf = (timestamp: PlainTimestamp): string =>
  Object.entries(timestamp)
    .map(([origin, count]) => `${origin}:${count}`)
    .toSorted((one, other) => (one < other ? -1 : 1))
    .join(' ');

/** Returns the applied timestamp if all replicas share it, or else null. */
function appliedBy({ members }: ClusterStatus): string | null {
  const applied = new Set(
    members.map(({ valueTS }) => (valueTS === null ? null : textOf(valueTS))),
  );
  const [first = null] = applied;
  return applied.size === 1 ? first : null;
}

interface Who {
  readonly user?: string;
  readonly token?: string;
}

export class Cluster {
  readonly diagram = new Diagram();
  readonly faults = new ServiceFaults();
  readonly ways = new Ways();
  readonly starts = new Starts(readStored<string[]>('starts') ?? []);
  status: ClusterStatus | null = null;
  /** Whether all replicas have the same state, or null while they are converging. */
  areAlike: boolean | null = null;
  /** The latest connection or status error. */
  problem: string | null = null;
  client: ConsoleClient | null = null;
  /** The schemas of the operations, or null if they cannot be loaded. */
  api: OpenApi | null = null;
  /** The faults that users injected, or null if no launcher controls the processes. */
  disturbed: Disturbed | null = null;
  /** The front end requires a token, and the page has no valid token. */
  needsToken = false;
  /** The page's token is no administrator's, so the diagram stays empty. */
  isLogRefused = false;
  /** The dots that carry the name of an update or a query. */
  named: readonly Dot[] = [];
  /** The branches that the user has chosen to see in detail. Null until the status names branches. */
  #shownBranches: readonly string[] | null = null;
  /** A session at each branch that the user has sent a request to. */
  readonly #branchClients = new Map<string, Promise<Client>>();
  readonly #who: Who;
  readonly #onChange: () => void;
  /** Recent events come again with every new connection. */
  readonly #seen = new Unrepeated();
  #events: TraceEvent[] = [];
  #timers: number[] = [];
  #hashedAtMs = 0;
  #hashedFor = '';
  #connectionChanges = 0;
  #isClosed = false;

  constructor(who: Who, onChange: () => void) {
    this.#who = who;
    this.#onChange = onChange;
    void this.#open();
  }

  /** Changes whenever the rows or tables may have changed. A restart can change them without an update. */
  get revision(): string {
    const applied = this.status?.members.map(({ valueTS }) => valueTS && textOf(valueTS));
    return JSON.stringify([this.#connectionChanges, this.status?.epoch, applied]);
  }

  /** Whether `status` describes the cluster as it is. Otherwise the page has lost its front end, or gets no answer. */
  get isCurrent(): boolean {
    return this.problem === null;
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#timers) clearInterval(timer);
    void this.client?.close();
    for (const opened of this.#branchClients.values())
      opened.then((client) => client.close()).catch(() => {});
  }

  get shownBranches(): readonly string[] {
    return this.#shownBranches ?? [];
  }

  get #hiddenBranches(): string[] {
    const names = (this.status?.branches ?? []).map(({ name }) => name);
    return names.filter(
      (name) => !this.shownBranches.includes(name) && name !== this.status?.branch?.name,
    );
  }

  /** Shows or hides a branch. If too many are shown, hides the branch that was chosen first. */
  toggleBranch(name: string): void {
    const shown = this.shownBranches;
    this.#shownBranches = shown.includes(name)
      ? shown.filter((each) => each !== name)
      : [...shown, name].slice(-BRANCHES_MAX);
    this.#arrangeBranches();
    this.#onChange();
  }

  /** Sums up the entries of hidden branches in a timestamp. */
  shortened(timestamp: PlainTimestamp): PlainTimestamp {
    const hidden = this.#hiddenBranches;
    const entries = new Map<string, number>();
    for (const [origin, count] of Object.entries(timestamp)) {
      const key = hidden.includes(origin.replace(/\..*/, '')) ? 'other branches' : origin;
      entries.set(key, (entries.get(key) ?? 0) + count);
    }
    return Object.fromEntries(entries);
  }

  /** Connects to a branch of the launcher. The session is separate, so it does not wait for the office's updates. */
  clientAt(branch: string): Promise<Client> {
    const opened =
      this.#branchClients.get(branch) ??
      connect(`ws://${this.disturbed?.branches?.[branch]}`, this.#who).catch((error: unknown) => {
        this.#branchClients.delete(branch);
        throw error;
      });
    this.#branchClients.set(branch, opened);
    return opened;
  }

  /** Gives lanes to the shown branches whose events reach this page. */
  #arrangeBranches(): void {
    const { status, disturbed, diagram } = this;
    const own = status?.branch?.name;
    const launched = this.shownBranches.filter((name) => disturbed?.branches?.[name] !== undefined);
    const hidden = this.#hiddenBranches.flatMap(hostsOf);
    if (diagram.lanes.some((host) => hidden.includes(host))) diagram.remove(hidden);
    for (const name of own === undefined ? launched : [own]) {
      const [frontend, replica] = hostsOf(name);
      diagram.know([frontend], [replica]);
      for (const host of [frontend, replica]) diagram.setZone(host, `branch ${name}`);
    }
  }

  /** Fetches the status of all processes. */
  look = async (): Promise<void> => {
    const { client } = this;
    if (client?.frontend == null || document.hidden) return;
    try {
      const wantsHash = this.#isWorthHashing();
      await this.#lookForDisturbances();
      const status = await client.status({ hash: wantsHash });
      this.status = status;
      this.#knowProcesses(status);
      this.starts.learn(status.members);
      store('starts', this.starts.known);
      void this.faults.look(client, status).then(this.#onChange);
      this.problem = null;
      if (appliedBy(status) === null) this.areAlike = null;
      else if (wantsHash) {
        const hashes = status.members.map(({ stateHash }) => stateHash);
        // A large state is still being read.
        this.areAlike = hashes.includes(null) ? null : new Set(hashes).size === 1;
      }
    } catch (error) {
      this.problem = client.frontend === null ? DISCONNECTED : thrownText(error);
    }
    this.#onChange();
  };

  /** An unreachable process reports no zone, so it keeps its last zone or gets the launcher's. */
  #knowProcesses({ frontends, members, branches }: ClusterStatus): void {
    const processes = [...frontends, ...members];
    this.diagram.know(
      frontends.map(({ name }) => name),
      members.map(({ name }) => name),
    );
    for (const [name, zone] of Object.entries(this.disturbed?.regions ?? {}))
      this.diagram.setZone(name, zone);
    for (const { name, zone } of processes) if (zone != null) this.diagram.setZone(name, zone);
    this.#shownBranches ??= branches?.slice(0, BRANCHES_AT_FIRST).map(({ name }) => name) ?? null;
    this.#arrangeBranches();
  }

  /** Whether the launcher has started this process, and so can inject faults into it. */
  controls(name: string): boolean {
    return this.disturbed?.processes?.includes(name) === true;
  }

  /** Injects or removes a fault in a process or a region. */
  control = async (name: string, action: ControlAction): Promise<void> => {
    this.disturbed = (await this.client?.control(name, action)) ?? null;
  };

  /** Fetches the injected faults, which a user of another page may have changed. */
  #lookForDisturbances = async (): Promise<void> => {
    const [first] = this.status?.members ?? [];
    if (this.disturbed !== null && first !== undefined) await this.control(first.name, 'look');
  };

  /** Whether all replicas have reached the same timestamp, and it has not been hashed yet. */
  #isWorthHashing(): boolean {
    const applied = this.status === null ? null : appliedBy(this.status);
    const now = performance.now();
    const isKnown = this.areAlike !== null && applied === this.#hashedFor;
    if (applied === null || isKnown || now < this.#hashedAtMs + HASH_MS) return false;
    this.#hashedAtMs = now;
    this.#hashedFor = applied;
    return true;
  }

  async #open(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const client = await connect('./', this.#who);
        await this.#loadSchemas();
        if (this.#isClosed) return void client.close();
        this.client = client;
        this.needsToken = false;
        break;
      } catch (error) {
        this.problem = thrownText(error);
        this.needsToken = error instanceof HearsayError && error.code === 'UNAUTHORIZED';
        this.#onChange();
        // A retry needs another token, which creates a new Cluster.
        if (this.needsToken) return;
      }
    }
    this.client?.watch((event) => {
      if (event.event === LOG_REFUSED) this.isLogRefused = true;
      else if (this.#seen.isNew(event)) this.#events.push(event);
    });
    this.client?.onFrontend((frontend) => {
      // The service may have been reloaded.
      if (frontend !== null) void this.#loadSchemas().then(this.#onChange);
      else this.problem = DISCONNECTED;
      this.#connectionChanges++;
      this.#onChange();
    });
    await this.#findControls();
    this.#timers = [
      window.setInterval(() => this.#drawEvents(), BATCH_MS),
      window.setInterval(() => void this.look(), LOOK_MS),
    ];
    await this.look();
  }

  async #loadSchemas(): Promise<void> {
    this.api = (await loadOpenApi(this.#who.token)) ?? this.api;
  }

  /** Checks whether a launcher controls the processes. Only then can the page inject faults. */
  async #findControls(): Promise<void> {
    try {
      await this.control('rm-1', 'look');
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
    }
  }

  #drawEvents(): void {
    if (this.#events.length === 0) return;
    const events = this.#events.splice(0).sort((one, other) => one.at - other.at);
    const hidden = new Set(this.#hiddenBranches.flatMap(hostsOf));
    this.diagram.add(
      events.filter(
        ({ host, to = '', from = '' }) => ![host, to, from].some((name) => hidden.has(name)),
      ),
    );
    const { dots } = this.diagram;
    this.named = [...namedDots(dots), ...queryDots(dots)].sort((one, other) => one.x - other.x);
    for (const event of events) this.ways.add(event);
    this.#onChange();
  }
}
