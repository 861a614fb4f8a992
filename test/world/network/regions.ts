/** A world of regions that are 80 ms apart, each with a front end and its replicas. */

import type { Client, ClientOptions } from '../../../src/client/api.js';
import { kv } from '../../../src/services/kv/kv.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { World } from '../world.js';

export const ROUND_TRIP_MS = 80;

export class Regions extends World {
  readonly numbers: readonly number[];
  readonly #regionOf: (host: string) => number;
  #keys = 0;

  /** `layout` gives the region of rm-1, rm-2 and so on. The first number in any other host's name is its region. */
  constructor(layout: readonly number[], init: Partial<WorldInit> = {}) {
    const numbers = [...new Set(layout)];
    const regionOf = (host: string): number => {
      const number = Number(/\d+/.exec(host)?.[0]);
      return host.startsWith('rm-') ? (layout[number - 1] ?? 0) : number;
    };
    super({
      ...{ seed: 1, service: kv, trace: false },
      replicas: layout.length,
      frontends: numbers.length,
      network: { minDelayMs: 0, maxDelayMs: 1 },
      zoneOf: (host) => `region-${regionOf(host)}`,
      ...init,
    });
    this.numbers = numbers;
    this.#regionOf = regionOf;
    this.network.distanceMs = (from, to) =>
      regionOf(from) === regionOf(to) ? 0 : ROUND_TRIP_MS / 2;
  }

  async clientIn(
    region: number,
    options: ClientOptions = {},
    frontends = [`fe-${region}`],
  ): Promise<Client> {
    const { client } = this.newClient(
      frontends,
      options,
      `client-${region}-${this.clients.length}`,
    );
    await this.until(client.ready());
    return client;
  }

  /** The arguments of an update of a new key. */
  entry(): { key: string; value: number } {
    return { key: `key-${this.#keys++}`, value: 1 };
  }

  async timeMs(request: () => Promise<unknown>): Promise<number> {
    const startMs = this.scheduler.monotonicMs();
    await request();
    return this.scheduler.monotonicMs() - startMs;
  }

  /** Repeats an action until the returned function is called. */
  repeat(action: () => Promise<unknown>, pauseMs: number): () => Promise<void> {
    const stopped = new AbortController();
    const done = (async () => {
      while (!stopped.signal.aborted) await action().then(() => this.pause(pauseMs));
    })();
    return () => {
      stopped.abort();
      return done;
    };
  }

  /** Drops all traffic between a region's servers and all other servers. */
  cutOff(region: number): void {
    const names = [...this.replicas, ...this.frontends].map(({ name }) => name);
    for (const from of names) {
      for (const to of names) {
        const crosses = (this.#regionOf(from) === region) !== (this.#regionOf(to) === region);
        if (crosses) this.network.cut(from, to, { breakAfterMs: 10_000 });
      }
    }
  }
}
