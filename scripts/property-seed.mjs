/**
 * Gives all property tests a fixed seed, so that the same code always has the same result. Mocha loads this file
 * first (.mocharc.json). `npm run fuzz` tries other seeds through PROPERTY_SEED.
 */

import * as fc from 'fast-check';

const seed = process.env.PROPERTY_SEED ?? '20260';
if (!/^-?\d{1,10}$/.test(seed))
  throw new Error(`PROPERTY_SEED must be a whole number, not "${seed}"`);
fc.configureGlobal({ seed: Number(seed) });
