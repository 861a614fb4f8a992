import { expect } from 'chai';
import { CLI_PAGE, withReference } from './cli-reference.js';
import { read } from './pages.js';

describe(CLI_PAGE, () => {
  it('lists the commands and flags as they are declared', () => {
    const page = read(CLI_PAGE);
    expect(page, 'run "npm run docs"').to.equal(withReference(page));
  });
});
