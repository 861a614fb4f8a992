import { expect } from 'chai';
import { doubtAbout, lossIn, numbersIn } from '../../src/imports/cells/numbers.js';

describe('numbers in text', () => {
  const meanings: [text: string, ...numbers: number[]][] = [
    ['862', 862],
    ['0862', 862],
    ['862.0', 862],
    ['862.', 862],
    ['4.50', 4.5],
    ['.5', 0.5],
    ['4,5', 4.5],
    ['0.500', 0.5],
    ['４．５', 4.5],
    ['1,234', 1.234, 1234],
    ['1.000', 1, 1000],
    ['1,234,567', 1234567],
    ['1.234.567,5', 1234567.5],
    ['9,64,98,270', 96498270],
    ['1 234', 1234],
    ['1\u202f234,5', 1234.5],
    ["1'234", 1234],
    ['1’234', 1234],
    ['4.5E+00', 4.5],
    ['5E-01', 0.5],
    ['1e+05', 100000],
    ['1.0E8', 100000000],
    ['1.234560000000000000e+05', 123456],
    // These have lost digits.
    ['1.23457E+17'],
    ['1E+05'],
    ['1.23457e+06'],
    // These are no numbers.
    [''],
    ['.'],
    ['-1'],
    ['1,23,4'],
    ['0,123,456'],
    ['12 34'],
    ['x'],
    ['4. Mai'],
    ['Infinity'],
    ['0x10'],
  ];
  for (const [text, ...numbers] of meanings) {
    it(`reads ${JSON.stringify(text)} as ${numbers.join(' or ') || 'none'}`, () => {
      expect(numbersIn(text)).to.deep.equal(numbers);
    });
  }

  it('says what is doubtful', () => {
    expect(doubtAbout('1,000', Number.isInteger)).to.include('may be 1 or 1000');
    expect(doubtAbout('1,234', Number.isInteger)).to.equal('');
    expect(doubtAbout('1.23457E+17', Number.isInteger)).to.include('has lost digits');
    for (const date of [
      '4. Mai',
      '05-Apr',
      '14-nov',
      '3-août',
      'Apr-05',
      '04.05.2024',
      '2024-05-04 00:00:00',
    ]) {
      expect(lossIn(date)).to.include('turned into a date');
    }
    for (const error of ['#NAME?', '#N/A', '########']) expect(lossIn(error)).to.include('error');
    for (const text of [
      '',
      'x',
      '7',
      '4.5E+00',
      '-1',
      'Toy-Story',
      '9-1-1',
      '4-Ever',
      'Bus-17',
      '24/7',
      '#1',
      'M*A*S*H',
    ]) {
      expect(lossIn(text)).to.equal('');
    }
  });
});
