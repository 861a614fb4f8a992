import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { SessionId } from '../../src/base/ids.js';
import type { FrontendEffect } from '../../src/frontend/events.js';
import type { ClientUpdate } from '../../src/wire/messages.js';
import { replies, sends, TestFrontend, ts } from './support.js';

describe('a group of updates at a front end (A22)', () => {
  let frontend: TestFrontend;

  // With two members, all sessions have the same pair.
  beforeEach(() => {
    frontend = new TestFrontend({ members: 2 });
  });

  /** Sends the updates in one turn. Each has a session of its own, and the request id of its position. */
  const inOneTurn = (...updates: Partial<ClientUpdate>[]): FrontendEffect[] =>
    frontend.inOneTurn(() => {
      for (const [index, fields] of updates.entries())
        frontend.update({ requestId: index, session: `session-${index}` as SessionId, ...fields });
    });

  /** The sessions of each request to a replica, by their positions. */
  const groupsTo = (number: number, effects: FrontendEffect[]): string[] =>
    sends(effects, 'update')
      .filter(({ to }) => to === number)
      .map(({ message }) =>
        [message, ...(message.more ?? [])].map(({ session }) => session.at(-1)).join(''),
      );

  const outcomes = (effects: FrontendEffect[]): string[] =>
    replies(effects).map((each) =>
      each.kind === 'failed'
        ? `${each.requestId} ${each.code} ${each.definite}`
        : `${each.requestId} ${each.kind}`,
    );

  it('shares one request and one acknowledgement at each replica', () => {
    const effects = inOneTurn({}, {}, {});
    expect([groupsTo(1, effects), groupsTo(2, effects)]).to.deep.equal([['012'], ['012']]);
    expect(outcomes(frontend.acknowledges(1))).to.deep.equal([]);
    expect(outcomes(frontend.acknowledges(2))).to.deep.equal([
      '0 updated',
      '1 updated',
      '2 updated',
    ]);
    expect(frontend.state.pendingBytes + frontend.state.pending.size).to.equal(0);
  });

  it('depends on all that its updates depend on, in both forms', () => {
    frontend.update();
    frontend.acknowledges(1, { timestamp: ts({ 1: 5, 3: 1 }) });
    frontend.acknowledges(2, { timestamp: ts({ 2: 5 }) });
    const [sent] = sends(
      inOneTurn(
        { prev: ts({ 1: 2, 3: 1 }), alternative: ts({ 2: 4 }) },
        { prev: ts({ 1: 3 }), alternative: ts({ 2: 1 }) },
      ),
      'update',
    );
    expect(sent?.message.prev.equals(ts({ 1: 3, 3: 1 }))).to.equal(true);
    expect(sent?.message.alternative?.equals(ts({ 2: 4 }))).to.equal(true);
  });

  it('excludes an update with unknown dependencies, and one that must be fetched', () => {
    frontend.update();
    frontend.acknowledges(1, { timestamp: ts({ 1: 1 }) });
    const [forged, fetched] = [{ prev: ts({ 1: 99 }) }, { prev: ts({ 1: 1 }) }];
    const effects = inOneTurn(forged, {}, fetched, forged, {}, fetched);
    expect(groupsTo(2, effects)).to.deep.equal(['14', '25', '0', '3']);
  });

  it('keeps different unknown dependencies of one session apart, as HTTP clients have them', () => {
    const lane = (count: number) => ({ session: 'session-9' as SessionId, prev: ts({ 1: count }) });
    expect(groupsTo(1, inOneTurn(lane(7), lane(7), lane(8)))).to.deep.equal(['99', '9']);
  });

  it('splits if a replica does not get the dependencies of some sessions', () => {
    frontend.update();
    frontend.acknowledges(1, { timestamp: ts({ 1: 2 }) });
    frontend.acknowledges(2, { timestamp: ts({ 2: 1 }) });
    inOneTurn({ prev: ts({ 1: 1 }) }, { prev: ts({ 1: 2 }) });
    frontend.acknowledges(1, { timestamp: ts({ 1: 3 }) });
    const effects = frontend.wait(250);
    expect([groupsTo(1, effects), groupsTo(2, effects)]).to.deep.equal([[], ['0', '1']]);
  });

  it('stays whole while its replicas are only slow', () => {
    inOneTurn({}, {});
    expect(sends(frontend.wait(1000), 'update')).to.deep.equal([]);
  });

  it('sends an excepted update again alone, and reports its definite error', () => {
    inOneTurn({}, {}, {});
    frontend.acknowledges(1, { except: [1] });
    const effects = frontend.acknowledges(2, { except: [1] });
    expect(outcomes(effects)).to.deep.equal(['0 updated', '2 updated']);
    expect([groupsTo(1, effects), groupsTo(2, effects)]).to.deep.equal([['1'], ['1']]);
    frontend.declines(1, 'INVALID');
    expect(outcomes(frontend.declines(2, 'INVALID'))).to.deep.equal(['1 INVALID true']);
  });

  it('counts no copy at a replica that has excepted the update', () => {
    inOneTurn({}, {});
    frontend.acknowledges(1);
    const effects = frontend.acknowledges(2, { except: [0] });
    expect(outcomes(effects)).to.deep.equal(['1 updated']);
    expect([groupsTo(1, effects), groupsTo(2, effects)]).to.deep.equal([[], ['0']]);
    expect(replies(frontend.declines(2, 'TOO_LARGE'))).to.have.nested.property('0.copies', 1);
  });

  it('reports no definite error while a replica may still accept the group', () => {
    inOneTurn({}, {});
    frontend.acknowledges(1, { except: [1] });
    frontend.wait(250);
    frontend.declines(1, 'TOO_LARGE');
    expect(outcomes(frontend.declines(2, 'TOO_LARGE'))).to.deep.equal(['1 TOO_LARGE false']);
  });

  it('gives each update its own deadline', () => {
    inOneTurn({ timeoutMs: 100 }, {});
    const effects = frontend.wait(200);
    expect(outcomes(effects)).to.deep.equal(['0 UNAVAILABLE false']);
    expect(sends(effects, 'update')).to.deep.equal([]);
    frontend.acknowledges(1);
    expect(outcomes(frontend.acknowledges(2))).to.deep.equal(['1 updated']);
  });

  it('is bounded by its number of updates and by their size', () => {
    const many = inOneTurn(...Array.from({ length: LIMITS.groupUpdates + 1 }, () => ({})));
    expect(groupsTo(1, many).map(({ length }) => length)).to.deep.equal([LIMITS.groupUpdates, 1]);
    const large = { args: { value: 'x'.repeat(LIMITS.groupBytes / 3) } };
    expect(groupsTo(1, inOneTurn(large, large, large))).to.deep.equal(['01', '2']);
  });
});
