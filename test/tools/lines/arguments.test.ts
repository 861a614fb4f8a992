import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { readArguments } from '../../../src/tools/lines/arguments.js';
import type { Service } from '../../../src/engine/service/define.js';
import { kv } from '../../../src/services/kv/kv.js';
import { movies } from '../../../src/services/movies/movies.js';
import type { OperationDescription } from '../../../src/wire/messages.js';

/** As a client gets it: in the words of the handshake, through JSON. */
function described(service: Service, name: string): OperationDescription {
  const told: readonly OperationDescription[] = service.operations;
  const found = told.find((operation) => operation.name === name);
  if (found === undefined) throw new Error(`no operation ${name}`);
  return JSON.parse(JSON.stringify(found)) as OperationDescription;
}

const ANY = { reads: 'text-or-json', type: 'any JSON' } as const;

describe('key=value arguments', () => {
  it('are read by the type of the argument', () => {
    const rate = described(movies, 'rate');
    expect(
      readArguments(rate, [
        ['movieId', '1'],
        ['rating', '4.5'],
      ]),
    ).to.deep.equal({
      movieId: 1,
      rating: 4.5,
    });
    const tag = described(movies, 'tag');
    expect(
      readArguments(tag, [
        ['tag', '42'],
        ['movieId', '1'],
      ]),
    ).to.deep.equal({
      movieId: 1,
      tag: '42',
    });
    expect(readArguments(rate, [])).to.deep.equal({});
  });

  it('are known in any letter case', () => {
    const rate = described(movies, 'rate');
    expect(readArguments(rate, [['MovieID', '1']])).to.deep.equal({ movieId: 1 });
    const twins = { name: 'twins', arguments: ['ab', 'aB'].map((name) => ({ ...ANY, name })) };
    expect(readArguments(twins, [['aB', '1']])).to.deep.equal({ aB: 1 });
    expect(() => readArguments(twins, [['AB', '1']])).to.throw('did you mean ab or aB?');
  });

  it('say what is wrong with JSON, and how the same is written as text', () => {
    const set = described(kv, 'set');
    const inQuotes = (text: string): string => `<${text}>`;
    const cases: [text: string, message: string][] = [
      [
        '{"a":1,}',
        'value has an extra comma before }, at character 8, after {"a":1,; to pass it as text, write <"{\\"a\\":1,}">',
      ],
      [
        '1e400',
        'value holds 1e400, but the greatest number is 1.8e308; to pass it as text, write <"1e400">',
      ],
      [
        '[1e400]',
        'value holds 1e400, but the greatest number is 1.8e308; to pass it as text, write "1e400"',
      ],
      ['{"a":1,"a":2}', 'value has the name "a" twice, at character 8, after {"a":1,'],
      [
        `["${'a'.repeat(100)}",]`,
        `value has an extra comma before ], at character 105, after …${'a'.repeat(22)}",`,
      ],
    ];
    for (const [text, message] of cases) {
      expect(() => readArguments(set, [['value', text]], inQuotes), text)
        .to.throw(HearsayError)
        .with.property('message', message);
    }
    const add = described(kv, 'add');
    expect(() => readArguments(add, [['amount', '1e400']]))
      .to.throw(HearsayError)
      .with.property('message', 'amount holds 1e400, but the greatest number is 1.8e308');
  });

  it('of any type are JSON if they parse, else text', () => {
    const set = described(kv, 'set');
    const cases: [text: string, value: unknown][] = [
      ['42', 42],
      ['"42"', '42'],
      ['null', null],
      ['[1,{"a":true}]', [1, { a: true }]],
      ['hello', 'hello'],
      ['{a', '{a'],
      ['', ''],
      ['a=b', 'a=b'],
    ];
    for (const [text, value] of cases) {
      expect(
        readArguments(set, [
          ['key', 'k'],
          ['value', text],
        ]),
        text,
      ).to.deep.equal({
        key: 'k',
        value,
      });
      expect(readArguments(described(kv, 'cas'), [['expected', text]])).to.deep.equal({
        expected: value,
      });
    }
  });

  it('say what is wrong: no JSON, given twice, unknown', () => {
    const rate = described(movies, 'rate');
    const cases: [pairs: [string, string][], message: string][] = [
      [[['rating', 'abc']], 'rating must be 0.5 to 5 in steps of 0.5, not "abc"'],
      [[['movieId', '']], 'movieId must be a whole number from 1, not ""'],
      [
        [
          ['movieId', '1'],
          ['movieId', '2'],
        ],
        'movieId is given twice',
      ],
      [[['movieNr', '1']], 'rate takes no argument "movieNr"; did you mean movieId?'],
      [
        [
          ['movieId', '1'],
          ['MOVIEID', '2'],
        ],
        'movieId is given twice',
      ],
      [[['__proto__', '1']], 'rate takes no argument "__proto__"; choose from movieId, rating'],
    ];
    for (const [pairs, message] of cases) {
      expect(() => readArguments(rate, pairs), message)
        .to.throw(HearsayError, message)
        .with.property('code', 'INVALID');
    }
    expect(() => readArguments({ name: 'ping', arguments: [] }, [['a', '1']])).to.throw(
      HearsayError,
      'ping takes no arguments, but got "a"',
    );
  });
});
