/** Follows the change feed of real processes, and compares the changes with the executed ids in a backup (rule A30). */

import { setTimeout as sleep } from 'node:timers/promises';
import { MemorySpool } from '../../src/base/byte-source.js';
import type { Random } from '../../src/base/random.js';
import { connectForCommand } from '../../src/client/connect.js';
import { takeBackup } from '../../src/tools/cli/backups.js';
import { RealScheduler } from '../../src/platform/runtime/system.js';
import { decodeSnapshot } from '../../src/server/replica/disk/snapshot.js';
import type { Entrance } from '../processes/cluster.js';
import { FeedConsumer } from '../sim/checks/feed-consumer.js';

/** Longer than any wrong clock. */
export const KEEP_HISTORY = ['--keep-history', '3650d'];

const LIFE_MS = 2000;

export class ChaosConsumer {
  readonly #entrance: Entrance;
  readonly #consumer: FeedConsumer;

  constructor(entrance: Entrance, random: Random) {
    this.#entrance = entrance;
    const start = async () => {
      const options = { ...entrance.options, timeoutMs: LIFE_MS };
      const client = await connectForCommand([random.pick(entrance.urls)], options);
      return { client, crash: () => client.close() };
    };
    this.#consumer = new FeedConsumer({ random, pause: sleep, start, lifeMs: LIFE_MS });
  }

  get summary(): string {
    const { ids, crashes } = this.#consumer;
    return `the consumer got ${ids.length} changes, and crashed ${crashes} times`;
  }

  follow(isOver: () => boolean): Promise<void> {
    return this.#consumer.follow(isOver);
  }

  /** Reads the rest from a cluster at rest, and returns the broken promises. */
  async finish(): Promise<string[]> {
    const consumer = this.#consumer;
    await consumer.finish();
    if (consumer.error !== null) return [`change feed: ${consumer.error.message}`];
    const executed = await this.#executedIds();
    return consumer.problems(executed, (id) => executed.has(id));
  }

  async #executedIds(): Promise<Set<string>> {
    const client = await connectForCommand(this.#entrance.urls, this.#entrance.options);
    const transfer = {
      newSpool: () => new MemorySpool(),
      progressOf: () => () => {},
      warn: () => {},
    };
    const { snapshot } = await takeBackup(client, new RealScheduler(), transfer).finally(
      () => void client.close(),
    );
    const { executed, results } = decodeSnapshot(snapshot).state;
    const ids = new Set<string>();
    const forced = results.sessions.map(([session, , intervals]) => [session, intervals] as const);
    for (const [session, intervals] of [...executed, ...forced]) {
      for (const [first, last] of intervals)
        for (let n = first; n <= last; n++) ids.add(`${session}:${n}`);
    }
    return ids;
  }
}
