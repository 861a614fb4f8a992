/** Follows the coding pages in one project, as a reader would. Other files follow the recipes, and the pages that need a browser. */

import { expect } from 'chai';
import { CODING_PAGES, hasPrograms, PRELUDES } from './coding-pages.js';
import { ExampleProject } from './example-project.js';
import { blocks, filesIn } from './pages.js';

describe('the code blocks of the coding pages', () => {
  let project: ExampleProject | undefined;

  before(function () {
    if (!hasPrograms) return this.skip();
    project = new ExampleProject(CODING_PAGES);
  });

  after(async () => {
    await project?.stopAll();
    project?.remove();
  });

  for (const page of CODING_PAGES) {
    it(`run as ${page} shows`, () => project?.follow(page, PRELUDES[page]));
  }
});

describe('a page of the coding part or the reference', () => {
  /** The pages that other tests of this folder follow. */
  const OTHERS =
    /coding\/(backfills|files|jobs|react|vite)\.md|reference\/(sql|upgrades|built-in-services|cli|deployment|errors|formats|imports|limits|metrics)\.md/;

  it('has code blocks only if a test follows it', () => {
    const unfollowed = ['docs/coding', 'docs/reference']
      .flatMap((folder) => filesIn(folder, '.md'))
      .filter((page) => !CODING_PAGES.includes(page) && !OTHERS.test(page));
    expect(unfollowed.filter((page) => blocks(page, '\\w*').length > 0)).to.deep.equal([]);
  });
});
