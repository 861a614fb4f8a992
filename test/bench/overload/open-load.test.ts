/** The open loop, on virtual time: it sends at its rate, whatever becomes of what it sent. */

import { expect } from 'chai';
import { OpenLoad } from '../../../bench/overload/open-load.js';
import type { Requester } from '../../../bench/workloads.js';
import { HearsayError } from '../../../src/base/errors.js';
import { SeededRandom } from '../../../src/base/random.js';
import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import { runFor } from '../support.js';

describe('bench open loop', () => {
  it('sends at its rate although answers take long, and counts from when a request was due', async () => {
    const scheduler = new VirtualScheduler({ wallStartMs: 0 });
    let underWay = 0;
    let most = 0;
    const request = async () => {
      most = Math.max(most, ++underWay);
      await new Promise<void>((resolve) => {
        scheduler.after(500, resolve);
      });
      underWay--;
      return 'right' as const;
    };
    const init = { request, clients: [{} as Requester], perSecond: 200 };
    const load = new OpenLoad(init, scheduler, new SeededRandom(1));
    await runFor(scheduler, 1000);
    load.measure();
    await runFor(scheduler, 1000);
    const stopping = load.stop();
    await runFor(scheduler, 1000);
    const measured = await stopping;
    expect(most).to.be.closeTo(100, 2);
    expect(measured.operations).to.be.closeTo(200, 2);
    expect(measured.latencies.findIndex((count) => count > 0)).to.be.greaterThan(0);
    expect(underWay).to.equal(0);
  });

  it('counts failures by their code', async () => {
    const scheduler = new VirtualScheduler({ wallStartMs: 0 });
    let sent = 0;
    const request = async () => {
      throw new HearsayError(sent++ % 2 === 0 ? 'OVERLOADED' : 'TIMEOUT', 'no');
    };
    const init = { request, clients: [{} as Requester], perSecond: 100 };
    const load = new OpenLoad(init, scheduler, new SeededRandom(1));
    await runFor(scheduler, 1000);
    const measured = await load.stop();
    expect(measured.errorCodes).to.deep.equal({ OVERLOADED: 50, TIMEOUT: 50 });
    expect(measured.errors).to.equal(100);
  });
});
