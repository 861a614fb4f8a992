import { expect } from 'chai';
import { z } from 'zod';
import { type ReleasedService, upgradeService } from '../../src/engine/compat/service.js';
import { defineService } from '../../src/engine/contract/define.js';
import { UpdateBodies } from '../../src/engine/execution/update-bodies.js';
import { session } from '../log/support.js';

/** Returns a service as an older copy of the package would define it. */
function serviceWithout(member: string): ReleasedService {
  const args = z.object({ pence: z.string().transform((digits) => BigInt(digits)) });
  const service = {
    ...defineService({
      name: 'till',
      version: 1,
      limits: { applyMs: 20_000 },
      tables: { sales: { key: { id: z.string() } } },
      queries: {},
      updates: { sell: { about: '', ordering: 'causal', args, apply() {} } },
    }),
  };
  Reflect.deleteProperty(service, member);
  return service;
}

describe('a service from an older copy of the package', () => {
  it('refuses an update whose schema returns a value that is not JSON', () => {
    const bodies = new UpdateBodies(upgradeService(serviceWithout('generatedArgument')));
    const id = { session: session(1), n: 1, stamp: { physicalMs: 1, logical: 0 } };
    const update = { ...id, operation: 'sell', user: 'ann', args: { pence: '5' } };
    expect(() => bodies.bodyOf(update, true))
      .to.throw('must return JSON')
      .with.property('code', 'INVALID');
  });

  it('keeps its own limits if it lacks another member', () => {
    expect(upgradeService(serviceWithout('warnings')).limitsOf('sell').applyMs).to.equal(20_000);
  });
});
