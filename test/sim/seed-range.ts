import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { PROGRAM } from '../tools/cli/hearsay-process.js';

const SEEDS_PER_PROCESS = 100;
const TIMEOUT_MS = 3_600_000;

/** Adds a test for each hundred seeds from 1 to `last`. */
export function testSeeds(last: number): void {
  for (let first = 1; first <= last; first += SEEDS_PER_PROCESS) {
    it(`in ${SEEDS_PER_PROCESS} seeds from ${first}`, () => {
      const line = `sim --seed ${first} --seeds ${SEEDS_PER_PROCESS} --jobs 1`;
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [PROGRAM, ...line.split(' ')],
        { encoding: 'utf8', timeout: TIMEOUT_MS },
      );
      expect(status, stdout + stderr).to.equal(0);
    }).timeout(TIMEOUT_MS);
  }
}
