import { expect } from 'chai';
import { z } from 'zod';
import { RELEASES } from '../../../src/compat/capabilities.js';
import { defineService } from '../../../src/engine/service/define.js';
import { MemberSignatures } from '../../../src/server/shared/signatures/member-signatures.js';
import { signatureOf } from '../../../src/server/shared/signatures/signature.js';

const signatureIn = (edition: 2 | 3) =>
  signatureOf(
    defineService({
      name: 'till',
      edition,
      tables: { sales: { key: { id: z.string() } } },
      queries: {},
      updates: {},
    }),
  );

describe('the adoption of edition 3', () => {
  it('waits for a branch of edition 2 only while that branch runs 0.6.0 or earlier', () => {
    const replicas = (['0.5.0', '0.6.0', '0.7.0'] as const).map((release, at) => ({
      id: `shop-${5 + at}.a`,
      boot: 1,
      version: 1,
      signature: 0,
      protocol: RELEASES[release].protocol,
    }));
    const branches = replicas.map(({ id }) => id);
    const known = new MemberSignatures(signatureIn(3));
    known.merge({ signatures: [signatureIn(2).bytes], replicas } as never);
    expect(known.unableToRecord({ members: [], branches } as never)).to.deep.equal([
      'shop-5',
      'shop-6',
    ]);
  });
});
