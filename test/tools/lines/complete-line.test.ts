import { expect } from 'chai';
import { completeLine } from '../../../src/tools/lines/complete.js';
import { OPERATIONS } from '../terminal/fake-client.js';

describe('completing a line', () => {
  for (const [line, words] of Object.entries({
    '': ['average ', 'search ', 'genres ', 'rate ', 'tag ', 'help ', 'status ', 'watch ', 'exit '],
    AV: ['average '],
    '  ra': ['rate '],
    'rate ': ['movieId=', 'rating='],
    'RATE m': ['movieId='],
    'rate movieId=1 ': ['rating='],
    'rate movieId=1 rating=': ['rating='],
    'rate movieId=1 rating=4': [],
    'help s': ['search '],
    'watch ': ['average ', 'search ', 'genres '],
    'watch average ': ['movieId='],
    'nothing ': [],
  })) {
    it(`goes on with ${JSON.stringify(line)}`, () => {
      const [found, typed] = completeLine(line, OPERATIONS);
      expect(found).to.deep.equal(words);
      expect(line.endsWith(typed)).to.equal(true);
    });
  }
});
