/** Damages one file of each store of a real branch. The level `search` tries every kind of damage on every file. */

import { expect } from 'chai';
import { DAMAGES, describeDamagedBranch } from './support/damaged-branch.js';

const STORES = [
  /^backlog/,
  /^history/,
  /groups.*\.ldb$/,
  /groups.*\.log$/,
  /groups.*MANIFEST/,
  /\.snapshot$/,
  /pages$/,
  /^hearsay\.json$/,
];
const kinds = Object.values(DAMAGES);

// A state on disk has the files of a state in memory, and its pages.
describeDamagedBranch('disk', {
  'the kinds in turn': (paths) =>
    STORES.map((store, index) => [
      paths.findLast((path) => store.test(path)) ?? expect.fail(`no ${store} in ${paths.join()}`),
      kinds[index % kinds.length] ?? expect.fail(),
    ]),
});
