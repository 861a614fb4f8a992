/** What growth and overload are measured on: a real cluster, which is started again on its data. */

import { expect } from 'chai';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Bed } from '../../bench/bed.js';
import { readFlags } from '../../bench/flags.js';
import { memoryOf } from '../../bench/memory.js';

const KEYS = 300;

describe('bench bed', () => {
  it('has its data after a crash of everything, and sends at a rate', async () => {
    const command = readFlags(['--overload', '--seconds', '1']);
    if (command.kind !== 'cluster') throw new Error('the flags were not read');
    const data = mkdtempSync(join(tmpdir(), 'hearsay-bed-'));
    const { signal } = new AbortController();
    const { options } = command;
    const bed = await Bed.open({ options, replicas: 2, data, say: () => {}, signal });
    try {
      await bed.fill(KEYS);
      await bed.untilUpdates(KEYS);
      expect(await bed.restart('kill')).to.be.greaterThan(0);
      const openLoop = { perSecond: 50, timeoutMs: 10_000 };
      const common = { shape: 'pipelined', inFlight: 4, keys: KEYS, openLoop } as const;
      // A read fails that does not find what was written.
      const reads = await bed.measure({ ...common, workload: 'causal' }, null);
      const updates = await bed.measure({ ...common, workload: 'updates' }, null);
      for (const run of [reads, updates]) {
        expect(run.errorMessages).to.deep.equal([]);
        expect(run.operations).to.be.greaterThan(0);
      }
      expect(await bed.updates()).to.be.greaterThan(KEYS);
      for (const size of memoryOf(bed.processes, 'now')) expect(size).to.be.greaterThan(10);
    } finally {
      await bed.close();
      rmSync(data, { recursive: true, force: true });
    }
  });
});
