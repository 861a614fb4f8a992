/** A session that gets more calls than its cluster can answer. */

import { expect } from 'chai';
import type { SessionEffect } from '../../src/client/session/events.js';
import { failures, sentQuery, TestSession } from './support.js';

const TIMEOUT_MS = 1000;
const LOAD_MS = 6000;
const SETTLED_MS = 3000;
const ANSWER_MS = 4;
const ADMITTED = 50;

/** Calls once a millisecond. The cluster answers one request in 4 ms, and refuses more than `limit` at a time. */
function overload(kind: 'update' | 'query', pipeline: boolean, limit = ADMITTED) {
  const session = new TestSession({ pipeline });
  const admitted: number[] = [];
  const seen = { inTime: 0, sent: 0, refusedAtOnce: 0, longestQueue: 0 };
  let tick = 0;
  const perform = (effects: readonly SessionEffect[]): void => {
    const counts = Number(tick >= SETTLED_MS);
    for (const effect of effects) {
      if (effect.kind === 'send') {
        seen.sent += counts;
        const { requestId } = effect.message;
        if (admitted.length < limit) admitted.push(requestId);
        else {
          const message = {
            kind: 'failed',
            requestId,
            code: 'OVERLOADED',
            message: 'full',
            definite: true,
          } as const;
          perform(session.step({ kind: 'message', message }));
        }
      } else if (effect.kind === 'failed') {
        const { code, definite } = effect.error;
        if (effect.call === tick && code === 'OVERLOADED' && definite) seen.refusedAtOnce += counts;
      } else if ('call' in effect && tick - effect.call <= TIMEOUT_MS) seen.inTime += counts;
    }
  };
  const answer = (): void => {
    const id = admitted.shift();
    if (id !== undefined) perform(kind === 'update' ? session.updated(id) : session.answered(id));
  };
  for (; tick < LOAD_MS; tick++) {
    perform(session.wait(1));
    perform(session[kind](tick, { timeoutMs: TIMEOUT_MS }));
    if (tick % ANSWER_MS === 0) answer();
    if (tick >= SETTLED_MS) seen.longestQueue = Math.max(seen.longestQueue, session.waiting.length);
  }
  const result = { ...seen, session };
  while (session.state.open.size > 0) {
    perform(session.wait(ANSWER_MS));
    answer();
  }
  return result;
}

const burst = (session: TestSession, kind: 'update' | 'query') =>
  Array.from({ length: 5000 }, (_, call) => session[kind](10_000 + call)).flat();

describe('a session at four times the capacity of its cluster', () => {
  const capacity = (LOAD_MS - SETTLED_MS) / ANSWER_MS;

  it('keeps its limits through a moment without open requests', () => {
    const { session } = overload('update', true);
    expect(burst(session, 'update').filter(({ kind }) => kind === 'send').length).to.be.below(
      2 * ADMITTED,
    );
  });

  it('gets answers in time even if the front end refuses nothing', () => {
    const { inTime, sent } = overload('update', true, Number.POSITIVE_INFINITY);
    expect(inTime).to.be.above(0.95 * capacity);
    expect(sent).to.be.below(1.1 * capacity);
  });

  for (const [name, kind, pipeline] of [
    ['updates', 'update', false],
    ['pipelined updates', 'update', true],
    ['queries', 'query', false],
  ] as const) {
    it(`gets ${name} answered in time, and refuses the excess without sending it`, () => {
      const { inTime, sent, refusedAtOnce, longestQueue, session } = overload(kind, pipeline);
      expect(inTime).to.be.above(0.95 * capacity);
      expect(sent).to.be.below(1.1 * capacity);
      expect(refusedAtOnce).to.be.above(2.8 * capacity);
      expect(longestQueue).to.be.below(TIMEOUT_MS / ANSWER_MS);
      session.wait(1000);
      expect(failures(burst(session, kind)), 'refusals after the overload').to.deep.equal([]);
    });
  }
});

describe('a session that is not overloaded', () => {
  it('keeps its waiting updates after one slow answer', () => {
    const session = new TestSession();
    for (const call of [1, 2, 3]) session.update(call);
    session.wait(4500);
    expect(failures([...session.updated(1), ...burst(session, 'update')])).to.deep.equal([]);
  });

  it('refuses nothing during an outage that interrupts a burst', () => {
    const session = new TestSession();
    for (const call of [1, 2, 3, 4, 5]) {
      session.update(call);
      session.wait(500);
    }
    for (const requestId of [1, 2]) {
      session.wait(500);
      session.updated(requestId);
    }
    session.disconnected();
    const effects = Array.from({ length: 200 }, (_, call) => [
      ...session.update(10 + call),
      ...session.wait(50),
    ]);
    expect(failures(effects.flat()).map(({ error }) => error.code)).not.to.include('OVERLOADED');
  });

  it('sends a causal query while many fresh queries wait for a majority', () => {
    const session = new TestSession();
    for (let call = 0; call < 100; call++) session.query(call, { consistency: 'fresh' });
    session.wait(4000);
    expect(sentQuery(session.query(100, { consistency: 'causal' })).consistency).to.equal('causal');
  });

  it('refuses nothing during an outage', () => {
    const session = new TestSession({}, false);
    const effects = Array.from({ length: 300 }, (_, call) => [
      ...session.update(call),
      ...session.wait(50),
    ]);
    const codes = new Set(failures(effects.flat()).map(({ error }) => error.code));
    expect(codes).to.include('UNAVAILABLE').and.not.to.include('OVERLOADED');
  });
});

describe('sessions that flood a cluster until no answer is in time', () => {
  it('recover while the flood lasts', () => {
    const sessions = Array.from({ length: 16 }, () => new TestSession({ pipeline: true }));
    const unanswered: (() => void)[] = [];
    const calledAt: number[] = [];
    let inTime = 0;
    let nowMs = 0;
    const perform = (session: TestSession, effects: readonly SessionEffect[]): void => {
      for (const effect of effects) {
        if (effect.kind === 'send')
          unanswered.push(() => perform(session, session.updated(effect.message.requestId)));
        if (effect.kind !== 'updated' || nowMs < LOAD_MS - 1000) continue;
        if (nowMs - (calledAt[effect.call] ?? 0) <= TIMEOUT_MS) inTime++;
      }
    };
    // 3,200 calls and 400 answers a second.
    for (; nowMs < LOAD_MS; nowMs += 5) {
      for (const session of sessions) {
        perform(session, session.wait(5));
        perform(session, session.update(calledAt.push(nowMs) - 1, { timeoutMs: TIMEOUT_MS }));
      }
      for (const answer of unanswered.splice(0, 2)) answer();
    }
    expect(inTime).to.be.above(380);
  });
});
