import * as fc from 'fast-check';
import { TARGETS } from './targets.js';

describe('whatever comes', () => {
  for (const [name, { property, runs }] of Object.entries(TARGETS)) {
    it(`is read or refused in words: ${name}`, async () => {
      await fc.assert(property, { numRuns: runs });
    });
  }
});
