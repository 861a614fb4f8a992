import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { SeededRandom } from '../../../src/base/random.js';
import { nonceOf } from '../../../src/base/session-owner.js';
import { keyText, readKey } from '../../../src/platform/runtime/session-text.js';
import { isOfOtherCluster, keyBaseOf } from '../../../src/platform/runtime/key-numbers.js';
import { UpdateNumbers } from '../../../src/server/http/sessions.js';
import { compareStamps, type Stamp, ZERO_STAMP } from '../../../src/timestamp/stamp.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { passing } from '../../sim/passing.js';

const CLOCK_MS = 1_700_000_000_000;

describe('ids of updates over HTTP', () => {
  let scheduler: VirtualScheduler;
  let numbers: UpdateNumbers;
  let latest: Stamp;
  let clockMs: number;

  const wait = (ms: number): Promise<void> =>
    passing(scheduler, new Promise((resolve) => void scheduler.after(ms, resolve)));

  beforeEach(() => {
    scheduler = new VirtualScheduler();
    latest = ZERO_STAMP;
    clockMs = CLOCK_MS;
    numbers = new UpdateNumbers({
      scheduler,
      random: new SeededRandom(1),
      stamps: () => ({ latest, clockMs }),
      clusterId: () => 'north',
    });
  });

  it('name their cluster in every key, also after a session has used up its numbers', () => {
    const keys = Array.from({ length: 10_000 }, () => numbers.key(3, ZERO_STAMP, 'ann'));
    expect(new Set(keys.map(({ session, n }) => `${session}:${n}`)).size).to.equal(keys.length);
    expect(keys.some((key) => isOfOtherCluster(key, 'north'))).to.equal(false);
    expect(keys.every((key) => isOfOtherCluster(key, 'south'))).to.equal(true);
  });

  it('count on in a few sessions, each later than all that was seen or done', () => {
    const first = numbers.next(3, ZERO_STAMP);
    latest = { physicalMs: CLOCK_MS + 5, logical: 2 };
    const second = numbers.next(3, ZERO_STAMP);
    const seen = { physicalMs: CLOCK_MS + 5, logical: 9 };
    const third = numbers.next(3, seen);
    expect([first.n, second.n, third.n]).to.deep.equal([1, 2, 3]);
    expect(new Set([first, second, third].map(({ session }) => session)).size).to.equal(1);
    expect(compareStamps(second.stamp, latest)).to.be.greaterThan(0);
    expect(compareStamps(third.stamp, seen)).to.be.greaterThan(0);
    expect(numbers.next(4, ZERO_STAMP).session).not.to.equal(first.session);
  });

  it('return to the clock after it was ahead', () => {
    clockMs = CLOCK_MS + 86_400_000;
    numbers.next(3, ZERO_STAMP);
    clockMs = CLOCK_MS;
    expect(numbers.next(3, ZERO_STAMP).stamp.physicalMs).to.equal(CLOCK_MS);
  });

  it('are not drawn into the future by a timestamp that nobody gave', () => {
    const seen = { physicalMs: CLOCK_MS + 3_600_000, logical: 0 };
    expect(() => numbers.next(3, seen)).to.throw(/3600 s ahead/);
    expect(numbers.next(3, ZERO_STAMP).stamp.physicalMs).to.equal(CLOCK_MS);
  });

  it('keep their stamps when another client forges a timestamp just within the limit', () => {
    const forged = { physicalMs: CLOCK_MS + LIMITS.stampAheadMs, logical: 0 };
    for (const issued of [numbers.key(3, forged, 'bob'), numbers.next(3, forged, 'bob')])
      expect(compareStamps(issued.stamp, forged)).to.be.greaterThan(0);
    for (const issued of [numbers.key(3, ZERO_STAMP, 'ann'), numbers.next(3, ZERO_STAMP, 'ann')])
      expect(issued.stamp.physicalMs).to.equal(CLOCK_MS);
  });

  it('never share both session and stamp, which would give equal updates one write time', () => {
    const random = new SeededRandom(2);
    const issued = Array.from({ length: 500 }, () => {
      clockMs += random.below(2);
      const seen = { physicalMs: clockMs - 1 + random.below(4), logical: random.below(2) };
      const method = random.pick(['key', 'next'] as const);
      const { session, stamp } = numbers[method](3, seen, random.pick(['', 'ann']));
      expect(compareStamps(stamp, seen)).to.be.greaterThan(0);
      return JSON.stringify([session, stamp]);
    });
    expect(new Set(issued).size).to.equal(issued.length);
  });

  it("go to the replicas that answer their slot's queries, whoever owns them", () => {
    for (const user of ['', 'ann']) {
      const { session } = numbers.key(3, ZERO_STAMP, user);
      expect(nonceOf(session), user).to.equal(nonceOf(numbers.sessionOf(3)));
    }
  });

  it('count without gaps for each user, whose keys stay in one session', () => {
    const keys = ['ann', 'bob', 'ann', 'bob', 'ann'].map((user) =>
      numbers.key(numbers.slotFor(null, user), ZERO_STAMP, user),
    );
    expect(keys.map(({ n }) => n - keyBaseOf('north'))).to.deep.equal([1, 1, 2, 2, 3]);
    expect(new Set(keys.map(({ session }) => session)).size).to.equal(2);
  });

  it('come from new sessions after too many users, and never repeat', () => {
    const first = numbers.key(0, ZERO_STAMP, 'ann');
    for (let n = 0; n < LIMITS.issuerSessions; n++) numbers.key(0, ZERO_STAMP, `user-${n}`);
    expect(numbers.key(0, ZERO_STAMP, 'ann').session).not.to.equal(first.session);
  });

  it('let results go that are older than any retry, and never newer ones', async () => {
    for (let n = 1; n <= 5; n++) numbers.next(0, ZERO_STAMP);
    await wait(119_000);
    expect(numbers.next(0, ZERO_STAMP).answered).to.equal(0);
    await wait(2000);
    expect(numbers.next(0, ZERO_STAMP).answered).to.equal(0);
    await wait(121_000);
    expect(numbers.next(0, ZERO_STAMP).answered).to.equal(6);
  });

  it('end with their session after an hour, for replicas to forget it', async () => {
    const { session } = numbers.next(0, ZERO_STAMP);
    await wait(3_601_000);
    const next = numbers.next(0, ZERO_STAMP);
    expect(next.session).not.to.equal(session);
    expect(next.n).to.equal(1);
  });

  it('are read from keys as they were, and from nothing else', () => {
    const given = numbers.next(0, ZERO_STAMP);
    expect(given).to.deep.include(readKey(keyText(given)));
    const text = keyText(given);
    for (const wrong of [
      '',
      'my-key',
      crypto.randomUUID(),
      `${text}.0`,
      text.replace('.1.', '.0.'),
    ]) {
      expect(() => readKey(wrong), wrong).to.throw(/must come from GET \/v1\/key/);
    }
  });
});
