/** A consumer of the change feed (rule A30). It stores each change with its cursor, and often crashes. */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import type { Change } from '../../../src/wire/history/change.js';
import { identityOf } from '../../check/meaning.js';
import { keyAtEarlierBuild, keysWrittenBy } from './written-keys.js';

export interface ConsumerProcess {
  readonly client: Pick<Client, 'changes'>;
  crash(): unknown;
}

export interface FeedConsumerInit {
  /** The built-in kv has SQL tables, for which the feed lists no keys. @default false */
  readonly isRecordedKv?: boolean;
  /** Whether two builds may have recorded one call (rule N3). The feed must then mark the second body. @default never */
  readonly hasMetRelease?: () => boolean;
  /** A branch without its link records a put in another form (rule N24), which can make a second body too. @default never */
  readonly hasBranches?: () => boolean;
  readonly random: Random;
  readonly pause: (ms: number) => Promise<void>;
  /** Starts a process that prefers some front end. May reject with HearsayError. */
  readonly start: () => Promise<ConsumerProcess>;
  /** A process crashes after this long at the latest. */
  readonly lifeMs: number;
}

export class FeedConsumer {
  /** The ids of all stored changes, in their order. */
  readonly ids: string[] = [];
  cursor: string | undefined;
  /** The final error that has ended the consumer. */
  error: HearsayError | null = null;
  crashes = 0;
  secondBodies = 0;
  readonly #firstLines = new Map<string, Change>();
  readonly #withWrongKeys: string[] = [];
  readonly #init: FeedConsumerInit;

  constructor(init: FeedConsumerInit) {
    this.#init = init;
  }

  async follow(isOver: () => boolean): Promise<void> {
    const { random, pause, lifeMs } = this.#init;
    while (!isOver() && this.error === null) {
      // Few changes in one life leave the cursor within a page or a group.
      const count = 1 + random.below(random.pick([3, 30, 1000]));
      await this.#live(true, count, pause(1 + random.below(lifeMs)));
      this.crashes++;
      await pause(random.below(random.pick([lifeMs / 20, lifeMs])));
    }
  }

  /** Reads all that was acknowledged, in two lives. */
  async finish(): Promise<void> {
    const never = new Promise<void>(() => {});
    for (const count of [1 + this.#init.random.below(20), Number.POSITIVE_INFINITY])
      if (this.error === null) await this.#live(false, count, never);
  }

  /** Describes how the stored changes differ from the updates that must appear, and from those that may. */
  problems(required: Iterable<string>, mayAppear: (id: string) => boolean): string[] {
    const seen = new Set<string>();
    const repeated = this.ids.filter((id) => seen.size === seen.add(id).size);
    const faults = {
      'came twice': repeated,
      'never came': [...required].filter((id) => !seen.has(id)),
      'came, but are not executed': this.ids.filter((id) => !mayAppear(id)),
      'list other keys than they wrote': this.#withWrongKeys,
    };
    return Object.entries(faults).flatMap(([what, ids]) =>
      ids.length === 0 ? [] : [`change feed: ${ids.length} updates ${what}, such as ${ids[0]}`],
    );
  }

  #isSecondBody({ id, operation }: Change): boolean {
    const { hasMetRelease, hasBranches } = this.#init;
    const hasCause = hasMetRelease?.() === true || hasBranches?.() === true;
    return operation === '!rewrite' && hasCause && this.ids.includes(id);
  }

  async #live(follow: boolean, count: number, death: Promise<void>): Promise<void> {
    let isAlive = true;
    const read = async ({ client }: ConsumerProcess): Promise<void> => {
      let left = count;
      for await (const change of client.changes({ after: this.cursor, follow })) {
        if (!isAlive) return;
        if (this.#isSecondBody(change)) this.secondBodies++;
        else {
          this.ids.push(change.id);
          this.#firstLines.set(change.id, change);
        }
        const { operation, args } = this.#firstLines.get(change.id) ?? change;
        if (!hasOwnKeys({ ...change, operation, args }, this.#init))
          this.#withWrongKeys.push(change.id);
        this.cursor = change.cursor;
        if (--left === 0) return;
      }
    };
    let process: ConsumerProcess | undefined;
    try {
      process = await this.#init.start();
      await Promise.race([read(process), death]);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (!follow || !error.retriable) this.error = error;
    }
    isAlive = false;
    await process?.crash();
  }
}

function hasOwnKeys(
  change: Change,
  { isRecordedKv = false, hasMetRelease }: FeedConsumerInit,
): boolean {
  const { error, keys } = change;
  const written = error === undefined ? keysWrittenBy(change, isRecordedKv) : [];
  const sorted = (texts: Iterable<string>): string => [...texts].sort().join();
  const isListed = (all: unknown[]): boolean =>
    sorted(keys.map(identityOf)) === sorted(new Set(all.map(identityOf)));
  return (
    isListed(written) || (hasMetRelease?.() === true && isListed(written.map(keyAtEarlierBuild)))
  );
}
