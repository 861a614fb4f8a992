import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { allPages, filesIn, read, tableRows } from './pages.js';

describe('docs/reference/limits.md', () => {
  it('is what other pages mean by a name in code that ends like a limit', () => {
    // The library's option quotaBytes is checked in library.test.ts, and lastRecords is a field of the hello.
    const names = [...Object.keys(LIMITS), 'quotaBytes', 'lastRecords'];
    for (const page of allPages()) {
      for (const [, name = ''] of read(page).matchAll(
        /`([a-z]+(?:Bytes|Records|Messages|Nesting|Entries|Fragments))`/g,
      )) {
        expect(names, `${page} names ${name}`).to.include(name);
      }
    }
  });
});

describe('docs/internals/glossary.md', () => {
  it('names only what exists in the code', () => {
    const source = filesIn('src', '.ts').map(read).join('\n');
    const missing = tableRows('docs/internals/glossary.md')
      .flatMap((cells) => [...(cells[2] ?? '').matchAll(/`([^`]+)`/g)])
      .map(([, name = '']) => name.split('.').at(-1) ?? '')
      .filter((name) => !source.includes(name));
    expect(missing).to.deep.equal([]);
  });
});
