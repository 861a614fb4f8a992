/** Which followers a front end forwards, and which it returns to their session (rule A27). */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { FrontendEffect } from '../../src/frontend/events.js';
import { openRequests } from '../../src/frontend/state.js';
import type { Answer } from '../../src/wire/messages.js';
import { asked, clientUpdate, replies, reply, sends, TestFrontend, ts } from './support.js';

const at = (physicalMs: number) => ({ physicalMs, logical: 0 });
const follower = (n: number, requestId = n) => ({
  n,
  requestId,
  follows: n - 1,
  stamp: at(1000 + n),
});

describe('a follower at a front end (A27)', () => {
  let frontend: TestFrontend;

  beforeEach(() => {
    frontend = new TestFrontend();
    frontend.step({ kind: 'client-up', client: 1 });
  });

  it('goes to the replicas of its predecessor', () => {
    const pair = asked(frontend.update(), 'update');
    const sent = sends(frontend.update(follower(2)), 'update');
    expect(sent.map(({ to, message }) => [to, message.follows])).to.deep.equal(
      pair.map((to) => [to, 1]),
    );
  });

  it('is returned if it overtook its predecessor, and so is a late copy', () => {
    expect(reply(frontend.update(follower(2)), 'failed')).to.include({
      code: 'UNAVAILABLE',
      definite: true,
    });
    frontend.update();
    expect(reply(frontend.update(follower(2)), 'failed').definite).to.equal(true);
    expect(asked(frontend.update(follower(2, 3)), 'update')).to.have.length(2);
    expect(reply(frontend.update(follower(2, 3)), 'failed').definite).to.equal(false);
  });

  it('is restamped with its predecessor, whatever its own stamp', () => {
    frontend.message(1, { kind: 'applied', latest: at(1001) });
    for (const update of [{}, follower(2), follower(3)]) reply(frontend.update(update), 'restamp');
  });

  it('is returned after one replica declines it, and does not settle for one copy', () => {
    frontend.update();
    const [first = 0, second = 0] = asked(frontend.update(follower(2)), 'update');
    frontend.acknowledges(first);
    expect(reply(frontend.declines(second, 'UNAVAILABLE'), 'failed').definite).to.equal(false);
  });

  it('is returned if it is forced', () => {
    frontend.update();
    expect(reply(frontend.forced(follower(2)), 'failed').definite).to.equal(true);
  });
});

describe('a checked follower at a front end (A27)', () => {
  let frontend: TestFrontend;
  const ALL = ts({ 1: 9, 2: 9, 3: 9 });

  beforeEach(() => {
    frontend = new TestFrontend();
    frontend.step({ kind: 'client-up', client: 1 });
  });

  const judge = (sent: FrontendEffect[], outcome: Answer['outcome'] = { kind: 'holds' }) =>
    asked(sent, 'query').flatMap((to) =>
      frontend.answers(to, { outcome, valueTimestamp: ALL, latest: at(1) }),
    );
  const acknowledge = (sent: FrontendEffect[]) =>
    asked(sent, 'update').flatMap((to) => frontend.acknowledges(to, { latest: at(1) }));
  const shown = (effects: FrontendEffect[]): string[] =>
    replies(effects).map((each) =>
      each.kind === 'failed'
        ? `${each.requestId} ${each.code} ${each.definite}`
        : `${each.requestId} ${each.kind}`,
    );

  for (const hasCheck of [true, false]) {
    it(`is checked after a predecessor ${hasCheck ? 'with' : 'without'} a check, and depends on it`, () => {
      const first = frontend.update({ prev: ts({ 1: 1 }) }, hasCheck);
      expect(asked(frontend.update(follower(2), true), 'query')).to.deep.equal([]);
      const done = acknowledge(hasCheck ? judge(first) : first);
      const { timestamp, alternative } = reply(done, 'updated');
      const check = sends(done, 'query')[0]?.message;
      expect(check?.precondition?.n).to.equal(2);
      expect(check?.prev).to.deep.equal(timestamp.merge(ts({ 1: 1 })));
      expect(check?.alternative).to.deep.equal(alternative?.merge(ts({ 1: 1 })));
      const sent = sends(judge(done), 'update')[0]?.message;
      expect(sent).to.deep.include({ n: 2, prev: check?.prev }).and.not.have.property('follows');
    });
  }

  it('depends on a predecessor whose reply is still on its way', () => {
    const { timestamp } = reply(acknowledge(frontend.update()), 'updated');
    const check = sends(frontend.update(follower(2), true), 'query')[0]?.message;
    expect(check?.prev).to.deep.equal(timestamp);
  });

  it('holds back followers without a check, which then leave together', () => {
    const first = frontend.update({}, true);
    for (const n of [2, 3]) expect(asked(frontend.update(follower(n)), 'update')).to.deep.equal([]);
    const sent = sends(acknowledge(judge(first)), 'update')[0]?.message;
    expect([sent?.n, sent?.more?.map(({ follows }) => follows)]).to.deep.equal([2, [2]]);
  });

  for (const stored of [{}, { isStored: true }] as const) {
    it(`returns definitely after a refusal, and no late copy passes: ${JSON.stringify(stored)}`, () => {
      const first = frontend.update(stored, true);
      frontend.update({ ...follower(2), ...stored }, true);
      const refused = judge(first, { kind: 'denied', message: 'no' });
      refused.push(...frontend.update({ ...follower(3), ...stored }));
      expect(shown(refused)).to.deep.equal([
        '1 UNAUTHORIZED true',
        '2 UNAVAILABLE true',
        '3 UNAVAILABLE true',
      ]);
      acknowledge(judge(frontend.update({ requestId: 4, ...stored }, true)));
      expect(frontend.update({ ...follower(2), ...stored }, true)).to.deep.equal([]);
      expect(frontend.update({ ...follower(3), ...stored })).to.deep.equal([]);
    });
  }

  it('is returned if its predecessor has not arrived', () => {
    frontend.update({}, true);
    expect(shown(frontend.update(follower(3), true))).to.deep.equal(['3 UNAVAILABLE true']);
  });

  it('is restamped with its predecessor', () => {
    frontend.message(1, { kind: 'applied', latest: at(1001) });
    const first = frontend.update({}, true);
    frontend.update(follower(2), true);
    expect(shown(judge(first))).to.deep.equal(['1 restamp', '2 restamp']);
  });

  it('keeps a stamp that others pass while it waits, but not a stamp that they had passed', () => {
    const first = frontend.update();
    frontend.update(follower(2), true);
    frontend.message(1, { kind: 'applied', latest: at(2000) });
    frontend.update(follower(3), true);
    const second = acknowledge(judge(acknowledge(first)));
    expect(shown([...second, ...judge(second)])).to.deep.equal(['2 updated', '3 restamp']);
  });

  it('returns definitely before its deadline, with the followers behind it', () => {
    frontend.update();
    frontend.update(follower(2), true);
    frontend.update({ ...follower(3), timeoutMs: 1000 }, true);
    frontend.update(follower(4), true);
    expect(shown(frontend.wait(890))).to.deep.equal([]);
    expect(shown(frontend.wait(20))).to.deep.equal(['3 UNAVAILABLE true', '4 UNAVAILABLE true']);
  });

  it('gets a fresh check, however long it has waited', () => {
    const first = frontend.update();
    frontend.update(follower(2), true);
    frontend.nowMs += 1500;
    for (const number of [1, 2, 3]) frontend.status(number, 'ACTIVE');
    const [executor = 0] = asked(acknowledge(first), 'query');
    const early = frontend.answers(executor, { outcome: { kind: 'holds' }, valueTimestamp: ALL });
    expect(asked([...early, ...frontend.wait(100)], 'update')).to.deep.equal([]);
  });

  it('leaves room for other clients, and ends with its connection', () => {
    const clients = Array.from({ length: 20 }, (_, index) => index + 101);
    for (const client of clients) {
      frontend.step({ kind: 'client-up', client });
      for (let n = 1; n <= LIMITS.burstUpdates; n++) {
        const request = clientUpdate(n === 1 ? {} : follower(n));
        frontend.step({
          kind: 'client-update',
          client,
          request,
          ordering: 'causal',
          hasPrecondition: true,
        });
      }
    }
    expect(openRequests(frontend.state)).to.equal(LIMITS.frontendRequests / 2 + clients.length);
    for (const client of clients) frontend.step({ kind: 'client-down', client });
    expect([openRequests(frontend.state), frontend.state.pendingBytes]).to.deep.equal([0, 0]);
  });
});
