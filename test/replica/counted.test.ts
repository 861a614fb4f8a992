import { expect } from 'chai';
import { effectsOf, record, TestReplica, ts } from './support.js';

const isInSync = (replica: TestReplica): boolean =>
  effectsOf(replica.query(), 'read')[0]?.basis.counted === true;

describe('a replica is in sync for fresh queries (A10)', () => {
  it('at once if it is the only member', () => {
    expect(isInSync(new TestReplica({ members: 1, start: 2 }))).to.equal(true);
  });

  it('at its first start as soon as that start is granted', () => {
    const replica = new TestReplica({ members: 2 });
    expect(isInSync(replica)).to.equal(false);
    replica.peer(2, ts({ 'rm-2': 7 }));
    expect(isInSync(replica)).to.equal(true);
  });

  it('after a restart only when it has heard every member', () => {
    const replica = new TestReplica({ members: 5, start: 2 });
    for (const number of [2, 3, 4]) replica.peer(number);
    replica.wait(60_000);
    expect(isInSync(replica)).to.equal(false);
    replica.peer(5);
    expect(isInSync(replica)).to.equal(true);
  });

  it('when it durably holds what each member reported first', () => {
    const replica = new TestReplica({ members: 2, start: 2 });
    replica.peer(2, ts({ 'rm-2': 2 }));
    replica.hears(2, ts({ 'rm-2': 9 }));
    expect(isInSync(replica), 'records are missing').to.equal(false);
    replica.gossip(2, [record('rm-2', 1), record('rm-2', 2)]);
    expect(isInSync(replica), 'records are not durable').to.equal(false);
    replica.durable();
    expect(isInSync(replica)).to.equal(true);
  });

  it('also while members disconnect and return', () => {
    const replica = new TestReplica({ start: 2 }).peers();
    replica.down(12);
    replica.down(13);
    expect(isInSync(replica)).to.equal(true);
    replica.peer(2, ts({ 'rm-2': 5 }), { link: 22 });
    expect(isInSync(replica)).to.equal(true);
  });
});
