import { expect } from 'chai';
import * as fc from 'fast-check';
import { HearsayError } from '../../../src/base/errors.js';
import { readJson } from '../../../src/platform/runtime/read-json.js';

function problemOf(text: string): string {
  const reading = readJson(text);
  return reading.kind === 'mistake' ? reading.problem : `none: ${reading.kind}`;
}

describe('reading JSON that somebody typed', () => {
  it('takes all that JSON knows', () => {
    const texts = ['null', 'true', '-1.5e3', '"a\\nb"', '[]', ' {"a" : [1, {"b": "\\u00e9"}]} '];
    for (const text of texts) {
      const value: unknown = JSON.parse(text);
      expect(readJson(text), text).to.deep.equal({ kind: 'value', value });
    }
  });

  it('leaves ordinary text alone, also in brackets', () => {
    const texts = [
      ...['', 'hello', 'nullify', 'trueish', '12 monkeys', '0131-496', '+44', '.5', 'NaN', '1,5'],
      ...['"hello', '"a" and "b"', '[draft]', '{name}', '{{name}}', '{a', '[1] see below'],
      ...[
        '[10:30] lunch',
        '[2026-12-18]',
        "['tis the season]",
        '[[wiki]]',
        '[link](http://a.b)',
        '{http://a.b}',
      ],
      ...['{"a":1} is JSON', '[1, 2'],
    ];
    for (const text of texts) expect(readJson(text), text).to.deep.equal({ kind: 'text' });
  });

  it('says what is wrong with JSON, and where', () => {
    const cases: Readonly<Record<string, string>> = {
      '{"a":1,}': 'has an extra comma before }, at character 8, after {"a":1,',
      '[1,2,]': 'has an extra comma before ], at character 6, after [1,2,',
      "{'a':1}": "needs double quotes around 'a', at character 2, after {",
      '{“a”:1}': 'needs straight double quotes around “a”, at character 2, after {',
      '{a:1}': 'needs double quotes around the name a, at character 2, after {',
      '{"a":NaN}': 'has NaN, which JSON does not allow, at character 6, after {"a":',
      '[-Infinity]': 'has -Infinity, which JSON does not allow, at character 3, after [-',
      '{"a":None}': 'has None, which JSON does not allow, at character 6, after {"a":',
      '{"a":1 /* b */}': 'has a comment, which JSON does not allow, at character 8, after {"a":1',
      '[1, // one': 'has a comment, which JSON does not allow, at character 5, after [1,',
      '{"a":1 "b":2}': `is malformed (Comma ',' expected after value but got '"'), at character 8, after {"a":1`,
      '{"a":}': `is malformed (Object value expected after ':'), at character 6, after {"a":`,
      '{"a":1': 'ends before its closing quote or bracket, at character 7, after {"a":1',
      '["a': 'ends before its closing quote or bracket, at character 4, after ["a',
      '{"a":1}}': `is malformed (Expected end of input but got '}'), at character 8, after {"a":1}`,
      '{"a":1,"b":{"a":1,"a":2}}':
        'has the name "a" twice, at character 19, after {"a":1,"b":{"a":1,',
    };
    for (const [text, problem] of Object.entries(cases)) {
      expect(problemOf(text), text).to.equal(problem);
    }
  });

  it('takes numbers that come out as they went in', () => {
    const texts = [
      ...['0.1', '1.50', '1e21', '-0', '0.30000000000000004', '9007199254740991', '1000e15'],
      // As other programs write all digits of a number.
      ...['0.10000000000000001', '6.02214076e23', '5e-324', '1.7976931348623157e308', '0.000'],
    ];
    for (const text of texts) {
      expect(readJson(text), text).to.deep.equal({ kind: 'value', value: Number(text) });
    }
  });

  it('refuses numbers that would change, wherever they stand', () => {
    const texts = [
      ...['1234567890123456789', '-9007199254740993', '9007199254740993.0', '12345678901234567e3'],
      ...['3.14159265358979323846', '0.12345678901234567891', '1e400', '-1e999', '1e-400'],
    ];
    for (const text of texts) {
      expect(readJson(text), text).to.include({ kind: 'mistake', quotable: text });
      for (const around of [`[${text}]`, `{"a":[1,{"b":${text}}]}`]) {
        expect(readJson(around), around).to.include({ kind: 'mistake', quotable: text });
      }
    }
    expect(problemOf('{"a":3.14159265358979323846}')).to.equal(
      'holds 3.14159265358979323846, but it would become 3.141592653589793',
    );
  });

  it('finds a repeated name among any texts, spaces and nesting', async () => {
    const aText = fc.string({ unit: fc.constantFrom(...'"\\:{}[],1e. '.split('')) });
    const anObject = fc.dictionary(aText, fc.oneof(aText, fc.integer(), fc.array(aText)));
    await fc.assert(
      fc.property(aText, anObject, fc.nat(2), (name, inner, indent) => {
        const text = JSON.stringify({ [name]: [inner] }, null, indent);
        expect(readJson(text)).to.deep.equal({ kind: 'value', value: { [name]: [inner] } });
        const repeated = `{${JSON.stringify(name)}: 0,${text.slice(1)}`;
        expect(problemOf(`[${text}, ${repeated}]`)).to.include(' twice');
      }),
    );
    expect(problemOf('{"a":1,"\\u0061":2}')).to.include('"a" twice');
  });

  it('bounds how deep it looks', () => {
    for (const text of ['['.repeat(100_000), '['.repeat(100_000) + ']'.repeat(100_000)]) {
      expect(() => readJson(text))
        .to.throw(HearsayError)
        .with.property('code', 'TOO_LARGE');
    }
  });
});
