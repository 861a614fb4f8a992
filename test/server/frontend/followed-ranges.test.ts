/** Rule A23: one front end follows ranges at one replica, over a faulty connection and beyond the limits of both. */

import { expect } from 'chai';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import type { Origin } from '../../../src/base/ids.js';
import { LIMITS } from '../../../src/base/limits.js';
import { SeededRandom } from '../../../src/base/random.js';
import { groupingOf } from '../../../src/base/rows/range-names.js';
import { FollowedTables, type Notice } from '../../../src/server/frontend/live/followed-tables.js';
import { TableNotices } from '../../../src/server/replica/state/table-notices.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { Message } from '../../../src/wire/messages.js';
import { ORIGINS } from '../../timestamp/arbitraries.js';

const LINK = 1;
const [FIRST, SECOND] = ORIGINS as unknown as [Origin, Origin];
const ignore = (): void => {};

class Pair {
  readonly inFlight: Message[] = [];
  readonly frontend = new FollowedTables({
    send: (_, message) => void this.inFlight.push(message),
  });
  now = VectorTimestamp.zero;

  readonly #scheduler = new VirtualScheduler();
  readonly #groupings = new Set<string>();
  readonly #changed: string[] = [];
  readonly replica = new TableNotices({
    scheduler: this.#scheduler,
    links: { send: (_, message) => void this.inFlight.push(message) },
    valueTimestamp: () => this.now,
    onReader: () => {},
    tracking: {
      follow: (grouping, on) => void this.#groupings[on ? 'add' : 'delete'](grouping),
      recordReads: (_, work) => work(),
      recordsReads: false,
      withoutRecording: (work) => work(),
      addReads() {},
      isFollowed: () => false,
      addChanged() {},
      takeChanged: () => this.#changed.splice(0),
    },
  });

  constructor() {
    this.frontend.onReplicaUp(LINK);
  }

  change(ranges: readonly string[]): void {
    this.now = this.now.with(FIRST, this.now.get(FIRST) + 1);
    this.#changed.push(...ranges.filter((range) => this.#groupings.has(groupingOf(range))));
    this.replica.flush();
    this.#scheduler.runUntil(this.#scheduler.monotonicMs() + 10);
  }

  deliver(message: Message | undefined): void {
    if (message?.kind === 'follow-ranges') this.replica.onMessage(LINK, message);
    if (message?.kind === 'ranges-changed') this.frontend.onChanged(LINK, message, 0);
  }

  deliverAll(): void {
    while (this.inFlight.length > 0) this.deliver(this.inFlight.shift());
  }

  follow(ranges: readonly string[], reader: (notice: Notice) => void = ignore): void {
    this.frontend.move(reader, [], ranges);
    this.deliverAll();
  }

  /** Whether the front end knows that an answer with this timestamp may lack a change of the range. */
  isOutdated(range: string, answer: VectorTimestamp): boolean {
    return this.frontend
      .noticesOf([range])
      .some(({ timestamp }) => timestamp?.leq(answer) !== true);
  }
}

const rangesUpTo = (count: number): string[] => Array.from({ length: count }, (_, n) => `t/a/${n}`);

describe('followed ranges', () => {
  it('miss no change if messages are lost, repeated or reordered', () => {
    const ranges = [...rangesUpTo(4), 't/b/0', 't'];
    for (let seed = 1; seed <= 300; seed++) {
      const [random, pair] = [new SeededRandom(seed), new Pair()];
      const answers = new Map<string, VectorTimestamp>();
      const outdated = new Set<string>();
      const readers = new Map(ranges.map((range) => [range, (): void => {}]));
      for (let step = 0; step < 60; step++) {
        const range = random.pick(ranges);
        const action = random.pick(['move', 'change', 'deliver', 'deliver']);
        if (action === 'move') {
          const wasFollowed = answers.delete(range);
          outdated.delete(range);
          if (!wasFollowed) answers.set(range, pair.now);
          pair.frontend.move(readers.get(range) ?? ignore, [range], wasFollowed ? [] : [range]);
        } else if (action === 'change') {
          pair.change([range]);
          if (answers.has(range)) outdated.add(range);
        } else {
          const [message] = pair.inFlight.splice(Number(random.chance(1, 10)), 1);
          for (let copies = random.pick([0, 1, 1, 1, 1, 2]); copies > 0; copies--)
            pair.deliver(message);
        }
      }
      pair.deliverAll();
      pair.frontend.followAgain();
      pair.deliverAll();
      for (const [range, answer] of answers)
        if (outdated.has(range))
          expect(pair.isOutdated(range, answer), `seed ${seed}`).to.equal(true);
    }
  });

  it('report a change before the follow, even if the replica has forgotten its range', () => {
    const pair = new Pair();
    pair.follow(['t/a/other']);
    const answer = pair.now;
    pair.change(rangesUpTo(LIMITS.changedRows + 2));
    pair.follow(['t/a/0']);
    expect(pair.isOutdated('t/a/0', answer)).to.equal(true);
    expect(pair.isOutdated('t/a/0', pair.now)).to.equal(false);
  });

  it('report no timestamp with a closed origin, which no answer would cover', () => {
    const pair = new Pair();
    pair.follow(['t/a/other']);
    pair.change(['t/a/0']);
    pair.now = VectorTimestamp.of([[SECOND, 1]]);
    pair.follow(['t/a/0']);
    expect(pair.isOutdated('t/a/0', pair.now)).to.equal(false);
  });

  it('replace earlier reports when their origin is closed', () => {
    const pair = new Pair();
    pair.change([]);
    pair.follow(['t/a/0']);
    pair.now = VectorTimestamp.of([[SECOND, 1]]);
    expect(pair.isOutdated('t/a/0', pair.now)).to.equal(true);
    pair.replica.eachSecond();
    pair.deliverAll();
    expect(pair.isOutdated('t/a/0', pair.now)).to.equal(false);
  });

  it('give way to whole tables at the limit of the front end', function () {
    this.timeout(20_000);
    const pair = new Pair();
    pair.frontend.onReplicaDown(LINK);
    pair.follow(rangesUpTo(LIMITS.followedRanges - 1));
    const notices: Notice[] = [];
    const reader = (notice: Notice): void => void notices.push(notice);
    pair.follow(['u/a/1'], reader);
    pair.frontend.onReplicaUp(LINK);
    const notice = { kind: 'ranges-changed', serial: 1, names: ['u'], timestamp: null } as const;
    pair.frontend.onChanged(LINK, notice, 0);
    expect(notices).to.have.length(1);
    expect(pair.frontend.noticesOf(['u/a/1'])).to.deep.equal(notices);
    expect(pair.inFlight.at(-1))
      .to.have.property('add')
      .that.includes('u')
      .but.not.includes('u/a/1');
    pair.frontend.move(reader, ['u/a/1'], []);
    expect(pair.inFlight.at(-1)).to.deep.include({ drop: ['u'] });
  });
});
