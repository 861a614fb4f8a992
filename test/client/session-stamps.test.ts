/** Which stamps a session gives, once it knows the cluster's clock, and when it is asked for others (A8). */

import { expect } from 'chai';
import { compareStamps, type Stamp } from '../../src/timestamp/stamp.js';
import { sentUpdate, TestSession } from './support.js';

const at = (physicalMs: number, logical = 0): Stamp => ({ physicalMs, logical });

/** Its own clock is a day behind; the front end's hello came 20 ms after its own. */
function sessionAt(clockMs: number, init: { readonly pipeline?: boolean } = {}): TestSession {
  const session = new TestSession(init, false);
  session.wallMs = clockMs - 86_400_000;
  const clock = { clockMs, wallMs: session.wallMs };
  session.step({ kind: 'connected', wayMs: 20, clock });
  return session;
}

describe('the stamps of a session', () => {
  it("go by the cluster's clock when the update arrives, not by the own one", () => {
    const session = sessionAt(5_000_000);
    session.nowMs += 700;
    expect(sentUpdate(session.update(1)).stamp).to.deep.equal(at(5_000_720));
    // An answer that took 4 ms: the way is no longer than that.
    session.nowMs += 4;
    session.updated(1);
    session.nowMs += 100;
    expect(sentUpdate(session.update(2)).stamp).to.deep.equal(at(5_000_808));
  });

  it('go by the same clock while a front end does not know it', () => {
    const session = sessionAt(5_000_000);
    session.disconnected();
    session.nowMs += 1000;
    session.connected();
    expect(sentUpdate(session.update(1)).stamp).to.deep.equal(at(5_001_020));
  });

  it('are not ahead by the time for which a starting front end has held the update', () => {
    const session = new TestSession({}, false);
    session.step({ kind: 'connected', wayMs: 20 });
    session.update(1);
    session.nowMs += 3000;
    expect(sentUpdate(session.restamp(1, at(0), 5_000_000)).stamp).to.deep.equal(at(5_000_020));
  });

  it('are given anew when an update comes back, which goes out again as it was otherwise', () => {
    const session = sessionAt(5_000_000);
    const first = sentUpdate(session.update(1));
    session.nowMs += 10;
    const again = sentUpdate(session.restamp(1, at(5_000_500, 7)));
    expect(again).to.deep.equal({ ...first, stamp: at(5_000_500, 8), timeoutMs: 4990 });
    session.updated(1);
    expect(compareStamps(sentUpdate(session.update(2)).stamp, again.stamp)).to.be.above(0);
  });

  it('are not given anew twice for one stamp that came back, though that is said twice', () => {
    const session = sessionAt(5_000_000);
    const { stamp } = sentUpdate(session.update(1));
    const message = { kind: 'restamp', requestId: 1, stamp, latest: at(6_000_000) } as const;
    sentUpdate(session.step({ kind: 'message', message }));
    expect(session.step({ kind: 'message', message })).to.deep.equal([]);
  });

  it('are always others when one came back, however little time went by', () => {
    const session = sessionAt(5_000_000);
    session.query(1);
    // Somebody's clock was ahead, and this front end has not heard of that yet.
    session.answered(1, { latest: at(5_030_000) });
    const before = sentUpdate(session.update(2)).stamp;
    const again = sentUpdate(session.restamp(2, at(0), 5_000_000)).stamp;
    expect(compareStamps(again, before)).to.be.above(0);
  });

  it('are not put back by an answer that was held up, which tells of a moment that is over', () => {
    const session = sessionAt(5_000_000);
    session.update(1);
    session.nowMs += 200;
    // Told when 40 of these had passed.
    expect(sentUpdate(session.restamp(1, at(0), 5_000_040)).stamp).to.deep.equal(at(5_000_219));
  });

  it('are not ahead after a move from a near front end to a distant one', () => {
    const session = sessionAt(5_000_000);
    session.disconnected();
    session.nowMs += 200;
    // The hello took 100 ms each way.
    const clock = { clockMs: 5_000_100, wallMs: session.wallMs };
    session.step({ kind: 'connected', wayMs: 200, clock });
    expect(sentUpdate(session.update(1)).stamp).to.deep.equal(at(5_000_300));
  });

  it('may be earlier then, where the clock told at first was wrong', () => {
    const session = sessionAt(9_000_000);
    session.update(1);
    expect(sentUpdate(session.restamp(1, at(0), 5_000_000)).stamp).to.deep.equal(at(5_000_000));
    session.updated(1);
    expect(sentUpdate(session.update(2)).stamp).to.deep.equal(at(5_000_000, 1));
  });

  it('stay recent when a pipelined update is returned by an idle cluster', () => {
    const clockMs = 500_000_000;
    const session = sessionAt(clockMs, { pipeline: true });
    for (const call of [1, 2]) session.update(call);
    const { physicalMs } = sentUpdate(session.restamp(1, at(0))).stamp;
    expect(physicalMs).to.be.within(clockMs - 60_000, clockMs);
  });

  it('keep the order in which updates were called, where several are under way', () => {
    const session = sessionAt(5_000_000, { pipeline: true });
    const [, latest, third] = [1, 2, 3].map((call) => {
      session.nowMs += 5;
      return sentUpdate(session.update(call)).stamp;
    }) as [Stamp, Stamp, Stamp];
    const [first, second] = [1, 2].map((call) => sentUpdate(session.restamp(call, latest)).stamp);
    const inOrder = [latest, first, second, third] as Stamp[];
    expect(inOrder.toSorted(compareStamps)).to.deep.equal(inOrder);
    expect(new Set(inOrder.map((stamp) => JSON.stringify(stamp)))).to.have.property('size', 4);
  });
});
