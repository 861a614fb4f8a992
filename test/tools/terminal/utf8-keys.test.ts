import { expect } from 'chai';
import { Utf8Keys } from '../../../src/tools/terminal/input.js';
import { update } from '../../../src/tools/terminal/update.js';
import { pressed, screenOf, startState, typing } from './support.js';

describe('keys of a terminal', () => {
  it('are UTF-8, in whatever pieces it comes', () => {
    const keys = new Utf8Keys();
    const bytes = Buffer.from('é 日 😀 \uFFFD\uFFFD');
    for (let length = 1; length <= bytes.length; length++) {
      let text = '';
      for (let at = 0; at < bytes.length; at += length) {
        text += keys.read(bytes.subarray(at, at + length)) ?? '(none)';
      }
      expect(text, String(length)).to.equal('é 日 😀 \uFFFD\uFFFD');
    }
  });

  it('are not taken with bytes of another kind, nor is the Enter that comes with them', () => {
    const keys = new Utf8Keys();
    expect(keys.read(Buffer.from('caf'))).to.equal('caf');
    const accent = keys.read(Buffer.of(0xe9));
    expect([accent, keys.read(Buffer.from('\r'))]).to.deep.equal(['', null]);
    expect(keys.read(Buffer.from('\r'))).to.equal('\r');
  });

  it('leave the screen as it was, with the reason, until the next key', () => {
    const state = pressed(startState(), 'enter', ...typing('caf'));
    const told = update(state, { kind: 'unreadable' }).state;
    expect(screenOf(told)).to.include('caf').and.to.include('this terminal does not send UTF-8');
    expect(screenOf(pressed(told, 'left'))).to.not.include('UTF-8');
  });
});
