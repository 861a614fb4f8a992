import { expect } from 'chai';
import { appended, applied, body, record, sent, TestReplica, ts } from './support.js';

describe('a follower at a replica (A27)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.frontend(1);
  });

  it('is logged behind a predecessor that is not durable yet', () => {
    replica.update(body(1));
    replica.update(body(2), { requestId: 2, follows: 1 });
    expect(applied(replica.durable())).to.deep.equal([1, 2]);
  });

  it('is declined without its predecessor', () => {
    const effects = replica.update(body(2), { follows: 1 });
    expect(appended(effects)).to.deep.equal([]);
    expect(sent(effects, 'declined').code).to.equal('UNAVAILABLE');
  });

  it('depends on the record of a peer that has the predecessor', () => {
    replica.gossip(2, [{ ...record('rm-2', 1), body: body(1) }]);
    replica.update(body(2), { follows: 1 });
    const { timestamp } = sent(replica.durable(), 'acknowledged');
    expect(timestamp.toJSON()).to.deep.equal(ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON());
  });
});
