/** Updates that a program does not await (rule A27). */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { SessionEffect } from '../../src/client/session/events.js';
import { compareStamps } from '../../src/timestamp/stamp.js';
import { ts } from '../frontend/support.js';
import { failures, sentUpdate, sentUpdates, TestSession } from './support.js';

const PLAIN = { mayFollow: true };
const FAR_AHEAD = { physicalMs: 2_000_000, logical: 0 };

/** Lists the sent updates as `n` or `n>follows`. */
const sent = (effects: readonly SessionEffect[]): string[] =>
  sentUpdates(effects).map(({ n, follows }) =>
    follows === undefined ? `${n}` : `${n}>${follows}`,
  );

const ended = (effects: readonly SessionEffect[]): number[] =>
  effects.flatMap((effect) => ('call' in effect ? [effect.call] : []));

describe('a burst (A27)', () => {
  let session: TestSession;
  let effects: SessionEffect[];
  const connect = () => session.step({ kind: 'connected' });

  beforeEach(() => {
    session = new TestSession({}, false);
    connect();
    effects = [1, 2, 3].flatMap((call) => session.update(call, PLAIN));
  });

  it('travels together, up to a limit', () => {
    expect(sent(effects)).to.deep.equal(['1', '2>1', '3>2']);
    for (let call = 4; call <= LIMITS.burstUpdates; call++) sentUpdate(session.update(call, PLAIN));
    expect(sent(session.update(0, PLAIN))).to.deep.equal([]);
    expect(sentUpdate(session.updated(1)).follows).to.equal(LIMITS.burstUpdates);
  });

  it('ends before an update that cannot follow begins, and the next burst waits for that update', () => {
    expect(
      sent([...session.update(4), ...session.update(5, PLAIN), ...session.update(6, PLAIN)]),
    ).to.deep.equal([]);
    expect(sent([...session.updated(1), ...session.updated(3)])).to.deep.equal([]);
    expect(sent(session.updated(2))).to.deep.equal(['4']);
    expect(sent(session.updated(4))).to.deep.equal(['5', '6>5']);
  });

  it('keeps what a query has seen, although a retry is answered by its first attempt', () => {
    const asked = session.query(4).find((effect) => effect.kind === 'send');
    session.answered(asked?.message.requestId ?? 0, { timestamp: ts({ 3: 7 }) });
    session.step({ kind: 'disconnected' });
    const [retry] = sentUpdates(connect());
    session.updated(retry?.requestId ?? 0, { timestamp: ts({ 1: 1 }) });
    expect(session.state.prev.equals(ts({ 1: 1, 3: 7 }))).to.equal(true);
  });

  it('reports outcomes in call order, but none after its timeout', () => {
    expect(ended([...session.updated(3), ...session.failed(2, 'INVALID', true)])).to.deep.equal([]);
    session.update(4, { ...PLAIN, timeoutMs: 100 });
    expect(ended(session.updated(4))).to.deep.equal([4]);
    expect(ended(session.updated(1))).to.deep.equal([1, 2, 3]);
  });

  it('continues after a failure, with the dependencies of the updates that have ended', () => {
    session.update(4, PLAIN);
    session.failed(2, 'INVALID', true);
    expect(sent([3, 4].flatMap((id) => session.failed(id, 'UNAVAILABLE', false)))).to.deep.equal(
      [],
    );
    const again = session.updated(1, { timestamp: ts({ 1: 7 }) });
    expect(sent(again)).to.deep.equal(['3', '4>3']);
    const { stamp } = sentUpdates(effects)[2] ?? {};
    expect(sentUpdates(again)[0]).to.deep.include({
      requestId: 5,
      attempt: 2,
      stamp,
      prev: ts({ 1: 7 }),
    });
  });

  it('keeps its stamps in order if the connection breaks during a restamp', () => {
    const first = sentUpdate(session.restamp(1, FAR_AHEAD));
    session.disconnected();
    const again = sentUpdates(connect());
    expect(again.map(({ attempt }) => attempt)).to.deep.equal([2, 1, 1]);
    const stamps = again.map(({ stamp }) => stamp);
    expect(stamps[0]).to.deep.equal(first.stamp);
    expect(stamps.toSorted(compareStamps)).to.deep.equal(stamps);
  });

  it('orders its stamps although a restamp has overtaken another', () => {
    session.restamp(1, { ...FAR_AHEAD, physicalMs: 3_000_000 });
    session.restamp(3, FAR_AHEAD);
    session.disconnected();
    const stamps = sentUpdates(connect()).map(({ stamp }) => stamp);
    expect(stamps).to.have.length(3).and.to.deep.equal(stamps.toSorted(compareStamps));
  });

  it('sends each restamped update at once, and then the calls that came meanwhile', () => {
    expect(sent([...session.restamp(1, FAR_AHEAD), ...session.update(4, PLAIN)])).to.deep.equal([
      '1',
    ]);
    expect(sent(session.restamp(2, FAR_AHEAD))).to.deep.equal(['2>1']);
    expect(sent(session.restamp(3, FAR_AHEAD))).to.deep.equal(['3>2', '4>3']);
  });

  it('waits behind an update that was refused for overload, and fails definitely if it was never forwarded', () => {
    session.update(4, { ...PLAIN, timeoutMs: 200 });
    session.failed(1, 'OVERLOADED', true);
    for (const id of [2, 3, 4]) session.failed(id, 'UNAVAILABLE', true);
    const later = session.wait(300);
    expect(sent(later)).to.deep.equal(['1']);
    expect(
      failures(later).map(({ call, error }) => [call, error.code, error.definite]),
    ).to.deep.equal([[4, 'TIMEOUT', true]]);
  });

  it('sends nothing when the client closes', () => {
    session.failed(2, 'UNAVAILABLE', true);
    const closed = session.closed();
    expect([sent(closed), ended(closed)]).to.deep.equal([[], [1, 2, 3]]);
  });
});
