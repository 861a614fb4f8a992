import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { splitLine } from '../../../src/tools/lines/split.js';
import { parseCommand } from '../../../src/tools/lines/words.js';
import { kv } from '../../../src/services/kv/kv.js';
import { OPERATIONS } from '../terminal/fake-client.js';

const ALL = [...OPERATIONS, ...kv.operations];

/** What a line, or the words of a shell, come to. */
function pairsIn(line: string | readonly string[]): unknown {
  const command = parseCommand(typeof line === 'string' ? splitLine(line) : line, ALL);
  return command.kind === 'operation' ? Object.fromEntries(command.pairs) : command.kind;
}

describe('arguments as people write them', () => {
  const rate = { movieId: '1', rating: '4.5' };
  for (const line of [
    'rate movieId=1 rating=4.5',
    'rate movieId = 1 rating= 4.5',
    'rate movieId =1 rating =4.5',
    'rate movieId:1 rating: 4.5',
    'rate movieId=1, rating=4.5',
    'rate movieId=1 ,rating=4.5;',
    'rate movieId=1,rating=4.5',
    'rate movieId=1 , rating=4.5,',
    ['rate', 'movieId', '=', '1', 'rating=', '4.5'],
    ['rate', 'movieId=1,', 'rating:4.5'],
  ]) {
    it(`takes ${JSON.stringify(line)}`, () => {
      expect(pairsIn(line)).to.deep.equal(rate);
    });
  }

  it('keeps text as it is where more than one thing can be meant', () => {
    expect(pairsIn('get key=a:b=c')).to.deep.equal({ key: 'a:b=c' });
    expect(pairsIn('get key=a,')).to.deep.equal({ key: 'a,' });
    expect(pairsIn('get key=a,b=c')).to.deep.equal({ key: 'a,b=c' });
    expect(pairsIn('set key="a," value="b;"')).to.deep.equal({ key: 'a,', value: 'b;' });
    expect(pairsIn(['set', 'key=a,', 'value=b'])).to.deep.equal({ key: 'a,', value: 'b' });
    expect(pairsIn('scan prefix= limit=5')).to.deep.equal({ prefix: '', limit: '5' });
    expect(pairsIn("set key='' value=")).to.deep.equal({ key: '', value: '' });
  });

  it('knows operations in any letter case', () => {
    expect(pairsIn('RATE movieId=1')).to.deep.equal({ movieId: '1' });
    expect(pairsIn('Quit')).to.equal('quit');
    expect(pairsIn('Help Rate')).to.equal('help');
  });

  it('takes a number in quotes for text only where it cannot be kept', () => {
    expect(pairsIn('set value="42"')).to.deep.equal({ value: '42' });
    const id = '1234567890123456789';
    expect(pairsIn(`set value="${id}"`)).to.deep.equal({ value: `"${id}"` });
    expect(pairsIn(`set value=${id}`)).to.deep.equal({ value: id });
    expect(pairsIn(['set', `value=${id}`])).to.deep.equal({ value: id });
    expect(pairsIn(`get key="${id}"`)).to.deep.equal({ key: id });
  });

  const refused: readonly (readonly [line: string, message: string])[] = [
    [
      'tag tag=very good film',
      '"good" has no =; text with spaces needs quotes: tag="very good film"',
    ],
    ['rate 1 4.5', '"1" has no =; write key=value: rate movieId= rating='],
    ['rate movieId=1 4.5', '"4.5" has no =; write key=value: rate movieId= rating='],
    ['scan prefix= limit', '"limit" has no =; text with spaces needs quotes: prefix="limit"'],
    [
      'set key=a, value=1',
      '"a," ends with a comma: leave it out between arguments, or write key="a," to keep it',
    ],
  ];
  for (const [line, message] of refused) {
    it(`refuses ${JSON.stringify(line)} with the way to write it`, () => {
      expect(() => pairsIn(line)).to.throw(HearsayError, message);
    });
  }
});
