import { createHash } from 'node:crypto';
import { expect } from 'chai';
import { nanoid } from 'nanoid';
import { isSessionId, type SessionId } from '../../src/base/ids.js';
import { SeededRandom } from '../../src/base/random.js';
import { expectOwnSession, newSessionId } from '../../src/base/session-owner.js';

describe('a session with an owner', () => {
  const random = new SeededRandom(1);
  const sessions = Array.from({ length: 1000 }, () => newSessionId(random, 'Zoë'));

  it('is no longer than a released session, so that its ids fit the same columns', () => {
    expect(sessions.filter((session) => session.length > 21 || !isSessionId(session))).to.be.empty;
    expect(new Set(sessions).size).to.equal(sessions.length);
  });

  it('follows the formula of docs/internals/protocol.md', () => {
    for (const session of sessions) {
      const nonce = session.slice(0, 11);
      const digest = createHash('sha256').update(`${nonce} Zoë`).digest('base64url');
      expect(session).to.equal(`${nonce}-${digest.slice(0, 8)}`);
    }
  });

  it('admits its owner and no other user', () => {
    for (const session of sessions) {
      expectOwnSession(session, 'Zoë');
      expect(() => expectOwnSession(session, 'Zoe')).to.throw('do not belong to user "Zoe"');
    }
  });

  it('is never confused with a released session', () => {
    for (let count = 0; count < 1000; count++)
      expect(() => expectOwnSession(nanoid<SessionId>(), 'Zoë')).not.to.throw();
  });
});
