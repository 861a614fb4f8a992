import { expect } from 'chai';
import { read } from './pages.js';

const exportedBy = (entry: string): string[] =>
  [...read(entry).matchAll(/^export (?:type )?\{([^}]*)\}/gm)]
    .flatMap(([, names = '']) => names.split(','))
    .map((name) => name.trim())
    .filter((name) => name !== '');

describe('docs/library.md', () => {
  it('has every name that the library exports, and no other', () => {
    const exported = [...new Set([...exportedBy('src/index.ts'), ...exportedBy('src/testing.ts')])];
    const told = [...read('docs/library.md').matchAll(/^\| (`[^|]*`) \|/gm)]
      .flatMap(([, names = '']) => names.split(', '))
      .map((name) => name.replaceAll('`', ''));
    expect(exported.length).to.be.greaterThan(40);
    expect(told.sort()).to.deep.equal(exported.sort());
  });
});
