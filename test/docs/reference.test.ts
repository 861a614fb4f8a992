import { expect } from 'chai';
import { read } from './pages.js';
import { currentPages } from './reference.js';

describe('the generated reference', () => {
  for (const [page, text] of currentPages()) {
    it(`is up to date in ${page}`, () => {
      expect(read(page), 'run "npm run docs"').to.equal(text);
    });
  }

  it('names the loss beside every flag that gives up updates', () => {
    const rows = read('docs/reference/cli.md').match(
      /^\| `--(force|replace)`(?!.*\| import \|$).*/gm,
    );
    expect(rows).to.have.length(3);
    for (const row of rows ?? []) expect(row).to.match(/(give up the|loss of) updates/);
  });
});
