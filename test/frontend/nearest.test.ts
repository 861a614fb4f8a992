/** How a front end ranks replicas by distance, and which reports and answers a fresh read uses (rules A20, B11). */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import { SeededRandom } from '../../src/base/random.js';
import { RoundTrip } from '../../src/platform/runtime/round-trip.js';
import { asked, memberOf, pairOf, place, replies, reply, TestFrontend, ts } from './support.js';

function measure(frontend: TestFrontend, number: number, roundTripMs: number): void {
  frontend.step({ kind: 'round-trip', link: 10 + number, roundTripMs });
}

function frontendAt(...roundTripsMs: number[]): TestFrontend {
  const frontend = new TestFrontend({ members: roundTripsMs.length });
  for (const [index, ms] of roundTripsMs.entries()) measure(frontend, index + 1, ms);
  return frontend;
}

/** The pairs of 30 sessions. */
const pairsOf = (frontend: TestFrontend): string[] =>
  Array.from({ length: 30 }, (_, index) => {
    const pair = asked(frontend.update({ session: `session-${index}` as SessionId }), 'update');
    for (const number of pair) frontend.acknowledges(number);
    return pair.toSorted((one, other) => one - other).join('+');
  });

describe('a front end with near and distant replicas', () => {
  it('spreads sessions over the nearest replicas only', () => {
    expect(new Set(pairsOf(frontendAt(80, 1, 5, 14, 30)))).to.have.all.keys('2+3', '2+4', '3+4');
  });

  it('prefers a healthy replica of the next tier to an overloaded near one', () => {
    const frontend = frontendAt(1, 1, 80, 85, 200);
    frontend.status(2, 'OVERLOADED');
    expect(new Set(pairsOf(frontend))).to.have.all.keys('1+3', '1+4');
  });

  it('keeps all pairs while a round trip wavers at the edge of a tier', () => {
    const frontend = frontendAt(1, 1, 15);
    const before = pairsOf(frontend);
    for (const ms of [17, 14, 19]) {
      measure(frontend, 3, ms);
      expect(pairsOf(frontend)).to.deep.equal(before);
    }
    measure(frontend, 3, 40);
    expect(new Set(pairsOf(frontend))).to.have.all.keys('1+2');
  });

  it('ignores jitter and bursts of load, and follows a longer route after a minute', () => {
    const roundTrip = new RoundTrip();
    const random = new SeededRandom(1);
    let nowMs = 0;
    const sample = (ms: number): number | null => {
      let serial: number | null = null;
      while (serial === null) serial = roundTrip.nextPing((nowMs += 1000));
      return roundTrip.onPong(serial, nowMs + ms);
    };
    for (let index = 0; index < 200; index++) {
      expect(sample(1 + random.below(index % 25 < 3 ? 4 : 500))).to.be.within(1, 4);
    }
    sample(1);
    const changedAtMs = nowMs;
    expect(Array.from({ length: 30 }, () => sample(80)).at(-1)).to.equal(80);
    expect(nowMs - changedAtMs).to.equal(10_000 + 29 * 2000);
  });

  describe('whose fresh answer is distant', () => {
    let frontend: TestFrontend;
    beforeEach(() => {
      frontend = frontendAt(1, 1, 80, 200);
      frontend.query({ consistency: 'fresh' });
      frontend.answers(1);
      frontend.answers(2);
      const effects = frontend.answers(3, { valueTimestamp: ts({ 3: 1 }) });
      expect(replies(effects)).to.deep.equal([]);
      expect(asked(effects, 'query')).to.have.members([1, 2]);
    });

    it('answers from its own site, so that a cut cannot block the session', () => {
      expect(
        reply(frontend.answers(1, { valueTimestamp: ts({ 3: 1 }) }), 'answered').value,
      ).to.equal('of rm-1');
    });

    it('uses the distant answer if only the near replicas are cut off', () => {
      expect(reply(frontend.wait(900), 'answered').value).to.equal('of rm-3');
    });

    it('does not use the distant answer if its whole site is cut off', () => {
      frontend.hushed.add(3).add(4);
      expect(replies(frontend.wait(900))).to.deep.equal([]);
    });
  });
});

describe("a fresh read with the primary's report", () => {
  function read(otherView: number) {
    const frontend = new TestFrontend();
    const [primary, other] = pairOf(asked(frontend.query({ consistency: 'fresh' }), 'query'));
    const tipIn = (n: number) => ({ view: { n, owner: memberOf(primary) }, seq: 5 });
    frontend.answers(primary, { valueTimestamp: place(3), tip: tipIn(1), committed: 3 });
    return frontend.answers(other, { valueTimestamp: place(2), tip: tipIn(otherView) });
  }

  it('reflects the committed entries, and does not wait for later ones', () => {
    expect(reply(read(1), 'answered').timestamp.equals(place(3))).to.equal(true);
  });

  it('disregards a deposed primary', () => {
    expect(replies(read(2))).to.deep.equal([]);
  });
});
