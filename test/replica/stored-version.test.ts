/** A cluster whose stored configuration has a version that no running release needs (rule K8). */

import { expect } from 'chai';
import { foundation } from '../../lab/cores/identities.js';
import type { MemberId, Name } from '../../src/base/ids.js';
import { CLUSTER_VERSIONS, LEAST_CLUSTER_VERSION } from '../../src/compat/release.js';
import { TestReplica } from './support.js';

describe('a stored lower cluster version', () => {
  for (const branches of [undefined, ['shop.away' as MemberId]])
    it(`rises at once ${branches ? 'although a branch is away' : 'without branches'}`, () => {
      const { memberId: id } = new TestReplica({ members: 1 }).state.self;
      const { membership } = foundation([{ name: 'rm-1' as Name, id, address: '' }], 5);
      const configuration = { ...membership.configuration, ...(branches && { branches }) };
      const snapshot = { membership: { ...membership, configuration } };
      const replica = new TestReplica({ members: 1, recovered: { snapshot } });
      expect(replica.state.membership.configuration.version).to.equal(5);
      for (let heartbeat = 0; heartbeat < 10; heartbeat++) {
        replica.wait(300);
        replica.durable();
      }
      const wanted = branches ? LEAST_CLUSTER_VERSION : CLUSTER_VERSIONS[1];
      expect(replica.state.membership.configuration.version).to.equal(wanted);
      expect(replica.state.membership.configuration.branches).to.deep.equal(branches);
    });
});
