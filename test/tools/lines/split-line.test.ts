import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { splitLine } from '../../../src/tools/lines/split.js';

const textsOf = (line: string): string[] => splitLine(line).map(({ text }) => text);

describe('a line that is no shell', () => {
  const cases: readonly (readonly [line: string, words: readonly string[]])[] = [
    ['set value={"a":1}', ['set', 'value={"a":1}']],
    ['set value={"a": [1, "x y]"]} key=b', ['set', 'value={"a": [1, "x y]"]}', 'key=b']],
    ['set value = [1, 2] key=b', ['set', 'value', '=', '[1, 2]', 'key=b']],
    ['set value={"a":1}, key=b', ['set', 'value={"a":1}', 'key=b']],
    ['set first="A", last=\'B,\'; x="C",D y="E,"', ['set', 'first=A', 'last=B,', 'x=C,D', 'y=E,']],
    // JSON with a mistake is told later, with what was typed.
    ["set value={'a b':1} key=b", ['set', "value={'a b':1}", 'key=b']],
    // What a shell's quotes and backslashes made of brackets, they make of them still.
    ['set value={\\"a\\":1}', ['set', 'value={"a":1}']],
    ['set value=[draft] key="a b"', ['set', 'value=[draft]', 'key=a b']],
    ['set value=x{"a":1}', ['set', 'value=x{a:1}']],
    ['value=C:\\temp\\new', ['value=C:\\temp\\new']],
    ['value=\\\\server\\share\\ key=b', ['value=\\\\server\\share\\', 'key=b']],
    ['value=\\d+\\.\\d+', ['value=\\d+\\.\\d+']],
    ['value=C:\\\\new', ['value=C:\\new']],
    ['value="C:\\temp\\new"', ['value=C:\\temp\\new']],
    ['tag=“Toy Story” x=1', ['tag=Toy Story', 'x=1']],
    ['tag=„Toy“ x=«Toy» y=« Toy », z=”Toy”', ['tag=Toy', 'x=Toy', 'y=Toy', 'z=Toy']],
    ['tag=‘Toy Story’ x=‘Oumuamua', ['tag=Toy Story', 'x=‘Oumuamua']],
    ['tag=’tis x=it’s y=5”', ['tag=’tis', 'x=it’s', 'y=5”']],
    ["tag='“Toy”'", ['tag=“Toy”']],
    ['\u00a0rate\u00a0movieId=1\u00a0rating=2\u00a0', ['rate', 'movieId=1', 'rating=2']],
    ['set tag=10\u00a0€ x=1\u202f000\u00a0', ['set', 'tag=10\u00a0€', 'x=1\u202f000']],
    ['\uFEFFset key=a', ['set', 'key=a']],
  ];
  for (const [line, words] of cases) {
    it(`reads ${JSON.stringify(line)}`, () => {
      expect(textsOf(line)).to.deep.equal(words);
    });
  }

  it('refuses a typographic quote that nothing closes, and tells how to write it', () => {
    expect(() => splitLine('tag tag=“so it')).to.throw(
      HearsayError,
      "the “ at column 9 is not closed; write '“' for the character itself",
    );
  });

  it('refuses JSON that nothing closes, and takes nothing else for a part of it', () => {
    expect(() => splitLine('set value={"a":1 key=b')).to.throw(
      HearsayError,
      "the { at column 11 is not closed; write '{' for the character itself",
    );
    expect(textsOf('set value={a key=[b')).to.deep.equal(['set', 'value={a', 'key=[b']);
  });

  it('knows what stood in quotes', () => {
    const words = splitLine('a "b" c\\ d e=“f” g={"h":1} C:\\i');
    expect(words.map(({ isQuoted }) => isQuoted)).to.deep.equal([
      ...[false, true, true, true, true, false],
    ]);
  });

  it('takes no longer than a line is long', () => {
    const long = 1_000_000;
    const lines = [
      'x'.repeat(long),
      `a=${'[ '.repeat(long / 2)}`,
      `a=${'\\ '.repeat(long / 2)}`,
      `a="${'\\"'.repeat(long / 2)}`,
      'a=[ '.repeat(long / 4),
    ];
    for (const line of lines) {
      try {
        splitLine(line);
      } catch (error) {
        expect(error).to.be.instanceOf(HearsayError);
      }
    }
  }).timeout(20_000);
});
