/** The strongest tests must run the edition that the manual teaches. */

import { expect } from 'chai';
import { service as chaosShop } from '../../lab/chaos/branches/shop-service.js';
import { shopService } from '../../lab/sim/calendar/shop-service.js';
import { makeComponents } from '../../lab/sim/components.js';
import { drawPlan } from '../../lab/sim/plan.js';
import { simulatedServiceOf } from '../../lab/sim/play.js';
import { service as chaosBoards } from '../../lab/sim/workloads/boards-service.js';
import { orElse } from '../../src/base/or-else.js';
import type { Service } from '../../src/engine/service/define.js';
import { ServiceEdition } from '../../src/engine/sql/edition.js';
import type { Edition } from '../../src/platform/ports/database.js';

const SEEDS = 2000;

/** Asks the product, so that a further edition fails these tests. */
function newestEdition(known = 1): number {
  const next = { name: 'any', version: 1, edition: (known + 1) as Edition };
  return orElse(() => newestEdition(new ServiceEdition(next).number), known);
}

describe('the newest edition', function () {
  this.timeout(60_000);
  const newest = newestEdition();
  let services: Service[];
  const shareOf = (counts: (service: Service) => boolean): number =>
    services.filter(counts).length / SEEDS;

  before(async () => {
    const components = await makeComponents();
    services = Array.from(
      { length: SEEDS },
      (_, index) => simulatedServiceOf(drawPlan(index + 1), components).service,
    );
  });

  it("runs in 60% of the simulator's seeds, and leaves each other edition 10%", () => {
    for (let edition = 1; edition <= newest; edition++) {
      const share = shareOf((service) => service.edition === edition);
      expect(share, `edition ${edition}`).to.be.at.least(edition === newest ? 0.6 : 0.1);
    }
  });

  it("records the main workload's causal writes in a third of the seeds", () => {
    const records = ({ recording }: Service): boolean =>
      ['set', 'edit'].some((operation) => recording?.covers(operation));
    expect(shareOf(records)).to.be.at.least(1 / 3);
  });

  it('runs in the calendar, the sequences and chaos', () => {
    for (const { name, edition } of [shopService(1), chaosShop, chaosBoards])
      expect(edition, name).to.equal(newest);
  });
});
