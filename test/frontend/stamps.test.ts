/** Which updates a front end sends back for another stamp, before any replica has them (rule A8). */

import { expect } from 'chai';
import { clusterClockMs } from '../../src/frontend/updates/stamps.js';
import type { Stamp } from '../../src/timestamp/stamp.js';
import type { ClientUpdate } from '../../src/wire/messages.js';
import { asked, replies, reply, TestFrontend } from './support.js';

const CLIENT = 1;
const at = (physicalMs: number, logical = 0): Stamp => ({ physicalMs, logical });

/** Its replicas have applied the stamp 5000; the client understands `restamp`. */
function frontendAt5000(up?: readonly number[]): TestFrontend {
  const frontend = new TestFrontend(up === undefined ? {} : { up });
  frontend.step({ kind: 'client-up', client: CLIENT });
  if (up === undefined) applies(frontend, 1, at(5000));
  return frontend;
}

const applies = (frontend: TestFrontend, replica: number, latest: Stamp): unknown =>
  frontend.message(replica, { kind: 'applied', latest });

describe('a stamp that would lose', () => {
  it('is sent back with the greatest one heard, and the update goes out once it has another', () => {
    for (const stamp of [at(4999), at(5000)]) {
      const frontend = frontendAt5000();
      const effects = frontend.update({ requestId: 7, stamp });
      expect(asked(effects, 'update')).to.deep.equal([]);
      expect(reply(effects, 'restamp')).to.deep.equal({
        kind: 'restamp',
        requestId: 7,
        stamp,
        latest: at(5000),
      });
      expect(frontend.state.pending.size).to.equal(0);
      expect(asked(frontend.update({ requestId: 7, stamp: at(5001) }), 'update')).to.have.length(2);
      expect(frontend.state.sentBack).to.equal(1);
      const later = frontend.update({ requestId: 8, n: 2, stamp: at(5000, 1) });
      expect(asked(later, 'update')).to.have.length(2);
    }
  });

  it('is sent back once: what is greater by then was done later', () => {
    const frontend = frontendAt5000();
    reply(frontend.update({ stamp: at(4000) }), 'restamp');
    applies(frontend, 2, at(6000));
    expect(asked(frontend.update({ stamp: at(5001) }), 'update')).to.have.length(2);
    reply(frontend.update({ requestId: 2, n: 2, stamp: at(5001) }), 'restamp');
  });

  it('never gets to a replica by a copy of the frame that it came in, however late', () => {
    const frontend = frontendAt5000();
    const old = { requestId: 7, stamp: at(4000) };
    reply(frontend.update(old), 'restamp');
    const isSent = (fields: Partial<ClientUpdate>): boolean =>
      asked(frontend.update(fields), 'update').length > 0;
    expect(isSent(old)).to.equal(false);
    expect(isSent({ ...old, stamp: at(5001) })).to.equal(true);
    expect(isSent(old)).to.equal(false);
    // It was answered, and the next one is under way.
    expect(isSent({ requestId: 8, n: 2, answered: 1, stamp: at(5002) })).to.equal(true);
    expect(isSent(old)).to.equal(false);
  });

  it('is not looked at in the second copy of an update that a replica may have', () => {
    const frontend = frontendAt5000();
    const update = { requestId: 7, stamp: at(5001) };
    expect(asked(frontend.update(update), 'update')).to.have.length(2);
    applies(frontend, 1, at(5001));
    expect(asked(frontend.update(update), 'update')).to.have.length(2);
  });

  it('is not taken when its frame comes once more, before the other one or after', () => {
    const frontend = frontendAt5000();
    const again = () => frontend.update({ requestId: 7, stamp: at(4000) });
    reply(again(), 'restamp');
    expect(again()).to.deep.equal([]);
    expect(asked(frontend.update({ requestId: 7, stamp: at(5001) }), 'update')).to.have.length(2);
    expect(asked(again(), 'update')).to.deep.equal([]);
    expect(frontend.state.sentBack).to.equal(1);
  });

  it('is known by every answer of a replica', () => {
    const frontend = frontendAt5000();
    frontend.update({ stamp: at(5500) });
    frontend.acknowledges(frontend.state.pending.size === 1 ? askedFirst(frontend) : 0, {
      latest: at(8000),
    });
    reply(frontend.update({ requestId: 2, n: 2, stamp: at(7000) }), 'restamp');
  });

  it('stays as it is where a replica may have it, and with a client that cannot give another', () => {
    const taken = (fields: Partial<ClientUpdate>, frontend = frontendAt5000()) =>
      expect(asked(frontend.update({ stamp: at(4000), ...fields }), 'update')).to.have.length(2);
    taken({ attempt: 2 });
    const earlier = new TestFrontend();
    applies(earlier, 1, at(5000));
    taken({}, earlier);
  });

  it('must be exceeded by a forced update too, which may write merged tables', () => {
    const frontend = frontendAt5000();
    const effects = frontend.forced({ stamp: at(4000) });
    reply(effects, 'restamp');
    expect(asked(effects, 'update')).to.deep.equal([]);
  });

  it('is looked at when the update goes out, however long that takes', () => {
    const frontend = frontendAt5000([]);
    expect(replies(frontend.update({ stamp: at(4000), timeoutMs: 60_000 }))).to.deep.equal([]);
    frontend.wait(400);
    frontend.state.latest = at(5000);
    const effects = [...frontend.up(1), ...frontend.wait(400)];
    reply(effects, 'restamp');
    expect(asked(effects, 'update')).to.deep.equal([]);
  });

  it('is forgotten with the connection', () => {
    const frontend = frontendAt5000();
    reply(frontend.update({ stamp: at(4000) }), 'restamp');
    frontend.step({ kind: 'client-down', client: CLIENT });
    expect(frontend.state.restamping.size).to.equal(0);
  });
});

describe("the cluster's clock at a front end", () => {
  it('is the median of the replicas that are there, of two the earlier, and unknown without one', () => {
    const frontend = new TestFrontend();
    const clock = () => clusterClockMs(frontend.state, frontend.nowMs);
    expect(clock()).to.equal(null);
    for (const [number, aheadMs] of [
      [1, 900_000],
      [2, 500_000],
      [3, 90_000_000],
    ] as const) {
      frontend.clocks.set(number, aheadMs);
    }
    frontend.wait(100);
    expect(clock()).to.equal(frontend.nowMs + 900_000);
    frontend.down(3);
    expect(clock()).to.equal(frontend.nowMs + 500_000);
  });

  it("is a branch's time at its front end, also while the branch switches its identity", () => {
    const frontend = new TestFrontend({ members: 1, branch: 2, up: [1, 2] });
    frontend.clocks.set(1, 900_000).set(2, 50_000);
    frontend.wait(100);
    frontend.down(2);
    expect(clusterClockMs(frontend.state, frontend.nowMs)).to.equal(frontend.nowMs + 50_000);
  });

  it('ignores a replica whose distance is unknown, because its heartbeats may be old', () => {
    const frontend = new TestFrontend({ members: 2 });
    frontend.clocks.set(1, 50_000).set(2, 49_960);
    frontend.step({ kind: 'round-trip', link: 11, roundTripMs: 0 });
    frontend.wait(100);
    expect(clusterClockMs(frontend.state, frontend.nowMs)).to.equal(frontend.nowMs + 50_000);
  });

  it('is not put back by a heartbeat that was held up, and follows a clock that was set', () => {
    const frontend = new TestFrontend({ members: 1 });
    const aheadAfter = (aheadMs: number): number => {
      frontend.clocks.set(1, aheadMs);
      frontend.wait(100);
      return (clusterClockMs(frontend.state, frontend.nowMs) ?? 0) - frontend.nowMs;
    };
    expect(aheadAfter(50_000)).to.equal(50_000);
    expect(aheadAfter(49_500)).to.be.within(49_990, 50_000);
    expect(aheadAfter(50_001)).to.equal(50_001);
    expect(aheadAfter(10_000)).to.equal(10_000);
  });

  it('sends back what is far from it, forced updates too, unless a stamp that was applied is as far', () => {
    const frontend = frontendAt5000();
    for (const number of [1, 2, 3]) frontend.clocks.set(number, 100_000);
    frontend.wait(100);
    const now = frontend.nowMs + 100_000;
    const isTaken = (requestId: number, stamp: Stamp): boolean =>
      asked(frontend.forced({ requestId, n: requestId, stamp }), 'update').length > 0;
    expect(isTaken(1, at(now - 1500))).to.equal(false);
    expect(isTaken(2, at(now - 900))).to.equal(true);
    expect(isTaken(3, at(now + 900))).to.equal(false);
    const ahead = reply(
      frontend.update({ requestId: 4, n: 4, stamp: at(now + 30_000) }),
      'restamp',
    );
    expect(ahead.clockMs).to.equal(now);
    applies(frontend, 1, at(now + 30_000));
    expect(isTaken(5, at(now + 30_000, 1))).to.equal(true);
  });
});

/** The replica of the first request under way that was asked first. */
function askedFirst({ state }: TestFrontend): number {
  const [pending] = new Map(state.pending).values();
  const [name] = pending?.outstanding.keys() ?? [];
  return Number(name?.slice('rm-'.length));
}
