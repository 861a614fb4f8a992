/** Counts the traffic among sites that each run `hearsay serve`, in a simulated world. */

import type { Client } from '../src/client/api.js';
import { openSqlDatabase } from '../src/engine/sqlite/sql-database.js';
import type { Connection, Transport } from '../src/platform/ports/transport.js';
import { ForwardingConnection } from '../src/platform/transport/forwarding-connection.js';
import { kv } from '../src/services/kv/kv.js';
import { World } from '../lab/sim/world.js';

/** The sum over all links, in both directions. Bytes include WebSocket headers, but no TLS, TCP or IP. */
export interface Traffic {
  bytes: number;
  frames: number;
}

export interface SiteTraffic {
  readonly idleSecond: Traffic;
  /** One update of 80 bytes, or one default read, beyond the idle traffic. */
  readonly update: Traffic;
  readonly read: Traffic;
}

interface SiteTrafficInit {
  readonly sites: number;
  /** All sites but the first are branches. @default false */
  readonly isStar?: boolean;
  readonly roundTripMs: number;
  /** The length of each phase. */
  readonly seconds: number;
}

const SETTLING_MS = 5000;
/** Branches report less often. */
const BRANCH_SETTLING_MS = 20_000;

/** Measures three phases: idle, one update a second, and one read a second. The sites take turns. */
export async function measureSiteTraffic(init: SiteTrafficInit): Promise<SiteTraffic> {
  const { sites, roundTripMs, seconds, isStar = false } = init;
  const branches = isStar ? sites - 1 : 0;
  const total: Traffic = { bytes: 0, frames: 0 };
  const world = new World(
    {
      ...{ seed: 1, service: kv, replicas: sites - branches, branches, frontends: 0, serves: true },
      network: { minDelayMs: 0, maxDelayMs: 1 },
      wrapTransport: (host, inner) => (host.startsWith('client-') ? inner : counting(inner, total)),
    },
    {
      openDatabase: () => openSqlDatabase(),
      settled: () => new Promise((resolve) => setImmediate(resolve)),
    },
  );
  const isLocal = (...hosts: string[]): boolean => hosts.some((host) => host.startsWith('client-'));
  world.network.distanceMs = (from, to) => (from === to || isLocal(from, to) ? 0 : roundTripMs / 2);
  await world.start();
  const clients: Client[] = [];
  for (const { name } of world.sites) clients.push(await world.client([name]));
  const write = (client: Client): Promise<unknown> =>
    client.update('set', { key: world.random.nonce(10), value: world.random.nonce(70) });
  // A site enters the timestamps with its first update.
  for (const client of clients) await world.until(write(client));

  async function phase(request: (client: Client) => unknown, less: Traffic): Promise<Traffic> {
    await world.run(isStar ? BRANCH_SETTLING_MS : SETTLING_MS);
    const before = { ...total };
    for (let second = 0; second < seconds; second++) {
      const client = clients[second % sites] as Client;
      await world.until(Promise.all([request(client), world.pause(1000)]));
    }
    const mean = (key: keyof Traffic): number => (total[key] - before[key]) / seconds - less[key];
    return { bytes: mean('bytes'), frames: mean('frames') };
  }

  const idleSecond = await phase(() => {}, { bytes: 0, frames: 0 });
  const update = await phase(write, idleSecond);
  const read = await phase((client) => client.query('get', { key: 'absent' }), idleSecond);
  await world.close();
  return { idleSecond, update, read };
}

/** Counts each connection at the end that dials it. */
const counting = (inner: Transport, total: Traffic): Transport => ({
  listen: (init) => inner.listen(init),
  dial: async (address) => {
    const connection = await inner.dial(address);
    return connection.remote === 'this process' ? connection : new Counted(connection, total);
  },
});

/** The dialling end of a WebSocket masks its messages. */
const MASK_BYTES = 4;

class Counted extends ForwardingConnection {
  readonly #total: Traffic;

  constructor(inner: Connection, total: Traffic) {
    super(inner);
    this.#total = total;
    inner.onFrame = (frame) => {
      this.#count(frame, 0);
      this.onFrame(frame);
    };
    inner.onClose = (error) => this.onClose(error);
  }

  override send(frame: Uint8Array): void {
    this.#count(frame, MASK_BYTES);
    this.inner.send(frame);
  }

  #count({ length }: Uint8Array, maskBytes: number): void {
    this.#total.bytes += length + (length < 126 ? 2 : 4) + maskBytes;
    this.#total.frames++;
  }
}
