import { expect } from 'chai';
import { span } from '../../../src/tools/terminal/line.js';
import { paint, wantsColours } from '../../../src/tools/terminal/looks.js';

const ROLES = [
  ...(['plain', 'faint', 'strong', 'query', 'update', 'good', 'warning', 'bad'] as const),
  ...(['border', 'focus', 'selected', 'input', 'cursor'] as const),
];

describe('the looks of the terminal client', () => {
  it('have no colours where NO_COLOR holds anything, and FORCE_COLOR has the last word', () => {
    expect(wantsColours({})).to.equal(true);
    expect(wantsColours({ NO_COLOR: '' })).to.equal(true);
    for (const refused of ['1', '0', 'false']) {
      expect(wantsColours({ NO_COLOR: refused })).to.equal(false);
      expect(wantsColours({ NO_COLOR: refused, FORCE_COLOR: '1' })).to.equal(true);
    }
    expect(wantsColours({ FORCE_COLOR: '0' })).to.equal(false);
    expect(wantsColours({ FORCE_COLOR: '3' })).to.equal(true);
  });

  it('show hints as the terminal shows text, and nothing in a grey that may be its ground', () => {
    expect(paint([span('a hint', 'faint')], true)).to.equal('a hint');
    for (const role of ROLES) {
      expect(paint([span('x', role)], true), role).to.not.match(/\b(?:30|37|90|97|38|48)\b/);
    }
  });

  it('keep without colours what is no colour', () => {
    expect(paint([span('x', 'bad')], false)).to.equal('x');
    expect(paint([span('x', 'focus')], false)).to.equal('\u001b[1mx\u001b[0m');
    expect(paint([span('x', 'selected')], false)).to.equal('\u001b[7mx\u001b[0m');
  });
});
