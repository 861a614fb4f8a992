/** Quiet members are quiet (rules A37, H). */

import { expect } from 'chai';
import { measureSiteTraffic } from '../../lab/sim/site-traffic.js';

describe('twelve distant sites', () => {
  it('each use under 100 MB in an idle day, and together under 12 kB for an update', async () => {
    const sites = 12;
    const { idleSecond, update } = await measureSiteTraffic({
      sites,
      roundTripMs: 40,
      seconds: 12,
    });
    expect(((2 * idleSecond.bytes) / sites) * 86_400).to.be.within(10e6, 100e6);
    expect(update.bytes).to.be.within(80 * (sites - 1), 12_000);
    expect(update.frames).to.be.below(100);
  });
});
