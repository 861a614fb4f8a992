/**
 * Turns some queries of any workload into watches (rule A23). Each answer enters the history as a read of its session,
 * and after the repairs every watch must reach the final value.
 */

import { HearsayError, mayRetryRequest } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client, QueryResult } from '../../../src/client/api.js';
import { identityOf } from '../../check/meaning.js';
import type { HistoryRecorder, RecordedQuery } from '../checks/recorder.js';
import { userOf } from '../workloads/movies.js';
import type { ServiceName } from '../workloads/workload.js';

export interface WatchesInit {
  readonly recorder: HistoryRecorder;
  readonly random: Random;
  readonly pause: (ms: number) => Promise<void>;
  /** A reader is busy with an answer for up to this long. */
  readonly readerMs: number;
}

interface Watch extends RecordedQuery {
  readonly answers: AsyncIterator<QueryResult>;
  value?: string;
}

/** The steps that each player takes in `writeAgain`. */
export const LAST_STEPS = 3;

const WATCHED_ONE_IN = 5;

/** A further watch replaces an open one. */
const WATCHES_PER_CLIENT = 3;

/** Once the replicas agree, a watch has this long to show the final value. */
const CATCH_UP_MS = 10_000;
const POLL_MS = 250;

/** Returns a player's user. A front end shares only the watches of one user, so players share a user if they can. */
export const watchUser = (service: ServiceName, player: number): string =>
  userOf(service === 'kv' || service === 'boards' ? 1 : player);

export class Watches {
  /** The answers that followed a watch's first answer. */
  changes = 0;
  readonly #init: WatchesInit;
  readonly #open = new Set<Watch>();
  readonly #problems: string[] = [];

  constructor(init: WatchesInit) {
    this.#init = init;
    init.recorder.onQuery = (query) => {
      if (init.random.chance(1, WATCHED_ONE_IN)) this.#start(query);
    };
  }

  /**
   * Requires the final value of each watch of `liveClients`, and returns the broken promises. `writeAgain` sends more
   * updates and waits for convergence, which exposes a watch that is up to date but follows no further change.
   */
  async finish(
    liveClients: readonly Client[],
    writeAgain: () => Promise<void>,
  ): Promise<readonly string[]> {
    this.#init.recorder.onQuery = null;
    const live = [...this.#open].filter(({ client }) => liveClients.includes(client));
    const expectFinalValues = () => Promise.all(live.map((watch) => this.#expectFinalValue(watch)));
    await expectFinalValues();
    await writeAgain();
    await expectFinalValues();
    for (const watch of live) this.#end(watch);
    return this.#problems;
  }

  #start(query: RecordedQuery): void {
    const { client, operation, args, options } = query;
    const own = [...this.#open].filter((watch) => watch.client === client);
    if (own.length === WATCHES_PER_CLIENT) this.#end(this.#init.random.pick(own));
    const watch = { ...query, answers: client.watchQuery(operation, args, options) };
    this.#open.add(watch);
    void this.#read(watch);
  }

  async #read(watch: Watch): Promise<void> {
    const { recorder, random, pause, readerMs } = this.#init;
    try {
      for (;;) {
        const answer = await recorder.recordWatched(watch, watch.answers);
        if (answer === null) return;
        if (watch.value !== undefined) this.changes++;
        watch.value = identityOf(answer.value);
        if (random.chance(1, 2)) await pause(random.below(readerMs));
      }
    } catch (error) {
      // Only the first answer may fail. After it, the client retries by itself.
      const mayFail = error instanceof HearsayError && mayRetryRequest(error.code);
      if (watch.value !== undefined || !mayFail) this.#report(watch, `failed: ${String(error)}`);
    } finally {
      this.#open.delete(watch);
    }
  }

  async #expectFinalValue(watch: Watch): Promise<void> {
    const { client, operation, args } = watch;
    const { value } = await client.query(operation, args, { consistency: 'fresh' });
    const final = identityOf(value);
    for (let waitedMs = 0; this.#open.has(watch) && watch.value !== final; waitedMs += POLL_MS) {
      if (waitedMs >= CATCH_UP_MS)
        return this.#report(watch, `ended at ${watch.value}, but the final value is ${final}`);
      await this.#init.pause(POLL_MS);
    }
  }

  #end(watch: Watch): void {
    this.#open.delete(watch);
    void watch.answers.return?.();
  }

  #report({ session, operation, args, options }: Watch, what: string): void {
    const query = `${operation} ${JSON.stringify({ ...args, ...options })}`;
    this.#problems.push(`watches: ${session}'s watch of ${query} ${what}`);
  }
}
