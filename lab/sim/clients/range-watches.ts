/**
 * Watches a join over a secondary index, while marks move from one range of that index to the next (rule A23). The
 * migration of an upgrade gives every range another name.
 */

import { HearsayError, mayRetryRequest } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import { identityOf } from '../../check/meaning.js';
import type { World } from '../world.js';

/** One watch lists the keys that are marked once, and so on. */
const WATCHED_TIMES = [1, 2, 3];
const MARKS_PER_KEY = 4;
const ROUND_MS = 600;
const CATCH_UP_MS = 10_000;
const POLL_MS = 250;
/** A query may run again a second after a change, which would hide a missing notice of the next change. */
const REST_MS = 2500;

export class RangeWatches {
  readonly #world: World;
  readonly #random: Random;
  readonly #reader: Client;
  readonly #writer: Client;
  readonly #shown = new Map<number, string>();
  readonly #problems: string[] = [];

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
    this.#reader = world.newClient([], { user: '1' }, 'range-reader').client;
    this.#writer = world.newClient([], { user: '1' }, 'range-writer').client;
  }

  async play(isOver: () => boolean): Promise<void> {
    const random = this.#random;
    for (const times of WATCHED_TIMES) void this.#watch(times);
    for (let count = 0; !isOver(); count++) {
      const key = `range-${Math.floor(count / MARKS_PER_KEY) + random.below(2)}`;
      const operation = random.pick(['mark', 'mark', 'forcedMark']);
      // The watches must be right whether or not the update took effect.
      await this.#writer.update(operation, { key, ms: 0 }, { timeoutMs: 1500 }).catch(() => {});
      await this.#world.pause(random.below(ROUND_MS));
    }
  }

  /** Returns the broken promises. The cluster must be at rest, so only its own notice can reveal each last update. */
  async finish(): Promise<readonly string[]> {
    const { client } = this.#world.newClient([], { user: '1' }, 'range-checker');
    await this.#expectCurrent(client, 'the repairs');
    for (const operation of ['mark', 'forcedMark', 'mark']) {
      await this.#world.pause(REST_MS);
      await client.update(operation, { key: 'range-last', ms: 0 });
      await this.#expectCurrent(client, `a last ${operation}`);
    }
    for (const each of [client, this.#reader, this.#writer]) await each.close();
    return this.#problems;
  }

  async #expectCurrent(client: Client, cause: string): Promise<void> {
    for (const times of WATCHED_TIMES) {
      for (let waitedMs = 0; this.#problems.length === 0; waitedMs += POLL_MS) {
        const { value } = await client.query('marked', { times }, { consistency: 'fresh' });
        const [shown, current] = [this.#shown.get(times), identityOf(value)];
        if (shown === current) break;
        if (waitedMs >= CATCH_UP_MS)
          this.#report(times, `shows ${shown} after ${cause}, not ${current}`);
        await this.#world.pause(POLL_MS);
      }
    }
  }

  async #watch(times: number): Promise<void> {
    for (;;) {
      try {
        for await (const { value } of this.#reader.watchQuery('marked', { times }))
          this.#shown.set(times, identityOf(value));
        return;
      } catch (error) {
        // Only the first answer of a watch fails for an outage.
        if (!(error instanceof HearsayError) || !mayRetryRequest(error.code))
          return this.#report(times, `failed: ${String(error)}`);
        await this.#world.pause(POLL_MS);
      }
    }
  }

  #report(times: number, what: string): void {
    this.#problems.push(`watches: the watch of the keys with ${times} marks ${what}`);
  }
}
