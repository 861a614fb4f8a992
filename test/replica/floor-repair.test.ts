/** A floor that is ahead of the time goes back, but never below what a member may have forgotten (rule A32). */

import { expect } from 'chai';
import { ZERO_BALLOT } from '../../src/timestamp/ballot.js';
import { body, effectsOf, record, sends, sent, TestReplica, ts, WALL_MS } from './support.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const NOW_MS = WALL_MS + HOUR_MS;
const SPOILED_MS = NOW_MS + 364 * DAY_MS;

const stampAt = (physicalMs: number) => ({ physicalMs, logical: 0 });
const floorOf = ({ state }: TestReplica): number => state.forced.log.floorMs;

/** Starts with this floor, and with no memory of the sessions that wrote up to `WALL_MS`. */
function replicaWithFloor(
  members: number,
  floorMs: number,
  { wallMs = NOW_MS }: { wallMs?: number } = {},
): TestReplica {
  const snapshot = { latest: stampAt(WALL_MS) };
  const replica = new TestReplica({
    members,
    recovered: { snapshot, transitions: [{ floorMs }] },
  });
  replica.frontend();
  replica.step({ kind: 'clock', wallMs });
  return replica;
}

const hear = (replica: TestReplica, number: number, floorMs: number, counts = {}) =>
  replica.message(10 + number, {
    kind: 'heartbeat',
    status: { value: 'ACTIVE', source: 'auto' },
    counted: true,
    replicaTimestamp: ts(counts),
    standing: {
      view: ZERO_BALLOT,
      lnv: ZERO_BALLOT,
      op: 0,
      commit: 0,
      mayVote: false,
      primary: null,
    },
    epoch: 1,
    wallMs: NOW_MS,
    floorMs,
    promises: 0,
  });

describe('a floor that is ahead (A32)', () => {
  it('goes back to the floor of a sound member, which hears of that at once', () => {
    const replica = replicaWithFloor(2, SPOILED_MS);
    expect(sent(replica.update(body(1)), 'declined').message).to.include('a clock is or was wrong');
    replica.peer(2);
    const heartbeats = sends(hear(replica, 2, NOW_MS - DAY_MS), 'heartbeat');
    expect(heartbeats.at(-1)?.floorMs).to.equal(NOW_MS - DAY_MS);
    expect(sends(replica.update(body(1)), 'declined')).to.deep.equal([]);
  });

  it('at all members goes back only above all that they hold', () => {
    const replica = replicaWithFloor(3, SPOILED_MS);
    for (const number of [2, 3]) replica.peer(number);
    hear(replica, 2, SPOILED_MS);
    expect(floorOf(replica), 'rm-3 is not heard').to.equal(SPOILED_MS);
    hear(replica, 3, SPOILED_MS, { 'rm-3': 1 });
    expect(floorOf(replica), 'a record of rm-3 is missing').to.equal(SPOILED_MS);
    replica.gossip(3, [{ ...record('rm-3', 1), body: body(7, { stamp: stampAt(WALL_MS + 50) }) }]);
    hear(replica, 3, SPOILED_MS, { 'rm-3': 1 });
    expect(floorOf(replica)).to.equal(WALL_MS + 51);
  });

  it('lets no forgotten update run again, and forgets no new one', () => {
    const replica = replicaWithFloor(1, SPOILED_MS);
    expect(sent(replica.update(body(1)), 'declined').code).to.equal('EXPIRED');
    replica.update(body(2, { stamp: stampAt(NOW_MS) }));
    sent(replica.durable(), 'acknowledged');
    replica.nowMs += HOUR_MS;
    replica.step({ kind: 'clock', wallMs: NOW_MS + HOUR_MS });
    expect(replica.state.executed.sessions).to.equal(1);
  });

  it('of a clock that is behind the data too: front ends get a stamp that is accepted', () => {
    const replica = replicaWithFloor(1, WALL_MS + 5 * DAY_MS, { wallMs: WALL_MS - 2 * DAY_MS });
    const { latest } = sent(replica.frontend(2), 'applied');
    replica.update(body(1, { stamp: { ...latest, logical: 1 } }));
    sent(replica.durable(), 'acknowledged');
  });

  it('of a peer counts only as far as the time has come, since the peer may take it back', () => {
    const replica = replicaWithFloor(2, NOW_MS - DAY_MS);
    replica.peer(2);
    hear(replica, 2, SPOILED_MS);
    replica.down(12);
    replica.nowMs += DAY_MS;
    const [forgotten] = effectsOf(
      replica.step({ kind: 'clock', wallMs: NOW_MS + DAY_MS }),
      'forget',
    );
    expect(forgotten?.beforeMs).to.be.below(NOW_MS - DAY_MS);
    replica.durable();
    expect(
      effectsOf(replica.step({ kind: 'clock', wallMs: NOW_MS + DAY_MS }), 'forget'),
    ).to.deep.equal([]);
  });
});

describe('a floor after a long downtime (A32)', () => {
  it('catches up once the clock has held for an hour', () => {
    const laterMs = WALL_MS + 30 * DAY_MS;
    const replica = replicaWithFloor(1, WALL_MS - DAY_MS, { wallMs: laterMs });
    expect(floorOf(replica)).to.equal(WALL_MS - DAY_MS);
    replica.nowMs += HOUR_MS;
    replica.step({ kind: 'clock', wallMs: laterMs + HOUR_MS });
    expect(floorOf(replica)).to.equal(laterMs + HOUR_MS - DAY_MS);
  });
});
