import { expect } from 'chai';
import { lossIn, numbersIn } from '../../src/imports/cells/numbers.js';
import { tableRows } from './pages.js';

const codesIn = (cell = ''): string[] =>
  Array.from(cell.matchAll(/`([^`]+)`/g), ([, code = '']) => code);

describe('docs/reference/imports.md', () => {
  const rows = tableRows('docs/reference/imports.md');

  it('shows what numbers are read as', () => {
    const numbers = rows.filter(([, is = '']) => /^`[0-9.]+`$/.test(is));
    expect(numbers).to.have.length.above(3);
    for (const [written, is] of numbers) {
      for (const text of codesIn(written)) {
        expect(numbersIn(text), text).to.deep.equal(codesIn(is).map(Number));
      }
    }
  });

  it('shows values that are refused', () => {
    const refused = rows
      .filter(([, , remedy = '']) => /^(?:Save|Copy|The same\.)/.test(remedy))
      .flatMap(([value]) => codesIn(value));
    const lost = refused.filter((text) => lossIn(text) !== '');
    const doubtful = refused.filter((text) => numbersIn(text).length > 1);
    expect(doubtful).to.deep.equal(['1,000', '862.000']);
    expect(lost).to.have.length(6);
  });
});
