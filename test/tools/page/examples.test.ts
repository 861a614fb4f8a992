import { expect } from 'chai';
import { exampleOf } from '../../../src/tools/page/examples.js';

const exampleFor = (type: string, required = true, name = 'a', service = 'own'): string =>
  exampleOf(service, { name, type, required, reads: 'json', about: '' });

describe("the examples in the page's form", () => {
  it('follow from the type of a required argument, and stay within its range', () => {
    const types = ['text', 'true or false', 'a number', 'a whole number from 5 up to 9'];
    expect(types.map((type) => exampleFor(type))).to.deep.equal(['hello', 'true', '1', '5']);
  });

  it('are empty if the argument is optional, or a valid value is unknown', () => {
    expect(exampleFor('text', false)).to.equal('');
    expect(exampleFor('a number up to 0')).to.equal('');
    expect(exampleFor('a postcode', true, 'constructor', 'kv')).to.equal('');
  });
});
