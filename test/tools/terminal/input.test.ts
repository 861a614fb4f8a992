import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { type Input, InputReader } from '../../../src/tools/terminal/input.js';

const START = '\u001b[200~';
const END = '\u001b[201~';

/** What pieces come to, with a pause after the last one. */
function inputs(pieces: readonly string[], takesText = true): Input[] {
  const reader = new InputReader(() => takesText);
  const read = pieces.flatMap((piece) => reader.read(piece));
  return reader.patienceMs === null ? read : [...read, ...reader.pause()];
}

/** The same in short: what was pasted in brackets. */
const told = (pieces: readonly string[], takesText = true): string =>
  inputs(pieces, takesText)
    .map(({ kind, text }) => (kind === 'paste' ? `[${text}]` : text))
    .join('');

describe('the input of a terminal', () => {
  it('is keys, at once', () => {
    const reader = new InputReader(() => true);
    for (const key of ['a', '\r', '\u001b', '\u001b[A', '\u0003', 'é', '\t']) {
      expect(reader.read(key)).to.deep.equal([{ kind: 'keys', text: key }]);
      expect(reader.patienceMs, JSON.stringify(key)).to.equal(null);
    }
  });

  it('is a paste between its marks, however it is cut into pieces', () => {
    const whole = `a${START}1 High Street\r\nEdinburgh${END}b`;
    for (let cut = 1; cut < whole.length; cut++) {
      // An Esc that ends a piece is a key, unless it is within a paste.
      if (cut === 2) continue;
      expect(told([whole.slice(0, cut), whole.slice(cut)]), `cut at ${cut}`).to.equal(
        'a[1 High Street\r\nEdinburgh]b',
      );
    }
    expect(told([START, ...Array.from(whole.slice(7, -1))])).to.equal(
      '[1 High Street\r\nEdinburgh]',
    );
  });

  it('lets keys work again when the end of a paste never comes', () => {
    const reader = new InputReader(() => true);
    expect(reader.read(`${START}half`)).to.deep.equal([]);
    expect(reader.patienceMs).to.be.greaterThan(1000);
    expect(reader.pause()).to.deep.equal([{ kind: 'paste', text: 'half', length: 4 }]);
    expect(reader.read('q')).to.deep.equal([{ kind: 'keys', text: 'q' }]);
  });

  it('is a paste without marks when several lines come at once, or one after the other', () => {
    for (const takesText of [true, false]) {
      expect(told(['one\rtwo'], takesText)).to.equal('[one\rtwo]');
      expect(told(['one\r', 'two\r'], takesText)).to.equal('[one\rtwo\r]');
    }
  });

  it('is keys when somebody types ahead, or holds one down', () => {
    for (const takesText of [true, false]) {
      expect(told(['4.5\r'], takesText)).to.equal('4.5\r');
      expect(told(['\r1\t4.5\r'], takesText)).to.equal('\r1\t4.5\r');
      expect(told(['j'.repeat(40)], takesText)).to.equal('j'.repeat(40));
      expect(told(['\u001b[B'.repeat(40)], takesText)).to.equal('\u001b[B'.repeat(40));
    }
  });

  it('is a paste when more comes at once than anybody types, where keys are commands', () => {
    const text = 'quick brown fox x';
    expect(told([text], false)).to.equal(`[${text}]`);
    expect(told([text, '\r'], true)).to.equal(`${text}\r`);
  });

  it('keeps no paste that no request can carry, and tells its length', () => {
    const piece = 'x\r'.repeat(32 * 1024);
    const pieces = Array.from({ length: 16 }, () => piece);
    const expected = { kind: 'paste', text: '', length: 1024 * 1024 };
    expect(inputs([START, ...pieces, END])).to.deep.equal([expected]);
    expect(inputs(pieces)).to.deep.equal([expected]);
    expect(LIMITS.argumentBytes).to.be.lessThan(1024 * 1024);
  });

  it('is no key where the mouse or the focus moved', () => {
    expect(told(['\u001b[<0;12;3M', '\u001b[<0;12;3m', '\u001b[I', '\u001b[O'])).to.equal('');
  });
});
