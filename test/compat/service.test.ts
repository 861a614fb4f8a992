import { expect } from 'chai';
import { z } from 'zod';
import { type ReleasedService, upgradeService } from '../../src/engine/compat/service.js';
import { defineService } from '../../src/engine/service/define.js';
import { UpdateBodies } from '../../src/engine/execution/update-bodies.js';
import { session } from '../log/support.js';

/** Returns a service as an older copy of the package would define it. */
function serviceWithout(...members: string[]): ReleasedService {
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
  for (const member of members) Reflect.deleteProperty(service, member);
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

  it('shows its release by its members', () => {
    const lacking = [
      'release',
      'declaredTables',
      'declaredTypeOf',
      'objectColumns',
      'foundingFaults',
    ];
    const releases = [2, 3, 4, 5].map(
      (count) => upgradeService(serviceWithout(...lacking.slice(0, count))).release,
    );
    expect(releases).to.deep.equal(['0.7.0', '0.6.0', '0.2.0 to 0.5.0', '0.1.0']);
  });

  it('keeps its own limits if it lacks another member', () => {
    expect(upgradeService(serviceWithout('warnings')).limitsOf('sell').applyMs).to.equal(20_000);
  });
});
