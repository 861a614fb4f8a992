/** The limits of guests at a front end (rule A51). */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { NOW } from '../../../src/base/operation-description.js';
import { Guests } from '../../../src/server/frontend/guests.js';
import type { ClientQuery } from '../../../src/wire/messages.js';

const menu = { kind: 'client-query', operation: 'menu', args: {}, user: '' } as ClientQuery;

describe('the guests of a front end', () => {
  let guests: Guests;
  let openRequests: Map<number, number>;

  beforeEach(() => {
    openRequests = new Map();
    guests = new Guests({
      operations: [{ ...NOW, name: 'menu', public: true }],
      rate: 20,
      openRequests,
    });
  });

  it('share the rate, of which one address gets a tenth', () => {
    for (let at = 0; at < 20; at++) {
      guests.expectRate(`a${at >> 1}`, 0);
      if (at % 2 === 1)
        expect(() => guests.expectRate(`a${at >> 1}`, 1)).to.throw('may have 2 requests a second');
    }
    expect(() => guests.expectRate('b', 999)).to.throw('all guests of a front end may have 20');
    guests.expectRate('a0', 1000);
  });

  it('count sockets and open HTTP requests together, until each ends', () => {
    const share = LIMITS.guestConnections / LIMITS.guestShares;
    const release = guests.addHttpRequest('a', 0);
    for (let link = 1; link < share; link++) expect(guests.addSocket(link, 'a')).to.equal(null);
    expect(guests.addSocket(share, 'a')).to.include({ code: 'OVERLOADED' });
    guests.forget(share);
    expect(() => guests.addHttpRequest('a', 0)).to.throw(`may have ${share} connections`);
    release();
    guests.forget(1);
    for (const link of [1, share]) expect(guests.addSocket(link, 'a')).to.equal(null);
  });

  it('may have only so many open requests, which holds back no user', () => {
    const share = LIMITS.guestRequests / LIMITS.guestShares;
    for (let link = 0; link < LIMITS.guestShares; link++) {
      guests.queryOf(link, `a${link}`, menu);
      expect(guests.whyNotRun(link)).to.equal(null);
      openRequests.set(link, share);
      expect(guests.whyNotRun(link)?.message).to.include(`the guests at a${link}`);
    }
    guests.queryOf(100, 'b', menu);
    expect(guests.whyNotRun(100)?.message).to.include('all guests');
    expect(guests.whyNotRun(101)).to.equal(null);
    openRequests.delete(0);
    expect(guests.whyNotRun(100)).to.equal(null);
  });

  it('cannot ask about sessions or choose a replica', () => {
    for (const more of [{ tracks: 's' }, { seeks: [] }, { replica: 'rm-1' }, { user: 'ann' }])
      expect(() => guests.queryOf(1, 'a', { ...menu, ...more } as ClientQuery)).to.throw(
        'a token is needed',
      );
  });
});
