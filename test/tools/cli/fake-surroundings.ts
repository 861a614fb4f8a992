/** Surroundings that exist only in a test: streams in memory, signals on demand, one fake client. */

import { PassThrough } from 'node:stream';
import { SeededRandom } from '../../../src/base/random.js';
import type { BackupClient, ClientOptions } from '../../../src/client/api.js';
import type { RunningCluster } from '../../../src/tools/cli/running-clusters.js';
import type { EndSignal, Surroundings, Terminal } from '../../../src/tools/cli/surroundings.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import type { OperationDescription, TraceEvent } from '../../../src/wire/messages.js';

/** A stream that keeps what is written to it. */
class Kept extends PassThrough {
  isTTY = false;

  get text(): string {
    return String(this.read(this.readableLength) ?? '');
  }
}

export class FakeSurroundings implements Surroundings {
  readonly stdin = new Kept();
  readonly stdout = new Kept();
  readonly stderr = new Kept();
  readonly environment: Record<string, string> = {};
  readonly scheduler = new VirtualScheduler();
  readonly random = new SeededRandom(7);
  readonly launcher = null;
  readonly die = (error: unknown): never => {
    throw error;
  };
  /** What was connected to, and how. */
  readonly connections: { readonly urls: readonly string[]; readonly options: ClientOptions }[] =
    [];
  /** Rejects when it is an error; stays pending when it is null. */
  client: BackupClient | Error | null = fakeClient();
  terminal: Terminal | null = null;
  onQuit: () => void = () => {};
  readonly #onSignal: ((signal: EndSignal) => void)[] = [];
  readonly #onClosed: (() => void)[] = [];

  readonly connect: Surroundings['connect'] = (urls, options = {}) => {
    this.connections.push({ urls, options });
    if (this.client === null) return new Promise(() => {});
    return this.client instanceof Error
      ? Promise.reject(this.client)
      : Promise.resolve(this.client);
  };

  /** Clusters that run here, and what is wrong with an address. */
  clusters: readonly RunningCluster[] = [];
  readonly problems = new Map<string, string>();
  readonly runningClusters = async () => this.clusters;
  readonly problemAt = async (url: string) => this.problems.get(url) ?? null;

  readonly openTerminal: Surroundings['openTerminal'] = async (_client, { onQuit }) => {
    this.onQuit = onQuit;
    return this.terminal;
  };

  readonly onEndSignal: Surroundings['onEndSignal'] = (listener) => {
    this.#onSignal.push(listener);
  };

  readonly onOutputClosed: Surroundings['onOutputClosed'] = (listener) => {
    this.#onClosed.push(listener);
  };

  signal(signal: EndSignal): void {
    for (const listener of this.#onSignal) listener(signal);
  }

  closeOutput(): void {
    for (const listener of this.#onClosed) listener();
  }
}

const operation = (
  name: string,
  kind: OperationDescription['kind'],
  reads: 'string' | 'json',
): OperationDescription => ({
  name,
  kind,
  about: `does ${name}`,
  arguments: [{ name: 'key', reads, type: 'a key', required: true, about: '' }],
  anonymous: true,
  hasCheck: false,
  ordering: kind === 'query' ? null : 'causal',
  hasLookup: false,
  administrator: false,
});

/** A client of a service with the query `get` and the update `set`; `change` replaces what it does. */
export function fakeClient(change: Partial<BackupClient> = {}): BackupClient {
  const timestamp = { 'rm-1.abcdefgh~1': 3 };
  return {
    timestamp,
    user: '42',
    service: 'fake',
    operations: [operation('get', 'query', 'string'), operation('set', 'update', 'json')],
    frontend: 'ws://127.0.0.1:7100',
    httpUrl: 'http://127.0.0.1:7100',
    query: async (_name, args) => ({ value: args ?? null, guarantee: 'fresh', timestamp }),
    queryAt: () => Promise.reject(new Error('no query at one replica was expected')),
    watchQuery: () => {
      throw new Error('nothing is watched here');
    },
    update: async () => ({ id: 'session:1', result: null, copies: 2, timestamp }),
    prepare: () => Promise.reject(new Error('no prepared update was expected')),
    send: () => Promise.reject(new Error('no prepared update was expected')),
    status: async () => ({
      clusterId: 'c',
      epoch: 1,
      view: null,
      members: [],
      frontends: [],
    }),
    cluster: { clusterId: 'c', service: 'fake', schemaHash: '', serviceVersion: [1, 1] },
    setCredential: () => Promise.reject(new Error('no enrolment was expected')),
    unsettledAt: () => Promise.reject(new Error('no unsettled updates were expected')),
    stopQuery: () => Promise.reject(new Error('no stop of a query was expected')),
    askFile: () => Promise.reject(new Error('no files were expected')),
    failedUpdatesAt: () => Promise.reject(new Error('no failed updates were expected')),
    inspect: () => Promise.reject(new Error('no inspection was expected')),
    control: () => Promise.reject(new Error('no control was expected')),
    changes: () => {
      throw new Error('no changes were expected');
    },
    changeBatches: () => {
      throw new Error('no changes were expected');
    },
    snapshotPart: () => Promise.reject(new Error('no snapshot was expected')),
    setStatus: async () => {},
    retire: async (name) => ({ epoch: 2, message: `${name} is retired` }),
    rebuild: async (name, { from }) => ({ epoch: 3, message: `${name} was rebuilt from ${from}` }),
    recover: async () => ({ epoch: 2, message: 'recovered' }),
    watch: () => () => {},
    onFrontend: () => () => {},
    on: () => () => {},
    off: () => {},
    [Symbol.asyncDispose]: async () => {},
    close: async () => {},
    ...change,
  };
}

export const EVENT: TraceEvent = { at: 0, host: 'rm-1', event: 'started' };
