import { expect } from 'chai';
import * as fc from 'fast-check';
import { FatalError, HearsayError } from '../../../src/base/errors.js';
import { LIMITS } from '../../../src/base/limits.js';
import { readLines } from '../../../src/tools/cli/read-lines.js';

async function* chunks(...bytes: readonly (Uint8Array | string)[]): AsyncGenerator<Uint8Array> {
  for (const each of bytes) yield Buffer.from(each as string);
}

/** Lines that are not blank; an error as its code and message. */
async function linesOf(input: AsyncIterable<Uint8Array>): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of readLines(input)) {
    const text = line instanceof HearsayError ? `${line.code}: ${line.message}` : line;
    if (text !== '') lines.push(text);
  }
  return lines;
}

const TEXT = 'set key=é value="日本 😀"\nget key=é';

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('lines that are piped in', () => {
  const inputs: Readonly<Record<string, Uint8Array | string>> = {
    'UTF-8': TEXT,
    'UTF-8 with a byte order mark': `\uFEFF${TEXT}`,
    'two files with marks, one after the other': `\uFEFF${TEXT.replace('\n', '\n\uFEFF')}`,
    'UTF-16, little end first': utf16(`\uFEFF${TEXT}`),
    'UTF-16, big end first': utf16(`\uFEFF${TEXT}`).swap16(),
    'lines that end with CR LF': `${TEXT.replace('\n', '\r\n')}\r\n`,
    'lines that end with CR': `${TEXT.replace('\n', '\r')}\r`,
  };
  for (const [what, bytes] of Object.entries(inputs)) {
    it(`are read: ${what}`, async () => {
      expect(await linesOf(chunks(bytes))).to.deep.equal(TEXT.split('\n'));
    });
  }

  it('are the same however the bytes come', async () => {
    const wanted = TEXT.split('\n');
    await fc.assert(
      fc.property(
        fc.constantFrom(...Object.values(inputs)),
        fc.array(fc.nat({ max: 60 }), { maxLength: 8 }),
        async (input, cuts) => {
          const bytes = Buffer.from(input as string);
          const places = [0, ...cuts.sort((one, other) => one - other), bytes.length];
          const pieces = places.slice(1).map((end, index) => bytes.subarray(places[index], end));
          expect(await linesOf(chunks(...pieces))).to.deep.equal(wanted);
        },
      ),
    );
  });

  it('come as soon as they end', async () => {
    let hasMore = false;
    async function* input(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('one\rtwo\n');
      hasMore = true;
    }
    const lines = readLines(input());
    expect((await lines.next()).value).to.equal('one');
    expect((await lines.next()).value).to.equal('two');
    expect(hasMore).to.equal(false);
    await lines.return(undefined);
  });

  it('keep separators that end no line', async () => {
    const line = 'set key=a value="\u2028 \u0085 \uFEFF"';
    expect(await linesOf(chunks(line))).to.deep.equal([line]);
  });

  it('are refused one by one where they are no UTF-8', async () => {
    const latin1 = Buffer.from('get key=a\nset key=café value=1\nget key=b\n', 'latin1');
    expect(await linesOf(chunks(latin1))).to.deep.equal([
      'get key=a',
      'INVALID: the line is not UTF-8 after "set key=caf": save it as UTF-8, or convert it, as with: ' +
        'iconv -f WINDOWS-1252 -t UTF-8',
      'get key=b',
    ]);
  });

  it('are refused with zero bytes, as of UTF-16 behind UTF-8', async () => {
    const mixed = Buffer.concat([Buffer.from('get key=a\n'), utf16('get key=b\n')]);
    const [first, second, ...others] = await linesOf(chunks(mixed));
    expect(first).to.equal('get key=a');
    expect(second).to.match(/^INVALID: the line has a zero byte, as UTF-16 has, after "g"/);
    expect(others).to.have.length(1);
  });

  it('end with an error where UTF-16 ends in half a character', async () => {
    const cut = Buffer.concat([utf16('\uFEFFget key=a\nget key=b'), Buffer.of(10)]);
    const [first, second] = await linesOf(chunks(cut));
    expect(first).to.equal('get key=a');
    expect(second).to.match(/^INVALID: the line is not UTF-8 after "get key=b"/);
  });

  it('are bounded, and the next one is read', async () => {
    const most = 'x'.repeat(LIMITS.lineBytes);
    const lines = await linesOf(chunks(`${most}\n${most}`, 'x', 'x\ny\n', `${most}x\nz`));
    const tooLong = `TOO_LARGE: a line has more than ${LIMITS.lineBytes} bytes`;
    expect(lines).to.deep.equal([most, tooLong, 'y', tooLong, 'z']);
  });

  it('say so where the input itself cannot be read', async () => {
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('one\n');
      throw new Error('EISDIR: illegal operation on a directory, read');
    }
    let thrown: unknown;
    try {
      await linesOf(broken());
    } catch (error) {
      thrown = error;
    }
    expect(thrown).to.be.instanceOf(FatalError).with.property('message').that.includes('EISDIR');
  });
});
