import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { pastedArgument, pastedLine } from '../../../src/tools/terminal/pasted.js';
import type { State } from '../../../src/tools/terminal/state.js';
import { update } from '../../../src/tools/terminal/update.js';
import { Customer } from './shop/customer.js';
import { pressed, screenOf, startState } from './support.js';

const ADDRESS = '1 High Street\r\nOld Town,\r\n\r\n\tEdinburgh \r\n';

const pasted = (state: State, text: string, length = text.length): State =>
  update(state, { kind: 'pasted', text, length }).state;

describe('pasted text', () => {
  it('becomes one line, with commas where there are none', () => {
    expect(pastedLine(ADDRESS)).to.equal('1 High Street, Old Town, Edinburgh');
    expect(pastedLine('a\rb\nc\u2028d')).to.equal('a, b, c, d');
    expect(pastedLine('a\tb\n')).to.equal('a b');
    expect(pastedLine('Toy ')).to.equal('Toy ');
  });

  it('loses what no field can hold: controls, colours, marks that nobody sees', () => {
    expect(pastedLine('\ufeff\u001b[1;31mred\u001b[0m\u0007 \u0003ink')).to.equal('red ink');
    expect(pastedLine('\u001b]8;;http://x\u0007link\u001b]8;;\u0007')).to.equal('link');
  });

  it('keeps its lines where any JSON is taken', () => {
    const text = '{\r\n\t"a": 1\r\n}\r\n';
    expect(pastedArgument(text, { reads: 'text-or-json' })).to.equal('{\n\t"a": 1\n}');
  });

  it('goes whole into the field of an address, and sends nothing', async () => {
    const customer = await Customer.enter({ columns: 160, rows: 50 });
    customer.press('4', 'down', 'down', 'down', 'down');
    const { state, requests } = update(customer.state, {
      kind: 'pasted',
      text: ADDRESS,
      length: ADDRESS.length,
    });
    expect(requests).to.deep.equal([]);
    expect(screenOf(state)).to.include('1 High Street, Old Town, Edinburgh');
  });

  it('goes into a filter and into a tip', async () => {
    expect(pasted(pressed(startState(), '/'), 'ra\rte').filters.operations).to.equal('ra te');
    const customer = await Customer.enter();
    customer.press('enter', '2', 'end', 'up', 'up');
    expect(screenOf(pasted(customer.state, '1.50\r'))).to.match(/Tip +£ 1\.50/);
  });

  it('is no keys elsewhere, and says so until the next key', async () => {
    const { state: shop } = await Customer.enter();
    const start = startState();
    for (const before of [start, pressed(start, '3'), pressed(start, '?'), shop]) {
      const { state, requests } = update(before, { kind: 'pasted', text: 'q\rx', length: 3 });
      expect(requests).to.deep.equal([]);
      expect(screenOf(state)).to.include('Not pasted: go to a field first');
      expect({ ...state, hint: null }).to.deep.equal(before);
      expect(screenOf(update(state, { kind: 'logged', lines: [] }).state)).to.include('Not pasted');
      expect(pressed(state, 'down').hint).to.equal(null);
    }
  });

  it('is refused whole when no request can carry it', () => {
    const state = pasted(pressed(startState(), '2'), '', LIMITS.argumentBytes + 1);
    expect(screenOf(state)).to.include('Not pasted: 131073 characters are more than');
  });
});
