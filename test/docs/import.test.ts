import { expect } from 'chai';
import { lossIn, numbersIn } from '../../src/imports/cells/numbers.js';
import { read } from './pages.js';

describe('docs/reference/imports.md', () => {
  const page = read('docs/reference/imports.md');

  it('shows numbers that have one meaning', () => {
    const meanings = { '4,5': 4.5, '1.234,50': 1234.5, '1 234': 1234, '1e+06': 1_000_000 };
    for (const [text, number] of Object.entries(meanings)) {
      expect(page).to.include(`\`${text}\``);
      expect(numbersIn(text, 'count'), text).to.deep.equal([number]);
    }
  });

  it('shows values that are refused', () => {
    for (const text of ['1.23457E+17', '14-Nov', '1,234']) expect(page).to.include(`\`${text}\``);
    expect(['1.23457E+17', '14-Nov'].map((text) => lossIn(text))).not.to.include('');
    expect(numbersIn('1,234')).to.have.length(2);
  });
});
