import { expect } from 'chai';
import { read } from './pages.js';
import { currentPages, flagsOfCommands } from './reference.js';

describe('the generated reference', () => {
  for (const [page, text] of currentPages()) {
    it(`is up to date in ${page}`, () => {
      expect(read(page), 'run "npm run docs"').to.equal(text);
    });
  }

  it('names the loss beside every flag that gives up updates', () => {
    const flags = flagsOfCommands().filter(
      ([usage, , command]) => /^--(force|replace)$/.test(usage) && command !== 'import',
    );
    expect(flags).to.have.length.above(2);
    for (const [, about] of flags) expect(about).to.match(/(give up the|loss of) updates/);
  });
});
