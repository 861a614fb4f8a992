/** Follows the pages of docs/start and docs/concepts, command by command, as a new user would. */

import { expect } from 'chai';
import { filesIn } from '../../docs/pages.js';
import { GuideReader } from './guide-reader.js';

/** .ci/launch-line runs its launch, and the tests of the package its other ways. */
const INSTALL = 'docs/start/install.md';
const FIRST_SERVICE = 'docs/start/first-service.md';

/** Each page continues with the cluster of the page before it. */
const IN_A_CLONE = [
  'docs/start/quick-start.md',
  'docs/concepts/how-it-works.md',
  'docs/concepts/guarantees.md',
  'docs/concepts/regions.md',
];

describe('the first pages of the manual', () => {
  let reader: GuideReader;

  beforeEach(() => {
    reader = new GuideReader();
  });

  afterEach(() => reader.close());

  it('lead from an empty folder to a service', () => reader.follow(FIRST_SERVICE));

  it('show what a clone prints', async () => {
    const pages = ['docs/start', 'docs/concepts'].flatMap((folder) => filesIn(folder, '.md'));
    expect(pages).to.have.members([INSTALL, FIRST_SERVICE, ...IN_A_CLONE]);
    reader.enterClone();
    for (const page of IN_A_CLONE) await reader.follow(page);
  });
});
