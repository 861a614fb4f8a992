import { expect } from 'chai';
import { read } from './pages.js';
import { currentPages } from './reference.js';

describe('the generated reference', () => {
  for (const [page, text] of currentPages()) {
    it(`is up to date in ${page}`, () => {
      expect(read(page), 'run "npm run docs"').to.equal(text);
    });
  }
});
