/** No reply may tie its session to a single replica (rule A16). */

import { expect } from 'chai';
import { asked, others, pairOf, replies, reply, sends, TestFrontend, ts } from './support.js';

const alone = (number: number, count = 1) => {
  const records = ts({ [number]: count });
  return { valueTimestamp: records, unshared: records };
};

function heldBack(consistency: 'causal' | 'fresh' | 'auto' = 'causal') {
  const frontend = new TestFrontend();
  const [holder, second] = pairOf(asked(frontend.query({ consistency }), 'query'));
  const requestId = frontend.lastRequest(holder);
  if (consistency === 'fresh') frontend.answers(second);
  const effects = frontend.answers(holder, alone(holder));
  return { frontend, holder, second, requestId, effects };
}

describe('an answer that shows records of one replica only', () => {
  for (const level of ['causal', 'fresh'] as const) {
    it(`waits until a second member has fetched them (${level})`, () => {
      const { frontend, holder, second, effects } = heldBack(level);
      expect(replies(effects)).to.deep.equal([]);
      expect(asked(effects, 'query')).to.deep.equal(others(3, holder));
      expect(sends(effects, 'query')[0]?.message.prev).to.deep.equal(ts({ [holder]: 1 }));
      expect(reply(frontend.answers(second), 'answered')).to.include({
        value: `of rm-${holder}`,
        guarantee: level,
      });
      expect(frontend.state.heldBack.size).to.equal(0);
    });
  }

  it('is dropped when its replica dies', () => {
    const { frontend, holder, second, requestId } = heldBack();
    expect(replies([...frontend.down(holder), ...frontend.wait(1500)])).to.deep.equal([]);
    expect(reply(frontend.answers(second, { requestId }), 'answered').value).to.equal(
      `of rm-${second}`,
    );
  });

  it('is not taken as fresh from a replica that falls silent', () => {
    const { frontend, holder } = heldBack('fresh');
    frontend.hushed.add(holder);
    expect(replies(frontend.wait(3000))).to.deep.equal([]);
  });

  for (const level of ['causal', 'auto'] as const) {
    it(`is no fallback while its replica may have died unnoticed (${level})`, () => {
      const { frontend, holder } = heldBack(level);
      frontend.hushed.add(holder);
      expect(replies(frontend.wait(3000))).to.deep.equal([]);
    });
  }

  it('is returned after a second if its replica lives and reaches no peer', () => {
    const { frontend } = heldBack('fresh');
    expect(replies(frontend.wait(900))).to.deep.equal([]);
    expect(reply(frontend.wait(300), 'answered').guarantee).to.equal('fresh');
  });

  it('is returned at once if no other member is reachable', () => {
    const frontend = new TestFrontend({ up: [2] });
    frontend.query();
    expect(reply(frontend.answers(2, alone(2)), 'answered').value).to.equal('of rm-2');
  });

  it('shares one probe with the answers that come meanwhile', () => {
    const { frontend, holder, second } = heldBack();
    const requestId = frontend.lastRequest(second);
    for (const count of [2, 3]) {
      frontend.query({ requestId: count });
      expect(asked(frontend.answers(holder, alone(holder, count)), 'query')).to.deep.equal([]);
    }
    const effects = frontend.answers(second, { requestId });
    expect(replies(effects)).to.have.length(1);
    expect(asked(effects, 'query')).to.have.length(2);
    expect(replies(frontend.answers(second))).to.have.length(2);
  });
});

describe('an update after its session changed from rm-1 and rm-2 to rm-2 and rm-3', () => {
  for (const isPipelined of [false, true]) {
    it(`waits until the earlier record of rm-2 is shared${isPipelined ? ', also if pipelined' : ''}`, () => {
      const frontend = new TestFrontend({ up: [1, 2] });
      if (isPipelined) frontend.step({ kind: 'client-up', client: 1 });
      frontend.update({ attempt: 2 });
      frontend.acknowledges(1);
      reply(frontend.acknowledges(2), 'updated');
      frontend.up(3);
      frontend.status(1, 'OVERLOADED');
      const past = isPipelined ? {} : { prev: ts({ 1: 1 }), alternative: ts({ 2: 1 }) };
      frontend.update({ n: 2, attempt: 2, ...past });
      frontend.acknowledges(2, { timestamp: ts({ 2: 2 }) });
      const effects = frontend.acknowledges(3);
      expect(replies(effects)).to.deep.equal([]);
      expect(sends(effects, 'query')[0]?.message.prev).to.deep.equal(ts({ 2: 1 }));
      expect(reply(frontend.answers(3), 'updated').copies).to.equal(2);
    });
  }

  it('does not name the records of rm-2 if rm-2 dies before they are shared', () => {
    const frontend = new TestFrontend({ up: [2, 3] });
    frontend.update({ prev: ts({ 1: 1 }), alternative: ts({ 2: 1 }) });
    frontend.acknowledges(2, { timestamp: ts({ 2: 2 }) });
    expect(replies(frontend.acknowledges(3))).to.deep.equal([]);
    const { timestamp, alternative, copies } = reply(frontend.down(2), 'updated');
    expect([timestamp, alternative, copies]).to.deep.equal([ts({ 3: 1 }), undefined, 2]);
  });
});
