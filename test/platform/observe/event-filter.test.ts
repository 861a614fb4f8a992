import { expect } from 'chai';
import {
  type EventFilter,
  isCalled,
  isChosen,
  kindOf,
} from '../../../src/platform/observe/event-filter.js';

const EVENT = { at: 100, host: 'rm-2', event: 'executed set', id: 'V1StGXR8_Z5jdHi6:7' };

const ALL_EVENTS: EventFilter = { hosts: [], kinds: [], id: null, sinceMs: null };

describe('choosing events', () => {
  it('by process, kind, id and time, all of which must fit', () => {
    expect(isChosen(EVENT, ALL_EVENTS)).to.equal(true);
    const chosen = { hosts: ['rm-1', 'rm-2'], kinds: ['update'], id: 'V1StGX:7', sinceMs: 100 };
    expect(isChosen(EVENT, { ...ALL_EVENTS, ...chosen, kinds: ['update'] })).to.equal(true);
    for (const wrong of [
      { hosts: ['rm-1'] },
      { kinds: ['gossip'] as const },
      { id: 'V1StGX:8' },
      { sinceMs: 101 },
    ]) {
      expect(isChosen(EVENT, { ...ALL_EVENTS, ...wrong }), JSON.stringify(wrong)).to.equal(false);
    }
  });

  it('knows an id by its beginning and its number, and a message by its number', () => {
    expect(isCalled(EVENT.id, 'V1StGX:7')).to.equal(true);
    expect(isCalled(EVENT.id, 'V1StGX:17')).to.equal(false);
    expect(isCalled('41', '#41')).to.equal(true);
  });

  it('sorts events by their first word', () => {
    const kinds = ['query get', 'gossip sent', 'fetch answered', 'is primary', 'members changed'];
    expect(kinds.map((event) => kindOf({ ...EVENT, event }))).to.deep.equal([
      ...['query', 'gossip', 'fetch', 'order', 'members'],
    ]);
  });
});
