/** Updates at a front end whose cluster changes (rules C): epochs, non-members, and waiting for members. */

import { expect } from 'chai';
import type { SessionId } from '../../src/base/ids.js';
import {
  asked,
  memberOf,
  nameOf,
  others,
  pairOf,
  replies,
  reply,
  sends,
  TestFrontend,
} from './support.js';

/** Replicas 1 to `up` are connected; 1 to `members` are the members of epoch 1. */
function founded(members = 3, up = members): TestFrontend {
  const numbers = Array.from({ length: up }, (_, i) => i + 1);
  const frontend = new TestFrontend({ isConfigured: false, up: numbers });
  frontend.configured(1, numbers.slice(0, members));
  return frontend;
}

/** Starts an update, which goes to `first` and `second` but not to `third`. */
function updating(frontend = founded(), fields: Parameters<TestFrontend['update']>[0] = {}) {
  const [first, second] = pairOf(asked(frontend.update(fields), 'update'));
  const [third] = others(3, first, second) as [number];
  return { frontend, first, second, third };
}

describe('a front end that knows no member yet', () => {
  const begin = {
    'an update': (frontend: TestFrontend) => frontend.update(),
    'a forced update': (frontend: TestFrontend) => frontend.forced(),
    'a query': (frontend: TestFrontend) => frontend.query(),
    'a fresh query': (frontend: TestFrontend) => frontend.query({ consistency: 'fresh' }),
  };
  for (const [what, send] of Object.entries(begin)) {
    it(`holds ${what} until a replica reports the members`, () => {
      const frontend = new TestFrontend({ isConfigured: false, up: [] });
      expect(replies([...send(frontend), ...frontend.wait(2000)])).to.deep.equal([]);
      expect(sends(frontend.up(2), 'update')).to.deep.equal([]);
      const effects = frontend.configured(1, [1, 2, 3]);
      const kind = what.endsWith('query') ? 'query' : 'update';
      expect(asked(effects, kind)).to.deep.equal([2]);
    });
  }

  it('fails an update definitely at the deadline, and names the cause', () => {
    const frontend = new TestFrontend({ isConfigured: false, up: [] });
    frontend.update({ timeoutMs: 500 });
    const failed = reply(frontend.wait(600), 'failed');
    expect(failed).to.deep.include({ code: 'UNAVAILABLE', definite: true });
    expect(failed.message).to.match(/no replica has reported the members yet/);
  });

  it('lists the unreachable members in sorted order', () => {
    const frontend = new TestFrontend({ isConfigured: false, up: [3] });
    frontend.configured(1, [10, 3, 2]);
    frontend.query({ consistency: 'fresh', timeoutMs: 500 });
    const failed = reply(frontend.wait(600), 'failed');
    expect(failed.message).to.contain('not rm-2, rm-10');
  });

  it('accepts a request for more copies than it knows members', () => {
    const frontend = new TestFrontend({ isConfigured: false, up: [] });
    expect(replies(frontend.update({ minCopies: 2 }))).to.deep.equal([]);
  });
});

describe('acknowledgements', () => {
  it('count together only within one epoch, and an older one is requested again', () => {
    const { frontend, first, second } = updating();
    frontend.configured(2, [1, 2, 3]);
    frontend.acknowledges(first, { epoch: 2 });
    expect(replies(frontend.acknowledges(second, { epoch: 1 }))).to.deep.equal([]);
    expect(asked(frontend.wait(60), 'update')).to.deep.equal([second]);
    const updated = reply(frontend.acknowledges(second, { epoch: 2 }), 'updated');
    expect(updated.copies).to.equal(2);
  });

  it('of an old epoch are requested again and again, and delay the reply', () => {
    const { frontend, first, second, third } = updating();
    frontend.down(third);
    frontend.configured(2, [1, 2, 3]);
    frontend.acknowledges(first, { epoch: 2 });
    for (let i = 0; i < 10; i++) {
      frontend.acknowledges(second, { epoch: 1 });
      const effects = frontend.wait(100);
      expect(replies(effects)).to.deep.equal([]);
      expect(asked(effects, 'update')).to.deep.equal([second]);
    }
  });

  it('count under a new configuration only if the replica repeats them', () => {
    const { frontend, first, second, third } = updating();
    frontend.acknowledges(first, { epoch: 1 });
    expect(replies(frontend.configured(2, [1, 2, 3]))).to.deep.equal([]);
    expect(replies(frontend.acknowledges(second, { epoch: 2 }))).to.deep.equal([]);
    expect(asked(frontend.wait(60), 'update')).to.deep.equal([first]);
    expect(reply(frontend.acknowledges(first, { epoch: 2 }), 'updated').copies).to.equal(2);
    expect(third).to.be.a('number');
  });

  it('of a future epoch wait for its configuration', () => {
    const { frontend, first, second } = updating();
    frontend.acknowledges(first, { epoch: 2 });
    expect(replies(frontend.acknowledges(second, { epoch: 2 }))).to.deep.equal([]);
    expect(reply(frontend.configured(2, [1, 2, 3]), 'updated').copies).to.equal(2);
  });

  it('of an unclaimed start never count, so the front end tries other replicas', () => {
    const { frontend, first, second, third } = updating();
    frontend.acknowledges(first, { epoch: 0 });
    expect(replies(frontend.acknowledges(second, { epoch: 0 }))).to.deep.equal([]);
    expect(asked(frontend.wait(200), 'update')).to.include(third);
  });

  it('that never count yield one copy at the deadline', () => {
    const { frontend, first, second, third } = updating(founded(), { timeoutMs: 4000 });
    for (const number of [first, second]) frontend.acknowledges(number, { epoch: 0 });
    expect(asked(frontend.wait(200), 'update')).to.include(third);
    // The replicas reject the retry, as they may if their clocks are behind.
    for (const number of [first, second, third]) {
      expect(replies(frontend.declines(number, 'INVALID'))).to.deep.equal([]);
    }
    expect(reply(frontend.wait(4100), 'updated').copies).to.equal(1);
  });

  it('that never count leave the outcome unknown if two copies are required', () => {
    const { frontend, first, second } = updating(founded(), { timeoutMs: 1000, minCopies: 2 });
    for (const number of [first, second]) frontend.acknowledges(number, { epoch: 0 });
    const failed = reply(frontend.wait(1100), 'failed');
    expect(failed).to.deep.include({ code: 'UNAVAILABLE', definite: false });
  });

  it('that stay in an old epoch yield one copy after a limited wait', () => {
    const { frontend, first, second, third } = updating(founded(), { timeoutMs: 10_000 });
    frontend.down(third);
    frontend.configured(2, [1, 2, 3]);
    frontend.acknowledges(first, { epoch: 2 });
    let effects = frontend.acknowledges(second, { epoch: 1 });
    const beganMs = frontend.nowMs;
    while (replies(effects).length === 0 && frontend.nowMs < beganMs + 9000) {
      effects = frontend.wait(50);
      if (asked(effects, 'update').length > 0)
        effects = frontend.acknowledges(second, { epoch: 1 });
    }
    expect(reply(effects, 'updated').copies).to.equal(1);
    expect(frontend.nowMs - beganMs).to.be.within(1900, 4000);
  });
});

describe('the copies of an update', () => {
  it('exclude another disk with the name of a member', () => {
    const { frontend, first, second } = updating();
    frontend.configured(2, [1, 2, 3], undefined, { [second]: 'd2' });
    frontend.acknowledges(first, { epoch: 2 });
    expect(replies(frontend.acknowledges(second, { epoch: 2 }))).to.deep.equal([]);
  });

  it('are as many as the current configuration requires', () => {
    const frontend = founded(1, 2);
    expect(asked(frontend.update(), 'update')).to.deep.equal([1]);
    expect(reply(frontend.acknowledges(1), 'updated').copies).to.equal(1);
    frontend.configured(2, [1, 2]);
    expect(asked(frontend.update({ requestId: 2, n: 2 }), 'update')).to.have.members([1, 2]);
    frontend.acknowledges(1, { epoch: 2 });
    expect(reply(frontend.acknowledges(2, { epoch: 2 }), 'updated').copies).to.equal(2);
  });

  it('grow with the configuration while the update is pending', () => {
    const frontend = founded(1, 2);
    frontend.update();
    expect(asked(frontend.configured(2, [1, 2]), 'update')).to.deep.equal([2]);
    frontend.acknowledges(1, { epoch: 2 });
    expect(reply(frontend.acknowledges(2, { epoch: 2 }), 'updated').copies).to.equal(2);
  });

  it('shrink to one if the other member has left', () => {
    const frontend = founded(2);
    frontend.update();
    frontend.acknowledges(1, { epoch: 2 });
    expect(reply(frontend.configured(2, [1]), 'updated').copies).to.equal(1);
  });
});

describe('a retired replica', () => {
  it('is replaced by another replica in a pending update', () => {
    const { frontend, first, second, third } = updating();
    const effects = frontend.configured(2, [second, third]);
    expect(asked(effects, 'update')).to.deep.equal([third]);
    expect(replies(frontend.down(first))).to.deep.equal([]);
    frontend.acknowledges(second, { epoch: 2 });
    expect(reply(frontend.acknowledges(third, { epoch: 2 }), 'updated').copies).to.equal(2);
  });

  it('may have executed a pending update, so a rejection by its peers is not definite', () => {
    const { frontend, first, second, third } = updating(founded(), { timeoutMs: 1000 });
    frontend.configured(2, [second, third]);
    frontend.down(first);
    frontend.up(first);
    frontend.declines(second, 'INVALID');
    frontend.declines(third, 'INVALID');
    expect(reply(frontend.wait(1100), 'failed').definite).to.equal(false);
  });

  it('gets no further requests', () => {
    const frontend = founded();
    frontend.configured(2, [1, 2]);
    for (let n = 1; n <= 20; n++) {
      const session = `session-${n}` as SessionId;
      expect(asked(frontend.update({ session, requestId: n }), 'update')).to.not.include(3);
    }
  });

  it('gets requests again after it has rejoined', () => {
    const frontend = founded(2);
    frontend.configured(2, [1]);
    frontend.down(2);
    frontend.configured(3, [1, 2], undefined, { 2: 'd2' });
    frontend.up(2, 'd2');
    expect(asked(frontend.update(), 'update')).to.have.members([1, 2]);
  });

  it('does not displace a connected member with the same name', () => {
    const frontend = founded();
    const memberId = memberOf(1, 'other');
    frontend.step({ kind: 'replica-up', link: 99, name: nameOf(1), memberId });
    expect([...frontend.state.replicaByLink.keys()]).to.not.include(99);
  });
});

describe('a forced update while the members change', () => {
  it('goes to another member in place of a retired one', () => {
    const frontend = founded();
    for (const number of [1, 2, 3]) frontend.hears(number, 1);
    const effects = frontend.forced();
    expect(asked(effects, 'update')).to.include(1);
    const [, second] = asked(effects, 'update') as [number, number];
    const [third] = others(3, 1, second) as [number];
    expect(asked(frontend.configured(2, [second, third]), 'update')).to.deep.equal([third]);
    expect(reply(frontend.executed(third), 'updated').copies).to.equal(2);
  });
});

describe('reported configurations', () => {
  it('are adopted only if they are newer', () => {
    const frontend = founded();
    frontend.configured(3, [1, 2]);
    frontend.configured(2, [1, 2, 3]);
    expect(frontend.state.known?.configuration.epoch).to.equal(3);
  });

  it('replace the known members', () => {
    const frontend = new TestFrontend();
    frontend.configured(7, [1]);
    expect(frontend.state.known?.configuration.epoch).to.equal(7);
    expect(asked(frontend.update(), 'update')).to.have.length(1);
  });

  it('remove a replica that is neither a member nor connected', () => {
    const frontend = founded(3, 2);
    frontend.configured(2, [1, 2, 4]);
    frontend.configured(3, [1, 2]);
    expect([...frontend.state.replicas.keys()]).to.have.members(['rm-1', 'rm-2']);
  });
});
