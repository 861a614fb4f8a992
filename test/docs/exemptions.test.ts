/** The simulator and chaos may waive only what the guarantees leave open. */

import { expect } from 'chai';
import { EXEMPTIONS } from '../../lab/check/exemptions.js';
import { read } from './pages.js';

const PAGE = 'docs/reference/guarantees.md';

describe(PAGE, () => {
  it('contains the sentence of every exemption', () => {
    const text = read(PAGE).replace(/\s+/g, ' ');
    const missing = Object.values(EXEMPTIONS).filter((sentence) => !text.includes(sentence));
    expect(missing).to.deep.equal([]);
  });
});
