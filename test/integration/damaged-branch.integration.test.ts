/** Damages each file of a real branch once. The level `search` tries every kind of damage on every file. */

import { expect } from 'chai';
import { DAMAGES, describeDamagedBranch } from './support/damaged-branch.js';

const kinds = Object.values(DAMAGES);

// A state on disk has the files of a state in memory, and its pages.
describeDamagedBranch('disk', {
  'the kinds in turn': (index) => kinds[index % kinds.length] ?? expect.fail(),
});
