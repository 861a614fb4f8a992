/** The test of conversions passes its first seeds, and finds planted faults (rules N22, N24). */

import { expect } from 'chai';
import { paymentsService } from '../../lab/sim/releases/conversions/payments-service.js';
import { playConversions } from '../../lab/sim/releases/conversions/play-conversions.js';
import type { Service } from '../../src/engine/service/define.js';

describe('the test of conversions', function () {
  this.timeout(120_000);

  // In seed 21, a call waits at a starting front end. In seed 24, a branch puts a row just after the office has stopped for its release.
  for (const seed of [1, 2, 3, 4, 5, 6, 21, 24])
    it(`passes seed ${seed}`, async () => {
      const { violations, plan } = await playConversions({ seed });
      expect(violations, plan).to.deep.equal([]);
    });

  it('passes a seed with early pages and offline upserts', async () => {
    const { violations, outcomes } = await playConversions({ seed: 4, devices: true });
    expect(violations).to.deep.equal([]);
    expect(outcomes).to.include('seeds with an edit that has followed an upsert');
  });

  async function violationsWith(
    plant: (recording: Service['recording']) => object,
    devices = false,
  ) {
    const serviceOf = (version: number): Service => {
      const service = paymentsService(version);
      return { ...service, recording: { ...service.recording, ...plant(service.recording) } };
    };
    const found: string[] = [];
    for (let seed = 1; seed <= 6 && found.length === 0; seed++)
      found.push(...(await playConversions({ seed, serviceOf, devices })).violations);
    return found.join('\n');
  }

  it('finds a late write that misses its first conversion', async () => {
    const found = await violationsWith(({ replay, tables }) => {
      const second = tables.get('payments')?.columns[0]?.conversions[1];
      const skipping: typeof replay = (db, body, writes) =>
        replay(db, body, second ? writes.replace('"amount":', `"${second.from}":`) : writes);
      return { replay: skipping };
    });
    expect(found).to.match(/^(?:WRONG|MISREAD)/m);
  });

  it('finds an upsert that reports the offered row as created', async () => {
    const found = await violationsWith(({ decide }) => {
      const misreporting: typeof decide = (...call) => {
        const decision = decide(...call);
        return typeof decision === 'string' ? decision.replace(/>%5B[^ "]*/g, '') : decision;
      };
      return { decide: misreporting };
    }, true);
    expect(found).to.match(/^STRAY/m);
  });

  it('finds a put that resets a column of a later build', async () => {
    const found = await violationsWith(({ record }) => {
      const resetting: typeof record = (operation, args, context) =>
        record(operation, args, { ...context, widerTables: [] });
      return { record: resetting };
    });
    expect(found).to.include('"note":""');
  });
});
