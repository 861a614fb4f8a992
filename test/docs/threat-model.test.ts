import { expect } from 'chai';
import { read, tableRows } from './pages.js';

describe('docs/internals/threat-model.md', () => {
  it('shows each promise by a test that there is', () => {
    const promises = tableRows('docs/internals/threat-model.md').filter(([, , shown = '']) =>
      shown.includes(']('),
    );
    expect(promises).to.have.length.greaterThan(7);
    for (const [, promise = '', shownBy = ''] of promises) {
      const tests = [...shownBy.matchAll(/\]\(\.\.\/\.\.\/(test\/\S+) "([^"]+)"\)/g)];
      expect(tests, promise).to.have.length(shownBy.split('](').length - 1);
      for (const [, file = '', title = ''] of tests) {
        expect(read(file).includes(`it('${title}'`), `${file}: ${title}`).to.equal(true);
      }
    }
  });
});
