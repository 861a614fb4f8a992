/** The simulator and chaos may waive only what the guarantees leave open. */

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { EXEMPTIONS } from '../../lab/check/exemptions.js';

describe('docs/concepts/guarantees.md', () => {
  it('contains the sentence of every exemption', () => {
    const page = readFileSync(
      new URL('../../../docs/concepts/guarantees.md', import.meta.url),
      'utf8',
    );
    const text = page.replace(/\s+/g, ' ');
    expect(Object.values(EXEMPTIONS).filter((sentence) => !text.includes(sentence))).to.deep.equal(
      [],
    );
  });
});
