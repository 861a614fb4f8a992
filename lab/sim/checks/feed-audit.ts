/** Runs a consumer of the change feed in a world, and compares its changes with the records on all disks (rule A30). */

import type { MemberId, Origin } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import { readCursor } from '../../../src/wire/history/cursor.js';
import { numberOf } from '../../../src/log/record.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { StoredRecord } from '../../invariants/book.js';
import { FeedConsumer } from './feed-consumer.js';
import type { World } from '../world.js';

/** Longer than any jump of a simulated clock. */
export const KEEP_HISTORY_MS = 100 * 365 * 24 * 3_600_000;

const LIFE_MS = 1500;

export class FeedAudit {
  readonly #world: World;
  readonly #consumer: FeedConsumer;

  constructor(world: World, random: Random) {
    this.#world = world;
    let starts = 0;
    const start = async () => {
      const names = world.allFrontends.map(({ name }) => name);
      const host = world.newClient(
        [random.pick(names), names.at(-1) ?? ''],
        {},
        `consumer-${++starts}`,
      );
      return { client: host.client, crash: () => host.vanish() };
    };
    const pause = (ms: number): Promise<void> => world.pause(ms);
    const { name, version, recording } = world.service;
    const hasMetRelease = (): boolean => world.service.version > version;
    this.#consumer = new FeedConsumer({
      isRecordedKv: name === 'kv' && recording.covers('set'),
      hasMetRelease,
      hasBranches: () => [...world.machines.values()].some(({ isBranch }) => isBranch),
      random,
      pause,
      start,
      lifeMs: LIFE_MS,
    });
  }

  follow(isOver: () => boolean): Promise<void> {
    return this.#consumer.follow(isOver);
  }

  /** Reads the rest from a cluster at rest, and returns the broken promises. */
  async finish(lostDisks: ReadonlySet<MemberId>): Promise<string[]> {
    const consumer = this.#consumer;
    const required = [...this.#executed().keys()];
    await consumer.finish();
    if (consumer.error !== null) {
      if (!this.#hasLostItsUpdates(lostDisks)) return [`change feed: ${consumer.error.message}`];
      this.#world.features.add('lost cursor');
      return consumer.problems([], () => true);
    }
    this.#world.features.add('change feed');
    if (consumer.secondBodies > 0) this.#world.features.add('second bodies in the feed');
    // The consumer's replica may be ahead of the replica that is inspected.
    await this.#world.pause(LIFE_MS);
    const executed = this.#executed();
    return [
      ...consumer.problems(required, (id) => executed.has(id)),
      ...this.#misordered(executed),
    ];
  }

  /** Whether the cursor names a void record, after a failure of both members that held the record. */
  #hasLostItsUpdates(lostDisks: ReadonlySet<MemberId>): boolean {
    const { book, hasAcceptedLoss } = this.#world;
    const { cursor, error } = this.#consumer;
    if (cursor === undefined || error?.code !== 'EXPIRED') return false;
    const { counts, begun } = readCursor(cursor);
    const named = begun === undefined ? counts : counts.with(begun.origin, begun.seq);
    const isVoid = [...named].some(
      ([origin, seq]) => seq > (book.membership?.finalOf(origin) ?? seq),
    );
    return isVoid && (hasAcceptedLoss || lostDisks.size > 1);
  }

  /** Returns each executed update with its executed records. */
  #executed(): Map<string, readonly StoredRecord[]> {
    const { book, replicas } = this.#world;
    const report = replicas[0]?.driver?.report(false)['valueTS'] as Record<string, number>;
    const value = VectorTimestamp.of(Object.entries(report) as [Origin, number][]);
    const executed = new Map(book.coveredRecords(value));
    for (const { entry } of book.committed) {
      const origin = book.membership?.orderAt(entry.seq);
      if (entry.kind !== 'update' || origin === undefined || entry.seq > value.get(origin))
        continue;
      const id = numberOf(entry.body);
      if (!executed.has(id)) executed.set(id, [{ origin, seq: entry.seq, prev: entry.prev }]);
    }
    return executed;
  }

  /** Each update must follow all that one of its records depends on. */
  #misordered(executed: ReadonlyMap<string, readonly StoredRecord[]>): string[] {
    const { ids } = this.#consumer;
    // The least undelivered record of each origin, going backwards through the feed.
    const later = new Map<Origin, number>();
    const isLater = (origin: Origin, seq: number): boolean => seq >= (later.get(origin) ?? seq + 1);
    for (const id of ids.toReversed()) {
      const records = executed.get(id) ?? [];
      const isEarly = ({ origin, seq, prev }: StoredRecord): boolean =>
        isLater(origin, seq - 1) || [...prev].some(([each, count]) => isLater(each, count));
      if (records.length > 0 && records.every(isEarly))
        return [`change feed: ${id} came before one of its dependencies`];
      for (const { origin, seq } of records)
        later.set(origin, Math.min(seq, later.get(origin) ?? seq));
    }
    return [];
  }
}
