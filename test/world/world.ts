/** Extends the simulator's world for directed tests: real SQLite, clients that move, and raw front ends. */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import type { ClientOptions } from '../../src/client/api.js';
import { World as SimulatedWorld, type WorldInit } from '../../lab/sim/world.js';
import type { StateDatabase } from '../../src/platform/ports/database.js';
import { kv } from '../../src/services/kv/kv.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { RawFrontend } from './raw-frontend.js';
import { TravellingClient } from './travelling-client.js';

/** A condition may also depend on the time alone. */
const UNCHECKED_MS = 50;

export class World extends SimulatedWorld {
  /** The violation that the test provokes, which must be a known gap of docs/internals/rules.md. */
  knownGap: RegExp | null = null;
  #nextTraveller = 1;

  constructor(init: WorldInit, openDatabase: () => Promise<StateDatabase> = openSqlDatabase) {
    super(
      { trace: true, ...init },
      {
        openDatabase: () => openDatabase(),
        settled: () => new Promise((resolve) => setImmediate(resolve)),
      },
    );
  }

  /** Also fails the test if an audit of disks or messages has found a violation. */
  override async close(): Promise<void> {
    await super.close();
    expect(this.brokenRules().filter((rule) => this.knownGap?.test(rule) !== true)).to.deep.equal(
      [],
    );
  }

  /** Resolves once `isTrue` holds, and rejects after `withinMs`. The caller lets virtual time pass. */
  async becomes(what: string, withinMs: number, isTrue: () => boolean, stepMs = 1): Promise<void> {
    const endMs = this.scheduler.monotonicMs() + withinMs;
    while (!isTrue()) {
      if (this.scheduler.monotonicMs() >= endMs) throw new Error(`timed out waiting for ${what}`);
      await this.#nextChange(stepMs, endMs);
    }
  }

  /** Waits in steps until another timer has run. Most steps have no event, and some conditions are expensive. */
  async #nextChange(stepMs: number, endMs: number): Promise<void> {
    const latestMs = Math.min(endMs, this.scheduler.monotonicMs() + UNCHECKED_MS);
    for (;;) {
      const dueMs = Math.min(latestMs, this.scheduler.nextDueMs() ?? latestMs);
      await this.pause(stepMs);
      if (this.scheduler.monotonicMs() >= dueMs) return;
    }
  }

  /** Connects a client that the test can move among these front ends, or among all of them. */
  async travellingClient(
    frontends: readonly string[] = [],
    options: ClientOptions = {},
  ): Promise<TravellingClient> {
    const name = `traveller-${this.#nextTraveller++}`;
    const random = this.random.child(name);
    const components = {
      scheduler: this.scheduler,
      random,
      transport: this.network.transport(name),
    };
    const session = `${name}-${random.nonce(6)}` as SessionId;
    const addresses = this.addressesOf(frontends);
    const client = new TravellingClient(components, addresses, session, options);
    await this.until(client.ready());
    return client;
  }

  /** Connects a scripted front end to one replica. */
  rawFrontend(replica: string, hello: { isAtBranch?: boolean } = {}): Promise<RawFrontend> {
    return this.until(
      RawFrontend.connect({
        transport: this.network.transport('fe-raw'),
        address: this.replica(replica).address,
        service: this.init.service,
        ...hello,
      }),
    );
  }
}

/** Starts a world. By default it runs `kv` on three replicas and two front ends, without traces. */
export async function startWorld(init: Partial<WorldInit> = {}): Promise<World> {
  const world = new World({
    seed: 1,
    service: kv,
    replicas: 3,
    frontends: 2,
    trace: false,
    ...init,
  });
  await world.start();
  return world;
}

/** Runs `test` with each seed, and names the seed in a failure. */
export async function forSeeds(
  seeds: readonly number[],
  test: (seed: number) => Promise<void>,
): Promise<void> {
  for (const seed of seeds) {
    await test(seed).catch((error: Error) => {
      error.message = `seed ${seed}: ${error.message}`;
      throw error;
    });
  }
}

/** Runs `test` in a new world for each seed. */
export const inWorlds = (
  seeds: readonly number[],
  init: Partial<WorldInit>,
  test: (world: World, seed: number) => Promise<void>,
): Promise<void> =>
  forSeeds(seeds, async (seed) => {
    const world = await startWorld({ seed, ...init });
    await test(world, seed);
    await world.close();
  });
